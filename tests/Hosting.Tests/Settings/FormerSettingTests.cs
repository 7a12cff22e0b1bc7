namespace ClusterMonitor.Hosting.Tests.Settings;

public sealed class FormerSettingTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public static TheoryData<string, string, string?> Keys
    {
        get
        {
            var data = new TheoryData<string, string, string?>();
            foreach (var key in FormerKeys.All.Where(key => key.Parent is ["monitor", ..]))
            {
                data.Add(key.ParentPath.Replace('*', 'x'), key.Name, key.NewName);
            }

            return data;
        }
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Keys))]
    public void A_former_key_in_the_config_file_is_an_error_that_names_the_fix(string parent, string name, string? newName)
    {
        var error = Assert.Throws<UserError>(() => Load($"\n{parent}.{name} = 1"));

        var fix = newName is null ? "is no longer supported; remove it" : $"has been renamed to {newName}";
        Assert.Matches($@"test\.conf:2:\d+: {parent}\.{name} {fix}$", error.Message);
        Assert.Equal(ExitCodes.Usage, error.ExitCode);
    }

    [Fact]
    public void The_variable_of_every_setting_is_an_error_under_its_former_name()
    {
        var variables = (
            from key in FormerKeys.All
            let prefix = $"{key.ParentPath}.{key.NewName}"
            from setting in SettingsLoader.GetKeys()
            where setting == prefix || setting.StartsWith(prefix + ".", StringComparison.Ordinal)
            where key.NewName is not null
            select (
                Former: SettingsLoader.GetEnvironmentVariableName($"{key.ParentPath}.{key.Name}{setting[prefix.Length..]}"),
                Current: SettingsLoader.GetEnvironmentVariableName(setting))).ToList();

        Assert.Contains(("MONITOR_AGENT_DEEDS", "MONITOR_AGENT_ACTIONS"), variables);
        Assert.Contains(("MONITOR_SEED_WEB_PUBLIC_ENABLED", "MONITOR_SEED_WEB_STATUS_PAGE_ENABLED"), variables);
        Assert.All(variables, variable => Assert.Equal(
            $"environment variable {variable.Former} has been renamed to {variable.Current}", GetError(variable.Former, "1")));
    }

    [Fact]
    public void The_variable_of_a_removed_setting_is_an_error() => Assert.All(FormerKeys.All.Where(key => key.NewName is null), key =>
    {
        var name = SettingsLoader.GetEnvironmentVariableName($"{key.ParentPath}.{key.Name}");
        Assert.Equal($"environment variable {name} is no longer supported; remove it", GetError(name, "1"));
    });

    [Fact]
    public void A_former_key_in_the_value_of_a_variable_is_an_error() => Assert.Equal(
        "environment variable MONITOR_AGENT_ACTIONS: monitor.agent.actions.end has been renamed to kill",
        GetError("MONITOR_AGENT_ACTIONS", "end=on"));

    [Fact]
    public void A_former_key_is_an_error_if_it_is_inherited() => Assert.EndsWith(
        "monitor.agent.actions.end has been renamed to kill",
        Assert.Throws<UserError>(() => Load("shared { end = on }\nmonitor.agent.actions = ${shared}")).Message,
        StringComparison.Ordinal);

    [Fact]
    public void User_defined_names_can_be_former_keys()
    {
        var settings = Load("sign-of-life = 1\nmonitor.seed.web.status-page.groups.needs.needs { nodes = web, min-up = 2 }");

        Assert.NotNull(settings.GetObject("monitor.seed.web.status-page.groups").Find("needs.needs.min-up"));
    }

    [Fact]
    public void A_misspelled_block_gets_a_suggestion() => Assert.EndsWith(
        "did you mean monitor.seed.web.status-page?",
        Assert.Throws<UserError>(() => Load("monitor.seed.web.statuspage.enabled = on")).Message,
        StringComparison.Ordinal);

    private static string GetError(string variable, string value)
    {
        var error = Assert.Throws<UserError>(
            () => SettingsLoader.Load(new Dictionary<string, string> { [variable] = value }, HoconObject.Empty));
        Assert.Equal(ExitCodes.Usage, error.ExitCode);
        return error.Message;
    }

    private MonitorSettings Load(string text)
    {
        var path = _folder.File("test.conf");
        File.WriteAllText(path, text);
        return SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_CONFIG"] = path }, HoconObject.Empty);
    }
}
