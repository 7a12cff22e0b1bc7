using System.Collections;
using Terminal.Gui.Input;

namespace ClusterMonitor.Tui.State;

/// <summary>Maps keys to dashboard actions using Terminal.Gui key bindings.</summary>
internal sealed class KeyMap : IEnumerable
{
    private readonly KeyBindings _bindings = new();
    private readonly List<KeyboardShortcut> _keys = [];
    private readonly List<(KeyboardShortcut[] Keys, string Text)> _helpEntries = [];

    public Action<AppState> this[params Key[] keys]
    {
        set
        {
            foreach (var key in keys)
            {
                _bindings.Add(key, new KeyBinding([Command.Activate], data: value));
            }
        }
    }

    /// <summary>The keys shown in the footer, in display order.</summary>
    public IReadOnlyList<KeyboardShortcut> Hints { get; private set; } = [];

    public IReadOnlyList<KeyboardShortcut> Shortcuts => _keys;

    /// <summary>The key descriptions shown in the help view.</summary>
    public IReadOnlyList<(KeyboardShortcut[] Keys, string Text)> HelpEntries => _helpEntries;

    /// <summary>Returns the help text of a shortcut, or its label if it has none.</summary>
    public string Describe(KeyboardShortcut shortcut) => _helpEntries.Find(entry => entry.Keys.Contains(shortcut)).Text ?? shortcut.Label;

    /// <param name="helpText">
    /// The description in the help view. A key has room for 29 characters. If it is empty, help shows the labels of the footer keys.
    /// </param>
    public void Add(string helpText, params KeyboardShortcut[] keys)
    {
        foreach (var (key, handler) in keys.Where(k => !k.IsPaletteOnly).SelectMany(k => k.Bindings).Where(a => a.Handler is not null))
        {
            this[key] = handler!;
        }

        _keys.AddRange(keys);
        Hints = [.. _keys.Where(k => k.Position > 0).OrderBy(k => k.Position)];
        if (helpText.Length > 0)
        {
            _helpEntries.Add((keys, helpText));
        }
    }

    /// <summary>Returns the shortcut of a key that the user's role cannot use, or null if the key is allowed.</summary>
    public KeyboardShortcut? FindDenied(AppState state, Key key) => _keys.Find(shortcut => !shortcut.IsAllowed(state)
        && !shortcut.IsPaletteOnly
        && shortcut.Bindings.Any(b => key.TypedRune is { } typed ? b.Key.TypedRune == typed : b.Key == key.WithoutModifiers));

    public IRowList? FindList(AppState state) => _keys.Find(shortcut => shortcut.GetList is not null)?.GetList!(state);

    IEnumerator IEnumerable.GetEnumerator() => _keys.GetEnumerator();

    /// <summary>Invokes the action bound to the key. Returns false if the key is not bound.</summary>
    public bool TryHandle(AppState state, Key key)
    {
        // Marked nodes are kept, because they are collected across filters and shared with the explorer.
        if (key == Key.Esc && FindList(state) is { HasMarks: true } list and not NodeList)
        {
            list.ClearMarks();
            return true;
        }

        if (!TryFind(key, out var binding))
        {
            return false;
        }

        ((Action<AppState>)binding.Data!)(state);
        return true;
    }

    /// <summary>
    /// Matches printable keys by the typed character, regardless of modifiers. Other keys fall back to the unmodified binding if the
    /// combination with Shift, Ctrl or Alt is not bound.
    /// </summary>
    private bool TryFind(Key key, out KeyBinding binding) =>
        key.TypedRune is { } typed
            ? _bindings.TryGet(Key.FromRune(typed), out binding)
            : _bindings.TryGet(key, out binding)
                || (key.WithoutModifiers.TypedRune is null && _bindings.TryGet(key.WithoutModifiers, out binding));
}
