using System.CommandLine;

namespace ClusterMonitor.Hosting.Tests.Settings;

public sealed class LegacyNameTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("monitor.agent.deeds.end = on", "monitor.agent.actions.kill")]
    [InlineData("monitor.agent.deeds.kill = on", "monitor.agent.actions.kill")]
    [InlineData("monitor.agent.actions.end = on", "monitor.agent.actions.kill")]
    [InlineData("monitor.agent.actions.kill = on", "monitor.agent.actions.kill")]
    [InlineData("monitor.agent { deeds.end = on, actions.kill = on }", "monitor.agent.actions.kill")]
    [InlineData("shared { end = on }\nmonitor.agent.deeds = ${shared}", "monitor.agent.actions.kill")]
    [InlineData("monitor.seed.web.public.enabled = on", "monitor.seed.web.status-page.enabled")]
    [InlineData("monitor.seed.web.status-page.enabled = on", "monitor.seed.web.status-page.enabled")]
    [InlineData("monitor.seed.web { public.enabled = on, status-page.title = Shop }", "monitor.seed.web.status-page.enabled")]
    [InlineData("monitor.seed.web { status-page.enabled = on, public.title = Shop }", "monitor.seed.web.status-page.enabled")]
    [InlineData("monitor.seed.outputs.bus.questions = on", "monitor.seed.outputs.bus.rpc")]
    public void A_setting_overrides_its_default_under_either_name(string text, string key)
    {
        var settings = Load(text);
        Assert.True(settings.GetBoolean(key));
        Assert.Empty(settings.Warnings);
    }

    [Fact]
    public void A_substitution_can_refer_to_a_default_by_its_legacy_name()
    {
        var settings = Load("monitor.name = ${monitor.seed.web.public.title}");
        Assert.Equal("Status", settings.GetString("monitor.name"));
        Assert.True(settings.IsDefault("monitor.seed.web.status-page.title"));
    }

    [Fact]
    public void User_defined_names_are_not_renamed()
    {
        var groups = Load("monitor.seed.web.public.groups.needs.needs { nodes = web, needs = 2 }")
            .GetObject("monitor.seed.web.status-page.groups");
        Assert.Equal("2", Assert.IsType<HoconScalar>(groups.Find("needs.needs.min-up")).Text);
    }

    [Theory]
    [InlineData("MONITOR_AGENT_DEEDS", "end=on", "monitor.agent.actions.kill")]
    [InlineData("MONITOR_AGENT_ACTIONS", "kill=on", "monitor.agent.actions.kill")]
    [InlineData("MONITOR_SEED_WEB_PUBLIC_ENABLED", "on", "monitor.seed.web.status-page.enabled")]
    [InlineData("MONITOR_SEED_WEB_STATUS_PAGE_ENABLED", "on", "monitor.seed.web.status-page.enabled")]
    public void An_environment_variable_overrides_the_file_under_either_name(string name, string value, string key)
    {
        var settings = Load("monitor { agent.actions.kill = off, seed.web.public.enabled = off }", (name, value));
        Assert.True(settings.GetBoolean(key));
        Assert.Empty(settings.Warnings);
    }

    [Fact]
    public void Equivalent_values_under_both_names_are_accepted() => Assert.True(
        Load("monitor.seed.web { public.enabled = on, status-page.enabled = true }").GetBoolean("monitor.seed.web.status-page.enabled"));

    [Fact]
    public void A_misspelled_block_gets_a_suggestion() => Assert.EndsWith(
        "did you mean monitor.seed.web.status-page?",
        Assert.Throws<UserError>(() => Load("monitor.seed.web.statuspage.enabled = on")).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Different_values_under_both_names_are_rejected()
    {
        var error = Assert.Throws<UserError>(
            () => Load("monitor.seed.web.public.enabled = on\nmonitor.seed.web.status-page.enabled = off"));
        Assert.Equal(ExitCodes.Usage, error.ExitCode);
        Assert.Matches(
            @"test\.conf:1:\d+: monitor\.seed\.web\.public\.enabled is the former name of monitor\.seed\.web\.status-page\.enabled, "
                + @"which is set to a different value in .*test\.conf:2:\d+; remove one of them$",
            error.Message);

        error = Assert.Throws<UserError>(
            () => Load("", ("MONITOR_SEED_WEB_PUBLIC_TITLE", "a"), ("MONITOR_SEED_WEB_STATUS_PAGE_TITLE", "b")));
        Assert.Equal(ExitCodes.Usage, error.ExitCode);
        Assert.StartsWith("environment variable MONITOR_SEED_WEB_PUBLIC_TITLE: ", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("monitor.agent.deeds.end", "monitor.agent.actions.kill")]
    [InlineData("monitor.agent.actions.end", "monitor.agent.actions.kill")]
    [InlineData("monitor.agent.actions.kill", "monitor.agent.actions.kill")]
    [InlineData("monitor.seed.web.public.enabled", "monitor.seed.web.status-page.enabled")]
    [InlineData("monitor.seed.web.status-page.enabled", "monitor.seed.web.status-page.enabled")]
    public void Errors_use_the_name_in_the_file(string name, string key)
    {
        var error = Assert.Throws<UserError>(() => Load($"monitor.seed.web.public.title = Shop\n{name} = maybe").GetBoolean(key));
        Assert.Contains($": {name} must be ", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("MONITOR_AGENT_DEEDS", "end", "invalid value \"end\": ")]
    [InlineData("MONITOR_AGENT_DEEDS", "end=maybe", "end must be ")]
    [InlineData("MONITOR_AGENT_ACTIONS", "kill=maybe", "kill must be ")]
    public void Errors_use_the_names_in_the_environment_variable(string name, string value, string expected)
    {
        var error = Assert.Throws<UserError>(() => Load("", (name, value)).GetBoolean("monitor.agent.actions.kill"));
        Assert.StartsWith($"environment variable {name}: {expected}", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Legacy_settings_are_not_suggested()
    {
        Assert.DoesNotContain(
            "deeds", Assert.Throws<UserError>(() => Load("monitor.agent.deedz {}")).Message, StringComparison.Ordinal);
        Assert.DoesNotContain("DEEDS", Assert.Single(Load("", ("MONITOR_AGENT_DEEDZ", "")).Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("action a --reason x", "action a --reason x")]
    [InlineData("do a --why x", "action a --reason x")]
    [InlineData("do a --why=x=y", "action a --reason=x=y")]
    [InlineData("do a --why:x", "action a --reason:x")]
    [InlineData("--data do do do -y --why --why", "--data do action do -y --reason --why")]
    [InlineData("do -- --why", "action -- --why")]
    [InlineData("status do --why x", "status do --why x")]
    public void Only_command_and_option_names_are_translated(string line, string expected)
    {
        var root = new RootCommand
        {
            new Option<string>("--data") { Recursive = true },
            new Command("action") { new Option<string>("--reason"), new Option<bool>("--yes", "-y") },
            new Command("status"),
        };
        Assert.Equal(expected.Split(' '), LegacyCommandLine.ReplaceLegacyNames(root, line.Split(' ')));
    }

    private MonitorSettings Load(string text, params (string Name, string Value)[] variables)
    {
        var path = _folder.File("test.conf");
        File.WriteAllText(path, text);
        var environment = variables.ToDictionary(v => v.Name, v => v.Value);
        environment["MONITOR_CONFIG"] = path;
        return SettingsLoader.Load(environment, HoconObject.Empty);
    }
}
