namespace ClusterMonitor.Seed.Membership;

/// <summary>Milliseconds of a window, by what they count as.</summary>
/// <param name="Available">Up or suspect.</param>
/// <param name="Missing">Neither available nor excused: the outages.</param>
/// <param name="Excused">Left, expected-off or unknown: not counted.</param>
internal readonly record struct UptimeTotals(long Available, long Missing, long Excused)
{
    /// <summary>0..1; NaN when nothing in the window counts.</summary>
    public double Availability => Available + Missing == 0 ? double.NaN : (double)Available / (Available + Missing);
}

/// <summary>
/// The transitions of one node in order of time, with the percentages and outages that follow from them. Availability counts from the
/// first state after joining: before that there was nothing to be available.
/// </summary>
internal sealed class AvailabilityHistory
{
    /// <summary>
    /// Older transitions are dropped, except the one that gives the state at that time. On any day it reaches back to the beginning of
    /// the last two whole months, for reports.
    /// </summary>
    public const long KeptMs = 100L * 24 * 3_600_000;

    /// <summary>Older transitions are kept without their evidence, which is most of their size.</summary>
    private const long EvidenceKeptMs = 31L * 24 * 3_600_000;

    /// <summary>Limits the memory for a node that flaps for weeks; its availability then counts from the oldest transition kept.</summary>
    public const int MaxTransitions = 20_000;

    /// <summary>The windows that are shown, in the order of <see cref="NodeStanding"/>.</summary>
    public static readonly long[] WindowsMs = [3_600_000, 24L * 3_600_000, 7L * 24 * 3_600_000, 30L * 24 * 3_600_000];

    private const int DefaultEvents = 10_000;

    private readonly List<StateChanged> _transitions = [];

    public IReadOnlyList<StateChanged> Transitions => _transitions;

    public AvailabilityState State => _transitions.Count == 0 ? AvailabilityState.AvailabilityUnspecified : _transitions[^1].To;

    /// <summary>Announced maintenance, oldest first.</summary>
    public List<MaintenanceSet> Maintenance { get; } = [];

    /// <summary>The maintenance that lasts, or null.</summary>
    public MaintenanceSet? MaintenanceAt(long nowMs) =>
        Maintenance is [.., var last] && nowMs >= last.FromMs && nowMs < last.ToMs ? last : null;

    /// <summary>When the node left, if it has not been back since; otherwise null. 0: before the oldest transition.</summary>
    public long? LeftAtMs()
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

        // Recurring maintenance adds transitions, so the first departure may have been compacted away.
        return leftAtMs is not null
            && _transitions[0].From is AvailabilityState.AvailabilityLeft or AvailabilityState.AvailabilityExpectedOff ? 0 : leftAtMs;
    }

    /// <summary>The transitions that a query asks for, oldest first; if there are more than it wants, the newest.</summary>
    public static IEnumerable<StateChanged> Find(EventsQuery query, IEnumerable<AvailabilityHistory> ledgers)
    {
        var found = ledgers
            .SelectMany(l => l.Transitions)
            .Where(t => t.TimeMs >= query.FromMs && t.TimeMs < query.ToMs)
            .OrderBy(t => t.TimeMs)
            .ToList();
        return found.Skip(found.Count - (query.Limit > 0 ? query.Limit : DefaultEvents));
    }

    /// <summary>Takes the next transition in.</summary>
    public void Add(StateChanged change)
    {
        if (_transitions.Count > 0 && change.TimeMs < _transitions[^1].TimeMs)
        {
            throw new ArgumentException($"a transition at {change.TimeMs} after one at {_transitions[^1].TimeMs}", nameof(change));
        }

        _transitions.Add(change);
    }

    /// <summary>Drops what no window can reach.</summary>
    public void Compact(long nowMs)
    {
        var keepFrom = _transitions.FindIndex(t => t.TimeMs > nowMs - KeptMs);
        var drop = (keepFrom < 0 ? _transitions.Count : keepFrom) - 1;
        drop = Math.Max(drop, _transitions.Count - MaxTransitions);
        if (drop > 0)
        {
            _transitions.RemoveRange(0, drop);
        }

        for (var i = 0; i < _transitions.Count - 1 && _transitions[i].TimeMs <= nowMs - EvidenceKeptMs; i++)
        {
            if (_transitions[i].Evidence is not null)
            {
                // Others may read the old object.
                _transitions[i] = _transitions[i].Clone();
                _transitions[i].Evidence = null;
            }
        }

        // The last word always stays: the end of a maintenance is one of no length, and without it the one before would hold.
        var last = Maintenance.LastOrDefault();
        Maintenance.RemoveAll(m => m.ToMs < nowMs - KeptMs && !ReferenceEquals(m, last));
    }

    /// <summary>Sums up the time from <paramref name="nowMs"/> − <paramref name="windowMs"/> to <paramref name="nowMs"/>.</summary>
    public UptimeTotals AccountOf(long windowMs, long nowMs)
    {
        long available = 0, missing = 0, excused = 0;
        foreach (var (state, from, to, _) in Spans(nowMs - windowMs, nowMs))
        {
            switch (Weigh(state))
            {
                case Weight.Available:
                    available += to - from;
                    break;
                case Weight.Missing:
                    missing += to - from;
                    break;
                default:
                    excused += to - from;
                    break;
            }
        }

        return new UptimeTotals(available, missing, excused);
    }

    /// <summary>Availability in one of the <see cref="WindowsMs"/>. Five decimals: a second of a day can be seen.</summary>
    public double Availability(int window, long nowMs) => Math.Round(AccountOf(WindowsMs[window], nowMs).Availability, 5);

    /// <summary>The transition whose state held at a time, or null: it was before the oldest that is kept.</summary>
    public StateChanged? At(long timeMs)
    {
        var found = _transitions.Count == 0 ? null : _transitions[FirstWithin(0, timeMs)];
        return found?.TimeMs <= timeMs ? found : null;
    }

    /// <summary>The outages within the window, oldest first; what follows on one without a break is one.</summary>
    public IReadOnlyList<Outage> Outages(long windowMs, long nowMs)
    {
        var outages = new List<Outage>();
        foreach (var (state, from, to, reason) in Spans(nowMs - windowMs, nowMs))
        {
            if (Weigh(state) != Weight.Missing || to == from)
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

    /// <summary>Its states from the first one after joining; each ends where the next one starts.</summary>
    public IEnumerable<StateInterval> Spans(long fromMs, long toMs)
    {
        var first = _transitions.FindIndex(t => t.To != AvailabilityState.AvailabilityJoining);
        if (first < 0)
        {
            yield break;
        }

        for (var i = FirstWithin(first, fromMs); i < _transitions.Count; i++)
        {
            var from = Math.Max(fromMs, _transitions[i].TimeMs);
            var to = i + 1 < _transitions.Count ? Math.Min(toMs, _transitions[i + 1].TimeMs) : toMs;
            if (to > from)
            {
                yield return new StateInterval(_transitions[i].To, from, to, _transitions[i].Reason);
            }
        }
    }

    /// <summary>The same for a report, with the time of which transitions were dropped as unknown.</summary>
    /// <param name="seenMs">When it was first seen; 0 = not known.</param>
    public IEnumerable<StateInterval> KnownSpans(long seenMs, long fromMs, long toMs)
    {
        var begin = Math.Max(fromMs, seenMs);
        var end = _transitions.Count == 0 ? 0 : Math.Min(toMs, _transitions[0].TimeMs);
        var isCut = _transitions is [{ From: not AvailabilityState.AvailabilityUnspecified }, ..];
        return isCut && begin < end
            ? Spans(fromMs, toMs).Prepend(
                new StateInterval(AvailabilityState.AvailabilityUnknown, begin, end, "longer ago than the ledger goes"))
            : Spans(fromMs, toMs);
    }

    private enum Weight
    {
        Available,
        Missing,
        Excused,
    }

    private static Weight Weigh(AvailabilityState state) => state switch
    {
        AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect => Weight.Available,
        AvailabilityState.AvailabilityLeft or AvailabilityState.AvailabilityExpectedOff
            or AvailabilityState.AvailabilityUnknown => Weight.Excused,
        _ => Weight.Missing,
    };

    /// <summary>The transition whose state holds at <paramref name="timeMs"/>, but not before <paramref name="first"/>.</summary>
    private int FirstWithin(int first, long timeMs)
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
