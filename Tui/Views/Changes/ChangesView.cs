using ClusterMonitor.Tui.Views.CommandPalette;
using ClusterMonitor.Tui.Views.NodeDetails;

namespace ClusterMonitor.Tui.Views.Changes;

/// <summary>Shows what changed on the open node, or for a check, before an alert or the selected time.</summary>
internal sealed class ChangesView : IView
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    private long? _previousTimeMs;
    private AlertInfo? _alert;
    private (string Name, string? NodeId)? _check;
    private (ChangesQuery? Query, object? Response) _loaded;
    private int _scrollOffset;
    private int _height;
    private bool _showsPackages;
    private bool _hasNode;

    public ChangesView() => Keys = new KeyMap
    {
        { "", CommonKeys.Back with { Bindings = [(Key.Esc, GoBack)] } },
        {
            "expand the package changes",
            CommonKeys.CreateExpandKey("packages", 1, () => _showsPackages = !_showsPackages) with
            {
                IsVisible = state => GetResponse(state) is NodeChanges changes && changes.Events.Count(ChangesFormatter.IsPackage) > 1,
            }
        },
        { "show what fills the disk", DiskScans.DiskUsageView.CreateKey(state => HasNode(state) ? state.Node.Id : null, GetAlert, 2) },
        { "", KeyboardShortcut.ForScrolling(Scroll, () => _height, 6) },
        {
            "",
            new(Key.Enter, "node", 3, OpenNode) { IsVisible = HasNode },
            CommonKeys.TimeNavigation.WithPosition(4)
        },
        { "", Logs.LogsView.CreateKey(5) },
    };

    public string Name => "changes";

    public string GetTitle(AppState state) => "what changed";

    public string ArgumentName => "NODE";

    public KeyMap Keys { get; }

    public static KeyboardShortcut CreateNodeKey(int position) => CreateKey(position, OpenForSelectedNode) with
    {
        IsVisible = static state => state.Fleet.Find(GetTargetNodeId(state)) is not { AreHostMetricsDisabled: true },
    };

    public static KeyboardShortcut CreateAlertKey(Func<AlertInfo?> getAlert, int position) => CreateKey(position, state =>
    {
        if (getAlert() is not { } alert)
        {
            return;
        }

        var query = ChangesQueries.ForAlert(alert);
        if (query.Check.Length > 0)
        {
            OpenCheck(state, query.Check, state.LiveFleet.Find(query.Node)?.Id, alert);
        }
        else if (state.LiveFleet.Find(query.Node) is null || KubernetesObjects.IsMetric(alert.Metric))
        {
            state.Notice = ("this alert does not belong to a monitored node", false);
        }
        else
        {
            Open(state, query.Node, alert);
        }
    });

    /// <summary>Returns the alert that the view was opened for, unless the user has selected another node or time.</summary>
    public AlertInfo? GetAlert(AppState state)
    {
        // Time travel rounds to whole seconds.
        var atMs = state.TimeTravel.SelectedTimeMs ?? 0;
        var query = _alert is null ? null : ChangesQueries.ForAlert(_alert);
        var isSameSubject = query?.Node == state.Node.Id || GetCheck(state) is not null;
        return query is not null && isSameSubject && Math.Abs(query.AtMs - atMs) < 1000 ? _alert : null;
    }

    public long? GetArrowStepMs(AppState state) => 60_000;

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? PaletteCommands.GetNodeNames(state) : [];

    public string? ApplyArgument(AppState state, string argument)
    {
        _check = null;
        return NodeView.OpenByName(state, argument);
    }

    public bool IsReady(AppState state) => CreateQuery(state) is null || GetResponse(state) is not null;

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (CreateQuery(state) is { } query)
        {
            var key = $"changes {query.Node} {query.Check} {query.AtMs} {query.WindowMs}";
            yield return new SeedRequest(key, query, r => _loaded = (query, r))
            {
                Interval = query.AtMs == 0 ? PollInterval : null,
                Timeout = ChangesQueries.Timeout,
                QueueName = Name,
                IsThrottled = true,
            };
        }
    }

    public void OnMouse(AppState state, Mouse mouse) => Scroll(Math.Sign(mouse.WheelDelta) * 3);

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var response = GetResponse(state);
        if (response is not NodeChanges changes)
        {
            var message = response switch
            {
                QueryRefused error => error.Text,
                RequestFailed failure => failure.Reason,
                _ => CreateQuery(state) is null ? "no node selected; select one in the nodes view (1)" : "loading",
            };
            Panel.DrawMessage(screen, Panel.Draw(screen, area, theme, "what changed"), message, theme);
            return;
        }

        var inner = Panel.Draw(screen, area, theme, $"what changed on {changes.Node}", ChangesFormatter.FormatPeriod(changes, state.Clock));
        var width = inner.Width - 2;
        var rows = ChangesFormatter
            .GetLines(changes, state.Clock, theme.SparklineGlyphs, Math.Clamp(width / 5, 1, 30), collapsePackages: !_showsPackages)
            .SelectMany(line => TextWrapper.Wrap(line.Text, Math.Max(1, width - line.Prefix.Length)).DefaultIfEmpty("")
                .Select((text, i) => line with { Prefix = i == 0 ? line.Prefix : new string(' ', line.Prefix.Length), Text = text }))
            .ToList();
        _height = inner.Height;
        _scrollOffset = Math.Clamp(_scrollOffset, 0, Math.Max(0, rows.Count - _height));
        foreach (var (i, row) in rows.Skip(_scrollOffset).Take(_height).Index())
        {
            var style = row.Style switch
            {
                ChangesLineStyle.Heading => theme.HeadingStyle,
                ChangesLineStyle.Note => new Style(theme.Muted),
                _ => new Style(theme.Text),
            };
            screen.DrawText(inner.X + 1, inner.Y + i, row.Prefix, new Style(theme.Accent), width);
            screen.DrawText(inner.X + 1 + row.Prefix.Length, inner.Y + i, row.Text, style, width - row.Prefix.Length);
        }
    }

    public static string? GetTargetNodeId(AppState state) => state.View is NodeView ? state.Node.Id : state.Nodes.Selected?.Id;

    private static void OpenForSelectedNode(AppState state)
    {
        var id = GetTargetNodeId(state);
        if (state.Fleet.Find(id) is { AreHostMetricsDisabled: true })
        {
            state.Notice = (CommonKeys.NoHostMetricsNotice, false);
        }
        else if (id is not null)
        {
            Open(state, id, alert: null);
        }
    }

    public static KeyboardShortcut CreateKey(int position, Action<AppState> open) =>
        new('W', "what changed", position, open) { ShortLabel = "changes" };

    public static void Open(AppState state, string nodeId, AlertInfo? alert) => Open(state, nodeId, check: null, alert);

    /// <param name="hostId">The node that hosts the target, or null if it is unknown.</param>
    public static void OpenCheck(AppState state, string check, string? hostId, AlertInfo? alert) => Open(state, hostId, check, alert);

    private static void Open(AppState state, string? nodeId, string? check, AlertInfo? alert)
    {
        var view = state.Views.OfType<ChangesView>().First();
        view._previousTimeMs = state.TimeTravel.SelectedTimeMs;
        view._alert = alert;
        view._scrollOffset = 0;
        view._showsPackages = false;
        if (nodeId is not null)
        {
            state.Nodes.Select(nodeId);
            state.Node.Open(nodeId);
        }

        view._check = check is null ? null : (check, state.Node.Id);
        view._hasNode = nodeId is not null;
        state.Show(view);
        if (alert is not null && ChangesQueries.ForAlert(alert) is { AtMs: > 0 } query)
        {
            state.SeekTo(query.AtMs);
        }
    }

    /// <summary>Returns the check that the view was opened for, unless the user has opened another node since.</summary>
    private string? GetCheck(AppState state) => _check is { } check && check.NodeId == state.Node.Id ? check.Name : null;

    private bool HasNode(AppState state) => _hasNode || GetCheck(state) is null;

    private void OpenNode(AppState state)
    {
        if (HasNode(state))
        {
            state.ShowView<NodeView>();
        }
    }

    private ChangesQuery? CreateQuery(AppState state)
    {
        if (GetAlert(state) is { } alert)
        {
            return ChangesQueries.ForAlert(alert);
        }

        var atMs = state.TimeTravel.SelectedTimeMs ?? 0;
        if (GetCheck(state) is { } check)
        {
            return new ChangesQuery { Check = check, AtMs = atMs };
        }

        return state.Node.Id is { } id ? new ChangesQuery { Node = id, AtMs = atMs } : null;
    }

    private object? GetResponse(AppState state) => Equals(_loaded.Query, CreateQuery(state)) ? _loaded.Response : null;

    private void Scroll(int lineCount) => _scrollOffset = Math.Max(0, _scrollOffset + lineCount);

    private void GoBack(AppState state)
    {
        if (_alert is not null && _previousTimeMs is null && state.TimeTravel.IsActive)
        {
            state.ReturnToLive();
        }

        state.GoBack();
    }
}
