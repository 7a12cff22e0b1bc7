namespace ClusterMonitor.Seed.Membership;

/// <summary>The time in milliseconds that a node spent in each uptime category during a window.</summary>
/// <param name="AvailableMs">The time spent in the <c>Up</c> or <c>Suspect</c> state.</param>
/// <param name="UnavailableMs">The time spent in outages.</param>
/// <param name="ExcludedMs">
/// The time spent in the <c>Left</c>, <c>ExpectedOff</c> or <c>Unknown</c> state. This time does not count toward availability.
/// </param>
internal readonly record struct UptimeTotals(long AvailableMs, long UnavailableMs, long ExcludedMs)
{
    /// <summary>The availability from 0 to 1, or NaN if all time in the window is excluded.</summary>
    public double Availability => AvailableMs + UnavailableMs == 0 ? double.NaN : (double)AvailableMs / (AvailableMs + UnavailableMs);
}

/// <summary>
/// Stores the state transitions of a node in chronological order and computes availability and outages from them. Availability is measured
/// from the first state after joining.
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

    /// <summary>The availability windows, in the same order as the fields of <see cref="NodeStanding"/>.</summary>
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

    /// <summary>The announced maintenance windows, ordered from oldest to newest.</summary>
    public List<MaintenanceSet> MaintenanceWindows { get; } = [];

    /// <summary>Returns the active maintenance window, or null if there is none.</summary>
    public MaintenanceSet? GetMaintenanceAt(long nowMs) =>
        MaintenanceWindows is [.., var last] && nowMs >= last.FromMs && nowMs < last.ToMs ? last : null;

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

        _transitions.Add(change);
    }

    /// <summary>Excludes the current absence from the downtime, starting at a time. A value of 0 includes it again.</summary>
    public void SetScaleInTime(long timeMs)
    {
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
        for (var i = 0; i < _transitions.Count; i++)
        {
            if (Math.Max(_transitions[i].TimeMs, _transitions[i].ScaledInMs) <= correction.TimeMs)
            {
                continue;
            }

            var change = _transitions[i].Clone();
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

    /// <summary>Removes data that is older than the retention period.</summary>
    public void Compact(long nowMs)
    {
        var keepFrom = _transitions.FindIndex(t => t.TimeMs > nowMs - RetentionMs);
        var dropCount = (keepFrom < 0 ? _transitions.Count : keepFrom) - 1;
        dropCount = Math.Max(dropCount, _transitions.Count - MaxTransitions);
        if (dropCount > 0)
        {
            _transitions.RemoveRange(0, dropCount);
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

    /// <summary>Returns the uptime totals for the <paramref name="windowMs"/> milliseconds before <paramref name="nowMs"/>.</summary>
    public UptimeTotals GetTotals(long windowMs, long nowMs)
    {
        long available = 0, unavailable = 0, excluded = 0;
        foreach (var (state, from, to, _) in GetIntervals(nowMs - windowMs, nowMs))
        {
            switch (Categorize(state))
            {
                case UptimeCategory.Available:
                    available += to - from;
                    break;
                case UptimeCategory.Unavailable:
                    unavailable += to - from;
                    break;
                default:
                    excluded += to - from;
                    break;
            }
        }

        return new UptimeTotals(available, unavailable, excluded);
    }

    /// <summary>
    /// Returns the availability for one of the windows in <see cref="WindowsMs"/>. The result is rounded to five decimal places, which is
    /// precise enough to show one second of downtime per day.
    /// </summary>
    public double GetAvailability(int windowIndex, long nowMs) => Math.Round(GetTotals(WindowsMs[windowIndex], nowMs).Availability, 5);

    /// <summary>Returns the transition in effect at the given time, or null if the time precedes the oldest retained transition.</summary>
    public StateChanged? GetTransitionAt(long timeMs)
    {
        var transition = _transitions.Count == 0 ? null : _transitions[FindTransitionIndex(0, timeMs)];
        return transition?.TimeMs <= timeMs ? transition : null;
    }

    /// <summary>Returns the outages in the window, oldest first. Contiguous outages are merged.</summary>
    public IReadOnlyList<Outage> GetOutages(long windowMs, long nowMs)
    {
        var outages = new List<Outage>();
        foreach (var (state, from, to, reason) in GetIntervals(nowMs - windowMs, nowMs))
        {
            if (Categorize(state) != UptimeCategory.Unavailable || to == from)
            {
                continue;
            }

            if (outages.Count > 0 && outages[^1].ToMs == from)
            {
                outages[^1] = outages[^1] with { ToMs = to };
            }
            else
            {
                outages.Add(new Outage(from, to, reason));
            }
        }

        return outages;
    }

    /// <summary>Returns contiguous state intervals, starting from the first state after joining.</summary>
    public IEnumerable<StateInterval> GetIntervals(long fromMs, long toMs)
    {
        var first = _transitions.FindIndex(t => t.To != AvailabilityState.AvailabilityJoining);
        if (first < 0)
        {
            yield break;
        }

        for (var i = FindTransitionIndex(first, fromMs); i < _transitions.Count; i++)
        {
            var from = Math.Max(fromMs, _transitions[i].TimeMs);
            var to = i + 1 < _transitions.Count ? Math.Min(toMs, _transitions[i + 1].TimeMs) : toMs;
            var end = _transitions[i].ScaledInMs == 0 ? to : Math.Min(to, Math.Max(from, _transitions[i].ScaledInMs));
            if (end > from)
            {
                var isResuming = IsCheck && _transitions[i].To == AvailabilityState.AvailabilityJoining;
                yield return new StateInterval(
                    isResuming ? AvailabilityState.AvailabilityLeft : _transitions[i].To, from, end, _transitions[i].Reason);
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

    private enum UptimeCategory
    {
        Available,
        Unavailable,
        Excluded,
    }

    private static UptimeCategory Categorize(AvailabilityState state) => state switch
    {
        AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect => UptimeCategory.Available,
        AvailabilityState.AvailabilityLeft or AvailabilityState.AvailabilityExpectedOff
            or AvailabilityState.AvailabilityUnknown => UptimeCategory.Excluded,
        _ => UptimeCategory.Unavailable,
    };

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
