namespace ClusterMonitor.Simulation.Checkers;

/// <summary>
/// Verifies that a node is shown as up or joining unless a fault affected that node or the seed. Faults on other nodes, clock changes and
/// disk faults must not affect its state.
/// </summary>
internal sealed class FalseOutageChecker : IChecker
{
    public IEnumerable<string> Check(RunRecord run) => run.Entries.OfType<StateObserved>()
        .Where(s => s.State is not (AvailabilityUp or AvailabilityJoining)
            && run.IsHealthy(s.Node, s.At, s.At))
        .Select(s => $"outage reported for {s.Node} without an injected fault: {s}");
}
