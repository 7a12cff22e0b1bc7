using System.Text.Json;

namespace ClusterMonitor.EndToEnd.Fleet;

/// <summary>Tests the node states reported when processes crash, stop, hang and restart.</summary>
public sealed class AvailabilityTests
{
    [Fact]
    public async Task Marks_a_killed_agent_suspect_then_unreachable_then_down_and_up_after_a_restart()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartSeedAsync();
        fleet.StartAgent("a");
        var b = fleet.StartAgent("b");
        await fleet.WaitForAsync("three nodes are up and report metrics", s =>
            s.Nodes.Count() == 3 && s.Nodes.All(n => n.GetProperty("state").GetString() == "up") && s.GetCpu("seed") is >= 0
                && s.GetCpu("a") is >= 0 && s.GetCpu("b") is >= 0);

        b.Signal(RunningProgram.SigKill);
        await fleet.WaitForStateAsync("b", "down");

        var transitions = (await fleet.GetEventsAsync("b")).TakeLast(3).ToList();
        Assert.Equal(["suspect", "unreachable", "down"], transitions.Select(e => e.GetProperty("to").GetString()));
        Assert.InRange((GetTime(transitions[2]) - GetTime(transitions[1])).TotalSeconds, 19, 40);
        Assert.Contains("connection", transitions[0].GetProperty("reason").GetString(), StringComparison.Ordinal);

        Assert.Null((await fleet.GetStatusAsync()).GetCpu("b"));

        fleet.StartAgent("b");
        await fleet.WaitForStateAsync("b", "up");

        // An agent that is short of CPU time is joining or suspect until its first sample. NodeStateMachineTests covers these timeouts.
        var statesSinceDown = (await fleet.GetStateHistoryAsync("b")).SkipWhile(state => state != "down");
        Assert.Equal(["down", "up"], statesSinceDown.Where(state => state is not ("joining" or "suspect")));
        Assert.DoesNotContain("down", await fleet.GetStateHistoryAsync("a"));
    }

    [Slow]
    [Fact]
    public async Task Marks_an_agent_as_left_after_a_graceful_shutdown()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartSeedAsync();
        var a = fleet.StartAgent("a");
        await fleet.WaitForStateAsync("a", "up");

        Assert.Equal(0, (await a.StopAsync()).ExitCode);
        await fleet.WaitForStateAsync("a", "left");

        // The node goes directly from up to left, with no suspect state in between.
        var events = await fleet.GetEventsAsync("a");
        Assert.Equal(["up", "left"], events.TakeLast(2).Select(e => e.GetProperty("to").GetString()));
        Assert.Equal("agent shut down", events[^1].GetProperty("reason").GetString());
    }

    [Slow]
    [Fact]
    public async Task Tolerates_a_two_second_pause_and_marks_the_node_unreachable_after_a_longer_one()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartSeedAsync();
        var a = fleet.StartAgent("a");
        await fleet.WaitForStateAsync("a", "up");

        // A busy host can lengthen the pause, so allow up to five attempts.
        var (before, after) = (0, 1);
        for (var pause = 0; pause < 5 && after != before; pause++)
        {
            before = (await fleet.GetStateHistoryAsync("a")).Count;
            await PauseAsync(a, TimeSpan.FromSeconds(2));
            await fleet.WaitForAsync("a sample after the pause", s => s.Find("a") is { } n
                && (DateTimeOffset.UtcNow - n.GetProperty("last_sample").GetDateTimeOffset()).TotalSeconds < 1.5);
            after = (await fleet.GetStateHistoryAsync("a")).Count;
        }

        Assert.Equal(before, after);

        a.Signal(RunningProgram.SigStop);
        await fleet.WaitForStateAsync("a", "unreachable");
        a.Signal(RunningProgram.SigCont);
        await fleet.WaitForStateAsync("a", "up");

        // The failure detector and the 2.7 s threshold trigger within 100 ms of each other, in no guaranteed order.
        Assert.Equal(
            ["unreachable", "up"], (await fleet.GetStateHistoryAsync("a")).Skip(before).Where(s => s is not ("joining" or "suspect")));
    }

    [Slow]
    [Fact]
    public async Task Recovers_history_and_agent_connections_after_the_seed_is_killed_and_restarted()
    {
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync();
        fleet.StartAgent("a");
        fleet.StartAgent("b");
        await fleet.WaitForAsync("three nodes are up", s => s.Nodes.Count(n => n.GetProperty("state").GetString() == "up") == 3);
        await fleet.WaitForAsync("node a reports metrics", s => s.GetCpu("a") is not null);
        await Wait.ForAsync("10 s of history", () => GetHistoryTimestampsAsync(fleet), points => points.Count() >= 10);

        await seed.KillAsync();
        var before = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await fleet.StartSeedAsync();
        await fleet.WaitForAsync("all nodes are up again", s => s.Nodes.Count(n => n.GetProperty("state").GetString() == "up") == 3);
        foreach (var node in new[] { "a", "b" })
        {
            // Agents restart their actor systems to join the new seed, which must not appear as a node state change.
            Assert.Equal(["unknown", "up"], (await fleet.GetStateHistoryAsync(node)).TakeLast(2));
            Assert.DoesNotContain("down", await fleet.GetStateHistoryAsync(node));
        }

        await Wait.ForAsync(
            "history spans the restart",
            () => GetHistoryTimestampsAsync(fleet),
            p => p.Any(t => t < before - 3) && p.Any(t => t > before + 3));
    }

    [Slow]
    [Fact]
    public async Task Rejects_a_second_agent_with_the_same_name_and_logs_the_reason()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartHostedSeedAsync();
        fleet.StartAgent("a");
        await fleet.WaitForStateAsync("a", "up");

        // A separate data directory yields a different node ID while trusting the same CA.
        var other = Path.Combine(fleet.Folder, "other");
        Directory.CreateDirectory(Path.Combine(other, "agents"));
        foreach (var file in Directory.GetFiles(Path.Combine(fleet.Data, "agents")))
        {
            File.Copy(file, Path.Combine(other, "agents", Path.GetFileName(file)));
        }

        var second = fleet.StartAgentWithData("a", other);
        await second.WaitForOutputAsync("--name");
        Assert.False(second.HasExited);
        var status = await fleet.GetStatusAsync();
        Assert.Single(status.Nodes, n => n.GetProperty("name").GetString()!.StartsWith('a'));
        await fleet.WaitForStateAsync("a", "up");
    }

    [Slow]
    [Fact]
    public async Task Marks_a_node_as_expected_off_when_it_stops_during_maintenance()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartHostedSeedAsync();
        var a = fleet.StartAgent("a");
        await fleet.WaitForStateAsync("a", "up");
        var missingUnit = await fleet.RunCommandAsync("maintenance", "start", "a", "--for", "2");
        Assert.Equal((2, true), (missingUnit.ExitCode, missingUnit.Error.Contains("must include a unit")));
        await fleet.RunSeedCommandAsync("maintenance", "start", "a", "--for", "2h", "--reason", "new disk");

        a.Signal(RunningProgram.SigTerm);
        var status = await fleet.WaitForStateAsync("a", "expected-off");
        Assert.Contains("new disk", status.Find("a")!.Value.GetProperty("reason").GetString(), StringComparison.Ordinal);
        Assert.Matches(" a +active .* new disk", await fleet.RunSeedCommandAsync("maintenance", "list"));
    }

    [Slow]
    [Fact]
    public async Task Agents_keep_running_and_reconnect_after_a_graceful_seed_shutdown()
    {
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync();
        var a = fleet.StartAgent("a");
        await fleet.WaitForStateAsync("a", "up");
        Assert.Equal(0, (await seed.StopAsync()).ExitCode);
        Assert.False(a.HasExited);
        await fleet.StartSeedAsync();
        await fleet.WaitForStateAsync("a", "up");
    }

    private static async Task PauseAsync(RunningProgram program, TimeSpan duration)
    {
        program.Signal(RunningProgram.SigStop);
        using var timer = new PeriodicTimer(duration);
        await timer.WaitForNextTickAsync();
        program.Signal(RunningProgram.SigCont);
    }

    private static DateTimeOffset GetTime(JsonElement e) => e.GetProperty("time").GetDateTimeOffset();

    private static async Task<IEnumerable<long>> GetHistoryTimestampsAsync(MonitoredFleet fleet) =>
        (await fleet.QueryAsync(
            "metric", "history", "a", "system.cpu.utilization", "--since", "10m", "--step", "1s", "--json")).MeansByTimestamp.Keys;
}
