using ClusterMonitor.Client.Formatting;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Client.Fleet;

/// <summary>
/// Reduces a list of events to one line for each failure and one for each recovery. It omits the states through which a node or check
/// passes, the alerts that repeat its state, and inhibited alerts. A correction is noted on the failure that it affects.
/// </summary>
internal sealed class EventSummarizer
{
    private const string CheckIdPrefix = "service:";

    /// <summary>The backdated start of an outage is a correction that ends at about the time of the failure.</summary>
    private const long CorrectionToleranceMs = 1_000;
    private const long GapToleranceMs = 5_000;

    private readonly List<EventLine> _rows = [];
    private readonly Dictionary<string, Subject> _subjects = new(StringComparer.Ordinal);
    private readonly HashSet<string> _omittedAlertIds = new(StringComparer.Ordinal);
    private (int Row, int NodeCount)? _lastGap;

    /// <param name="causesByAlertId">The inhibiting alert of each inhibited alert.</param>
    /// <returns>The remaining lines, newest first.</returns>
    public static List<EventLine> Summarize(IEnumerable<EventLine> newestFirst, IReadOnlyDictionary<string, string> causesByAlertId)
    {
        List<EventLine> lines = [.. newestFirst.Reverse()];
        var summarizer = new EventSummarizer();
        summarizer.OmitInhibitedAlerts(lines, causesByAlertId);

        // A state change precedes its alert, even if both have the same timestamp.
        foreach (var line in lines.Where(line => line.Correction is null).OrderBy(line => (line.TimeMs, line.Alert is not null)))
        {
            summarizer.Add(line);
        }

        // The start of an outage can be backdated in several parts, each of which ends where the next one starts.
        foreach (var line in lines.Where(line => line.Correction is not null).Reverse())
        {
            summarizer.AddCorrection(line);
        }

        return [.. summarizer._rows.OrderBy(line => line.TimeMs).Reverse()];
    }

    private static bool IsFailure(AvailabilityState state) => state is AvailabilityUnreachable or AvailabilityDown;

    private static bool IsSettled(AvailabilityState state) =>
        IsFailure(state) || state is AvailabilityUp or AvailabilityLeft or AvailabilityExpectedOff;

    /// <summary>An inhibited alert is a problem of its own if it fired before its cause began, or outlasts its cause.</summary>
    private void OmitInhibitedAlerts(List<EventLine> lines, IReadOnlyDictionary<string, string> causesByAlertId)
    {
        var latestById = new Dictionary<string, AlertEvent>(StringComparer.Ordinal);
        foreach (var alert in lines.Select(line => line.Alert).OfType<AlertEvent>())
        {
            latestById[alert.Id] = alert;
        }

        foreach (var (id, causeId) in causesByAlertId)
        {
            if (latestById.TryGetValue(id, out var alert)
                && latestById.TryGetValue(causeId, out var cause)
                && alert.FiredMs >= cause.SinceMs
                && (!cause.IsResolved || alert.IsResolved))
            {
                _omittedAlertIds.Add(id);
            }
        }
    }

    private Subject GetSubject(EventLine line)
    {
        // The alerts of a check already have the prefix.
        var id = line is { IsCheck: true, Alert: null } ? CheckIdPrefix + line.NodeId : line.NodeId;
        if (!_subjects.TryGetValue(id, out var subject))
        {
            _subjects.Add(id, subject = new Subject());
        }

        return subject;
    }

    private void Add(EventLine line)
    {
        if (line.IsStateChange)
        {
            AddStateChange(line);
            return;
        }

        if (line.Alert is { IsAboutState: true, IsResolved: false } alert && IsFailure(GetSubject(line).State))
        {
            _omittedAlertIds.Add(alert.Id);
        }

        if (line.Alert is null || !_omittedAlertIds.Contains(line.Alert.Id))
        {
            _rows.Add(line);
        }
    }

    private void AddStateChange(EventLine line)
    {
        var subject = GetSubject(line);
        if (subject.State == AvailabilityUnspecified && IsSettled(line.From))
        {
            subject.State = line.From;
            if (IsFailure(line.From))
            {
                subject.Outages.Add(new Outage(startMs: 0, row: null));
            }
        }

        if (line is { To: AvailabilityUnknown, IsCheck: false })
        {
            AddMonitoringGap(line);
            subject.GapRow = _lastGap?.Row;
        }
        else if (IsSettled(line.To) && _lastGap is var (gapRow, _) && subject.GapRow == gapRow)
        {
            var gap = _rows[gapRow];
            _rows[gapRow] = gap with { Reason = $"resumed after {Durations.Format(line.TimeMs - gap.TimeMs)}; {gap.Reason}" };
            _lastGap = null;
        }

        var previous = subject.State;
        if (!IsSettled(line.To) || line.To == previous)
        {
            return;
        }

        subject.State = line.To;
        if (IsFailure(previous) && IsFailure(line.To) && subject.Outages[^1].Row is { } row)
        {
            _rows[row] = _rows[row] with { To = line.To };
            return;
        }

        if (IsFailure(previous))
        {
            subject.Outages[^1].EndMs = line.TimeMs;
        }

        if (IsFailure(line.To))
        {
            subject.Outages.Add(new Outage(line.TimeMs, _rows.Count));
        }

        // The row stands for the whole outage, so a duration that was measured at its start would be mistaken for its length.
        _rows.Add(line with { From = previous, Reason = IsFailure(line.To) ? ReasonFormatter.FormatCurrent(line.Reason) : line.Reason });
    }

    /// <summary>All nodes become unknown together when the seed stops monitoring, so they share a line.</summary>
    private void AddMonitoringGap(EventLine line)
    {
        if (_lastGap is not var (row, count) || _rows[row].Reason != line.Reason || line.TimeMs - _rows[row].TimeMs > GapToleranceMs)
        {
            _lastGap = (_rows.Count, 1);
            _rows.Add(line);
            return;
        }

        _lastGap = (row, count + 1);
        _rows[row] = _rows[row] with { NodeId = "", Name = $"{count + 1} nodes", From = AvailabilityUnspecified };
    }

    /// <summary>
    /// Moves a failure to the corrected start of its outage. A correction keeps its own line only if it is the sole record of an outage.
    /// </summary>
    private void AddCorrection(EventLine line)
    {
        var correction = line.Correction!;
        var outages = GetSubject(line).Outages;
        if (IsFailure(correction.State))
        {
            var corrected = outages.Find(
                outage => outage.EndMs > correction.FromMs && GetStartMs(outage) - CorrectionToleranceMs <= correction.ToMs);
            if (corrected is null)
            {
                _rows.Add(line);
            }
            else if (corrected.Row is { } row && correction.FromMs < _rows[row].TimeMs)
            {
                _rows[row] = _rows[row] with { TimeMs = correction.FromMs };
            }

            return;
        }

        foreach (var outage in outages.Where(outage => outage.StartMs >= correction.FromMs && outage.StartMs < correction.ToMs))
        {
            if (outage.Row is { } row)
            {
                _rows[row] = _rows[row] with { Reason = $"{line.Reason}; reported as: {_rows[row].Reason}" };
            }
        }
    }

    private long GetStartMs(Outage outage) => outage.Row is { } row ? _rows[row].TimeMs : outage.StartMs;

    /// <param name="row">The index of the failure's line, or null if the outage began before the first event.</param>
    private sealed class Outage(long startMs, int? row)
    {
        public long StartMs => startMs;

        public int? Row => row;

        public long EndMs { get; set; } = long.MaxValue;
    }

    private sealed class Subject
    {
        /// <summary>Gets or sets the last settled state.</summary>
        public AvailabilityState State { get; set; }

        /// <summary>Gets or sets the row index of the node's most recent monitoring gap.</summary>
        public int? GapRow { get; set; }

        public List<Outage> Outages { get; } = [];
    }
}
