namespace ClusterMonitor.Tui.State;

/// <summary>Defines the key bindings, data requests and rendering of a dashboard view.</summary>
internal interface IView
{
    /// <summary>The name accepted by the command line and by <c>dashboard frame --view</c>.</summary>
    string Name { get; }

    /// <summary>Returns the text that represents the view in the breadcrumb.</summary>
    string GetTitle(AppState state) => Name;

    /// <summary>Gets whether selecting a node in this view also opens that node for the other views.</summary>
    bool SelectsNodes => false;

    /// <summary>Returns the node of the highlighted row, or null if there is none.</summary>
    string? GetSelectedNodeId(AppState state) => SelectsNodes ? state.Nodes.Selected?.Id : null;

    /// <summary>Gets whether the view needs data for nodes outside the visible part of the node list.</summary>
    bool ShowsAllNodes => false;

    KeyMap Keys { get; }

    IEnumerable<SeedRequest> GetRequests(AppState state) => [];

    /// <summary>Gets whether an overlay is open that captures all keyboard input.</summary>
    bool CapturesAllKeys => false;

    /// <summary>
    /// Returns the time step of the unmodified arrow keys in milliseconds, 0 if the view uses those keys for another purpose, or null if
    /// the view does not support history.
    /// </summary>
    long? GetArrowStepMs(AppState state) => null;

    /// <summary>Returns whether the view shows current data although a past time is selected. Its title then says so.</summary>
    bool IgnoresSelectedTime(AppState state) => GetArrowStepMs(state) is null;

    /// <summary>The argument placeholder shown on the command line, or an empty string if the view takes no argument.</summary>
    string ArgumentName => "";

    /// <summary>Gets whether opening the view without an argument shows all items instead of the previous selection.</summary>
    bool ShowsAllByDefault => false;

    /// <summary>Returns the completions for the next argument, given the preceding arguments.</summary>
    IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) => [];

    /// <summary>Applies a command-line argument to the view. Returns an error message, or null on success.</summary>
    string? ApplyArgument(AppState state, string argument) => $"{Name} takes no arguments";

    /// <summary>Selects an item that is known to exist, even if the view has not loaded it yet.</summary>
    void ShowItem(AppState state, string name) => ApplyArgument(state, name);

    /// <summary>Selects an entry that the user has just added if this view lists it, so that the next key acts on that entry.</summary>
    void OnEntryAdded(AppState state, string kindName, string name)
    {
    }

    /// <summary>Resets the context that the view was last opened with.</summary>
    void OnTabOpened()
    {
    }

    /// <summary>Returns true if the view's data has been loaded from the seed.</summary>
    bool IsReady(AppState state);

    void OnKey(AppState state, Key key) => Keys.TryHandle(state, key);

    /// <summary>Handles a left click or a wheel event below the header line.</summary>
    void OnMouse(AppState state, Mouse mouse)
    {
    }

    void Draw(Screen screen, Rect area, AppState state, Theme theme);

    /// <summary>Returns the node whose marks the charts show, an empty string for all nodes, or null if the view has no charts.</summary>
    string? GetChartedNodeId(AppState state) => null;
}

internal sealed record ViewSet(IReadOnlyList<IView> Views, Func<AppState, IReadOnlyList<PaletteCommand>> Commands);
