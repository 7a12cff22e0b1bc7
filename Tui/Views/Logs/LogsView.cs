using ClusterMonitor.Tui.Views.Actions;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Changes;
using ClusterMonitor.Tui.Views.NodeDetails;
using Hocon;

namespace ClusterMonitor.Tui.Views.Logs;

/// <summary>Searches and follows the logs of nodes.</summary>
internal sealed class LogsView : IView
{
    // A search returns the newest lines, so the range ends soon after the alert.
    private const long BeforeAlertMs = 9 * 60_000;
    private const long AfterAlertMs = 60_000;

    private const string SourceHint = "unit, kernel, journald, container:NAME or file:/PATH";

    private readonly LogsPanel _panel = new();
    private LogSearch _search = new();
    private long _rangeMs = LogSearchSession.DefaultRangeMs;
    private long? _endMs;

    /// <summary>The time that was selected when the search started. Selecting another time repeats the search.</summary>
    private long? _selectedTimeMs;
    private LogSearchSession? _session;
    private int _sessionCount;
    private bool _isForSelection;

    public LogsView() => Keys = new KeyMap
    {
        { "", CommonKeys.CreateBackKey(() => _panel.ShowsAllWarnings, _panel.ToggleWarnings) },
        { "search for text; search again", new('/', "search", 2, EditText), new(Key.Enter, "", 0, Start) },
        { "follow new lines, or stop", new KeyboardShortcut('f', "follow", 3, ToggleFollow) },
        {
            "choose nodes",
            new KeyboardShortcut('@', "nodes", 4, state => EditList(state, "nodes", "such as web-*,rack=a7; empty for all", _search.Nodes))
        },
        {
            "choose log sources",
            new KeyboardShortcut(KeyboardShortcut.PaletteOnly, "source", 5, state => EditList(state, "source", SourceHint, _search.Sources))
        },
        { "choose the time range", new KeyboardShortcut(KeyboardShortcut.PaletteOnly, "range", 6, EditRange) },
        { "show older lines", new KeyboardShortcut('[', "older", 7, ShowOlder) },
        { "expand the warnings", CommonKeys.CreateExpandKey("warnings", 8, () => _panel.ToggleWarnings()) },
        { "", KeyboardShortcut.ForScrolling(_panel.Scroll, () => _panel.Height, 9) },
    };

    public string Name => "logs";

    public KeyMap Keys { get; }

    public string ArgumentName => "TEXT";

    public string? ApplyArgument(AppState state, string argument)
    {
        Reset();
        _search.Text = argument;
        Start(state);
        return null;
    }

    public static KeyboardShortcut CreateKey(int position) =>
        new('L', "logs", position)
        {
            RequiresOperator = true,
            IsVisible = static state => GetUnavailableReason(state) is null && GetSelection(state).Node is not { IsReporting: false },
        };

    /// <summary>Returns the reason that log search is unavailable for the selected alert or open node, or null.</summary>
    public static string? GetUnavailableReason(AppState state) => GetSelection(state) switch
    {
        (_, { Identity.IsDevice: true }) => "log search is not available for SNMP devices",
        ({ } alert, _) when KubernetesObjects.IsMetric(alert.Metric) => "log search is not available for Kubernetes; use kubectl logs",
        ({ NodeId: not "seed" }, null) => "this alert does not belong to a monitored node; press 8 to search all logs",
        (null, null) when state.View is Nodes.NodesView { SelectedProblem: not null } =>
            "this problem does not belong to a monitored node; press 8 to search all logs",
        _ => null,
    };

    /// <summary>Discards the filters and time range of an earlier alert or node, because they would hide matches.</summary>
    public void OnTabOpened()
    {
        if (_isForSelection)
        {
            Reset();
        }
    }

    /// <summary>Starts a search for the selected alert or the open node. Returns false if there is neither.</summary>
    public bool TrySearchSelection(AppState state)
    {
        var (alert, node) = GetSelection(state);
        var target = alert is null ? null : ActionTarget.From(alert, state);
        if (alert is null && node is null)
        {
            return false;
        }

        _isForSelection = true;
        var rule = alert?.Metric == "log.matches" ? alert.Attributes.ToDictionary() : [];
        _search = new LogSearch
        {
            Text = rule.GetValueOrDefault("pattern", ""),
            Nodes = { LogSearchSession.SplitList(node?.Name ?? "") },
            Sources = { LogSearchSession.SplitList(rule.GetValueOrDefault("source", target?.Target ?? "")) },
        };
        var windowMs = HoconUnits.TryDuration(rule.GetValueOrDefault("window", ""), out var window) ? (long)window.TotalMilliseconds : 0;
        _endMs = alert is null ? state.Clock.SelectedTimeMs : Math.Max(alert.FiredMs, alert.SinceMs) + AfterAlertMs;
        _rangeMs = alert is null ? LogSearchSession.DefaultRangeMs : _endMs!.Value - alert.SinceMs + Math.Max(BeforeAlertMs, windowMs);
        Start(state);
        return true;
    }

    public bool IgnoresSelectedTime(AppState state) => _search.Follow;

    public bool IsReady(AppState state) => _session?.NextMessage is not LogSearch;

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (_session is not null && _selectedTimeMs != state.TimeTravel.SelectedTimeMs && !_search.Follow)
        {
            _endMs = null;
            Start(state);
        }

        if (_session is { NextMessage: { } request } session)
        {
            yield return new SeedRequest($"logs {_sessionCount}", request, response => _panel.OnAdded(session.HandleResponse(response)))
            {
                Timeout = LogSearchSession.RequestTimeout,
                Interval = session.Search.Follow ? LogSearchSession.PollInterval : null,
            };
        }
    }

    public void OnMouse(AppState state, Mouse mouse) => _panel.Scroll(Math.Sign(mouse.WheelDelta) * 3);

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        if (_session is not null)
        {
            _panel.Draw(screen, area, _session, state.Clock, theme);
            return;
        }

        var message = state.IsOperator ? "press / to search the logs of all nodes" : OperatorKeyFilter.AccessDeniedMessage;
        Panel.DrawMessage(screen, Panel.Draw(screen, area, theme, Name), message, theme);
    }

    private static (AlertInfo? Alert, FleetRow? Node) GetSelection(AppState state) =>
        state.View is Nodes.NodesView { SelectedProblem: { } problem }
            ? (Nodes.ProblemsPanel.FindAlert(problem, state), state.Fleet.Find(problem.NodeId))
        : ((state.View as AlertsView)?.SelectedAlert ?? (state.View as ChangesView)?.GetAlert(state)) is { } alert
            ? (alert, ActionTarget.From(alert, state)?.Node)
            : (null, state.View is NodeView or ChangesView ? state.Fleet.Find(state.Node.Id) : null);

    private void Reset()
    {
        _search = new LogSearch();
        _rangeMs = LogSearchSession.DefaultRangeMs;
        _endMs = null;
        _session = null;
        _isForSelection = false;
        _panel.Reset();
    }

    private void Start(AppState state)
    {
        _selectedTimeMs = state.TimeTravel.SelectedTimeMs;
        var endMs = _endMs ?? (_search.Follow ? state.Clock.SeedNowMs : state.Clock.ViewTimeMs);
        _session = !state.IsOperator ? null : new LogSearchSession(new LogSearch(_search)
        {
            FromMs = Math.Max(0, endMs - _rangeMs),
            ToMs = endMs,
            Limit = LogResultBuilder.DefaultLimit,
            User = state.User,
        });
        _sessionCount++;
        _panel.Reset();
    }

    private void ToggleFollow(AppState state)
    {
        _search.Follow = _session?.NextMessage is not (LogPoll or LogSearch { Follow: true });
        _endMs = null;
        Start(state);
    }

    private void ShowOlder(AppState state)
    {
        if (_session is { } session)
        {
            var isTruncated = session.Lines.Count > 0 && session.Warnings.Exists(w => w.Kind == LogWarningKinds.Truncated);
            _endMs = isTruncated ? Math.Min(session.Lines[0].TimeUs / 1000, session.Search.ToMs - 1) : session.Search.FromMs;
            _search.Follow = false;
            Start(state);
        }
    }

    private void EditText(AppState state) => Edit(state, "search", "literal text; empty for all lines", _search.Text, text =>
    {
        _search.Text = text;
        return null;
    });

    private void EditList(AppState state, string label, string hint, Google.Protobuf.Collections.RepeatedField<string> list) =>
        Edit(state, label, hint, string.Join(',', list), text =>
        {
            list.Clear();
            list.Add(LogSearchSession.SplitList(text));
            return null;
        });

    private void EditRange(AppState state) => Edit(state, "range", "duration before now, such as 15m or 2d", "", text =>
    {
        if (!HoconUnits.TryDuration(text, out var range) || range < TimeSpan.FromSeconds(1))
        {
            return "enter a duration such as 15m or 2d";
        }

        _rangeMs = (long)range.TotalMilliseconds;
        _endMs = null;
        return null;
    });

    /// <param name="apply">Returns an error message, or null to start a new search.</param>
    private void Edit(AppState state, string label, string hint, string value, Func<string, string?> apply)
    {
        state.ShowPrompt(new Prompt(label, hint) { SubmitsEmptyText = true, OnSubmit = Submit }, value);

        string? Submit(string text)
        {
            var error = apply(text);
            if (error is null)
            {
                Start(state);
            }

            return error;
        }
    }
}
