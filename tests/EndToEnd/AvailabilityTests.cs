using System.Text.Json;

namespace ClusterMonitor.EndToEnd;

/// <summary>What an operator sees when processes die, leave, hang and come back.</summary>
public sealed class AvailabilityTests
{
    [Fact]
    public async Task A_seed_and_two_agents_are_up_with_live_numbers_and_a_killed_agent_goes_down_by_steps()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartSeedAsync();
        fleet.StartAgent("a");
        var b = fleet.StartAgent("b");
        await fleet.UntilAsync("three nodes are up and measured", s =>
            s.Nodes.Count() == 3 && s.Nodes.All(n => n.GetProperty("state").GetString() == "up") && s.CpuOf("seed") is >= 0
                && s.CpuOf("a") is >= 0 && s.CpuOf("b") is >= 0);

        b.Signal(RunningProgram.SigKill);
        await fleet.UntilStateAsync("b", "down");

        var steps = (await fleet.EventsAsync("b")).TakeLast(3).ToList();
        Assert.Equal(["suspect", "unreachable", "down"], steps.Select(e => e.GetProperty("to").GetString()));
        Assert.InRange((Time(steps[2]) - Time(steps[1])).TotalSeconds, 19, 40);
        Assert.Contains("link", steps[0].GetProperty("reason").GetString(), StringComparison.Ordinal);

        Assert.Null((await fleet.StatusAsync()).CpuOf("b"));

        fleet.StartAgent("b");
        await fleet.UntilStateAsync("b", "up");
        Assert.Equal(["down", "up"], (await fleet.StatesAsync("b")).TakeLast(2));
        Assert.DoesNotContain("down", await fleet.StatesAsync("a"));
    }

    [Fact]
    public async Task An_agent_that_is_asked_to_stop_has_left_without_being_missed_and_ends_well()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartSeedAsync();
        var a = fleet.StartAgent("a");
        await fleet.UntilStateAsync("a", "up");

        Assert.Equal(0, (await a.StopAsync()).ExitCode);
        await fleet.UntilStateAsync("a", "left");

        // At once: it was never missed before its goodbye was heard.
        var events = await fleet.EventsAsync("a");
        Assert.Equal(["up", "left"], events.TakeLast(2).Select(e => e.GetProperty("to").GetString()));
        Assert.Equal("agent said goodbye", events[^1].GetProperty("reason").GetString());
    }

    [Fact]
    public async Task A_pause_of_two_seconds_raises_no_suspicion_and_a_longer_one_does()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartSeedAsync();
        var a = fleet.StartAgent("a");
        await fleet.UntilStateAsync("a", "up");

        // A busy machine makes a pause longer than it was meant; of five, one is not.
        var (before, after) = (0, 1);
        for (var pause = 0; pause < 5 && after != before; pause++)
        {
            before = (await fleet.StatesAsync("a")).Count;
            await PauseAsync(a, TimeSpan.FromSeconds(2));
            await fleet.UntilAsync("a sample after the pause", s => s.Find("a") is { } n
                && (DateTimeOffset.UtcNow - n.GetProperty("last_sample").GetDateTimeOffset()).TotalSeconds < 1.5);
            after = (await fleet.StatesAsync("a")).Count;
        }

        Assert.Equal(before, after);

        a.Signal(RunningProgram.SigStop);
        await fleet.UntilStateAsync("a", "unreachable");
        a.Signal(RunningProgram.SigCont);
        await fleet.UntilStateAsync("a", "up");

        // The detector and the rule of 2.7 s speak within the same tenth of a second; which is first is not promised.
        Assert.Equal(["unreachable", "up"], (await fleet.StatesAsync("a")).Skip(before).Where(s => s is not ("joining" or "suspect")));
    }

    [Fact]
    public async Task A_seed_killed_and_started_again_has_its_history_and_its_agents_within_seconds()
    {
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync();
        fleet.StartAgent("a");
        fleet.StartAgent("b");
        await fleet.UntilAsync("three nodes are up", s => s.Nodes.Count(n => n.GetProperty("state").GetString() == "up") == 3);
        await fleet.UntilAsync("a block is stored", s => s.CpuOf("a") is not null);
        await Wait.ForAsync("10 s of history", () => HistoryAsync(fleet), points => points.Count() >= 10);

        await seed.KillAsync();
        var before = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await fleet.StartSeedAsync();
        await fleet.UntilAsync("all are back", s => s.Nodes.Count(n => n.GetProperty("state").GetString() == "up") == 3);
        foreach (var node in new[] { "a", "b" })
        {
            // The agents start their actor systems anew for the new seed; that is no state of the node.
            Assert.Equal(["unknown", "up"], (await fleet.StatesAsync(node)).TakeLast(2));
            Assert.DoesNotContain("down", await fleet.StatesAsync(node));
        }

        await Wait.ForAsync(
            "history from before and after", () => HistoryAsync(fleet), p => p.Any(t => t < before - 3) && p.Any(t => t > before + 3));
    }

    [Fact]
    public async Task A_second_agent_of_the_same_name_is_refused_and_told_why()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartSeedAsync();
        fleet.StartAgent("a");
        await fleet.UntilStateAsync("a", "up");

        // Another data folder is another node id; it trusts the same CA.
        var other = Path.Combine(fleet.Folder, "other");
        Directory.CreateDirectory(Path.Combine(other, "agents"));
        foreach (var file in Directory.GetFiles(Path.Combine(fleet.Data, "agents")))
        {
            File.Copy(file, Path.Combine(other, "agents", Path.GetFileName(file)));
        }

        var second = fleet.StartAgentWithData("a", other);
        await second.UntilSaysAsync("--name");
        Assert.False(second.HasExited);
        var status = await fleet.StatusAsync();
        Assert.Single(status.Nodes, n => n.GetProperty("name").GetString()!.StartsWith('a'));
        await fleet.UntilStateAsync("a", "up");
    }

    [Fact]
    public async Task A_node_in_maintenance_is_expected_off_when_it_goes()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartSeedAsync();
        var a = fleet.StartAgent("a");
        await fleet.UntilStateAsync("a", "up");
        var later = await RunningProgram.RunAsync(
            Programs.Seed, fleet.Folder, "maintenance", "a", "--at", "23:00", "--for", "1h", "--data", fleet.Data);
        Assert.Equal((2, true), (later.ExitCode, later.Error.Contains("--at requires --every")));
        var noUnit = await RunningProgram.RunAsync(Programs.Seed, fleet.Folder, "maintenance", "a", "--for", "2", "--data", fleet.Data);
        Assert.Equal((2, true), (noUnit.ExitCode, noUnit.Error.Contains("needs a unit")));
        await fleet.SeedAsync("maintenance", "a", "--for", "2h", "--why", "new disk", "--port", $"{fleet.Port}");

        a.Signal(RunningProgram.SigTerm);
        var status = await fleet.UntilStateAsync("a", "expected-off");
        Assert.Contains("new disk", status.Find("a")!.Value.GetProperty("reason").GetString(), StringComparison.Ordinal);
        var listed = await RunningProgram.RunAsync(Programs.Seed, fleet.Folder, "maintenance", "--data", fleet.Data);
        Assert.Contains("alerts muted: a", listed.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_seed_that_is_asked_to_stop_ends_well_and_its_agents_wait_for_it()
    {
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync();
        var a = fleet.StartAgent("a");
        await fleet.UntilStateAsync("a", "up");
        Assert.Equal(0, (await seed.StopAsync()).ExitCode);
        Assert.False(a.HasExited);
        await fleet.StartSeedAsync();
        await fleet.UntilStateAsync("a", "up");
    }

    private static async Task PauseAsync(RunningProgram program, TimeSpan length)
    {
        program.Signal(RunningProgram.SigStop);
        using var timer = new PeriodicTimer(length);
        await timer.WaitForNextTickAsync();
        program.Signal(RunningProgram.SigCont);
    }

    private static DateTimeOffset Time(JsonElement e) => e.GetProperty("time").GetDateTimeOffset();

    private static async Task<IEnumerable<long>> HistoryAsync(MonitoredFleet fleet) =>
        (await fleet.TuiAsync("history", "a", "system.cpu.utilization", "--since", "10m", "--step", "1s", "--json")).Means.Keys;
}
