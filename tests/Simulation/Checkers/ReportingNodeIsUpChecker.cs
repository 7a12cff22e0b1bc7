namespace ClusterMonitor.Simulation.Checkers;

/// <summary>
/// Verifies that a node whose samples arrive continuously is shown as up, and that every running agent is reporting at the end of the run.
/// </summary>
internal sealed class ReportingNodeIsUpChecker : IChecker
{
    /// <summary>The maximum interval between samples that still counts as continuous reporting.</summary>
    private static readonly TimeSpan MaxSampleInterval = TimeSpan.FromMilliseconds(1500);

    /// <summary>The period of continuous reporting after which the node must be shown as up.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(4);

    public IEnumerable<string> Check(RunRecord run)
    {
        var stateByNode = new Dictionary<string, StateObserved>();
        var streakStartByNode = new Dictionary<string, TimeSpan>();
        var lastSampleByNode = new Dictionary<string, SampleObserved>();
        foreach (var entry in run.Entries)
        {
            if (entry is StateObserved state)
            {
                stateByNode[state.Node] = state;
            }
            else if (entry is SampleObserved sample)
            {
                if (!lastSampleByNode.TryGetValue(sample.Node, out var previous) || previous.SeedGeneration != sample.SeedGeneration
                    || sample.At - previous.At > MaxSampleInterval)
                {
                    streakStartByNode[sample.Node] = sample.At;
                }

                lastSampleByNode[sample.Node] = sample;

                // The last sample of a failed node can arrive together with its state change.
                if (sample.At - streakStartByNode[sample.Node] > GracePeriod
                    && stateByNode.GetValueOrDefault(sample.Node) is var currentState
                    && currentState?.State != AvailabilityUp
                    && sample.At - (currentState?.At ?? TimeSpan.Zero) > MaxSampleInterval)
                {
                    streakStartByNode[sample.Node] = sample.At;
                    yield return $"{sample.Node} is reporting continuously but is not up: {currentState}; {sample}";
                }
            }
        }

        foreach (var agent in run.Agents.Where(a => a.IsRunning
            && (!lastSampleByNode.TryGetValue(a.Host, out var newest) || run.EndTime - newest.At > MaxSampleInterval + MaxSampleInterval)))
        {
            yield return $"{agent} is running but its latest dashboard sample is stale: {lastSampleByNode.GetValueOrDefault(agent.Host)}";
        }
    }
}
