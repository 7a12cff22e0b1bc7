using ClusterMonitor.Seed.Checks.Definitions;

namespace ClusterMonitor.Seed.Checks.Placement;

/// <summary>
/// Assigns checks to agents by rendezvous hashing. The assignment is stateless and stable across restarts, and a check moves only when one
/// of its agents leaves or a higher-ranked agent joins. Agents with 25% more than the average load are ranked last.
/// </summary>
internal static class CheckAssignmentPlanner
{
    private const double MaxLoadFactor = 1.25;

    /// <param name="canRun">Returns false if an agent has rejected the check and must be skipped.</param>
    /// <returns>The locations of each check in rank order, keyed by check name.</returns>
    public static Dictionary<string, ImmutableArray<ProbeLocation>> Create(
        IReadOnlyList<Check> checks, IReadOnlyCollection<ProbeLocation> locations, Func<Check, ProbeLocation, bool> canRun)
    {
        var assignments = new Dictionary<string, ImmutableArray<ProbeLocation>>(checks.Count, StringComparer.Ordinal);
        var hashes = locations.ToDictionary(p => p.NodeId, p => StableHash.Compute(p.NodeId), StringComparer.Ordinal);
        var load = locations.ToDictionary(p => p.NodeId, _ => 0, StringComparer.Ordinal);
        var totalAssignments = checks.Where(c => c.LocationCount < locations.Count).Sum(c => (long)c.LocationCount);
        var maxLoad = (int)Math.Ceiling(totalAssignments * MaxLoadFactor / Math.Max(1, locations.Count));
        foreach (var check in checks)
        {
            List<ProbeLocation> candidates = [.. locations.Where(
                p => check.LocationSelector.Matches(p.Name, p.Labels) && canRun(check, p))];
            if (candidates.Count > check.LocationCount)
            {
                var checkHash = StableHash.Compute(check.Name);
                candidates = [.. candidates
                    .OrderByDescending(p => load[p.NodeId] < maxLoad)
                    .ThenByDescending(p => CombineHashes(checkHash, hashes[p.NodeId]))
                    .Take(check.LocationCount)];
                candidates.ForEach(p => load[p.NodeId]++);
            }

            assignments.Add(
                check.Name, [.. candidates.OrderByDescending(p => CombineHashes(StableHash.Compute(check.Name), hashes[p.NodeId]))]);
        }

        return assignments;
    }

    /// <summary>
    /// Creates the task for each location. Start offsets are staggered across locations and checks to spread probes over the interval.
    /// </summary>
    public static IEnumerable<(string NodeId, CheckTask Task)> CreateTasks(Check check, ImmutableArray<ProbeLocation> locations)
    {
        var interval = (ulong)check.Task.IntervalMs;
        var baseOffset = StableHash.Compute(check.Name) % interval;
        return locations.Select((location, index) => (
            location.NodeId,
            new CheckTask(check.Task) { OffsetMs = (int)((baseOffset + ((ulong)index * interval / (ulong)locations.Length)) % interval) }));
    }

    private static ulong CombineHashes(ulong checkHash, ulong locationHash)
    {
        var mixed = (checkHash ^ (locationHash * 0x9e3779b97f4a7c15UL)) * 0xff51afd7ed558ccdUL;
        return mixed ^ (mixed >> 32);
    }
}
