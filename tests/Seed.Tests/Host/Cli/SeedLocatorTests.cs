namespace ClusterMonitor.Seed.Tests.Host.Cli;

public sealed class SeedLocatorTests : DataFolderTestBase
{
    private readonly Dictionary<string, string> _environment;
    private readonly UserStateFolder _state;
    private readonly string _config;

    public SeedLocatorTests()
    {
        _environment = new() { ["XDG_STATE_HOME"] = Path.Combine(Folder.Path, "state") };
        _state = UserStateFolder.Locate(_environment.GetValueOrDefault)!;
        _config = Path.Combine(Folder.Path, "seed.conf");
        File.WriteAllText(_config, "monitor { data = relative, name = configured }");
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        Folder.RecordedConfig.Write(_config);
        _state.LastSeed.Write(Folder.Path);
    }

    [Fact]
    public void Local_commands_use_the_last_seed_and_its_config_even_after_a_login()
    {
        LogIn();
        var settings = Load(SeedLookup.Local);

        Assert.Equal((Folder.Path, "configured"), (settings.GetString("monitor.data"), settings.GetString("monitor.name")));
    }

    [Fact]
    [LinuxOnly]
    public void A_relative_XDG_STATE_HOME_is_ignored()
    {
        Dictionary<string, string> environment = new() { ["XDG_STATE_HOME"] = "state", ["HOME"] = "/home/ann" };

        Assert.Equal("/home/ann/.local/state/clustermonitor", UserStateFolder.Locate(environment.GetValueOrDefault)?.Path);
    }

    [Fact]
    public void Commands_that_create_a_data_directory_ignore_the_last_seed() =>
        Assert.True(Load(SeedLookup.RecordedConfig).IsDefault("monitor.data"));

    [Fact]
    public void Client_commands_work_while_the_config_of_the_seed_is_invalid()
    {
        File.WriteAllText(_config, "monitor {");

        Assert.Equal(Folder.Path, Load(SeedLookup.Client).GetString("monitor.data"));
    }

    [Fact]
    public void A_deleted_config_is_ignored_with_a_warning()
    {
        File.Delete(_config);
        using var error = new StringWriter { NewLine = "\n" };

        Assert.True(Load(SeedLookup.Local, error).IsDefault("monitor.name"));
        Assert.Contains($"{_config} does not exist", error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_service_takes_precedence_over_the_last_seed_but_not_over_a_login()
    {
        _environment[SeedLocator.ServiceConfigVariable] = _config;
        Assert.Equal("relative", Load(SeedLookup.Client).GetString("monitor.data"));

        LogIn();
        Assert.Equal(_state.Login.Path, Load(SeedLookup.Client).GetString("monitor.data"));
    }

    [Theory]
    [InlineData("seed.example:4053", true)]
    [InlineData("127.0.0.1:4053", false)]
    public void An_explicit_address_uses_the_login_only_if_it_matches(string address, bool usesLogin)
    {
        LogIn();
        _environment["MONITOR_DASHBOARD_SEED"] = address;

        Assert.Equal(usesLogin ? _state.Login.Path : Folder.Path, Load(SeedLookup.Client).GetString("monitor.data"));
    }

    private void LogIn()
    {
        _state.Login.CreateSubdirectory(_state.Login.DashboardDirectory);
        File.WriteAllText(_state.Login.JoinedDashboardFile, "seed.example:4053\n");
    }

    private MonitorSettings Load(SeedLookup lookup, TextWriter? error = null) =>
        SeedLocator.LoadSettings(TestCli.CreateContext(error: error) with { Environment = _environment }, HoconObject.Empty, lookup);
}
