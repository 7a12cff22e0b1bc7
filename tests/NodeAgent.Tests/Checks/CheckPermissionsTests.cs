using Hocon;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class CheckPermissionsTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();

    private string ConfigPath => Path.Combine(_directory.FullName, "agent.conf");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void Checks_setting_accepts_on_off_or_an_allowlist()
    {
        Assert.False(Load("").Egress!.IsRestricted);
        Assert.False(Load("checks = on").Egress!.IsRestricted);
        Assert.Null(Load("checks = off").Egress);
        Assert.True(Load("checks = [web.test, \"*.example:443\", 10.0.0.0/8]").Egress!.IsRestricted);
        Assert.True(Load("checks = web.test").Egress!.IsRestricted);
        Assert.Equal("true", Load("commands { backup = \"true\" }").Commands["backup"]);
    }

    [Theory]
    [InlineData(
        "checks = [web.test, \"a b\"]", "1:26: invalid entry \"a b\" in monitor.agent.checks; expected on, off, or a list of hosts")]
    [InlineData("checks = []", "1:26: monitor.agent.checks must be on, off, or a list of allowed destinations, got a list")]
    [InlineData("checks { a = b }", "1:24: monitor.agent.checks must be a single value, got an object")]
    [InlineData("commands { backup = \"\" }", "1:37: monitor.agent.commands.backup must be a command line, got \"\"")]
    public void Invalid_setting_is_reported_with_its_position(string text, string expectedMessage)
    {
        var error = Assert.Throws<UserError>(() => Load(text));
        Assert.StartsWith($"{ConfigPath}:{expectedMessage}", error.Message, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Usage, error.ExitCode);
    }

    [Fact]
    public void Allowlist_can_be_set_through_an_environment_variable() =>
        Assert.True(
            CheckPermissions.FromSettings(SettingsLoader.Load(
                new Dictionary<string, string> { ["MONITOR_AGENT_CHECKS"] = "web.test, 10.0.0.0/8" }, HoconObject.Empty))
                .Egress!.IsRestricted);

    private CheckPermissions Load(string text)
    {
        System.IO.File.WriteAllText(ConfigPath, $"monitor.agent {{ {text} }}");
        return CheckPermissions.FromSettings(
            SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_CONFIG"] = ConfigPath }, HoconObject.Empty));
    }
}
