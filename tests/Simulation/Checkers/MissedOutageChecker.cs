namespace ClusterMonitor.Simulation.Checkers;

/// <summary>Verifies that a killed or paused agent is reported on time, regardless of the member events that arrive.</summary>
internal sealed class MissedOutageChecker : IChecker
{
    /// <summary>The link's deadline of 3.3 s, plus a tick, the network latency and the delay of the dashboard.</summary>
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(4);

    public IEnumerable<string> Check(RunRecord run)
    {
        foreach (var fault in run.FaultWindows.Where(f => f.IsStopped && f.Host != Fleet.SeedHost && f.To - f.From > DetectionTime))
        {
            var deadline = fault.From + DetectionTime;
            var otherFaults = run with { FaultWindows = [.. run.FaultWindows.Where(f => f != fault)] };
            var state = run.Entries.OfType<StateObserved>().LastOrDefault(s => s.Node == fault.Host && s.At <= deadline);
            if (otherFaults.IsHealthy(fault.Host, fault.From, deadline) && !run.HasActorCrash(fault.From, deadline)
                && state is { State: not (AvailabilityUnreachable or AvailabilityDown) })
            {
                yield return $"{fault.Host} stopped at {fault.From.TotalSeconds:0.000} but was not reported in time: {state}";
            }
        }
    }
}
