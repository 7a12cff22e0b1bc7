namespace ClusterMonitor.EndToEnd.Terminal;

/// <summary>Tests the seed on a pseudo-terminal allocated by <c>script</c>, which every Debian installation includes.</summary>
public sealed class TerminalTests
{
    private const string ExitAlternateScreen = "\u001b[?1049l";

    private static string[] SeedArgs(MonitoredFleet fleet) => ["--port", $"{fleet.Port}", "--data", fleet.Data, "--name", "seed"];

    [FactRequires("script")]
    public async Task Seed_on_a_terminal_shows_its_local_node_and_stops_after_a_confirmation()
    {
        await using var fleet = new MonitoredFleet();
        var seed = fleet.StartOnTerminal(Programs.Seed, SeedArgs(fleet));
        await seed.WaitForOutputAsync("1/1"); // The local node is up.
        Assert.DoesNotContain(" INFO ", seed.Output, StringComparison.Ordinal);

        seed.SendKeys("q");
        await seed.WaitForOutputAsync("background");
        seed.SendKeys("y");
        Assert.Equal(0, (await seed.WaitForExitAsync()).ExitCode);
        Assert.Contains(ExitAlternateScreen, seed.Output, StringComparison.Ordinal);
        Assert.Contains("Listening on", await File.ReadAllTextAsync(Path.Combine(fleet.Data, "seed.log")), StringComparison.Ordinal);
    }

    [FactRequires("script")]
    public async Task Seed_keeps_running_when_its_terminal_closes()
    {
        await using var fleet = new MonitoredFleet();
        var seed = fleet.StartOnTerminal(Programs.Seed, SeedArgs(fleet));
        await seed.WaitForOutputAsync("1/1");
        await seed.KillAsync();

        await fleet.WaitForStateAsync("seed", "up");
        var log = Path.Combine(fleet.Data, "seed.log");
        await Wait.ForAsync(
            "the closed terminal is logged", () => File.ReadAllTextAsync(log), t => t.Contains("continuing without the dashboard"));
        var process = Assert.Single(fleet.FindProcessIds("Seed.dll"));
        RunningProgram.Signal(process, RunningProgram.SigTerm);
        await Wait.ForAsync("the seed exits on SIGTERM", () => fleet.FindProcessIds("Seed.dll"), p => p.Count == 0);
    }

    [FactRequires("script")]
    public async Task Seed_moves_to_the_background_until_it_is_stopped()
    {
        await using var fleet = new MonitoredFleet();
        var seed = fleet.StartOnTerminal(Programs.Seed, ["seed", "run", .. SeedArgs(fleet)]);
        await seed.WaitForOutputAsync("starting the seed");
        await seed.WaitForOutputAsync("1/1");
        seed.SendKeys("q");
        await seed.WaitForOutputAsync("background");
        seed.SendKeys("b");
        Assert.Equal(0, (await seed.WaitForExitAsync()).ExitCode);
        await fleet.WaitForStateAsync("seed", "up");

        var link = Directory.CreateSymbolicLink(Path.Combine(fleet.Folder, "link"), fleet.Data).FullName;
        foreach (var expected in new[] { "Stopped the seed", "No seed is running" })
        {
            var result = await RunningProgram.RunAsync(Programs.Seed, fleet.Folder, "seed", "stop", "--data", link);
            Assert.StartsWith(expected, result.GetOutputOrThrow(), StringComparison.Ordinal);
        }

        Assert.Contains("Shutting down: SIGTERM", await File.ReadAllTextAsync(Path.Combine(fleet.Data, "seed.log")));
    }

    [FactRequires("flock")]
    public async Task Seed_stop_does_not_signal_another_program_that_holds_the_lock()
    {
        await using var fleet = new MonitoredFleet();
        var directory = Directory.CreateDirectory(Path.Combine(fleet.Data, "seed")).FullName;
        await using var holder = RunningProgram.Start("flock", directory, ["--no-fork", "lock", "sh", "-c", "echo locked; exec sleep 600"]);
        await holder.WaitForOutputAsync("locked");

        var result = await RunningProgram.RunAsync(Programs.Seed, fleet.Folder, "seed", "stop", "--data", fleet.Data);

        Assert.Contains("which is not a seed", result.Error, StringComparison.Ordinal);
        Assert.Equal(1, (await RunningProgram.RunAsync("flock", directory, "--nonblock", "lock", "true")).ExitCode);
    }

    [FactRequires("script")]
    public async Task Second_seed_attaches_a_dashboard_to_the_running_seed_and_q_only_detaches()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartHostedSeedAsync();
        await fleet.WaitForStateAsync("seed", "up");
        var second = fleet.StartOnTerminal(Programs.Seed, "--data", fleet.Data);
        await second.WaitForOutputAsync("seed");
        second.SendKeys("q");
        Assert.Equal(0, (await second.WaitForExitAsync()).ExitCode);
        Assert.Equal("up", (await fleet.GetStatusAsync()).GetState("seed"));
    }
}
