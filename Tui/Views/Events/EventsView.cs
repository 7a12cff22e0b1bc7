namespace ClusterMonitor.Tui.Views.Events;

internal sealed class EventsView : IView
{
    private const long HistoryWindowMs = 7L * 86_400_000;

    /// <summary>The amount of time after the event to include when navigating to it.</summary>
    private const long PostEventMarginMs = 10_000;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan NodeEventsPollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly RowList<EventLine> _lines = new(static (a, b) => a == b) { PinsFirstRow = true };
    private readonly ViewTable<EventLine> _table = CreateTable(timeColumnWidth: 8);
    private readonly ViewTable<EventLine> _tableWithDates = CreateTable(timeColumnWidth: 15);
    private string _filter = "";
    private bool _showsAll;

    public EventsView() => Keys = new KeyMap
    {
        { "open the node at that time", new KeyboardShortcut(Key.Enter, "go to event", 2, OpenSelected) },
        { "show or hide intermediate and routine events", new KeyboardShortcut('e', "all events", 2, _ => _showsAll = !_showsAll) },
        {
            "",
            KeyboardShortcut.ForRowSelection(_ => _lines, 1),
            new('/', "filter", 3, BeginFilter),
            CommonKeys.CreateBackKey(() => _filter.Length > 0, () => _filter = "")
        },
    };

    public string Name => "events";

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        var log = state.Events;
        var nowMs = state.Clock.SeedNowMs;
        var toMs = nowMs + 60_000;
        log.ResetIfAheadOf(toMs);
        var query = new EventsQuery
        {
            FromMs = log.LatestTransitionMs > 0 ? log.LatestTransitionMs : nowMs - HistoryWindowMs,
            ToMs = toMs,
            Limit = log.Capacity,
            IncludeCorrections = true,
        };
        yield return new SeedRequest("events", query, response =>
        {
            if (response is EventsResponse events)
            {
                log.Append(events);
                log.AppendCommands(events);
            }
        })
        { Interval = PollInterval, Timeout = RequestTimeout };
        yield return new SeedRequest("actions of all nodes", log.CreateActionsQuery(nowMs - HistoryWindowMs, query.ToMs), response =>
        {
            if (response is AlertsResponse actions)
            {
                log.Append(actions);
                log.AppendCommands(actions);
            }
        })
        { Interval = PollInterval, Timeout = RequestTimeout };

        var alertsQuery = log.CreateAlertsQuery(nowMs - HistoryWindowMs, query.ToMs);
        yield return new SeedRequest("alert events", alertsQuery, response =>
        {
            if (response is AlertsResponse alerts)
            {
                log.AppendAlerts(alertsQuery, alerts);
            }
        })
        { Interval = PollInterval, Timeout = RequestTimeout };

        var selection = _showsAll || _filter.Length > 0 ? NodeEventSelection.All : NodeEventSelection.Summary;
        var nodeQuery = new NodeEventsQuery { FromMs = nowMs - HistoryWindowMs, ToMs = toMs, Selection = selection };
        var key = selection == NodeEventSelection.All ? "all node events" : "node events";
        yield return new SeedRequest(key, nodeQuery, response =>
        {
            if (response is NodeEventList events)
            {
                log.SetNodeEvents(events);
            }
        })
        { Interval = NodeEventsPollInterval, Timeout = RequestTimeout, QueueName = Name };
    }

    public KeyMap Keys { get; }

    public string ArgumentName => "FILTER";

    public string? ApplyArgument(AppState state, string argument)
    {
        _filter = argument;
        return null;
    }

    public bool IsReady(AppState state) => state.Events.IsLoaded;

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_lines.OnMouse(mouse))
        {
            OpenSelected(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        _lines.SetRows(GetFilteredEvents(state));
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        buffer.TryWrite($"{_lines.Rows.Count}", out var length);
        var name = _showsAll ? "all events" : "events";
        var title = _filter.Length > 0 ? $"{name}: {_filter}" : name;
        var listArea = DrawSelectedMark(screen, area, theme);
        var inner = Panel.Draw(screen, listArea, theme, title, _lines.Rows.Count > 0 ? buffer[..length] : "");
        Panel.DrawFooter(screen, listArea, GetTruncationNotice(state.Events), theme.Warning, theme);
        if (_lines.Rows.Count == 0)
        {
            var text = !state.Events.IsLoaded ? $"loading {theme.Ellipsis}"
                : state.Events.All.Count == 0 ? "no events in the last 7 days; state changes, alerts and actions appear here"
                : _filter.Length > 0 ? "no events match the filter"
                : "only intermediate states were recorded; press e to show them";
            Panel.DrawMessage(screen, inner, text, theme);
            return;
        }

        // Widen the time column only if some events are old enough to need a date.
        var showDates = state.Clock.GetAge(_lines.Rows[^1].TimeMs) >= TimeSpan.FromHours(20);
        (showDates ? _tableWithDates : _table).Draw(screen, inner, _lines, state, theme);
    }

    private static string GetTruncationNotice(EventLog log) => log switch
    {
        { HasOmittedAlerts: true } => "some alerts are not shown or searched; use the alert history",
        { IsFull: true } or { HasOmittedCorrections: true } or { HasOmittedCommands: true } => "older events are not shown or searched",
        { HasOmittedNodeEvents: true } => "older jobs, package changes, starts or stops are not shown",
        _ => "",
    };

    private static ViewTable<EventLine> CreateTable(int timeColumnWidth) => new()
    {
        {
            new("TIME", 8, timeColumnWidth, timeColumnWidth, 0),
            (cell, line, state) => cell.DrawText(cell.FormatTime(line.TimeMs, state.Clock), cell.MutedStyle)
        },
        {
            new("AGO", 7, 7, 8, 4, MinTableWidth: 96),
            (cell, line, state) => cell.DrawText(Durations.WriteAgo(state.Clock.GetAge(line.TimeMs), cell.Buffer), cell.MutedStyle)
        },
        { new("SUBJECT", 8, 16, 30, 0), (cell, line, _) => cell.DrawName(line.Name, cell.DefaultStyle.Bold), line => line.Name },
        { new("PREVIOUS", 14, 14, 14, 3, MinTableWidth: 116), (cell, line, _) => DrawPreviousState(cell, line) },
        { new("STATE", 14, 14, 14, 1), (cell, line, _) => DrawNewState(cell, line) },
        { new("REASON", 12, 60, 400, 2), (cell, line, _) => cell.DrawText(line.ReasonLabel, cell.DefaultStyle) },
    };

    private static void DrawPreviousState(TableCell cell, EventLine line)
    {
        // A node's first transition has no previous state.
        if (line.IsStateChange && line.From != AvailabilityUnspecified)
        {
            cell.DrawLabel(cell.Theme.GetStateGlyph(line.From), line.FromLabel, cell.Theme.Muted);
        }
    }

    private static void DrawNewState(TableCell cell, EventLine line)
    {
        if (line.IsStateChange)
        {
            cell.DrawLabel(cell.Theme.GetStateGlyph(line.To), line.ToLabel, cell.Theme.GetStateColor(line.To));
        }
        else if (line.Correction is { } correction)
        {
            cell.DrawLabel(cell.Theme.GetStateGlyph(correction.State), line.ToLabel, cell.Theme.GetStateColor(correction.State));
        }
        else if (line.Alert is { IsResolved: true })
        {
            cell.DrawLabel(cell.Theme.GetStateGlyph(AvailabilityUp), line.ToLabel, cell.Theme.Success);
        }
        else if (line.Alert is { Severity: not Severity.Critical and var severity })
        {
            cell.DrawLabel('*', line.ToLabel, severity == Severity.Warning ? cell.Theme.Warning : cell.Theme.Text);
        }
        else if (line.NodeEvent is { Event.Kind: ChangeEventKind.Mark })
        {
            cell.DrawLabel(MarkRenderer.Glyph, line.ToLabel, cell.Theme.Accent);
        }
        else if (line is { Action.ExitCode: 0 } or { IsCommand: true } or { NodeEvent.Event.Kind: not ChangeEventKind.JobFailure })
        {
            cell.DrawLabel('>', line.ToLabel, cell.Theme.Text);
        }
        else
        {
            cell.DrawLabel('!', line.ToLabel, cell.Theme.Error);
        }
    }

    /// <summary>Shows the full text of a selected mark, which its row and the charts can truncate. Returns the remaining area.</summary>
    private Rect DrawSelectedMark(Screen screen, Rect area, Theme theme)
    {
        const int BorderHeight = 2;
        var width = area.Width - 4;
        var maxLines = (area.Height / 2) - BorderHeight;
        if (_lines.Selected?.NodeEvent?.Event is not { Kind: ChangeEventKind.Mark } mark || width < 1 || maxLines < 1)
        {
            return area;
        }

        var lines = TextWrapper.Wrap(mark.Subject, width, maxLines);
        var (remaining, panel) = area.SplitTop(area.Height - lines.Count - BorderHeight);
        var inner = Panel.Draw(screen, panel, theme, "mark", "");
        foreach (var (i, line) in lines.Index())
        {
            screen.DrawField(inner.X + 1, inner.Y + i, line, width, new Style(theme.Text));
        }

        return remaining;
    }

    private void BeginFilter(AppState state) =>
        state.ShowPrompt(new Prompt("filter", "search by name, state or reason") { OnTextChanged = text => _filter = text }, _filter);

    private List<EventLine> GetFilteredEvents(AppState state)
    {
        var lines = _showsAll ? state.Events.All : state.Events.Summary;
        return _filter.Length == 0
            ? lines
            : [.. lines.Where(l => ContainsFilter(l.Name) || ContainsFilter(l.Reason) || ContainsFilter(l.ToLabel))];

        bool ContainsFilter(string part) => part.Contains(_filter, StringComparison.OrdinalIgnoreCase);
    }

    private void OpenSelected(AppState state)
    {
        if (_lines.Selected is not { } line)
        {
            return;
        }

        if (line.IsCheck)
        {
            state.OpenCheck(line.Name);
            state.SeekTo(line.TimeMs + PostEventMarginMs);
        }
        else if (state.Fleet.Find(line.NodeId) is { } node)
        {
            state.OpenNode(node.Id);
            state.SeekTo(line.TimeMs + PostEventMarginMs);
        }
    }
}
