using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.NodeAgent.Helper.Actions;
using LogSource = ClusterMonitor.NodeAgent.Helper.Logs.LogSource;

namespace ClusterMonitor.NodeAgent.Tests.LogRules;

[LinuxOnly]
public sealed class LogAccessGrantTests : LogRuleTestBase
{
    [Fact]
    public void Allows_the_system_logs_and_keeps_existing_permissions()
    {
        File.WriteAllText($"{Root}/agent.conf", "monitor.agent.actions { restart = [nginx], log = [\"file:/srv/a.log\"] } # comment");

        LogAccessGrant.Prepare(LoadSettings()).Apply();

        var permissions = ActionPermissions.FromSettings(LoadSettings());
        Assert.All(
            ["nginx", "kernel", "container:shop", "file:/var/log/syslog", "file:/var/log/nginx/error.log", "file:/srv/a.log"],
            source => Assert.True(permissions.IsLogAllowed(LogSource.Parse(source))));
        Assert.Contains("journald", permissions.LogSources.Select(source => source.ToString()));
        Assert.False(permissions.IsLogAllowed(LogSource.Parse("file:/srv/b.log")));
        Assert.True(permissions.IsAllowed("restart", "nginx"));
        Assert.Empty(LogAccessGrant.Prepare(LoadSettings()).Text);
    }

    [Fact]
    public void Rejects_a_config_file_that_cannot_be_appended_to()
    {
        File.WriteAllText($"{Root}/agent.conf", "# JSON\n{ \"monitor\": {} }");
        Assert.Contains("enclosed in braces", Assert.Throws<UserError>(() => LogAccessGrant.Prepare(LoadSettings())).Message);
    }
}
