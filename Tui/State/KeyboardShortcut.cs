using Terminal.Gui.Input;

namespace ClusterMonitor.Tui.State;

/// <summary>
/// Describes one key, or several keys with the same function. This is the single definition used by the footer, the help view, mouse
/// handling and the command line.
/// </summary>
/// <param name="Name">The displayed key name, such as <c>s</c>, <c>Enter</c> or <c>+ -</c>, or a command such as <c>:retire</c>.</param>
/// <param name="Label">The footer label, which is also the command name. Empty if the key has no label.</param>
/// <param name="Position">The sort position in the footer, lowest first, or 0 to hide the key.</param>
/// <param name="Bindings">
/// The keys and their handlers. Shared keys that are handled elsewhere, such as history navigation, have no handler.
/// </param>
internal sealed record KeyboardShortcut(string Name, string Label, int Position, params (Key Key, Action<AppState>? Handler)[] Bindings)
{
    public KeyboardShortcut(Key key, string label, int position, Action<AppState>? handler = null)
        : this(FormatName(key, label), label, position, (key, handler))
    {
    }

    /// <summary>Gets the placeholder key of a rare action, which runs only from the command palette.</summary>
    public static Key PaletteOnly => Key.Empty;

    public bool IsPaletteOnly => Name is [':', _, ..];

    /// <summary>Gets the name under which the command palette offers the action.</summary>
    public string CommandName => FormatCommandName(Label);

    /// <summary>Gets whether the key is hidden and disabled for viewers.</summary>
    public bool RequiresOperator { get; init; }

    /// <summary>Gets whether the key is hidden and disabled for viewers and operators.</summary>
    public bool RequiresAdmin { get; init; }

    /// <summary>Gets a predicate that hides the footer hint when the key does not apply to the selection.</summary>
    public Func<AppState, bool> IsVisible { get; init; } = static _ => true;

    /// <summary>Gets the label for narrow footers, or null to use <see cref="Label"/>.</summary>
    public string? ShortLabel { get; init; }

    /// <summary>Gets a function that returns the footer label, for a key whose effect depends on the selection.</summary>
    public Func<string>? GetLabel { get; init; }

    /// <summary>Gets the list in which these keys select rows, if any.</summary>
    public Func<AppState, IRowList>? GetList { get; init; }

    /// <summary>The key that is sent when the hint is clicked, or null if the hint has no key or several.</summary>
    public Key? ClickKey => !IsPaletteOnly && Bindings is [var (key, _)] ? key : null;

    public KeyboardShortcut WithPosition(int position) => this with { Position = position };

    /// <summary>Creates an alias for this shortcut. Aliases are not shown in the footer.</summary>
    public KeyboardShortcut CreateAlias(Key key) =>
        new(key, "", 0, Bindings[0].Handler) { RequiresOperator = RequiresOperator, RequiresAdmin = RequiresAdmin };

    public bool IsAllowed(AppState state) => RequiresAdmin ? state.IsAdmin is true : state.IsOperator || !RequiresOperator;

    /// <summary>Creates the keys that select and mark rows.</summary>
    public static KeyboardShortcut ForRowSelection(Func<AppState, IRowList> getList, int position = 0) => new(
        "↑↓",
        "select",
        position,
        [
            .. CreateNavigationBindings(command => state => getList(state).InvokeCommand(command)),
            (Key.Space, state => getList(state).ToggleMark()),
            ('A', state => getList(state).ToggleAllMarks()),
        ])
    { GetList = getList };

    /// <summary>Creates the navigation keys for a view that scrolls without a selection.</summary>
    /// <param name="scroll">Scrolls by the given number of lines, clamping at either end.</param>
    /// <param name="getPageSize">Returns the number of lines that PageUp and PageDown scroll.</param>
    public static KeyboardShortcut ForScrolling(Action<int> scroll, Func<int> getPageSize, int position) =>
        new("↑↓", "scroll", position, CreateNavigationBindings(command => _ => scroll(command switch
        {
            Command.Up => -1,
            Command.Down => 1,
            Command.PageUp => -getPageSize(),
            Command.PageDown => getPageSize(),
            Command.Start => -1 << 20,
            _ => 1 << 20,
        })));

    /// <param name="zoom">Called with -1 to zoom in and 1 to zoom out.</param>
    public static KeyboardShortcut ForZoom(Action<AppState, int> zoom, int position = 0, string label = "zoom") => new(
        "+ -",
        label,
        position,
        ('+', state => zoom(state, -1)),
        ('=', state => zoom(state, -1)),
        ('-', state => zoom(state, 1)),
        ('_', state => zoom(state, 1)));

    private static string FormatName(Key key, string label)
    {
        if (key == PaletteOnly)
        {
            return $":{FormatCommandName(label)}";
        }

        return key.TypedRune is { Value: > ' ' } typed ? typed.ToString() : key.ToString();
    }

    private static string FormatCommandName(string label) => label.Replace(' ', '-').ToLowerInvariant();

    private static (Key Key, Action<AppState>? Handler)[] CreateNavigationBindings(Func<Command, Action<AppState>> createHandler) =>
    [
        (Key.CursorUp, createHandler(Command.Up)),
        ('k', createHandler(Command.Up)),
        (Key.CursorDown, createHandler(Command.Down)),
        ('j', createHandler(Command.Down)),
        (Key.PageUp, createHandler(Command.PageUp)),
        (Key.PageDown, createHandler(Command.PageDown)),
        (Key.Home, createHandler(Command.Start)),
        (Key.End, createHandler(Command.End)),
    ];
}
