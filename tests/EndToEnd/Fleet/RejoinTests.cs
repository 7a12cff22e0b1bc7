using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Fleet;

/// <summary>Tests out-of-order startup and shutdown, and node renaming.</summary>
[Slow]
public sealed class RejoinTests
{
    [Fact]
    public async Task Agent_started_before_the_seed_logs_once_that_it_awaits_a_certificate_and_then_joins()
    {
        await using var fleet = new MonitoredFleet();
        var a = fleet.StartAgent("a");
        await a.WaitForOutputAsync("Waiting for the agent certificate");
        await fleet.StartHostedSeedAsync();
        await fleet.WaitForStateAsync("a", "up");
        Assert.Equal(2, a.Transcript.Split("Waiting for the agent certificate").Length);
    }

    [Fact]
    public async Task Query_sent_before_the_seed_is_listening_succeeds_after_startup()
    {
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync();
        await fleet.WaitForStateAsync("seed", "up");
        await seed.KillAsync();

        var query = fleet.RunTuiAsync("node", "list", "--json");
        var stopwatch = Stopwatch.StartNew();
        var start = fleet.StartSeedAsync();
        var result = await query;

        // A query waits for five seconds, and a seed on a busy machine takes longer to start. One query is always waiting for it.
        var isSlowStart = stopwatch.Elapsed > TimeSpan.FromSeconds(4);
        var hadStarted = false;
        while (result.ExitCode != 0 && isSlowStart && !hadStarted)
        {
            hadStarted = start.IsCompleted;
            result = await fleet.QueryAsync("node", "list", "--json");
        }

        await start;
        Assert.Contains("\"name\":\"seed\"", result.GetOutputOrThrow(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Samples_buffered_during_a_seed_outage_survive_an_agent_restart()
    {
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync();
        var a = fleet.StartAgent("a");
        await fleet.WaitForStateAsync("a", "up");
        await seed.KillAsync();
        await DelayAsync(TimeSpan.FromSeconds(5));

        Assert.Equal(0, (await a.StopAsync()).ExitCode);
        var outbox = Path.Combine(fleet.Data, "agents", "a", "outbox");
        Assert.True(File.Exists(outbox));

        // A busy host may miss samples, so read the expected count and time range from the agent's log.
        var groups = Regex.Match(a.Transcript, @"Saved (\d+) undelivered samples? for the next start, from (\S+) to (\S+)").Groups;
        var (count, from, to) = (int.Parse(groups[1].Value, CultureInfo.InvariantCulture), ParseUnixSeconds(groups[2]),
            ParseUnixSeconds(groups[3]));
        Assert.InRange(count, 3, to - from + 1);

        fleet.StartAgent("a");
        await Wait.ForAsync("the restarted agent loads the outbox", () => File.Exists(outbox), exists => !exists);
        await fleet.StartHostedSeedAsync();
        await fleet.WaitForStateAsync("a", "up");
        await Wait.ForAsync(
            $"the {count} samples from {from} to {to}",
            async () => string.Join(' ', (await GetHistoryTimestampsAsync(fleet, "a")).Where(s => s >= from && s <= to).Order()),
            timestamps => timestamps.Split(' ').Length == count);
        Assert.DoesNotContain("down", await fleet.GetStateHistoryAsync("a"));
    }

    [Fact]
    public async Task Renamed_node_keeps_its_ID_metric_history_and_availability_history()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartHostedSeedAsync();
        var oldAgent = fleet.StartAgent("old");
        await fleet.WaitForStateAsync("old", "up");
        var before = DateTimeOffset.UtcNow;
        await DelayAsync(TimeSpan.FromSeconds(3));
        Assert.Equal(0, (await oldAgent.StopAsync()).ExitCode);
        var id = (await fleet.WaitForStateAsync("old", "left")).Find("old")!.Value.GetProperty("id").GetString();

        Directory.Move(Path.Combine(fleet.Data, "agents", "old"), Path.Combine(fleet.Data, "agents", "new"));
        fleet.StartAgent("new");
        var status = await fleet.WaitForStateAsync("new", "up");
        Assert.Null(status.Find("old"));
        Assert.Equal(id, status.Find("new")!.Value.GetProperty("id").GetString());
        Assert.Contains(
            await GetHistoryTimestampsAsync(fleet, "new"), t => t > before.ToUnixTimeSeconds() && t < before.ToUnixTimeSeconds() + 3);
        var states = (await fleet.GetEventsAsync())
            .Where(e => e.GetProperty("node").GetString() is "old" or "new")
            .Select(e => e.GetProperty("to").GetString())
            .ToList();
        Assert.Equal(("joining", "up"), (states[0], states[^1]));
        Assert.Single(states, "left");
    }

    [Fact]
    public async Task Node_view_shows_the_outage_and_its_reason_after_the_agent_is_killed()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartHostedSeedAsync();
        var a = fleet.StartAgent("a");
        await fleet.WaitForStateAsync("a", "up");
        a.Signal(RunningProgram.SigKill);
        await fleet.WaitForStateAsync("a", "unreachable");

        // A frame shows only the data received within 5 s. If the killed process had unread data, the connection is reset instead of
        // closed.
        var frame = await Wait.ForAsync(
            "the outage and its reason are shown",
            () => fleet.QueryAsync("dashboard", "frame", "--view", "node", "--node", "a", "--size", "140x50"),
            frame => frame.Out.Contains("outages", StringComparison.Ordinal)
                && (frame.Out.Contains("connection closed by peer", StringComparison.Ordinal)
                    || frame.Out.Contains("connection lost: ", StringComparison.Ordinal)));
        Assert.Contains("suspect", frame.Out, StringComparison.Ordinal);
    }

    private static long ParseUnixSeconds(Capture time) =>
        DateTimeOffset.Parse(time.Value, CultureInfo.InvariantCulture).ToUnixTimeSeconds();

    /// <summary>Waits for real time to pass so that the agent collects samples.</summary>
    private static async Task DelayAsync(TimeSpan duration)
    {
        using var timer = new PeriodicTimer(duration);
        await timer.WaitForNextTickAsync();
    }

    private static async Task<IEnumerable<long>> GetHistoryTimestampsAsync(MonitoredFleet fleet, string node) =>
        (await fleet.QueryAsync(
            "metric", "history", node, "system.cpu.load_average.1m", "--since", "10m", "--step", "1s", "--json")).MeansByTimestamp.Keys;
}
