using ClusterMonitor.Seed.Checks.Reading;

namespace ClusterMonitor.Seed.Checks.Places;

/// <summary>
/// Assigns checks to agents. Each check ranks the agents by a hash of both names (rendezvous hashing) and takes the first ones: so the plan
/// needs no memory, is the same after a restart, and a check moves only when one of its agents goes, or a better one comes. An agent that
/// has a quarter more than its share is skipped. Pure.
/// </summary>
internal static class CheckPlan
{
    private const double MostOverShare = 1.25;

    /// <param name="mayLook">Whether an agent may run this check; one that refused is skipped.</param>
    /// <returns>The places of each check by its name, best ranked first.</returns>
    public static Dictionary<string, ImmutableArray<ProbeLocation>> Make(
        IReadOnlyList<Check> checks, IReadOnlyCollection<ProbeLocation> places, Func<Check, ProbeLocation, bool> mayLook)
    {
        var plan = new Dictionary<string, ImmutableArray<ProbeLocation>>(checks.Count, StringComparer.Ordinal);
        var hashes = places.ToDictionary(p => p.NodeId, p => StableHash.Of(p.NodeId), StringComparer.Ordinal);
        var load = places.ToDictionary(p => p.NodeId, _ => 0, StringComparer.Ordinal);
        var wanted = checks.Where(c => c.Places < places.Count).Sum(c => (long)c.Places);
        var most = (int)Math.Ceiling(wanted * MostOverShare / Math.Max(1, places.Count));
        foreach (var check in checks)
        {
            List<ProbeLocation> candidates = [.. places.Where(p => check.From.Fit(p.Name, p.Labels) && mayLook(check, p))];
            if (candidates.Count > check.Places)
            {
                var name = StableHash.Of(check.Name);
                candidates = [.. candidates
                    .OrderByDescending(p => load[p.NodeId] < most)
                    .ThenByDescending(p => Mix(name, hashes[p.NodeId]))
                    .Take(check.Places)];
                candidates.ForEach(p => load[p.NodeId]++);
            }

            plan.Add(check.Name, [.. candidates.OrderByDescending(p => Mix(StableHash.Of(check.Name), hashes[p.NodeId]))]);
        }

        return plan;
    }

    /// <summary>The task of each place. In an interval they look one after the other, and different checks at different times.</summary>
    public static IEnumerable<(string NodeId, CheckTask Task)> TasksOf(Check check, ImmutableArray<ProbeLocation> places)
    {
        var interval = (ulong)check.Task.IntervalMs;
        var first = StableHash.Of(check.Name) % interval;
        return places.Select((place, number) => (
            place.NodeId,
            new CheckTask(check.Task) { OffsetMs = (int)((first + ((ulong)number * interval / (ulong)places.Length)) % interval) }));
    }

    private static ulong Mix(ulong check, ulong place)
    {
        var mixed = (check ^ (place * 0x9e3779b97f4a7c15UL)) * 0xff51afd7ed558ccdUL;
        return mixed ^ (mixed >> 32);
    }
}
