namespace ClusterMonitor.Tui.Tests.Commands;

public sealed class AuditFilterTests
{
    [Theory]
    [InlineData("rollout")]
    [InlineData("rollout.start")]
    [InlineData("second-factor.delete")]
    public void Rollouts_and_second_factors_are_valid_actions(string action) => Assert.Equal(action, AuditActions.ParseFilter(action));
}
