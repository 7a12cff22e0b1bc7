using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Keeps the outages of removed nodes in reports, so that a removal does not improve the availability of a past period.</summary>
internal static class RemovedNodeTimelines
{
    /// <summary>Returns one timeline per node ID, with unique names.</summary>
    /// <param name="formerRecords">The records from before each removal, rename or label change, oldest first.</param>
    public static List<StateTimeline> AddTo(
        List<StateTimeline> current, IEnumerable<NodeRecord> formerRecords, IEnumerable<NodeForgotten> removals, StateTimelinesQuery query)
    {
        var timelines = current.ToDictionary(timeline => timeline.Id, StringComparer.Ordinal);
        var names = current.Select(timeline => timeline.Name).ToHashSet(StringComparer.Ordinal);
        var removalsById = removals.Where(removal => !removal.Retired).ToLookup(removal => removal.NodeId, StringComparer.Ordinal);

        // A node can join again after its removal. The last record of each membership has all of its states.
        var records = formerRecords.Reverse()
            .Where(node => removalsById[node.Hello.NodeId].Any(removal => node.UntilMs <= removal.TimeMs))
            .DistinctBy(node => (node.Hello.NodeId, node.FirstSeenMs));
        foreach (var node in records.Where(node => node.UntilMs > query.FromMs))
        {
            var id = node.Hello.NodeId;
            var later = timelines.GetValueOrDefault(id);
            var toMs = Math.Min(node.UntilMs, later?.Spans is [var first, ..] ? first.FromMs : query.ToMs);
            var spans = node.History.GetReportIntervals(node.FirstSeenMs, query.FromMs, toMs);
            if (later is not null)
            {
                timelines[id] = later with { Spans = [.. spans, .. later.Spans] };
                continue;
            }

            var name = names.Add(node.Hello.Name) ? node.Hello.Name : node.Hello.Name + NodeLifecycle.GetNameSuffix(id);
            timelines.Add(id, new StateTimeline(id, name, [.. spans]) { Pool = node.Pool, IsRemoved = true });
        }

        return [.. timelines.Values];
    }
}
