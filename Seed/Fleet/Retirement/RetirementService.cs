using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.Fleet.Retirement;

/// <param name="invalidateCertificates">Invalidates the certificates of nodes. Can be called again for the same node after a crash.</param>
internal sealed class RetirementService(
    RetiredNodeStore store, ArchiveSettings settings, Func<IReadOnlyList<RetiredNode>, Task> invalidateCertificates, ClockMonitor clock)
    : IRetirementService
{
    /// <summary>Limits how long a cleanup blocks queued commands.</summary>
    private const int MaxExpirationsPerCleanup = 100;

    private static readonly TimeSpan InitialExpirationDelay = TimeSpan.FromSeconds(20);

    private TimeSpan _nextExpiration = clock.GetElapsedTime(0) + InitialExpirationDelay;
    private bool _hasPendingNodes = true;
    private ClockReading _lastCleanup = ClockReading.From(clock);

    public Task SaveAsync(IReadOnlyList<(RetiredNode Node, NodeAvailability Availability)> nodes) => Task.Run(() =>
    {
        _hasPendingNodes = true;
        store.Save(nodes.Select(record => CompleteHistory(record.Node, record.Availability)));
    });

    public Task<RetirementProgress> CleanUpAsync(IReadOnlySet<string> activeNodeIds) => Task.Run(async () =>
    {
        CorrectFutureTimes();
        if (clock.GetElapsedTime(0) >= _nextExpiration && DeleteExpired(activeNodeIds))
        {
            _nextExpiration = clock.GetElapsedTime(0) + settings.CompactionInterval;
        }

        if (!_hasPendingNodes)
        {
            return new RetirementProgress([], []);
        }

        // New records are checked by the next call, because their last blocks may still be on the way to the journal.
        var unarchived = store.ListUnarchived().FindAll(IsRetired);
        var archived = store.ListInStage(RetirementStage.CertificatesInvalidated)
            .ExceptBy(unarchived.Select(node => node.NodeId), node => node.NodeId)
            .ToList();
        var saved = store.ListInStage(RetirementStage.Saved);
        if (saved.FindAll(IsRetired) is { Count: > 0 } retired)
        {
            await invalidateCertificates(retired).ConfigureAwait(false);
        }

        store.SetStage(saved, RetirementStage.CertificatesInvalidated);
        store.SetStage(archived, RetirementStage.Archived);
        _hasPendingNodes = unarchived.Count + saved.Count > 0;
        return new RetirementProgress([.. unarchived, .. saved], archived);

        bool IsRetired(RetiredNode node) => !activeNodeIds.Contains(node.NodeId);
    });

    public Task<NodeAvailability?> FindAvailabilityAsync(string nodeId) => Task.Run(() => store.FindAvailability(nodeId));

    public Task<List<RetiredNode>> DeleteAsync(IReadOnlyList<NodeForgotten> removals) => Task.Run(() =>
    {
        var deleted = new List<RetiredNode>();
        foreach (var removal in removals)
        {
            if (store.FindById(removal.NodeId) is { } node && node.LastSeenMs < removal.TimeMs)
            {
                store.Delete(node.NodeId);
                deleted.Add(node);
            }
        }

        return deleted;
    });

    /// <summary>Ends the history with the retirement, and prepends the history of a node that was retired before.</summary>
    private (RetiredNode, NodeAvailability) CompleteHistory(RetiredNode node, NodeAvailability availability)
    {
        var endMs = node.RetiredMs;
        var earlier = store.FindAvailability(node.NodeId) ?? new NodeAvailability { FirstSeenMs = availability.FirstSeenMs };
        List<StateChanged> transitions =
        [
            .. earlier.Transitions.Where(change => change.TimeMs < Math.Min(availability.FirstSeenMs, endMs)),
            .. availability.Transitions.Where(change => change.TimeMs < endMs),
        ];
        transitions.Add(new StateChanged
        {
            NodeId = node.NodeId,
            Name = node.Name,
            TimeMs = endMs,
            From = transitions.LastOrDefault()?.To ?? default,
            To = AvailabilityState.AvailabilityLeft,
            Reason = node.RetiredBy.Length > 0 ? $"retired by {node.RetiredBy}" : "retired",
            Evidence = availability.Transitions.LastOrDefault()?.Evidence ?? new Evidence(),
            ScaledInMs = transitions.LastOrDefault()?.ScaledInMs ?? 0,
        });
        availability.Transitions.Clear();
        availability.Transitions.Add(transitions.OrderBy(change => change.TimeMs));
        availability.FirstSeenMs = node.FirstSeenMs = Math.Min(earlier.FirstSeenMs, availability.FirstSeenMs);
        var record = new NodeRecord(availability);
        record.History.Compact(node.LastSeenMs);
        return (node, record.ToSnapshot());
    }

    /// <summary>A node that was retired while the clock was ahead would otherwise count as down until that time.</summary>
    private void CorrectFutureTimes()
    {
        var now = ClockReading.From(clock);
        var expectedMs = _lastCleanup.ToWallMs(now.MonotonicMs);
        var futureMs = now.WallMs + (long)ClockMonitor.MaxSkew.TotalMilliseconds;
        if ((_hasPendingNodes || expectedMs > futureMs)
            && store.ListAvailabilities(futureMs, long.MaxValue).ToList() is { Count: > 0 } records)
        {
            var latestMs = Math.Max(expectedMs, records[0].Node.RetiredMs);
            var correction = clock.CreateCorrection(latestMs, now.WallMs, isRecovered: expectedMs <= futureMs);
            _hasPendingNodes = true;
            store.Save(records.Select(record => Correct(record.Node, record.Availability, correction)));
        }

        _lastCleanup = now;
    }

    private static (RetiredNode, NodeAvailability) Correct(RetiredNode node, NodeAvailability availability, ClockCorrection correction)
    {
        var record = new NodeRecord(availability);
        record.Correct(correction);
        node.FirstSeenMs = record.FirstSeenMs;
        node.LastSeenMs = correction.Apply(node.LastSeenMs);
        node.RetiredMs = Math.Max(node.LastSeenMs, correction.Apply(node.RetiredMs));
        return (node, record.ToSnapshot());
    }

    /// <returns>False if more history may have expired.</returns>
    private bool DeleteExpired(IReadOnlySet<string> activeNodeIds)
    {
        var nowMs = clock.GetRetentionTimeMs();
        var retention = settings.GetRetention();
        ArchiveTier[] tiers = [ArchiveTier.RawDetail, ArchiveTier.Minutes, ArchiveTier.Hours];
        var expiredIds = GetBatch(store.ListRetiredBefore(tiers.Min(tier => retention.GetCutoffMs(tier, nowMs))));
        foreach (var id in expiredIds)
        {
            store.Delete(id);
        }

        var partlyExpiredIds = GetBatch(tiers.SelectMany(tier => store.ListWithExpiredRows(tier, retention.GetCutoffMs(tier, nowMs))));
        foreach (var id in partlyExpiredIds)
        {
            store.DeleteExpiredRows(id, retention, nowMs);
        }

        return expiredIds.Count + partlyExpiredIds.Count < MaxExpirationsPerCleanup;

        List<string> GetBatch(IEnumerable<RetiredNode> nodes) =>
            [.. nodes.Select(node => node.NodeId).Except(activeNodeIds).Take(MaxExpirationsPerCleanup)];
    }
}
