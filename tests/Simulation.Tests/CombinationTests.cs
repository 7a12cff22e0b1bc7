using ClusterMonitor.Simulation.Combinations;

namespace ClusterMonitor.Simulation.Tests;

/// <summary>Combines each kind of seed fault with each real outage. A failure prints the command that replays the run.</summary>
public sealed class CombinationTests
{
    [Fact]
    public void Seed_trouble_neither_invents_nor_cancels_an_outage() => AssertPropertiesHold(0, Combination.PairCount);

    [Slow]
    [Fact]
    public void The_properties_hold_at_more_offsets_and_lengths() => AssertPropertiesHold(Combination.PairCount, 5 * Combination.PairCount);

    [Fact]
    public void The_outage_of_a_site_survives_a_crash_just_after_its_notification() => AssertPropertiesHold(10_222, 1);

    [Fact]
    public void Consecutive_random_seeds_cover_every_pair()
    {
        var combinations = Enumerable.Range(7, Combination.PairCount).Select(Combination.Generate);

        Assert.Equal(Combination.PairCount, combinations.DistinctBy(combination => (combination.Trouble, combination.Outage)).Count());
    }

    private static void AssertPropertiesHold(int firstSeed, int count)
    {
        foreach (var combination in Enumerable.Range(firstSeed, count).Select(Combination.Generate))
        {
            var violations = new CombinationRun(combination).Execute();
            Assert.True(violations.Count == 0, $"{combination}\nreplay: {combination.ReplayCommand}\n{string.Join('\n', violations)}");
        }
    }
}
