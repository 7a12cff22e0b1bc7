using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Fleet;

/// <summary>Holds state transitions, corrections, alerts, rejected registrations, node actions and node events, newest first.</summary>
/// <param name="deduplicate">
/// Whether to deduplicate the state changes of SNMP devices. The seed records each for both the device's check and its node.
/// </param>
internal sealed class EventLog(int capacity = 2000, bool deduplicate = false)
{
    /// <summary>Alert queries overlap by this duration, in case the seed's clock was set back.</summary>
    private const long AlertOverlapMs = 60_000;

    private readonly HashSet<(string Id, long FiredMs, bool IsResolved)> _alertKeys = [];
    private readonly HashSet<(string Name, AvailabilityState To, string Reason, bool IsCheck, long Second)> _changeKeys = [];
    private readonly HashSet<(long TimeMs, string Node, int To)> _eventKeys = [];
    private readonly HashSet<(string Node, long TimeMs, long FromMs)> _correctionKeys = [];
    private readonly HashSet<(long TimeMs, string Text)> _commandKeys = [];
    private readonly Dictionary<ulong, ActionRecord> _actions = [];
    private readonly Dictionary<string, string> _causesByAlertId = [];
    private readonly Dictionary<string, long> _removedAtMsByNodeId = [];
    private List<EventLine> _nodeEventLines = [];
    private List<EventLine>? _summary;
    private List<EventLine>? _all;
    private long _latestAlertMs;

    /// <summary>Gets the lines without the node events, which have their own limits so that they cannot displace outages.</summary>
    public List<EventLine> Lines { get; } = [];

    public List<EventLine> All => _all ??= WithNodeEvents(Lines);

    /// <summary>Gets the lines without the intermediate ones. See <see cref="EventSummarizer"/>.</summary>
    public List<EventLine> Summary =>
        _summary ??= WithNodeEvents(EventSummarizer.Summarize(Lines.Select(RestoreOutage), _causesByAlertId));

    public bool HasOmittedNodeEvents { get; private set; }

    /// <summary>
    /// Gets the Unix time in milliseconds of the latest state transition, or 0 if there is none. The next event query starts at this time.
    /// </summary>
    public long LatestTransitionMs { get; private set; }

    public bool IsLoaded { get; private set; }

    /// <summary>Gets whether any response has omitted alerts. Their number is unknown, because queries overlap.</summary>
    public bool HasOmittedAlerts { get; private set; }

    public bool HasOmittedCorrections { get; private set; }

    /// <summary>Gets whether any response has omitted renames or removals.</summary>
    public bool HasOmittedCommands { get; private set; }

    public int Capacity => capacity;

    public bool IsFull => Lines.Count >= capacity;

    public static OperatorEvent ToCommand(NodeForgotten removal) => new()
    {
        Attribution = new Attribution { User = removal.User, TimeMs = removal.TimeMs },
        Description = $"{(removal.Retired ? "retired" : "removed")} node {removal.Name}",
    };

    /// <summary>Clears the log if it has entries after the specified time, so that they are reloaded after a clock correction.</summary>
    public void ResetIfAheadOf(long timeMs)
    {
        if (Lines.Count == 0 || Lines[0].TimeMs <= timeMs)
        {
            return;
        }

        Lines.Clear();
        _summary = _all = null;
        _alertKeys.Clear();
        _changeKeys.Clear();
        _eventKeys.Clear();
        _correctionKeys.Clear();
        _commandKeys.Clear();
        _actions.Clear();
        _causesByAlertId.Clear();
        _removedAtMsByNodeId.Clear();
        _latestAlertMs = 0;
        LatestTransitionMs = 0;
        HasOmittedAlerts = false;
        HasOmittedCorrections = false;
        HasOmittedCommands = false;
    }

    /// <summary>Adds the events that are not yet in the log.</summary>
    /// <returns>The added entries, oldest first.</returns>
    public IReadOnlyList<EventLine> Append(EventsResponse response)
    {
        IsLoaded = true;
        var newLines = new List<EventLine>();
        foreach (var (change, isCheck) in response.Transitions.Select(t => (t, false)).Concat(response.Checks.Select(t => (t, true))))
        {
            LatestTransitionMs = Math.Max(LatestTransitionMs, change.TimeMs);
            if (_eventKeys.Add((change.TimeMs, change.NodeId, (int)change.To)))
            {
                var name = change.Name.Length > 0 ? change.Name : change.NodeId;
                var line = new EventLine(change.TimeMs, change.NodeId, name, change.From, change.To, change.Reason, false, isCheck)
                {
                    ScaledInMs = change.ScaledInMs,
                };
                if (!deduplicate || !IsDuplicate(line))
                {
                    newLines.Add(line);
                }
            }
        }

        HasOmittedCorrections |= response.OmittedCorrections > 0;
        foreach (var entry in response.Corrections)
        {
            var correction = entry.Correction;
            var line = new EventLine(correction.FromMs, correction.NodeId, entry.Name, 0, 0, correction.Reason, false, entry.IsCheck);
            if (_correctionKeys.Add((correction.NodeId, correction.TimeMs, correction.FromMs)) && (!deduplicate || !IsDuplicate(line)))
            {
                newLines.Add(line with { Reason = ReasonFormatter.FormatCorrection(correction), Correction = correction });
            }
        }

        foreach (var rejection in response.Refusals)
        {
            if (_eventKeys.Add((rejection.TimeMs, rejection.ClaimedBy, -1)))
            {
                newLines.Add(new EventLine(
                    rejection.TimeMs, "", rejection.Name, 0, 0, $"rejected {rejection.ClaimedBy}: {rejection.Reason}", IsRejected: true));
            }
        }

        return Add(newLines);
    }

    /// <summary>Replaces the node events. They are always read in full, because an agent can deliver them long after their time.</summary>
    /// <returns>The entries that are new, oldest first.</returns>
    public IReadOnlyList<EventLine> SetNodeEvents(NodeEventList response)
    {
        var known = _nodeEventLines.Select(GetKey).ToHashSet();
        _nodeEventLines = [.. response.Events.Select(ToLine)];
        _summary = _all = null;
        HasOmittedNodeEvents = response.IsTruncated;
        return [.. _nodeEventLines.Where(line => !known.Contains(GetKey(line))).Reverse()];

        static (long, string, string) GetKey(EventLine line) => (line.TimeMs, line.NodeId, line.Reason);

        static EventLine ToLine(NodeEvent item) =>
            new(item.Event.TimeMs, item.NodeId, ChangesFormatter.FormatNodes(item), 0, 0, item.Event.Text, IsRejected: false)
            {
                NodeEvent = item,
            };
    }

    /// <summary>Creates a query for actions that are new or were still running at the last update.</summary>
    public AlertsQuery CreateActionsQuery(long fromMs, long toMs)
    {
        var from = _actions.Values.Where(a => a.EndedMs == 0).MinBy(a => a.Attribution.TimeMs)
            ?? _actions.Values.MaxBy(a => a.Attribution.TimeMs);
        return new AlertsQuery { FromMs = Math.Min(from?.Attribution.TimeMs ?? fromMs, toMs), ToMs = toMs, Limit = 1 };
    }

    /// <summary>Adds new or updated actions. When an action completes, its existing entry is replaced.</summary>
    /// <returns>The added entries, oldest first.</returns>
    public IReadOnlyList<EventLine> Append(AlertsResponse response)
    {
        var newLines = new List<EventLine>();
        foreach (var action in response.OperatorEvents.Select(d => d.Action)
            .Where(a => a is not null && !a.Equals(_actions.GetValueOrDefault(a.Id))))
        {
            _actions[action.Id] = action;
            Lines.RemoveAll(l => l.Action?.Id == action.Id);
            newLines.Add(
                new EventLine(
                    action.Attribution.TimeMs, action.NodeId, action.Node, 0, 0, ActionText.FormatSentence(action), IsRejected: false)
                {
                    Action = action,
                });
        }

        return Add(newLines);
    }

    /// <summary>Adds the acknowledgments, mutes and renames in the response to <see cref="CreateActionsQuery"/>.</summary>
    /// <returns>The added entries, oldest first.</returns>
    public IReadOnlyList<EventLine> AppendCommands(AlertsResponse response)
    {
        HasOmittedCommands |= response.OmittedRenames > 0;
        return AddCommands(response.OperatorEvents.Where(operatorEvent => operatorEvent is { Action: null, Attribution: not null }));
    }

    /// <summary>Adds the removals and retirements of nodes.</summary>
    /// <returns>The added entries, oldest first.</returns>
    public IReadOnlyList<EventLine> AppendCommands(EventsResponse response)
    {
        HasOmittedCommands |= response.RemovalsTruncated;
        foreach (var removal in response.Removals.Where(removal => !removal.Retired))
        {
            _removedAtMsByNodeId[removal.NodeId] = removal.TimeMs;
        }

        // A removal deletes the node's history on the seed, so a log that was loaded earlier would differ from a new one.
        Lines.RemoveAll(line => (line.IsStateChange || line.Correction is not null) && PrecedesRemoval(line));
        return AddCommands(response.Removals.Select(ToCommand));
    }

    /// <summary>Creates a query for the alerts that may have fired or resolved since the last update.</summary>
    public AlertsQuery CreateAlertsQuery(long fromMs, long toMs) =>
        new() { FromMs = Math.Min(Math.Max(fromMs, _latestAlertMs - AlertOverlapMs), toMs), ToMs = toMs, ChangedOnly = true };

    /// <summary>Adds an entry for each time that an alert fired or resolved within the range of the query.</summary>
    /// <returns>The added entries, oldest first.</returns>
    public IReadOnlyList<EventLine> AppendAlerts(AlertsQuery query, AlertsResponse response)
    {
        HasOmittedAlerts |= response.Omitted > 0;
        var newLines = new List<EventLine>();
        foreach (var alert in response.Alerts)
        {
            // An alert that was due for a notification is an event of its own, even if another alert inhibited it later.
            if (alert.Cause.Length > 0 && alert.Deliveries.Count == 0)
            {
                _causesByAlertId[alert.Id] = alert.Cause;
            }
            else
            {
                _causesByAlertId.Remove(alert.Id);
            }

            AddLine(alert, alert.FiredMs, isResolved: false);
            if (alert.State == AlertState.Resolved)
            {
                AddLine(alert, alert.ResolvedMs, isResolved: true);
            }
        }

        return Add(newLines);

        void AddLine(AlertInfo alert, long timeMs, bool isResolved)
        {
            if (timeMs < query.FromMs || timeMs >= query.ToMs || !_alertKeys.Add((alert.Id, alert.FiredMs, isResolved)))
            {
                return;
            }

            _latestAlertMs = Math.Max(_latestAlertMs, timeMs);
            var summary = AlertFormatter.GetEventText(alert, isResolved);
            var isCheck = alert.NodeId.StartsWith("service:", StringComparison.Ordinal);
            newLines.Add(new EventLine(timeMs, alert.NodeId, alert.Node, 0, 0, summary, IsRejected: false, isCheck)
            {
                Alert = new AlertEvent(alert.Id, alert.Severity, isResolved, AlertListState.IsAboutState(alert))
                {
                    SinceMs = alert.SinceMs,
                    FiredMs = alert.FiredMs,
                },
            });
        }
    }

    private List<EventLine> WithNodeEvents(List<EventLine> lines) =>
        [.. lines.Concat(_nodeEventLines).OrderByDescending(line => line.TimeMs)];

    private bool PrecedesRemoval(EventLine line) =>
        !line.IsCheck && _removedAtMsByNodeId.TryGetValue(line.NodeId, out var removedAtMs) && line.TimeMs <= removedAtMs;

    /// <summary>Moves the alert of a removed node's outage to the start of that outage, of which it is the only record.</summary>
    private EventLine RestoreOutage(EventLine line) =>
        line.Alert is { IsAboutState: true, IsResolved: false, Severity: Severity.Critical } alert && PrecedesRemoval(line)
            ? line with { TimeMs = alert.SinceMs, Alert = alert with { IsOutage = true } }
            : line;

    /// <summary>Records a change, and returns whether it was already recorded for the check or node of the same name.</summary>
    private bool IsDuplicate(EventLine line)
    {
        // The node's change is recorded a few milliseconds after the check's.
        var second = line.TimeMs / 1000;
        _changeKeys.Add((line.Name, line.To, line.Reason, line.IsCheck, second));
        return _changeKeys.Contains((line.Name, line.To, line.Reason, !line.IsCheck, second))
            || _changeKeys.Contains((line.Name, line.To, line.Reason, !line.IsCheck, line.IsCheck ? second + 1 : second - 1));
    }

    private List<EventLine> AddCommands(IEnumerable<OperatorEvent> commands)
    {
        var newLines = new List<EventLine>();
        foreach (var command in commands)
        {
            var attribution = command.Attribution;
            if (_commandKeys.Add((attribution.TimeMs, command.Description)))
            {
                var text = attribution.Reason.Length > 0 ? $"{command.Description}: {attribution.Reason}" : command.Description;
                newLines.Add(new EventLine(attribution.TimeMs, "", attribution.User, 0, 0, text, IsRejected: false) { IsCommand = true });
            }
        }

        return Add(newLines);
    }

    private List<EventLine> Add(List<EventLine> newLines)
    {
        _summary = _all = null;

        // Several transitions of a node can share a timestamp, so each sort must be stable.
        List<EventLine> sorted = [.. newLines.OrderBy(l => l.TimeMs)];
        if (sorted.Count > 0)
        {
            List<EventLine> all = [.. Enumerable.Reverse(sorted), .. Lines];
            Lines.Clear();
            Lines.AddRange(all.OrderByDescending(l => l.TimeMs).Take(capacity));
        }

        return sorted;
    }
}
