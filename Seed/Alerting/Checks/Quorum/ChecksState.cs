using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Alerting.Checks.Quorum;

/// <summary>
/// Holds the event-sourced state of checks, including availability history, maintenance windows and seed liveness. Replaying the same
/// events produces the same state.
/// </summary>
internal sealed class ChecksState : IEventSourcedState
{
    private const int MaxTimelines = 100;
    private const int MaxPeriods = 20_000;
    private const int MaxOutages = 2_000;

    private readonly Dictionary<string, AvailabilityHistory> _checks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<string>> _usedPorts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _failingSinceMs = new(StringComparer.Ordinal);

    /// <summary>The history of every check that was active in the last 100 days, keyed by name.</summary>
    public IReadOnlyDictionary<string, AvailabilityHistory> Checks => _checks;

    /// <summary>The last time that a seed is known to have been running, or 0 if never.</summary>
    public long LastActiveMs { get; private set; }

    long IEventSourcedState.LatestTimeMs => LastActiveMs;

    public AvailabilityHistory GetOrCreateHistory(string name)
    {
        _checks.TryAdd(name, new AvailabilityHistory { IsCheck = true });
        return _checks[name];
    }

    /// <summary>Returns the ports of a device that are expected to have a link.</summary>
    public IReadOnlySet<string> GetUsedPorts(string name) => _usedPorts.GetValueOrDefault(name) ?? [];

    /// <summary>Returns the time from which a quorum of the check's locations has been failing, or null if it is not failing.</summary>
    public long? GetFailingSinceMs(string name) => _failingSinceMs.TryGetValue(name, out var sinceMs) && sinceMs > 0 ? sinceMs : null;

    /// <summary>Returns the state timeline of every check for the requested time range.</summary>
    public StateTimelines GetTimelines(StateTimelinesQuery query)
    {
        return new StateTimelines([.. _checks.Select(s => new StateTimeline(
            s.Key,
            query.UseHistoricalIdentity ? ResolveCurrentName(s.Key) : s.Key,
            [.. s.Value.GetReportIntervals(0, query.FromMs, query.ToMs)]))]);

        string ResolveCurrentName(string name)
        {
            while (_checks.GetValueOrDefault(name)?.Transitions is [.., { RenamedTo.Length: > 0 } last])
            {
                name = last.RenamedTo;
            }

            return name;
        }
    }

    public IMessage GetTimelines(CheckTimelinesQuery query)
    {
        if (query.Checks.Count > MaxTimelines)
        {
            return new QueryRefused { Text = $"a request can include at most {MaxTimelines} checks" };
        }

        return new CheckTimelines
        {
            Checks = { query.Checks.Where(_checks.ContainsKey).Select(CreateTimeline) },
            StoppedChecks = { _checks.Where(check => HasStoppedSinceRange(check.Value)).Select(check => check.Key) },
        };

        bool HasStoppedSinceRange(AvailabilityHistory history) =>
            history.Transitions is [.., { To: AvailabilityState.AvailabilityLeft, RenamedTo.Length: 0 } last] && last.TimeMs >= query.ToMs;

        CheckTimeline CreateTimeline(string name)
        {
            var intervals = _checks[name].GetReportIntervals(0, query.FromMs, query.ToMs).ToList();
            var totals = AvailabilityCalculator.GetTotals(intervals);
            var outages = AvailabilityCalculator.GetOutages(intervals);
            return new CheckTimeline
            {
                Check = name,
                Periods =
                {
                    intervals.TakeLast(MaxPeriods / query.Checks.Count)
                        .Select(p => new CheckPeriod { State = p.State, FromMs = p.FromMs, ToMs = p.ToMs, Reason = p.Reason }),
                },
                Availability = totals.Availability,
                Unobserved = totals.Unobserved,
                DownMs = totals.UnavailableMs,
                OutageCount = outages.Count,
                Outages = { outages.TakeLast(MaxOutages / query.Checks.Count).Select(o => o.ToProto()) },
            };
        }
    }

    public void Apply(IMessage e, ClockReading now)
    {
        switch (e)
        {
            case StateChanged change:
                LastActiveMs = Math.Max(LastActiveMs, change.TimeMs);
                GetOrCreateHistory(change.NodeId).Add(change);
                if (change.To == AvailabilityState.AvailabilityLeft)
                {
                    _usedPorts.Remove(change.NodeId);
                }

                if (change.To is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilityLeft)
                {
                    _failingSinceMs.Remove(change.NodeId);
                }

                break;
            case UsedPortsChanged ports:
                _usedPorts[ports.Check] = [.. ports.Ports];
                break;
            case MaintenanceSet maintenance:
                GetOrCreateHistory(maintenance.NodeId).MaintenanceWindows.Add(maintenance);
                break;
            case SeedLivenessMarker { Correction: { } correction }:
                LastActiveMs = correction.Apply(LastActiveMs);
                foreach (var history in _checks.Values)
                {
                    history.Correct(correction);
                }

                foreach (var (name, sinceMs) in _failingSinceMs.ToList())
                {
                    _failingSinceMs[name] = correction.Apply(sinceMs);
                }

                break;
            case SeedLivenessMarker { AvailabilityCorrection: { } correction }:
                GetOrCreateHistory(correction.NodeId).Add(correction);
                break;
            case SeedLivenessMarker { CheckFailure: { } failure }:
                _failingSinceMs[failure.Check] = failure.SinceMs;
                break;
            case SeedLivenessMarker watched:
                LastActiveMs = Math.Max(LastActiveMs, watched.TimeMs);
                break;
            default:
                throw new InvalidDataException(
                    $"unknown check event {e.Descriptor.FullName}; the data directory may have been written by a newer version");
        }
    }

    public void Load(IMessage snapshot, ClockReading now)
    {
        var saved = (ChecksSnapshot)snapshot;
        LastActiveMs = saved.LastObservedMs;
        foreach (var check in saved.Checks)
        {
            var history = GetOrCreateHistory(check.Name);
            foreach (var change in check.Transitions)
            {
                history.Add(change);
            }

            history.MaintenanceWindows.AddRange(check.Maintenance);
            _usedPorts[check.Name] = [.. check.UsedPorts];
            _failingSinceMs[check.Name] = check.FailingSinceMs;
        }
    }

    public IMessage ToSnapshot(ClockReading now)
    {
        var snapshot = new ChecksSnapshot { LastObservedMs = LastActiveMs };
        var maxTransitions = AvailabilityHistory.GetTransitionLimit(_checks.Values, SeedMemory.HeapBytes);
        foreach (var (name, history) in _checks.ToList())
        {
            history.Compact(now.RetentionTimeMs, maxTransitions);
            if (history.Transitions is [{ To: AvailabilityState.AvailabilityLeft, TimeMs: var removedAtMs }]
                && removedAtMs < now.RetentionTimeMs - AvailabilityHistory.RetentionMs)
            {
                // The check was removed before the start of the retention period.
                _checks.Remove(name);
                continue;
            }

            snapshot.Checks.Add(new CheckHistory
            {
                Name = name,
                Transitions = { history.Transitions },
                Maintenance = { history.MaintenanceWindows },
                UsedPorts = { GetUsedPorts(name) },
                FailingSinceMs = GetFailingSinceMs(name) ?? 0,
            });
        }

        return snapshot;
    }
}
