namespace ClusterMonitor.Simulation.Checkers;

/// <summary>
/// Verifies that each transition of a node starts in the state in which the previous transition ended, changes the state, and does not go
/// back in time.
/// </summary>
internal sealed class TransitionContinuityChecker : IChecker
{
    public IEnumerable<string> Check(RunRecord run)
    {
        var lastByNode = new Dictionary<string, StateChanged>();
        foreach (var change in run.NodeTransitions)
        {
            var previous = lastByNode.GetValueOrDefault(change.NodeId);
            if (change.From != (previous?.To ?? AvailabilityUnspecified) || change.From == change.To
                || change.TimeMs < (previous?.TimeMs ?? 0))
            {
                yield return $"inconsistent transition {change} (previous: {previous?.ToString() ?? "none"})";
            }

            lastByNode[change.NodeId] = change;
        }
    }
}
