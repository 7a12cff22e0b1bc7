namespace ClusterMonitor.Hosting.Tests.Links;

public sealed class MinimumVersionTests
{
    [Theory]
    [InlineData(PeerRoles.Agent, "0.4.9", "0.5.0")]
    [InlineData(PeerRoles.Seed, "0.5.9", "0.6.0")]
    [InlineData(PeerRoles.Dashboard, "0.6.9", "0.7.0")]
    [InlineData(PeerRoles.Operator, "0.6.9", "0.7.0")]
    [InlineData(PeerRoles.Admin, "0.6.9", "0.7.0")]
    public void Each_role_has_a_minimum(string role, string refused, string accepted)
    {
        var minimum = MinimumVersion.ForRole(role);

        Assert.Contains($"a runs version {refused}, but {accepted} or later is required; upgrade", minimum.GetRefusal("a", refused));
        Assert.All(
            [accepted, $"{accepted}-rc1", "0.10.0", ProgramContext.Version], version => Assert.Null(minimum.GetRefusal("a", version)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("latest\n")]
    public void An_invalid_version_is_refused_without_being_repeated(string version) => Assert.Equal(
        "agent a runs an unknown version, but 0.5.0 or later is required; upgrade ClusterMonitor on that agent",
        MinimumVersion.Agent.GetRefusal("a", version));
}
