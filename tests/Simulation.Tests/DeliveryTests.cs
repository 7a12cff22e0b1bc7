using ClusterMonitor.Simulation.Delivery;

namespace ClusterMonitor.Simulation.Tests;

public sealed class DeliveryTests
{
    [Fact]
    public void Views_match_the_logs_of_the_recipients() => AssertInvariantsHold(firstSeed: 1, count: 10);

    [Slow]
    [Fact]
    public void Views_match_the_logs_of_the_recipients_in_many_runs() => AssertInvariantsHold(firstSeed: 11, count: 150);

    [Fact]
    public void Checks_find_a_recipient_that_loses_notifications()
    {
        var violations = new DeliveryRun(1, losesNotifications: true).Execute();

        Assert.Contains(violations, violation => violation.StartsWith("the view says that ann accepted", StringComparison.Ordinal));
        Assert.Contains(violations, violation => violation.StartsWith("ann was not told in time", StringComparison.Ordinal));
    }

    private static void AssertInvariantsHold(int firstSeed, int count)
    {
        for (var randomSeed = firstSeed; randomSeed < firstSeed + count; randomSeed++)
        {
            var violations = new DeliveryRun(randomSeed).Execute();
            Assert.True(violations.Count == 0, $"replay: {DeliveryCommand.GetReplayCommand(randomSeed)}\n{string.Join('\n', violations)}");
        }
    }
}
