namespace ClusterMonitor.Simulation.Checkers;

/// <summary>
/// Verifies that the dashboard receives a new sample every one to two seconds while the node and the seed are healthy. Disk faults are not
/// exempt because live samples must not wait for persistence.
/// </summary>
internal sealed class LiveSampleGapChecker : IChecker
{
    /// <summary>Samples arrive once per second, and one may be lost during a reconnect.</summary>
    private static readonly TimeSpan MaxGap = TimeSpan.FromSeconds(2.5);

    public IEnumerable<string> Check(RunRecord run)
    {
        var lastByNode = new Dictionary<string, SampleObserved>();
        foreach (var entry in run.Entries.OfType<SampleObserved>())
        {
            if (lastByNode.TryGetValue(entry.Node, out var previous) && entry.At - previous.At > MaxGap
                && run.IsHealthy(entry.Node, previous.At, entry.At) && !run.HasActorCrash(entry.At, entry.At))
            {
                var seconds = (entry.At - previous.At).TotalSeconds;
                yield return $"{seconds:0.0} s sample gap on {entry.Node} without an injected fault: {previous}; {entry}";
            }

            lastByNode[entry.Node] = entry;
        }
    }
}
