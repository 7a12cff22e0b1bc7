using ClusterMonitor.Tui.Views;
using Terminal.Gui.Input;
using Terminal.Gui.Views;

namespace ClusterMonitor.Tui.Widgets;

/// <summary>
/// A single-line text prompt. Editing is delegated to a Terminal.Gui text field, and <see cref="Footer"/> draws the prompt.
/// </summary>
internal sealed class Prompt(string label, string hint)
{
    private static readonly KeyBindings EditBindings = CreateEditBindings();

    private TextField? _field;

    public string Label { get; } = label;
    public string Hint { get; } = hint;
    public string Text => _field?.Text ?? "";

    /// <summary>The cursor position as a UTF-16 offset into the text.</summary>
    public int Cursor
    {
        get
        {
            var clusters = StringInfo.ParseCombiningCharacters(Text);
            var insertionPoint = _field?.InsertionPoint ?? 0;
            return insertionPoint < clusters.Length ? clusters[insertionPoint] : Text.Length;
        }
    }

    public bool IsActive { get; private set; }

    /// <summary>The validation error, which is cleared on the next key press.</summary>
    public string Error { get; set; } = "";

    /// <summary>The maximum text length in UTF-16 code units.</summary>
    public int MaxLength { get; init; } = 200;

    /// <summary>Invoked before a key is handled. Returns true if the prompt must ignore the key.</summary>
    public Func<Key, bool> OnKeyDown { get; init; } = static _ => false;

    /// <summary>Invoked with the current text after each change.</summary>
    public Action<string> OnTextChanged { get; init; } = static _ => { };

    /// <summary>Invoked with the text when Enter is pressed. Returns an error message, or null to close the prompt.</summary>
    public Func<string, string?>? OnSubmit { get; init; }

    /// <summary>Gets whether Enter submits empty text instead of closing the prompt.</summary>
    public bool SubmitsEmptyText { get; init; }

    public void Begin(string text)
    {
        SetText(text);
        IsActive = true;
    }

    public void SetText(string text)
    {
        if (_field is null && text.Length == 0)
        {
            return;
        }

        // Create the text field lazily, because most prompts are never used.
        _field ??= new TextField { Autocomplete = null };
        _field.Text = text;
        _field.InsertionPoint = int.MaxValue;
    }

    public void SetText(string beforeCursor, string afterCursor)
    {
        SetText(beforeCursor + afterCursor);
        _field?.InsertionPoint = new StringInfo(beforeCursor).LengthInTextElements;
    }

    public void Clear()
    {
        SetText("");
        IsActive = false;
        Error = "";
    }

    public void OnKey(Key key)
    {
        Error = "";
        if (OnKeyDown(key))
        {
            return;
        }

        if (key == Key.Enter && OnSubmit is { } submit && Text.Trim() is var text && (text.Length > 0 || SubmitsEmptyText))
        {
            Error = submit(text) ?? "";
            IsActive = Error.Length > 0;
        }
        else if (HandleEditKey(key))
        {
            OnTextChanged(Text);
        }
    }

    /// <summary>Returns true if the text may have changed.</summary>
    private bool HandleEditKey(Key key)
    {
        if (key == Key.Enter || (key == Key.Backspace && Text.Length == 0))
        {
            IsActive = false;
        }
        else if (key == Key.Esc)
        {
            Clear();
        }
        else if (key == Key.U.WithCtrl)
        {
            SetText("");
        }
        else if (key.TypedRune is { } typed)
        {
            Insert(typed.ToString());
        }
        else
        {
            return Text.Length > 0 && EditBindings.TryGet(key, out var binding) && _field!.InvokeCommand(binding.Commands[0]) == true;
        }

        return true;
    }

    private static KeyBindings CreateEditBindings()
    {
        var bindings = new KeyBindings();
        Bind(Command.DeleteCharLeft, Key.Backspace);
        Bind(Command.DeleteCharRight, Key.Delete);
        Bind(Command.KillWordLeft, Key.Backspace.WithCtrl, Key.Backspace.WithAlt, Key.W.WithCtrl);
        Bind(Command.KillWordRight, Key.Delete.WithCtrl, Key.Delete.WithAlt);
        Bind(Command.Left, Key.CursorLeft);
        Bind(Command.Right, Key.CursorRight);
        Bind(Command.WordLeft, Key.CursorLeft.WithCtrl, Key.CursorLeft.WithAlt);
        Bind(Command.WordRight, Key.CursorRight.WithCtrl, Key.CursorRight.WithAlt);
        Bind(Command.LeftStart, Key.Home, Key.A.WithCtrl);
        Bind(Command.RightEnd, Key.End, Key.E.WithCtrl);
        return bindings;

        void Bind(Command command, params Key[] boundKeys)
        {
            foreach (var key in boundKeys)
            {
                bindings.Add(key, command);
            }
        }
    }

    private void Insert(string text)
    {
        var before = Text[..Cursor];
        var after = Text[Cursor..];
        foreach (var rune in text.EnumerateRunes())
        {
            if (DisplayWidth.GetRuneWidth(rune) >= 0 && before.Length + after.Length + rune.Utf16SequenceLength <= MaxLength)
            {
                before += rune.ToString();
            }
        }

        SetText(before, after);
    }
}
