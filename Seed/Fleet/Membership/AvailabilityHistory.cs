using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>
/// Stores the state transitions of a node or check in chronological order, with their corrections. Availability is measured from the first
/// state after joining.
/// </summary>
internal sealed class AvailabilityHistory
{
    /// <summary>
    /// How long transitions are retained. The transition in effect at the cutoff is also kept. This period always covers the last two full
    /// months, as required for reports.
    /// </summary>
    public const long RetentionMs = 100L * 24 * 3_600_000;

    /// <summary>How long evidence is retained. Evidence accounts for most of a transition's size.</summary>
    private const long EvidenceRetentionMs = 31L * 24 * 3_600_000;

    /// <summary>
    /// Limits memory usage for a node that flaps for weeks. Availability is then measured from the oldest retained transition.
    /// </summary>
    public const int MaxTransitions = 20_000;

    /// <summary>The number of transitions that a history keeps even if the memory budget is exhausted.</summary>
    private const int MinTransitions = 200;

    /// <summary>A transition takes about 250 bytes, so the histories of all nodes or all checks get an eighth of the heap.</summary>
    private const int HeapBytesPerTransition = 2048;

    /// <summary>How long a restarted agent can be connected without sending a sample before the time counts as an outage.</summary>
    private const long MaxStartupMs = 15_000;

    /// <summary>The availability windows, in the same order as the fields of <see cref="NodeStatus"/>.</summary>
    public static readonly long[] WindowsMs = [3_600_000, 24L * 3_600_000, 7L * 24 * 3_600_000, 30L * 24 * 3_600_000];

    public const int DefaultEventLimit = 10_000;

    private readonly List<StateChanged> _transitions = [];

    /// <summary>
    /// Whether the history belongs to a check or a device. A check is <c>Joining</c> only between being enabled and its first result, so
    /// that time is not an outage.
    /// </summary>
    public bool IsCheck { get; init; }

    public IReadOnlyList<StateChanged> Transitions => _transitions;

    public AvailabilityState State => _transitions.Count == 0 ? AvailabilityState.AvailabilityUnspecified : _transitions[^1].To;

    /// <summary>
    /// The last result of <see cref="StateStartFinder"/>, with the time of the transition that it was computed for. Appending a transition
    /// keeps it valid, and any other change resets it.
    /// </summary>
    public (long TransitionMs, UptimeCategory Category, long StartMs)? KnownStateStart { get; set; }

    /// <summary>The announced maintenance windows, ordered from oldest to newest.</summary>
    public List<MaintenanceSet> MaintenanceWindows { get; } = [];

    /// <summary>Returns the active maintenance window, or null if there is none.</summary>
    public MaintenanceSet? GetMaintenanceAt(long nowMs) =>
        MaintenanceWindows is [.., var last] && nowMs >= last.FromMs && nowMs < last.ToMs ? last : null;

    /// <summary>Returns <see cref="NodeStatus.MaintenanceOverriddenMs"/>.</summary>
    public long GetMaintenanceOverriddenMs(long nowMs) =>
        MaintenanceWindows is [.., var last] && last.ToMs <= nowMs && !MaintenanceDue.IsScheduled(last) ? last.FromMs : 0;

    /// <summary>
    /// Returns the time at which the node left, or null if it has not left or has since returned. Returns 0 if the node left before the
    /// oldest retained transition.
    /// </summary>
    public long? GetLeftAtMs()
    {
        long? leftAtMs = null;
        for (var i = _transitions.Count - 1; i >= 0; i--)
        {
            if (_transitions[i].To == AvailabilityState.AvailabilityLeft)
            {
                leftAtMs = _transitions[i].TimeMs;
            }
            else if (_transitions[i].To != AvailabilityState.AvailabilityExpectedOff)
            {
                return leftAtMs;
            }
        }

        // The original departure may have been removed by compaction, because recurring maintenance keeps adding transitions.
        return leftAtMs is not null
            && _transitions[0].From is AvailabilityState.AvailabilityLeft or AvailabilityState.AvailabilityExpectedOff ? 0 : leftAtMs;
    }

    /// <summary>Returns the time at which the node last stopped being up, or null if no such transition is retained.</summary>
    public long? GetLastSeenMs() => FindLastDeparture()?.TimeMs;

    public StateChanged? FindLastDeparture() => _transitions.FindLast(t => t.From == AvailabilityState.AvailabilityUp);

    /// <summary>
    /// If the node was down at the given time, and the outage had started before an unobserved period, returns the transition that started
    /// the outage. Otherwise, returns null.
    /// </summary>
    public StateChanged? FindInterruptedOutage(long timeMs)
    {
        var index = _transitions.Count == 0 ? 0 : FindTransitionIndex(0, timeMs);
        return index > 0 && _transitions[index].To == AvailabilityState.AvailabilityDown ? FindOutageBeforeGap(index - 1) : null;
    }

    /// <summary>If the node is unknown and was in an outage before that, returns the transition that started it.</summary>
    public StateChanged? FindOutageBeforeGap() => FindOutageBeforeGap(_transitions.Count - 1);

    /// <summary>
    /// Returns the transitions that match a query, oldest first. If the limit is exceeded, only the newest transitions are returned.
    /// </summary>
    public static IEnumerable<StateChanged> Find(EventsQuery query, IEnumerable<AvailabilityHistory> histories)
    {
        var matches = histories
            .SelectMany(history => history.Transitions)
            .Where(t => t.TimeMs >= query.FromMs && t.TimeMs < query.ToMs)
            .OrderBy(t => t.TimeMs)
            .ToList();
        return matches.Skip(matches.Count - (query.Limit > 0 ? query.Limit : DefaultEventLimit));
    }

    /// <summary>Appends a transition. Transitions must be added in chronological order.</summary>
    public void Add(StateChanged change)
    {
        if (_transitions.Count > 0 && change.TimeMs < _transitions[^1].TimeMs)
        {
            throw new ArgumentException(
                $"transition at {change.TimeMs} is earlier than the previous transition at {_transitions[^1].TimeMs}", nameof(change));
        }

        if (_transitions is [.., { Corrections: [.., var open] } last] && open.ToMs > change.TimeMs)
        {
            KnownStateStart = null;
            _transitions[^1] = last.WithCorrections(last.Corrections.Select(c => c.Clip(c.FromMs, change.TimeMs)));
        }

        _transitions.Add(change);
    }

    /// <summary>Overrides the state of a period. Maintenance windows are excluded, as they are for observed outages.</summary>
    public void Add(AvailabilityCorrection correction)
    {
        KnownStateStart = null;
        Overlay(correction);
        if (correction.State is not (AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityLeft))
        {
            return;
        }

        foreach (var (index, window) in MaintenanceWindows.Index())
        {
            // A later window replaces an earlier one.
            var replacedMs = index + 1 < MaintenanceWindows.Count ? MaintenanceWindows[index + 1].FromMs : long.MaxValue;
            var excluded = correction.Clip(window.FromMs, Math.Min(window.ToMs, replacedMs));
            excluded.State = AvailabilityState.AvailabilityExpectedOff;
            Overlay(excluded);
        }
    }

    /// <summary>Returns the time of the last transition to <c>Up</c> at or before the specified time, or 0 if there is none.</summary>
    public long GetLastRecoveryMs(long timeMs) =>
        _transitions.FindLast(t => t.To == AvailabilityState.AvailabilityUp && t.TimeMs <= timeMs)?.TimeMs ?? 0;

    /// <summary>Excludes the current absence from the downtime, starting at a time. A value of 0 includes it again.</summary>
    public void SetScaleInTime(long timeMs)
    {
        KnownStateStart = null;
        for (var i = _transitions.Count - 1; i >= 0 && _transitions[i].To != AvailabilityState.AvailabilityUp; i--)
        {
            if (_transitions[i].ScaledInMs != timeMs && _transitions[i].To is AvailabilityState.AvailabilitySuspect
                or AvailabilityState.AvailabilityUnreachable or AvailabilityState.AvailabilityDown)
            {
                _transitions[i] = new StateChanged(_transitions[i]) { ScaledInMs = timeMs };
            }
        }
    }

    /// <summary>Corrects the entries in the future. They are cloned because other threads may still read the originals.</summary>
    public void Correct(ClockCorrection correction)
    {
        KnownStateStart = null;
        for (var i = 0; i < _transitions.Count; i++)
        {
            if (Math.Max(_transitions[i].TimeMs, _transitions[i].ScaledInMs) <= correction.TimeMs && _transitions[i].Corrections.Count == 0)
            {
                continue;
            }

            var change = _transitions[i].WithCorrections(_transitions[i].Corrections.Select(c => new AvailabilityCorrection(c)
            {
                TimeMs = correction.Apply(c.TimeMs),
                FromMs = correction.Apply(c.FromMs),
                ToMs = c.ToMs == long.MaxValue ? c.ToMs : correction.Apply(c.ToMs),
            }));
            change.TimeMs = Math.Max(correction.Apply(change.TimeMs), i > 0 ? _transitions[i - 1].TimeMs : 0);
            change.ScaledInMs = correction.Apply(change.ScaledInMs);
            if (change.Evidence is { } evidence)
            {
                evidence.LastHeartbeatMs = correction.Apply(evidence.LastHeartbeatMs);
                evidence.LastSampleMs = correction.Apply(evidence.LastSampleMs);
            }

            _transitions[i] = change;
        }

        // Remove scheduled windows that started too early. Manual windows are moved back and keep their duration.
        MaintenanceWindows.RemoveAll(window => window.FromMs > correction.TimeMs && MaintenanceDue.IsScheduled(window));
        for (var i = 0; i < MaintenanceWindows.Count; i++)
        {
            var window = MaintenanceWindows[i];
            var fromMs = correction.Apply(window.FromMs);
            var toMs = window.ToMs == 0 ? 0 : fromMs + window.ToMs - window.FromMs;
            MaintenanceWindows[i] = new MaintenanceSet(window) { FromMs = fromMs, ToMs = toMs };
        }
    }

    /// <summary>Removes data that is older than the retention period, and the oldest transitions beyond the limit.</summary>
    public void Compact(long nowMs, int maxTransitions = MaxTransitions)
    {
        var keepFrom = _transitions.FindIndex(t => t.TimeMs > nowMs - RetentionMs);
        var dropCount = (keepFrom < 0 ? _transitions.Count : keepFrom) - 1;
        dropCount = Math.Max(dropCount, _transitions.Count - maxTransitions);
        if (dropCount > 0)
        {
            _transitions.RemoveRange(0, dropCount);
            KnownStateStart = null;
        }

        for (var i = 0; i < _transitions.Count - 1 && _transitions[i].TimeMs <= nowMs - EvidenceRetentionMs; i++)
        {
            if (_transitions[i].Evidence is not null)
            {
                // Clone the transition because other threads may still read the original.
                _transitions[i] = _transitions[i].Clone();
                _transitions[i].Evidence = null;
            }
        }

        // Always keep the last entry. A cancellation is stored as an expired window, and removing it would reactivate the previous window.
        var last = MaintenanceWindows.LastOrDefault();
        MaintenanceWindows.RemoveAll(m => m.ToMs < nowMs - RetentionMs && !ReferenceEquals(m, last));
    }

    /// <summary>Returns the largest limit per history at which all of them fit in the heap, so that only the longest are cut.</summary>
    public static int GetTransitionLimit(IEnumerable<AvailabilityHistory> histories, long heapBytes)
    {
        var counts = histories.Select(history => history.Transitions.Count).Order().ToList();
        var remaining = heapBytes / HeapBytesPerTransition;
        for (var i = 0; i < counts.Count; i++)
        {
            var share = remaining / (counts.Count - i);
            if (counts[i] > share)
            {
                return (int)Math.Clamp(share, MinTransitions, MaxTransitions);
            }

            remaining -= counts[i];
        }

        return MaxTransitions;
    }

    /// <summary>Returns the uptime totals for the <paramref name="windowMs"/> milliseconds before <paramref name="nowMs"/>.</summary>
    public UptimeTotals GetTotals(long windowMs, long nowMs, long firstSeenMs = 0) =>
        AvailabilityCalculator.GetTotals(GetReportIntervals(firstSeenMs, nowMs - windowMs, nowMs));

    /// <summary>Returns a status that has only the availability fields.</summary>
    public NodeStatus GetAvailability(long firstSeenMs, long nowMs)
    {
        var status = new NodeStatus();
        (status.Availability1H, status.Unobserved1H) = GetTotals(WindowsMs[0], nowMs, firstSeenMs).Ratio;
        (status.Availability24H, status.Unobserved24H) = GetTotals(WindowsMs[1], nowMs, firstSeenMs).Ratio;
        (status.Availability7D, status.Unobserved7D) = GetTotals(WindowsMs[2], nowMs, firstSeenMs).Ratio;
        (status.Availability30D, status.Unobserved30D) = GetTotals(WindowsMs[3], nowMs, firstSeenMs).Ratio;
        return status;
    }

    /// <summary>Returns the transition in effect at the given time, or null if the time precedes the oldest retained transition.</summary>
    public StateChanged? GetTransitionAt(long timeMs)
    {
        var transition = _transitions.Count == 0 ? null : _transitions[FindTransitionIndex(0, timeMs)];
        return transition?.TimeMs <= timeMs ? transition : null;
    }

    /// <summary>Returns the outages in the window, oldest first.</summary>
    public IReadOnlyList<Outage> GetOutages(long windowMs, long nowMs) =>
        AvailabilityCalculator.GetOutages(GetIntervals(nowMs - windowMs, nowMs));

    /// <summary>Returns the parts of an interval whose effective state is neither the interval's state nor maintenance.</summary>
    public List<StateInterval> GetDifferingParts(StateInterval expected)
    {
        var parts = new List<StateInterval>();
        var fromMs = Math.Max(expected.FromMs, _transitions is [var first, ..] ? first.TimeMs : expected.ToMs);
        foreach (var interval in GetIntervals(fromMs, expected.ToMs))
        {
            if (interval.State == expected.State || interval.State == AvailabilityState.AvailabilityExpectedOff)
            {
                parts.Add(expected with { FromMs = fromMs, ToMs = interval.FromMs });
                fromMs = interval.ToMs;
            }
        }

        parts.Add(expected with { FromMs = fromMs });
        return parts.FindAll(part => part.FromMs < part.ToMs);
    }

    /// <summary>Returns contiguous state intervals with all corrections, starting from the first state after joining.</summary>
    public IEnumerable<StateInterval> GetIntervals(long fromMs, long toMs)
    {
        var first = _transitions.FindIndex(t => t.To != AvailabilityState.AvailabilityJoining || (IsCheck && t.Corrections.Count > 0));
        if (first < 0)
        {
            yield break;
        }

        for (var i = FindTransitionIndex(first, fromMs); i < _transitions.Count && _transitions[i].TimeMs < toMs; i++)
        {
            var from = Math.Max(fromMs, _transitions[i].TimeMs);
            var to = i + 1 < _transitions.Count ? Math.Min(toMs, _transitions[i + 1].TimeMs) : toMs;
            var end = _transitions[i].ScaledInMs == 0 ? to : Math.Min(to, Math.Max(from, _transitions[i].ScaledInMs));
            if (end > from)
            {
                var observed = new StateInterval(GetCountedState(i, toMs), from, end, _transitions[i].Reason);
                if (_transitions[i].Corrections.Count == 0)
                {
                    // Avoids an allocation for each of the up to 20,000 transitions of a flapping node.
                    yield return observed;
                }
                else
                {
                    foreach (var interval in _transitions[i].ApplyCorrections(observed))
                    {
                        yield return interval;
                    }
                }
            }

            if (to > end)
            {
                yield return new StateInterval(AvailabilityState.AvailabilityLeft, end, to, _transitions[i].Reason);
            }
        }
    }

    /// <summary>
    /// Returns the state intervals for a report. Periods whose transitions are no longer retained are reported as unknown.
    /// </summary>
    /// <param name="firstSeenMs">The time at which the node was first seen, or 0 if unknown.</param>
    public IEnumerable<StateInterval> GetReportIntervals(long firstSeenMs, long fromMs, long toMs)
    {
        var begin = Math.Max(fromMs, firstSeenMs);
        var end = _transitions.Count == 0 ? 0 : Math.Min(toMs, _transitions[0].TimeMs);
        var isTruncated = _transitions is [{ From: not AvailabilityState.AvailabilityUnspecified }, ..];
        return isTruncated && begin < end
            ? GetIntervals(fromMs, toMs).Prepend(
                new StateInterval(AvailabilityState.AvailabilityUnknown, begin, end, "no data: outside the retention period"))
            : GetIntervals(fromMs, toMs);
    }

    /// <summary>The wait for the first result of a check, and a short wait for the first sample of an agent, start no outage.</summary>
    private AvailabilityState GetCountedState(int index, long nowMs)
    {
        var transition = _transitions[index];
        if (transition.To != AvailabilityState.AvailabilityJoining)
        {
            return transition.To;
        }

        if (IsCheck)
        {
            return AvailabilityState.AvailabilityLeft;
        }

        var endMs = index + 1 < _transitions.Count ? _transitions[index + 1].TimeMs : nowMs;
        var isRestart = transition.From is AvailabilityState.AvailabilityLeft or AvailabilityState.AvailabilityUnknown
            or AvailabilityState.AvailabilityUp;
        return isRestart && endMs - transition.TimeMs <= MaxStartupMs ? transition.From : transition.To;
    }

    private StateChanged? FindOutageBeforeGap(int index)
    {
        StateChanged? start = null;
        for (; index > 0 && _transitions[index].To == AvailabilityState.AvailabilityUnknown; index -= 2)
        {
            if (_transitions[index - 1].To is not (AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityUnreachable))
            {
                break;
            }

            start = _transitions[index - 1];
        }

        return start;
    }

    private void Overlay(AvailabilityCorrection correction)
    {
        for (var i = FindTransitionIndex(0, correction.FromMs); i < _transitions.Count && _transitions[i].TimeMs < correction.ToMs; i++)
        {
            var part = correction.Clip(_transitions[i].TimeMs, i + 1 < _transitions.Count ? _transitions[i + 1].TimeMs : long.MaxValue);
            if (part.FromMs < part.ToMs)
            {
                _transitions[i] = _transitions[i].WithCorrection(part);
            }
        }
    }

    /// <summary>
    /// Returns the index of the transition in effect at <paramref name="timeMs"/>, with <paramref name="first"/> as the lower bound.
    /// </summary>
    private int FindTransitionIndex(int first, long timeMs)
    {
        int low = first, high = _transitions.Count - 1;
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (_transitions[middle].TimeMs <= timeMs)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return low;
    }
}
