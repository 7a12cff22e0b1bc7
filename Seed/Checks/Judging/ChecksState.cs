using ClusterMonitor.Seed.Journal;
using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Checks.Judging;

/// <summary>
/// The state of checks from the journal: the ledgers of services, maintenance, and when a seed was watching. The same events make the
/// same book.
/// </summary>
internal sealed class ChecksState : IEventSourcedState
{
    private readonly Dictionary<string, AvailabilityHistory> _services = new(StringComparer.Ordinal);

    /// <summary>Every service that was watched within the last 100 days, by name.</summary>
    public IReadOnlyDictionary<string, AvailabilityHistory> Services => _services;

    /// <summary>The last time at which a seed is known to have watched; 0 = never.</summary>
    public long LastWatchedMs { get; private set; }

    /// <summary>The ledger of a service; made if there is none.</summary>
    public AvailabilityHistory Of(string name)
    {
        _services.TryAdd(name, new AvailabilityHistory());
        return _services[name];
    }

    /// <summary>The states of every service in a range.</summary>
    public StateTimelines Lives(StateTimelinesQuery query)
    {
        return new StateTimelines([.. _services.Select(s => new StateTimeline(
            s.Key, query.AsThen ? NewestName(s.Key) : s.Key, [.. s.Value.KnownSpans(0, query.FromMs, query.ToMs)]))]);

        string NewestName(string name)
        {
            while (_services.GetValueOrDefault(name)?.Transitions is [.., { RenamedTo.Length: > 0 } last])
            {
                name = last.RenamedTo;
            }

            return name;
        }
    }

    public void Apply(IMessage e, ClockReading now)
    {
        switch (e)
        {
            case StateChanged change:
                LastWatchedMs = Math.Max(LastWatchedMs, change.TimeMs);
                Of(change.NodeId).Add(change);
                break;
            case MaintenanceSet set:
                Of(set.NodeId).Maintenance.Add(set);
                break;
            case SeedWatched watched:
                LastWatchedMs = Math.Max(LastWatchedMs, watched.TimeMs);
                break;
            default:
                throw new InvalidDataException(
                    $"checks know no event {e.Descriptor.FullName}: was the data folder written by a newer version?");
        }
    }

    public void Load(IMessage snapshot, ClockReading now)
    {
        var saved = (ChecksSnapshot)snapshot;
        LastWatchedMs = saved.LastWatchedMs;
        foreach (var service in saved.Services)
        {
            var ledger = Of(service.Name);
            foreach (var change in service.Transitions)
            {
                ledger.Add(change);
            }

            ledger.Maintenance.AddRange(service.Maintenance);
        }
    }

    public IMessage ToSnapshot(ClockReading now)
    {
        var snapshot = new ChecksSnapshot { LastWatchedMs = LastWatchedMs };
        foreach (var (name, ledger) in _services.ToList())
        {
            ledger.Compact(now.WallMs);
            if (ledger.Transitions is [{ To: AvailabilityState.AvailabilityLeft, TimeMs: var left }] && left < now.WallMs - AvailabilityHistory.KeptMs)
            {
                // Its check was taken out of the file longer ago than any window reaches.
                _services.Remove(name);
                continue;
            }

            snapshot.Services.Add(new ServiceLedger
            {
                Name = name,
                Transitions = { ledger.Transitions },
                Maintenance = { ledger.Maintenance },
            });
        }

        return snapshot;
    }
}
