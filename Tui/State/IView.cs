namespace ClusterMonitor.Tui;

/// <summary>A page of the dashboard: its keys, and how it is drawn.</summary>
internal interface IView
{
    /// <summary>On its tab, and for <c>Tui frame --view</c>.</summary>
    string Name { get; }

    /// <summary>Whether its name is always in the first line, with a number; else only while it is shown.</summary>
    bool IsTab => true;

    /// <summary>Whether nodes are selected in it, which the other pages then show.</summary>
    bool SelectsNodes => false;

    /// <summary>Whether it shows numbers of nodes that the list has out of sight.</summary>
    bool ShowsAllNodes => false;

    KeyMap Keys { get; }

    IEnumerable<SeedRequest> Questions(AppState state) => [];

    /// <summary>Something lies over it that takes every key.</summary>
    bool TakesAllKeys => false;

    /// <summary>How far the plain arrows move through time, milliseconds; 0: they have another meaning; null: it shows no past.</summary>
    long? ArrowMs(AppState state) => null;

    /// <summary>Names of its arguments on the command line; empty: none.</summary>
    string Argument => "";

    /// <summary>Without an argument it shows all, rather than what it showed last.</summary>
    bool CanShowAll => false;

    /// <summary>Suggestions for the next argument, given the ones before.</summary>
    IEnumerable<string> Choices(AppState state, string[] done) => [];

    /// <summary>Shows the things that the arguments name; returns an error text, or null.</summary>
    string? Ask(AppState state, string argument) => $"{Name} takes no arguments";

    /// <summary>Whether what it shows has come from the seed.</summary>
    bool IsReady(AppState state);

    void OnKey(AppState state, Key key) => Keys.Run(state, key);

    /// <summary>A press of the left button or a turn of the wheel, below the first line.</summary>
    void OnMouse(AppState state, Mouse mouse)
    {
    }

    void Draw(Screen screen, Rect area, AppState state, Theme theme);
}

internal sealed record PageSet(IReadOnlyList<IView> Views, Func<AppState, IReadOnlyList<PaletteCommand>> Commands);
