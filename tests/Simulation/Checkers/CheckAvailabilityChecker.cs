namespace ClusterMonitor.Simulation.Checkers;

/// <summary>
/// Verifies that agent and seed faults are not reported as an outage of the check target, which always responds, and that the check is up
/// at the end of the run.
/// </summary>
internal sealed class CheckAvailabilityChecker : IChecker
{
    public IEnumerable<string> Check(RunRecord run)
    {
        foreach (var change in run.CheckTransitions.Where(c => c.To is not (AvailabilityUp or AvailabilityJoining or AvailabilityUnknown)))
        {
            yield return $"unexpected state change for a healthy check: {change}";
        }

        if (run.Agents.Any(a => a.IsRunning) && run.CheckTransitions is not [.., { To: AvailabilityUp }])
        {
            yield return $"the check is not up at the end of the run; last transition: {run.CheckTransitions.LastOrDefault()}";
        }
    }
}
