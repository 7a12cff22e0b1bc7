namespace ClusterMonitor.Client.Tests.Connection;

public sealed class CurrentUserTests
{
    [Theory]
    [InlineData(true, "root", "alice", "alice")]
    [InlineData(true, "root", "", "root")]
    [InlineData(true, "root", null, "root")]
    [InlineData(false, "backup", "alice", "backup")]
    public void Uses_the_sudo_user_only_when_running_as_root(bool isRoot, string user, string? sudoUser, string expected)
    {
        var environment = new Dictionary<string, string?> { ["USER"] = user, ["SUDO_USER"] = sudoUser };
        Assert.Equal(expected, CurrentUser.GetLoginName(environment.GetValueOrDefault, isRoot));
    }

    [FactRequires("root")]
    public void The_name_in_events_includes_the_sudo_user()
    {
        var environment = new Dictionary<string, string> { ["USER"] = "root", ["SUDO_USER"] = "alice" };
        Assert.Equal($"alice@{Environment.MachineName}", CurrentUser.GetName(environment.GetValueOrDefault));
    }
}
