using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Views.Actions;
using ClusterMonitor.Tui.Views.Changes;
using ClusterMonitor.Tui.Views.Workloads;
using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Views.Alerts;

/// <summary>
/// Lists firing, acknowledged, muted and resolved alerts. Users can acknowledge or mute an alert and navigate to its node.
/// </summary>
internal sealed class AlertsView : IView
{
    private const int DetailHeight = 6;
    private const int MaxDetailHeight = 10;
    private const int MinHeightForDetail = 16;

    /// <summary>The minimum number of rows required to show a chart next to the alert details.</summary>
    private const int MinHeightForChart = 28;
    private const int ChartHeight = 11;

    /// <summary>The amount of time after the event to include when navigating to it.</summary>
    private const long PostEventMarginMs = 10_000;
    private const long HistoryWindowMs = 7L * 86_400_000;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RecentAlertAge = TimeSpan.FromSeconds(90);

    private static readonly KeyboardShortcut NewReceiver =
        new('N', "new receiver", 5, static state => state.Form = ReceiverForm.Create(state)) { RequiresOperator = true };

    private readonly AlertList _list = new();
    private readonly AlertsTable _table;

    public AlertsView()
    {
        _table = new AlertsTable(_list);
        var alertKeys = new AlertKeys(_ => _list.MarkedOrSelected);
        Keys = new KeyMap
        {
            {
                "open the node or check",
                new KeyboardShortcut(Key.Enter, "open", 1, state => OpenNode(state, atAlertTime: false)) { IsVisible = CanOpen }
            },
            {
                "go to the time of the alert",
                new KeyboardShortcut('t', "node history", 9, state => OpenNode(state, atAlertTime: true))
                {
                    IsVisible = state => CanOpen(state) && KubernetesObjects.GetName(_list.Selected) is null,
                }
            },
            {
                "show what changed before it",
                ChangesView.CreateAlertKey(() => _list.Selected, 1) with
                {
                    IsVisible = state =>
                        GetSelectedNodeId(state) is not null || (_list.Selected is { } alert && AlertKeys.GetCheckName(alert) is not null),
                }
            },
            { "show what fills the disk", DiskScans.DiskUsageView.CreateAlertKey(_ => _list.Selected, 1) },
            { "full text; who was notified", AlertTextView.CreateKey(0, state => AlertTextView.Open(state, _list.MarkedOrSelected)) },
            { "acknowledge or unacknowledge", alertKeys.Acknowledge },
            { "acknowledge or unacknowledge the alert's group", alertKeys.AcknowledgeGroup },
            { "mute; unmute", alertKeys.Mute, alertKeys.Unmute },
            {
                "switch between the lists",
                new KeyboardShortcut(
                    "←→", "list", 4, (Key.CursorLeft, _ => _list.CycleCategory(-1)), (Key.CursorRight, _ => _list.CycleCategory(1)))
            },
            { "change the sort order", new KeyboardShortcut('s', "sort", 11, _ => _list.CycleSortOrder()) },
            { "filter the alerts", new KeyboardShortcut('/', "filter", 10, BeginFilter) },
            { "search the logs around it", Logs.LogsView.CreateKey(3) },
            { "run an action; follow the log", AlertKeys.CreateActionKeys(GetActionTarget) },
            { "", KeyboardShortcut.ForRowSelection(_ => _list), CommonKeys.Mark.WithPosition(7), CommonKeys.Processes.WithPosition(9) },
            { "add a receiver", NewReceiver },
            { "", CommonKeys.CreateBackKey(() => _list.Filter.Length > 0, () => _list.Filter = "") },
        };
    }

    public string Name => "alerts";

    public AlertInfo? SelectedAlert => _list.Selected;

    public string? GetSelectedNodeId(AppState state) => _list.Selected is { } alert && !KubernetesObjects.IsMetric(alert.Metric)
        ? state.LiveFleet.Find(ChangesQueries.GetNodeId(alert))?.Id
        : null;

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        var alertState = state.Alerts;
        var nowMs = state.Clock.SeedNowMs;
        var historyQuery = new AlertsQuery { FromMs = nowMs - HistoryWindowMs, ToMs = nowMs + 60_000 };
        var isHistory = _list.Category == AlertCategory.History;
        foreach (var request in state.FilteredAlerts.GetRequests(alertState, "", _list.Filter, isHistory ? historyQuery : null))
        {
            yield return request;
        }

        yield return new SeedRequest(
            "alert history", historyQuery, response =>
            {
                if (response is AlertsResponse pastAlerts)
                {
                    alertState.ApplyHistory(pastAlerts);
                }
            })
        { Interval = PollInterval };
        if (_list.Selected is { } alert && AlertChartData.CreateQuery(alert, nowMs) is { } query)
        {
            var key = AlertListState.GetKey(alert);
            yield return new SeedRequest($"curve {key}", query, response =>
            {
                if (response is HistoryResponse history)
                {
                    state.AlertChartData.Load(key, history);
                }
            })
            { Interval = alert.ResolvedMs > 0 ? null : PollInterval, QueueName = "curve" };
        }
    }

    public KeyMap Keys { get; }

    public string ArgumentName => "FILTER";

    public string? ApplyArgument(AppState state, string argument)
    {
        _list.Filter = argument;
        return null;
    }

    /// <summary>Shows the view with an alert selected.</summary>
    public void Open(AppState state, AlertInfo alert, string filter)
    {
        _list.ClearMarks();
        _list.Filter = filter;
        if (_list.Category != AlertListState.GetCategory(alert))
        {
            _list.SelectCategory(AlertListState.GetCategory(alert));
        }

        RefreshList(state);
        _list.TrySelect(alert);
        state.Show(this);
    }

    public bool IsReady(AppState state) => state.Alerts.IsLoaded;

    public void OnKey(AppState state, Key key)
    {
        RefreshList(state);
        state.Notice = ("", true);
        Keys.TryHandle(state, key);
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        RefreshList(state);
        state.Notice = ("", true);
        if (_list.OnMouse(mouse))
        {
            OpenNode(state, atAlertTime: false);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        RefreshList(state);
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var length = 0;
        if (_list.Rows.Count > 0)
        {
            buffer.TryWrite($"{_list.SelectedIndex + 1}/{_list.Rows.Count}", out length);
        }

        var title = _list.Filter.Length > 0 ? $"alerts: {_list.Filter}" : "alerts";
        if (_list.OmittedCount > 0)
        {
            title += $" ({_list.OmittedCount} more not shown; / to filter)";
        }

        var inner = Panel.Draw(screen, area, theme, title, buffer[..length]);
        DrawNotice(screen, area, state, theme);
        if (inner.Height < 2)
        {
            return;
        }

        var (tabs, body) = inner.SplitTop(1);
        DrawCategoryTabs(screen, tabs, state, theme);
        if (_list.Rows.Count == 0)
        {
            DrawEmptyState(screen, body, state, theme);
            return;
        }

        if (body.Height >= MinHeightForDetail)
        {
            var (list, detail) = body.SplitTop(body.Height - (body.Height >= MinHeightForChart ? ChartHeight : GetDetailHeight()));
            _table.Draw(screen, list, _list, state, theme);
            AlertDetailPanel.Draw(screen, detail, _list.Selected!, state, theme);
        }
        else
        {
            _table.Draw(screen, body, _list, state, theme);
        }
    }

    /// <summary>Returns the same height for all alerts, so that the layout does not shift when the selection changes.</summary>
    private int GetDetailHeight() => Math.Clamp(DetailHeight + _list.MaxDeliveryHeight - 1, DetailHeight, MaxDetailHeight);

    private void RefreshList(AppState state) =>
        _list.Refresh(state.FilteredAlerts.Select(state.Alerts, "", _list.Filter), state.LiveFleet.Status);

    private void BeginFilter(AppState state) => state.ShowPrompt(
        new Prompt("filter", "search by node, rule, text or label (rack=a7)") { OnTextChanged = text => _list.Filter = text },
        _list.Filter);

    private ActionTarget? GetActionTarget(AppState state) => _list.Selected is { } alert ? ActionTarget.From(alert, state) : null;

    private bool CanOpen(AppState state) =>
        _list.Selected is { } alert && (state.Fleet.Find(alert.NodeId) is not null || AlertKeys.GetCheckName(alert) is not null);

    /// <summary>
    /// Opens the alert's node or check, optionally at the time the alert fired. For recent alerts, live data is shown because the charts
    /// still cover that time.
    /// </summary>
    private void OpenNode(AppState state, bool atAlertTime)
    {
        if (_list.Selected is not { } alert)
        {
            return;
        }

        if (KubernetesView.TryOpen(state, alert))
        {
            return;
        }

        if (AlertKeys.GetCheckName(alert) is { } check)
        {
            state.OpenCheck(check);
        }
        else if (state.Fleet.Find(alert.NodeId) is not null)
        {
            state.OpenNode(alert.NodeId);
        }
        else
        {
            state.Notice = (alert.NodeId == "seed"
                ? "this alert applies to the seed, not to a node"
                : "the node no longer exists", false);
            return;
        }

        if (atAlertTime && state.Clock.GetAge(AlertList.GetStartMs(alert)) > RecentAlertAge)
        {
            state.SeekTo(AlertList.GetStartMs(alert) + PostEventMarginMs);
        }
    }

    private void DrawCategoryTabs(Screen screen, Rect line, AppState state, Theme theme)
    {
        var x = line.X + 1;
        foreach (var category in Enum.GetValues<AlertCategory>())
        {
            var isActive = category == _list.Category;
            var style = isActive
                ? new Style(theme.Text, theme.Selection, TextStyle.Bold | theme.SelectionAttributes)
                : new Style(theme.Muted);
            var name = line.Width < 60 && !isActive ? AlertFormatter.Format(category)[..3] : AlertFormatter.Format(category);
            x = screen.DrawText(x, line.Y, $" {name}{FormatCount(category, state.Alerts.Counts)} ", style) + 1;
        }

        // A narrow footer has no room for these keys.
        var keys = theme.FormatKeyName("←→");
        if (x + keys.Length < line.Right)
        {
            x = screen.DrawText(x, line.Y, keys, new Style(theme.Accent).Bold);
        }

        var order = $"by {_list.OrderName}";
        if (x + order.Length + 2 < line.Right)
        {
            screen.DrawTextRight(line.Right - 1, line.Y, order, new Style(theme.Muted));
        }
    }

    /// <summary>The firing list also has the info alerts and those without data, which no count of firing alerts includes.</summary>
    private static string FormatCount(AlertCategory category, AlertCounts counts)
    {
        var (count, otherCount) = category switch
        {
            AlertCategory.Firing => (AlertFormatter.CountFiring(counts), counts.Info + counts.Unknown),
            AlertCategory.Acknowledged => (counts.Acknowledged, 0),
            AlertCategory.Muted => (counts.Muted, 0),
            _ => (0, 0),
        };
        if (otherCount > 0)
        {
            return $" {count} +{otherCount}";
        }

        return count > 0 ? $" {count}" : "";
    }

    private void DrawNotice(Screen screen, Rect area, AppState state, Theme theme)
    {
        var alertState = state.Alerts;
        var (text, color) = alertState switch
        {
            _ when state.Notice.Text.Length > 0 => (state.Notice.Text, state.Notice.IsSuccess ? theme.Success : theme.Warning),
            { RulesError.Length: > 0 } => ($"failed to load rules: {alertState.RulesError}", theme.Warning),
            { ReceiverErrors.Count: > 0 } =>
                ($"receiver {alertState.ReceiverErrors[0].Receiver} is failing: {alertState.ReceiverErrors[0].Error}", theme.Warning),

            // List the mutes here, because a mute that matches no current alert has no row in the table.
            { Mutes.Count: > 0 } when _list.Category == AlertCategory.Muted => (
                "to unmute, type :unmute and the ID: "
                    + $"{string.Join(", ", alertState.Mutes.Take(5).Select(s => $"{s.Id} {AlertFormatter.Format(s)}"))}",
                theme.Muted),
            _ => ("", 0u),
        };
        Panel.DrawFooter(screen, area, text, color, theme);
    }

    private void DrawEmptyState(Screen screen, Rect body, AppState state, Theme theme)
    {
        var text = !state.Alerts.IsLoaded ? $"loading {theme.Ellipsis}"
            : _list.Filter.Length > 0 ? AlertFilter.FindError(_list.Filter) ?? "no alerts match the filter"
            : _list.Category switch
            {
                AlertCategory.Firing when state.Alerts.Counts is { Acknowledged: > 0 } or { Muted: > 0 } =>
                    "all active alerts are acknowledged or muted; press the right arrow key to see them",
                AlertCategory.Firing => "no active alerts; an alert appears here when one of the :rules fires",
                AlertCategory.Acknowledged => "no acknowledged alerts; press a on a firing alert to stop its reminders",
                AlertCategory.Muted => "no muted alerts; press m on a firing alert to stop its notifications for a while",
                _ => "no alerts in the last 7 days",
            };
        Panel.DrawMessage(screen, body, text, theme);
    }
}
