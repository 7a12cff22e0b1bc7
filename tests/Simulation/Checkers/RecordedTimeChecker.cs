namespace ClusterMonitor.Simulation.Checkers;

/// <summary>Verifies that the availability history has the actual event times once the seed's clock is correct.</summary>
internal sealed class RecordedTimeChecker : IChecker
{
    public IEnumerable<string> Check(RunRecord run)
    {
        if (run.StartTime is not { } startTime)
        {
            yield break;
        }

        // A seed cannot measure its downtime while its clock is wrong.
        var seedFaults = run.FaultWindows.Where(f => f.Host == Fleet.SeedHost).ToList();
        var tolerance = TimeSpan.FromSeconds(1 + seedFaults.Sum(f => 1 + (f.To - f.From).TotalSeconds));
        var observations = run.Entries.OfType<StateObserved>().ToLookup(s => (Fleet.GetNodeId(s.Node), s.State));
        foreach (var change in run.NodeTransitions)
        {
            var at = DateTimeOffset.FromUnixTimeMilliseconds(change.TimeMs) - startTime;
            if (at < TimeSpan.Zero || at > run.EndTime)
            {
                yield return $"transition recorded outside the run, at {at.TotalSeconds:0.000}: {change}";
            }
            else if (IsLasting(run, change) && !observations[(change.NodeId, change.To)].Any(s => (s.At - at).Duration() <= tolerance))
            {
                yield return $"transition recorded at {at.TotalSeconds:0.000}, but not observed at that time: {change}";
            }
        }
    }

    /// <summary>The dashboard can miss a short state, and does not run while the state is unknown.</summary>
    private static bool IsLasting(RunRecord run, StateChanged change) => change.To != AvailabilityUnknown
        && !run.NodeTransitions.Any(t => t != change && t.NodeId == change.NodeId && t.TimeMs - change.TimeMs is >= 0 and < 1000);
}
