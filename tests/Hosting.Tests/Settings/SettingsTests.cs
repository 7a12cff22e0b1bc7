namespace ClusterMonitor.Hosting.Tests.Settings;

public sealed class SettingsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Uses_the_reference_defaults_when_nothing_is_configured()
    {
        var settings = Load();
        Assert.Equal(4053, settings.GetPort("monitor.seed.port"));
        Assert.Equal("./data", settings.GetString("monitor.data"));
        Assert.Empty(settings.Warnings);
        Assert.Equal("seed.reference.conf", settings.GetOrigin("monitor.seed.port").Source);
    }

    [Fact]
    public void Applies_defaults_then_the_file_then_the_environment_then_options()
    {
        var file = WriteConfigFile("monitor { seed.port = 1, seed.host = one, name = one, log.files = 1 }");
        var settings = Load(
            new()
            {
                ["MONITOR_CONFIG"] = file,
                ["MONITOR_SEED_HOST"] = "two",
                ["MONITOR_NAME"] = "two",
                ["MONITOR_LOG_FILE_SIZE"] = "1MiB",
            },
            ("monitor.name", "three"));
        Assert.Equal(1, settings.GetPort("monitor.seed.port"));
        Assert.Equal("two", settings.GetHost("monitor.seed.host"));
        Assert.Equal("three", settings.GetNodeName("monitor.name", "host"));
        Assert.Equal(1 << 20, settings.GetByteSize("monitor.log.file-size"));
        Assert.Equal(1, settings.GetInt32("monitor.log.files"));
        Assert.Equal("debug", Load(new() { ["MONITOR_LOG_LEVEL"] = "debug" }).GetChoice("monitor.log.level", "debug", "info"));
    }

    [Theory]
    [InlineData("monitor.data", @"""C:\temp\new""")]
    [InlineData("monitor.seed.backup.directory", @"""D:\backups""")]
    [InlineData("monitor.agent.metrics", @"[""C:/metrics"", ""C:\textfiles""]")]
    public void Rejects_a_path_whose_backslashes_are_escape_sequences(string key, string value)
    {
        var file = WriteConfigFile($"{key} = {value}");
        var error = Assert.Throws<UserError>(() => Load(null, (SettingsLoader.ConfigKey, file)));
        Assert.Contains($"{key} contains a control character; {HoconFile.BackslashHint}", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(@"""C:\\temp\\new""", @"C:\temp\new")]
    [InlineData(@"""C:/temp/new""", "C:/temp/new")]
    public void Accepts_a_Windows_path_with_doubled_backslashes_or_forward_slashes(string value, string expected)
    {
        var file = WriteConfigFile($"monitor.data = {value}");
        Assert.Equal(expected, Load(null, (SettingsLoader.ConfigKey, file)).GetString("monitor.data"));
    }

    [Fact]
    public void Explains_a_control_character_in_the_path_of_a_secret()
    {
        var error = Assert.Throws<SecretException>(() => new Secret("file:C:/keys\token").Read(_ => null));
        Assert.Contains(HoconFile.BackslashHint, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Resolves_substitutions_from_the_reference_config_and_the_environment()
    {
        var file = WriteConfigFile("monitor.name = ${monitor.seed.host}\"-\"${SITE}");
        var settings = Load(new() { ["SITE"] = "north" }, (SettingsLoader.ConfigKey, file));
        Assert.Equal("127.0.0.1-north", settings.GetString("monitor.name"));
    }

    [Theory]
    [InlineData("monitor.seed.prot = 1", "1:21: unknown setting \"monitor.seed.prot\"; did you mean monitor.seed.port?")]
    [InlineData(
        "monitor {\n  seed {\n    hots = x\n  }\n}", "3:12: unknown setting \"monitor.seed.hots\"; did you mean monitor.seed.host?")]
    [InlineData("monitor.entirely.elsewhere = 1", "1:1: unknown setting \"monitor.entirely\"")]
    [InlineData("montior.seed.port = 1", "1:1: unknown top-level key \"montior\"; did you mean monitor?")]
    [InlineData("monitor.seed.port { a = 1 }", "1:19: monitor.seed.port must be a single value, got an object")]
    [InlineData("monitor.seed = 5", "1:16: monitor.seed must be a block: { … }, got a number")]
    [InlineData("monitor.agent.seeds = \"a:1\"", "1:23: monitor.agent.seeds must be a list: [a, b], got a string")]
    [InlineData("monitor.name = null", "1:16: monitor.name has no value")]
    [InlineData("monitor.config = x", "1:18: monitor.config cannot be set in a config file")]
    [InlineData("monitor {", "1:9: unclosed {")]
    public void Reports_the_position_and_cause_of_an_invalid_config_file(string text, string expectedMessage)
    {
        var file = WriteConfigFile(text);
        var error = Assert.Throws<UserError>(() => Load([], (SettingsLoader.ConfigKey, file)));
        Assert.StartsWith($"{file}:{expectedMessage}", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
    }

    [Fact]
    public void Missing_file_error_names_the_source_of_the_path()
    {
        var error = Assert.Throws<UserError>(() => Load(new() { ["MONITOR_CONFIG"] = "/no/such.conf" }));
        Assert.Equal("/no/such.conf: file not found (specified by environment variable MONITOR_CONFIG)", error.Message);
    }

    [Fact]
    public void An_invalid_environment_variable_is_not_attributed_to_the_config_file()
    {
        var file = WriteConfigFile("monitor.name = a");
        Dictionary<string, string> environment = new() { ["MONITOR_SEED_HISTORY_KEEP_RAW"] = "7" };
        var error = Assert.Throws<UserError>(() => Load(environment, (SettingsLoader.ConfigKey, file)));
        Assert.Contains("MONITOR_SEED_HISTORY_KEEP_RAW", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("specified by", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Allows_custom_top_level_keys_for_substitutions()
    {
        var file = WriteConfigFile("site = north\nmonitor.name = ${site}");
        Assert.Equal("north", Load([], (SettingsLoader.ConfigKey, file)).GetString("monitor.name"));
    }

    [Fact]
    public void Passes_Akka_keys_through_as_overrides()
    {
        var file = WriteConfigFile("akka.cluster.gossip-interval = 3s");
        Assert.Equal(
            TimeSpan.FromSeconds(3), Load([], (SettingsLoader.ConfigKey, file)).AkkaOverrides.GetTimeSpan("akka.cluster.gossip-interval"));
        Assert.True(Load().AkkaOverrides.IsEmpty);
    }

    [Fact]
    public void Warns_about_an_unknown_environment_variable_and_suggests_the_closest_match()
    {
        var settings = Load(new() { ["MONITOR_SEED_PROT"] = "1" });
        Assert.Equal(
            ["environment variable MONITOR_SEED_PROT does not match any setting; did you mean MONITOR_SEED_PORT?"], settings.Warnings);
    }

    [Fact]
    public void Every_duration_requires_a_unit()
    {
        var keys = SettingsLoader.GetKeys()
            .Where(key => SettingsLoader.ReferenceConfig.Find(key) is HoconScalar { Text: not "0" } value
                && HoconUnits.TryDuration(value.Text, out _))
            .ToList();

        Assert.Contains("monitor.cluster.down-after", keys);
        Assert.All(keys, key =>
        {
            var file = WriteConfigFile($"{key} = 20");
            var error = Assert.Throws<UserError>(() => Load([], (SettingsLoader.ConfigKey, file)));
            Assert.StartsWith(file + ":1:", error.Message, StringComparison.Ordinal);
            Assert.Contains($"{key} must include a unit, such as 20", error.Message, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void An_implausibly_small_size_requires_a_unit()
    {
        var error = Assert.Throws<UserError>(() => Load([], (SettingsLoader.ConfigKey, WriteConfigFile("monitor.log.file-size = 10"))));
        Assert.EndsWith("must include a unit, such as 10MiB or 10B", error.Message, StringComparison.Ordinal);

        var file = WriteConfigFile("monitor { seed.port = 1, log { files = 1, file-size = 1000000 } }");
        Assert.Equal(1_000_000, Load([], (SettingsLoader.ConfigKey, file)).GetByteSize("monitor.log.file-size"));
    }

    [Fact]
    public void Parses_comma_separated_lists_and_maps_from_environment_variables()
    {
        var settings = Load(new() { ["MONITOR_AGENT_SEEDS"] = "a:1, [::1]:2", ["MONITOR_AGENT_LABELS"] = "rack=a,site=x=y" });
        Assert.Equal([new HostPort("a", 1), new HostPort("::1", 2)], settings.GetSeedAddresses("monitor.agent.seeds", 4053));
        Assert.Equal("x=y", settings.GetDictionary("monitor.agent.labels")["site"]);
    }

    [Theory]
    [InlineData("70000", "between 0 and 65535")]
    [InlineData("-1", "between 0 and 65535")]
    [InlineData("1.5", "between 0 and 65535")]
    [InlineData("", "between 0 and 65535")]
    public void Invalid_number_error_states_the_allowed_range(string text, string expectedMessage)
    {
        var settings = Load(new() { ["MONITOR_SEED_PORT"] = text });
        var error = Assert.Throws<UserError>(() => settings.GetPort("monitor.seed.port"));
        Assert.StartsWith(
            $"environment variable MONITOR_SEED_PORT: monitor.seed.port must be",
            error.Message,
            StringComparison.Ordinal);
        Assert.Contains($"{expectedMessage}, got \"{text}\"", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-5s", "a duration such as 10s, 5m, 2h or 1d")]
    [InlineData("infinite", "a duration such as 10s, 5m, 2h or 1d")]
    [InlineData("10ms", "at least 1s")]
    public void Invalid_duration_error_states_the_allowed_values(string text, string expectedMessage)
    {
        var settings = Load(new() { ["MONITOR_CLUSTER_DOWN_AFTER"] = text });
        var error = Assert.Throws<UserError>(() => settings.GetDuration("monitor.cluster.down-after", TimeSpan.FromSeconds(1)));
        Assert.EndsWith($"monitor.cluster.down-after must be {expectedMessage}, got \"{text}\"", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("~", "/home/ann")]
    [InlineData("~/state", "/home/ann/state")]
    [InlineData("./~", "./~")]
    [InlineData("/srv/~x", "/srv/~x")]
    [LinuxOnly]
    public void Expands_a_leading_tilde_to_the_home_directory(string input, string path)
    {
        Assert.Equal(path, Load(new() { ["HOME"] = "/home/ann", ["MONITOR_DATA"] = input }).GetString("monitor.data"));
        var file = WriteConfigFile($"monitor.seed.alerts.file = \"{input}\"");
        Assert.Equal(path, Load(new() { ["HOME"] = "/home/ann" }, (SettingsLoader.ConfigKey, file)).GetString("monitor.seed.alerts.file"));
    }

    [Fact]
    public void Rejects_a_tilde_path_for_another_user()
    {
        var error = Assert.Throws<UserError>(() => Load(new() { ["HOME"] = "/home/ann", ["MONITOR_DATA"] = "~bob/state" }));
        Assert.StartsWith(
            "environment variable MONITOR_DATA: invalid value \"~bob/state\" for monitor.data: starts with ~",
            error.Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("MONITOR_DATA", "“/srv/state”")]
    [InlineData("MONITOR_AGENT_SEEDS", "a:1,“b:2”")]
    [InlineData("MONITOR_AGENT_LABELS", "rack=“a”")]
    public void Rejects_curly_quotes_in_environment_variables(string variable, string text)
    {
        var error = Assert.Throws<UserError>(() => Load(new() { [variable] = text }));
        Assert.Contains("use straight quotes", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Typed_getters_reject_invalid_values()
    {
        var settings = Load(new()
        {
            ["MONITOR_SEED_HEADLESS"] = "maybe",
            ["MONITOR_CLUSTER_DOWN_AFTER"] = "soon",
            ["MONITOR_LOG_FILE_SIZE"] = "big",
            ["MONITOR_NAME"] = "../../etc",
            ["MONITOR_SEED_HOST"] = "no host",
            ["MONITOR_DASHBOARD_SEED"] = "host:port",
            ["MONITOR_LOG_LEVEL"] = "loud",
        });
        Assert.Throws<UserError>(() => settings.GetBoolean("monitor.seed.headless"));
        Assert.Throws<UserError>(() => settings.GetDuration("monitor.cluster.down-after"));
        Assert.Throws<UserError>(() => settings.GetByteSize("monitor.log.file-size"));
        Assert.Throws<UserError>(() => settings.GetNodeName("monitor.name", "host"));
        Assert.Throws<UserError>(() => settings.GetHost("monitor.seed.host"));
        Assert.Throws<UserError>(() => settings.GetEndpoint("monitor.dashboard.seed", 4053));
        Assert.Throws<UserError>(() => settings.GetChoice("monitor.log.level", "debug", "info"));
        Assert.Throws<UserError>(() => settings.GetInt32("monitor.agent.labels"));
        Assert.Throws<UserError>(() => settings.GetDictionary("monitor.seed.host"));
    }

    private static MonitorSettings Load(Dictionary<string, string>? environment = null, params (string Key, string Text)[] options)
    {
        var layer = HoconObject.Empty;
        foreach (var (key, text) in options)
        {
            layer = SettingsLoader.CreateTree(key, SettingsLoader.CreateValue(key, [text], new HoconOrigin("option", 0, 0))).Over(layer);
        }

        return SettingsLoader.Load(environment ?? [], layer);
    }

    private string WriteConfigFile(string text)
    {
        var path = _folder.File("test.conf");
        System.IO.File.WriteAllText(path, text);
        return path;
    }
}
