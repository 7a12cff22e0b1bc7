using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.EndToEnd.Terminal;

/// <summary>Verifies that command-line and disk errors are reported as a single actionable line.</summary>
[Slow]
public sealed class StartupErrorTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("clustermonitor-e2e-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string Data => Path.Combine(_folder, "data");

    private Task<ProgramResult> RunSeedAsync(params string[] extraArgs) =>
        RunningProgram.RunAsync(Programs.Seed, _folder, ["--headless", "--data", Data, .. extraArgs]);

    private static void AssertSingleLineError(ProgramResult result, int exitCode, params string[] expectedSubstrings)
    {
        Assert.True(result.ExitCode == exitCode, $"exit {result.ExitCode}: {result.Error}");
        var line = Assert.Single(result.ErrorLines);
        Assert.All(expectedSubstrings, w => Assert.Contains(w, line, StringComparison.Ordinal));
        Assert.Empty(result.Out);
    }

    [Theory]
    [InlineData(nameof(Programs.Seed))]
    [InlineData(nameof(Programs.NodeAgent))]
    [InlineData(nameof(Programs.Tui))]
    public async Task Prints_help_and_version_and_reports_an_unknown_option(string name)
    {
        var program = Programs.Find(name);
        Assert.Contains("--data", (await RunningProgram.RunAsync(program, _folder, "--help")).GetOutputOrThrow(), StringComparison.Ordinal);
        Assert.Matches(@"\d+\.\d+\.\d+", (await RunningProgram.RunAsync(program, _folder, "--version")).GetOutputOrThrow());
        AssertSingleLineError(await RunningProgram.RunAsync(program, _folder, "--no-such-option"), 2, "--no-such-option", "--help");
    }

    [Theory]
    [InlineData("nonsense:port")]
    [InlineData("127.0.0.1:99999")]
    [InlineData("a b:4053")]
    public async Task Rejects_an_invalid_seed_address(string address)
    {
        AssertSingleLineError(await RunningProgram.RunAsync(Programs.NodeAgent, _folder, "--seed", address, "--data", Data), 2, address);
        AssertSingleLineError(
            await RunningProgram.RunAsync(Programs.Tui, _folder, "node", "list", "--seed", address, "--data", Data), 2, address);
    }

    [Fact]
    public async Task Rejects_an_out_of_range_port() => AssertSingleLineError(await RunSeedAsync("--port", "99999"), 2, "--port", "99999");

    [Fact]
    public async Task Rejects_a_node_name_with_control_characters_without_echoing_them()
    {
        var result = await RunningProgram.RunAsync(
            Programs.NodeAgent, _folder, "--seed", "127.0.0.1:4053", "--data", Data, "--name", "b\u001b[2J\u0007");
        AssertSingleLineError(result, 2, "--name");
        Assert.DoesNotContain('\u001b', result.Error);
    }

    [Fact]
    public async Task Reports_a_port_in_use_and_suggests_the_port_option()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = $"{((IPEndPoint)listener.LocalEndpoint).Port}";
        AssertSingleLineError(await RunSeedAsync("--port", port), 1, port, "--port");
    }

    [Fact]
    public async Task Rejects_a_data_directory_that_is_a_file()
    {
        await File.WriteAllTextAsync(Data, "not a folder");
        AssertSingleLineError(await RunSeedAsync("--port", $"{MonitoredFleet.GetFreePort()}"), 1, Data, "--data");
    }

    [Fact]
    public async Task Reports_the_file_and_line_of_a_config_syntax_error()
    {
        var config = Path.Combine(_folder, "broken.conf");
        await File.WriteAllTextAsync(config, "monitor.seed {\n  port = 4053\n  host = \"never closed\n}\n");
        var result = await RunSeedAsync("--config", config);
        Assert.Equal(2, result.ExitCode);
        Assert.Contains(config + ":3", Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("this is no database, whatever its name says")]
    [InlineData("SQLite format 3\0 and then nothing of the sort")]
    public async Task Rejects_a_corrupt_database_without_modifying_it(string content)
    {
        var database = Path.Combine(Data, "seed", "journal.db");
        Directory.CreateDirectory(Path.GetDirectoryName(database)!);
        var filler = string.Concat(Enumerable.Repeat(content + "\n", 200));
        await File.WriteAllTextAsync(database, filler);
        AssertSingleLineError(await RunSeedAsync("--port", $"{MonitoredFleet.GetFreePort()}"), 1, database);
        Assert.Equal(filler, await File.ReadAllTextAsync(database));
    }

    [Fact]
    public async Task Rejects_a_second_seed_on_the_same_data_directory_and_reports_the_running_seed()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartSeedAsync();
        await fleet.WaitForStateAsync("seed", "up");
        var second = await RunningProgram.RunAsync(
            Programs.Seed, fleet.Folder, "--headless", "--data", fleet.Data, "--port", $"{MonitoredFleet.GetFreePort()}");
        AssertSingleLineError(second, 1, fleet.Address);
        Assert.Equal("up", (await fleet.GetStatusAsync()).GetState("seed"));
    }

    [Fact]
    public async Task Status_fails_and_the_agent_retries_while_the_seed_is_unavailable()
    {
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync();
        await fleet.WaitForStateAsync("seed", "up");
        await seed.KillAsync();
        AssertSingleLineError(await fleet.RunTuiAsync("node", "list", "--json"), 1, fleet.Address);

        var agent = fleet.StartAgent("a");
        await agent.WaitForOutputAsync(fleet.Address);
        await fleet.StartSeedAsync();
        await fleet.WaitForStateAsync("a", "up");
    }
}
