namespace ClusterMonitor.Simulation.Checkers;

/// <summary>
/// Verifies that each agent's blocks are journaled exactly once, in order and without gaps, through at least the last acknowledged block.
/// Also verifies that blocks sealed by the seed contain only samples that the agent collected, and that running agents drain their backlog.
/// </summary>
internal sealed class SampleDurabilityChecker : IChecker
{
    public IEnumerable<string> Check(RunRecord run)
    {
        var agents = run.Agents.ToDictionary(a => a.Incarnation);
        foreach (var unknownBlock in run.Blocks.Where(b => agents.GetValueOrDefault(b.Incarnation)?.Host != b.Host))
        {
            yield return $"the journal of {unknownBlock.Host} has a block of {unknownBlock.Incarnation:x}, which is none of its agents";
        }

        foreach (var agent in run.Agents)
        {
            var blocks = run.Blocks.Where(b => b.Incarnation == agent.Incarnation).ToLookup(b => b.SealedBySeed);
            var sequences = blocks[false].Select(b => b.Sequence).ToList();
            if (!IsConsecutiveFromOne(sequences))
            {
                yield return $"blocks of {agent} that were kept: {string.Join(" ", sequences)}";
            }

            if (sequences.Count < agent.AckedSequence)
            {
                yield return $"{agent}: only {sequences.Count} blocks were kept";
            }

            var numbers = blocks[false].SelectMany(b => b.SampleNumbers).ToList();
            if (!IsConsecutiveFromOne(numbers))
            {
                yield return $"samples of {agent} in the journal: {string.Join(" ", numbers)}";
            }

            var seedSealedNumbers = blocks[true].SelectMany(b => b.SampleNumbers).ToList();
            if (seedSealedNumbers.Exists(n => n < 1 || n > agent.SampleCount))
            {
                yield return $"the seed sealed samples that {agent} never took: {string.Join(" ", seedSealedNumbers)}";
            }

            if (agent.IsRunning && agent.AckedSequence < agent.SealedSequence - 1)
            {
                yield return $"{agent} does not get rid of its backlog";
            }
        }
    }

    private static bool IsConsecutiveFromOne(List<long> numbers) =>
        numbers.SequenceEqual(Enumerable.Range(1, numbers.Count).Select(n => (long)n));
}
