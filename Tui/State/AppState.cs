using ClusterMonitor.Tui.Fleet;
using Google.Protobuf;

namespace ClusterMonitor.Tui.State;

internal enum ConnectionStatus
{
    Connecting,
    Live,
    Lost,
}

/// <param name="ConfirmationPrompt">The yes/no confirmation to show before quitting, or null to quit immediately.</param>
/// <param name="OnKeepRunning">Invoked before quitting if the user chooses to keep the seed running.</param>
/// <param name="OnInstallService">Invoked before quitting if the user chooses the service, or null if it cannot be installed.</param>
internal sealed record QuitDecision(string? ConfirmationPrompt, Action OnKeepRunning, Action? OnInstallService = null);

/// <summary>Holds the state of the dashboard. Must be modified only on the UI thread.</summary>
internal sealed class AppState
{
    public const string UnknownOutcomeMessage = "no response from the seed; the command may or may not have been applied";

    private const int MaxWaitMs = 1000;

    /// <summary>For fleets larger than this, the seed sends only a subset of the nodes each second.</summary>
    private const int FullUpdateNodeLimit = 1000;

    /// <summary>The timeout for operator commands. It is long because delivering a test notification can be slow.</summary>
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(40);

    /// <summary>The maximum time for which samples are batched, so that updates from many nodes are drawn in one frame.</summary>
    private static readonly TimeSpan CoalesceInterval = TimeSpan.FromMilliseconds(40);

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(20);

    private readonly List<IView> _backStack = [];
    private Prompt? _activePrompt;
    private long _lastInputTimestamp;
    private TerminalBackground _background;

    public AppState(Clock clock, string seedAddress, Theme theme, ViewSet viewSet, Func<QuitDecision>? confirmQuit = null)
    {
        Clock = clock;
        SeedAddress = seedAddress;
        Theme = theme;
        ConfirmQuit = confirmQuit;
        TimeTravel = new TimeTravelState(clock);
        Node = new NodeViewState(ChartDefinition.GetDefaults(theme), clock);
        Views = viewSet.Views;
        CommandInput = new CommandLineInput(viewSet.Commands);
        View = Views[0];
        RecordUserInput();
    }

    public Clock Clock { get; }

    public string SeedAddress { get; }

    /// <summary>The ways to start the seed, or none unless it runs on this host.</summary>
    public string[] StartHints { get; init; } = [];

    /// <summary>The identity sent with requests to the seed, as user@host.</summary>
    public string User { get; init; } = "";

    public bool IsOperator { get; init; } = true;

    /// <summary>Gets or sets whether the seed lets the user manage users and labels, or null until the seed has responded.</summary>
    public bool? IsAdmin { get; set; }

    public Func<QuitDecision>? ConfirmQuit { get; }

    /// <summary>
    /// Gets a callback that returns the link for creating the first admin, or an empty string. Set only in the embedded dashboard.
    /// </summary>
    public Func<string>? GetFirstAdminLink { get; init; }
    public Theme Theme { get; private set; }
    public ThemeCatalog Themes { get; init; } = ThemeCatalog.Default;
    public string ConfiguredThemeName { get; init; } = ThemeCatalog.Auto;

    /// <summary>The theme selected by the user, or an empty string to use the configured theme.</summary>
    public string ThemeName { get; private set; } = "";

    public IReadOnlyList<IView> Views { get; }

    public IView View { get; private set; }

    /// <summary>The views that led to the current view, oldest first. Each view appears at most once.</summary>
    public IReadOnlyList<IView> BackStack => _backStack;

    /// <summary>The clickable parts of the header in the last frame.</summary>
    public List<HeaderLink> HeaderLinks { get; } = [];

    public CommandLineInput CommandInput { get; }
    public Form? Form { get; set; }
    public Prompt? Prompt => CommandInput.Prompt ?? (_activePrompt is { IsActive: true } ? _activePrompt : null);
    public MetricNameCache Metrics { get; } = new();
    public FleetState LiveFleet { get; } = new() { IncludesStatus = true };
    public TimeTravelState TimeTravel { get; }

    /// <summary>The fleet being displayed, either live or historical.</summary>
    public FleetState Fleet => TimeTravel.Fleet ?? LiveFleet;

    public NodeList Nodes { get; } = new();
    public NodeViewState Node { get; }
    public TopViewState Top { get; } = new();
    public EventLog Events { get; } = new(deduplicate: true);
    public ChartMarks Marks { get; } = new();
    public AlertListState Alerts { get; } = new();
    public FilteredAlerts FilteredAlerts { get; } = new();
    public AlertChartData AlertChartData { get; } = new();

    /// <summary>The status message shown in the footer, such as the result of a command, and whether it indicates success.</summary>
    public (string Text, bool IsSuccess) Notice { get; set; } = ("", true);

    /// <summary>The commands that have not been sent to the seed yet.</summary>
    public Queue<SeedRequest> PendingCommands { get; } = new();

    public ConnectionStatus Connection { get; set; } = ConnectionStatus.Connecting;

    public ConnectionError ConnectionError { get; set; } = ConnectionError.None;

    /// <summary>The local time at which the last frame was received.</summary>
    public DateTimeOffset LastFrameAt { get; set; }

    public bool QuitRequested { get; set; }

    public bool SuspendRequested { get; set; }

    /// <summary>The text to copy to the terminal clipboard, or null if there is none.</summary>
    public string? PendingClipboardText { get; set; }

    public bool RedrawRequested { get; set; }

    /// <summary>Gets whether the displayed live data is out of date because the connection was lost.</summary>
    public bool IsStale => IsConnectionLost && TimeTravel.Fleet is null;

    /// <summary>Gets whether a previously connected seed has stopped responding.</summary>
    public bool IsConnectionLost => Connection != ConnectionStatus.Live && LiveFleet.IsLoaded;

    public long HandledResponseCount { get; set; }

    /// <summary>Gets the number of commands that have completed. Lists include it in their request keys to reload after a change.</summary>
    public long CompletedCommandCount { get; private set; }

    /// <summary>
    /// Gets or sets whether the latest fleet frame is still waiting to be drawn. No new frame is requested until it is drawn, so a slow
    /// terminal receives fewer, larger frames.
    /// </summary>
    public bool IsFramePending { get; set; }

    /// <summary>Records keyboard or mouse activity and resets the idle timer.</summary>
    public void RecordUserInput() => _lastInputTimestamp = Clock.Time.GetTimestamp();

    public void OnDisconnected(ConnectionError error)
    {
        Connection = LiveFleet.IsLoaded ? ConnectionStatus.Lost : ConnectionStatus.Connecting;
        ConnectionError = error;
    }

    /// <summary>
    /// Applies the outcome of a request, which is a response, a rejection (<see cref="QueryRefused"/>) or a failure
    /// (<see cref="RequestFailed"/>).
    /// </summary>
    public void Apply(SeedRequest request, object response)
    {
        HandledResponseCount++;
        request.OnResponse(response);
        if (response is HistoryResponse { Warnings: [var warning, ..] })
        {
            Notice = (warning, false);
        }

        OpenSelected();
    }

    /// <summary>Returns the active requests for the fleet, the alerts, the selected point in time, and the current form and view.</summary>
    public IEnumerable<SeedRequest> GetRequests()
    {
        yield return new SeedRequest(
            "fleet", LiveFleet.CreatePullRequest(MaxWaitMs, LiveFleet.Count > FullUpdateNodeLimit ? CreateViewport() : null), response =>
            {
                if (response is FleetFrame frame)
                {
                    Apply(frame);
                }
            })
        { IsRequired = true, IsPaused = IsFramePending, Interval = CoalesceInterval };
        yield return Alerts.CreateRequest();
        if (IsAdmin is null && IsOperator)
        {
            yield return new SeedRequest("role", new ListConfigKinds(), response =>
                IsAdmin = (response as ConfigKindList)?.Kinds.Any(kind => kind is { Name: "users", Writable: true }))
            { Interval = TimeSpan.FromSeconds(5) };
        }

        if (TimeTravel.CreateRequest(Apply) is { } historyRequest)
        {
            yield return historyRequest;
        }

        if (View.GetChartedNodeId(this) is { } chartedNodeId)
        {
            yield return Marks.CreateRequest(chartedNodeId, Clock.SelectedTimeMs);
        }

        foreach (var request in CommandInput.GetRequests(this))
        {
            yield return request;
        }

        foreach (var request in Form?.GetRequests(this) ?? [])
        {
            yield return request;
        }

        foreach (var request in View.GetRequests(this))
        {
            yield return request;
        }
    }

    /// <summary>Applies a fleet frame. Returns false if the frame is out of sequence and a full update is required.</summary>
    public bool Apply(FleetFrame frame)
    {
        IsFramePending = true;
        if (!LiveFleet.Apply(frame))
        {
            return false;
        }

        if (LiveFleet.IsPartial)
        {
            return true;
        }

        Clock.SyncWithSeed(frame.TimeMs);
        LastFrameAt = Clock.Now;
        Connection = ConnectionStatus.Live;
        ConnectionError = ConnectionError.None;
        Nodes.Refresh(Fleet);
        if (!TimeTravel.IsActive && LiveFleet.Find(Node.Id) is { HasCurrentMetrics: true } openNode)
        {
            Node.Append(openNode.Metrics);
        }

        OpenSelected();
        return true;
    }

    public void Apply(FleetAt response)
    {
        TimeTravel.Apply(response);
        Nodes.Refresh(Fleet);
        OpenSelected();
    }

    public void OpenSelected()
    {
        if (View.SelectsNodes && Nodes.Selected is { } selected)
        {
            Node.Open(selected.Id);
        }
    }

    /// <summary>Queues a command for the seed and shows the result as the <see cref="Notice"/>.</summary>
    public void SendCommand(IMessage command) => SendCommand(command, (text, succeeded) => Notice = (text, succeeded));

    public void SendCommand(IMessage command, Action<string, bool> onCompleted) =>
        Send(WithUser(command), response =>
        {
            var (text, succeeded) = response switch
            {
                CommandSucceeded done => (done.Text, true),
                ConfigResult saved => (string.Join(". Warning: ", saved.Warnings.Prepend($"Added {saved.Item.Name}")), true),
                QueryRefused refused => (refused.Text, false),
                _ => (UnknownOutcomeMessage, false),
            };
            onCompleted(text, succeeded);
        });

    /// <summary>Queues a request that is not retried if the connection is lost.</summary>
    public void Send(IMessage request, Action<object> onResponse) => PendingCommands.Enqueue(new SeedRequest("order", request, response =>
    {
        CompletedCommandCount++;
        onResponse(response);
    })
    { Timeout = CommandTimeout });

    public bool TrySetTheme(string name)
    {
        if (!Themes.Names.Contains(name))
        {
            return false;
        }

        ThemeName = name;
        UpdateTheme();
        return true;
    }

    /// <summary>Adapts the theme to the background color that the terminal has reported.</summary>
    public void SetBackground(uint color)
    {
        _background = Rgb.IsLight(color) ? TerminalBackground.Light : TerminalBackground.Dark;
        UpdateTheme();
    }

    public void UpdateTheme()
    {
        var name = ThemeName.Length > 0 ? ThemeName : ConfiguredThemeName;
        Theme = new Theme(Theme.Depth, Theme.Tier, Themes.Find(name, _background, Theme.Depth));
        Node.Charts = ChartDefinition.GetDefaults(Theme);
    }

    public Preferences GetPreferences() => new()
    {
        Theme = ThemeName,
        Sort = Nodes.SortColumn.Key,
        Descending = Nodes.Descending,
        Filter = Nodes.FilterText,
        Zoom = Node.Range.Name,
        Columns = string.Join('\n', Nodes.Columns.Select(c => c.Key)),
    };

    /// <summary>Restores the preferences of the previous session, ignoring values that are no longer valid.</summary>
    public void RestorePreferences(Preferences preferences)
    {
        TrySetTheme(Themes.ResolveSavedName(preferences.Theme));
        if (preferences.Columns.Length > 0)
        {
            Nodes.Columns = [.. preferences.Columns.Split('\n').Select(name => NodeColumn.Parse(name, out _)).OfType<NodeColumn>()];
        }

        Nodes.SortBy(Nodes.SortableColumns.FirstOrDefault(c => c.Key == preferences.Sort) ?? NodeColumn.Name, preferences.Descending);
        Nodes.FilterText = preferences.Filter;
        Node.ZoomTo(ChartRange.All.Index().FirstOrDefault(r => r.Item.Name == preferences.Zoom, (ChartRange.DefaultIndex, default)).Index);
    }

    /// <summary>Seeks relative to the displayed time, which for a stopped node is the time of its last sample.</summary>
    public void SeekBy(long offsetMs)
    {
        var showsNode = View.Name == "node" || (View.Name == "processes" && Fleet.Find(Node.Id) is { HasCurrentMetrics: false });
        var displayedMs = showsNode ? Node.ChartEndMs : TimeTravel.SelectedTimeMs;
        SeekTo((displayedMs ?? Clock.SeedNowMs) + offsetMs);
    }

    /// <summary>Moves to the given point in time. A time in the future returns to live data.</summary>
    public void SeekTo(long timeMs)
    {
        if (!LiveFleet.IsLoaded)
        {
            return;
        }

        TimeTravel.SeekTo(timeMs);
        if (!TimeTravel.IsActive)
        {
            ReturnToLive();
        }
    }

    public void ReturnToLive()
    {
        TimeTravel.ReturnToLive();
        Nodes.Refresh(Fleet);
        Node.ClearHistoricalValues();
    }

    public void FilterNodes(string text)
    {
        Nodes.FilterText = text;
        Nodes.Refresh(Fleet);
    }

    /// <summary>Activates the prompt, which receives keyboard input until Enter or Esc is pressed.</summary>
    public void ShowPrompt(Prompt prompt, string text = "")
    {
        _activePrompt = prompt;
        prompt.Begin(text);
    }

    /// <summary>Opens a view on top of the current one, or returns to it if it is in the back stack.</summary>
    public void Show(IView view)
    {
        _backStack.Add(View);
        ReplaceView(view);
    }

    /// <summary>Opens a view and clears the back stack.</summary>
    public void SwitchTo(IView view)
    {
        _backStack.Clear();
        ReplaceView(view);
    }

    /// <summary>Returns to the previous view, if there is one.</summary>
    public void GoBack() => ReplaceView(_backStack.Count > 0 ? _backStack[^1] : View);

    /// <summary>Opens a view without adding the current one to the back stack.</summary>
    public void ReplaceView(IView view)
    {
        var index = view == Views[0] ? 0 : _backStack.IndexOf(view);
        if (index >= 0)
        {
            _backStack.RemoveRange(index, _backStack.Count - index);
        }

        View = view;
        if (Node.Id is null && Nodes.Selected is { } selected)
        {
            Node.Open(selected.Id);
        }
    }

    public void ShowView<T>()
        where T : IView => Show(Views.OfType<T>().First());

    public void OpenNode(string id)
    {
        Node.Open(id);
        Show(GetView("node"));
    }

    public void OpenCheck(string name)
    {
        var checks = GetView("checks");
        checks.ShowItem(this, name);
        Show(checks);
    }

    public IView GetView(string name) => Views.First(v => v.Name == name);

    /// <summary>Sets the command's <c>user</c> field, if it has one, to the current user.</summary>
    public IMessage WithUser(IMessage command)
    {
        command.Descriptor.FindFieldByName("user")?.Accessor.SetValue(command, User);
        return command;
    }

    private FleetViewport CreateViewport()
    {
        var viewport = Nodes.CreateViewport(Node.Id);
        viewport.IsIdle = !View.ShowsAllNodes && Nodes.FilterText.Length == 0
            && Clock.Time.GetElapsedTime(_lastInputTimestamp) > IdleTimeout;
        return viewport;
    }
}
