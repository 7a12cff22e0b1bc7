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
            yield return $"the journal of {unknownBlock.Host} contains a block from unknown incarnation {unknownBlock.Incarnation:x}";
        }

        foreach (var agent in run.Agents)
        {
            var blocks = run.Blocks.Where(b => b.Incarnation == agent.Incarnation).ToLookup(b => b.SealedBySeed);
            var sequences = blocks[false].Select(b => b.Sequence).ToList();
            if (!IsConsecutiveFromOne(sequences))
            {
                yield return $"persisted blocks of {agent} are not consecutive: {string.Join(" ", sequences)}";
            }

            if (sequences.Count < agent.AckedSequence)
            {
                yield return $"{agent}: acknowledged blocks are missing (persisted: {sequences.Count})";
            }

            var numbers = blocks[false].SelectMany(b => b.SampleNumbers).ToList();
            if (!IsConsecutiveFromOne(numbers))
            {
                yield return $"persisted samples of {agent} are not consecutive: {string.Join(" ", numbers)}";
            }

            var seedSealedNumbers = blocks[true].SelectMany(b => b.SampleNumbers).ToList();
            if (seedSealedNumbers.Exists(n => n < 1 || n > agent.SampleCount))
            {
                yield return $"the seed sealed samples that {agent} never collected: {string.Join(" ", seedSealedNumbers)}";
            }

            if (agent.IsRunning && agent.AckedSequence < agent.SealedSequence - 1)
            {
                yield return $"{agent} did not drain its backlog";
            }
        }
    }

    private static bool IsConsecutiveFromOne(List<long> numbers) =>
        numbers.SequenceEqual(Enumerable.Range(1, numbers.Count).Select(n => (long)n));
}
