using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Tests.Clustering;

namespace ClusterMonitor.Seed.Tests.Host.Supervision;

public sealed class MonitoringSupervisorTests : DataFolderTestBase
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly ConcurrentStringWriter _log = new();

    [Fact]
    public async Task Pending_timers_and_watches_survive_a_crash_which_is_reported()
    {
        await using var seed = await StartAsync("rules.missing { process = no-such-program, for = 1h }");
        var before = await WaitForPendingAlertAsync(seed, minElapsedMs: 2_000);

        await CrashAsync(seed, SeedPaths.Nodes);

        var after = await WaitForPendingAlertAsync(seed, minElapsedMs: 0);
        Assert.NotEqual(before.Incarnation, after.Incarnation);
        Assert.True(after.ElapsedMs >= 2_000, $"the timer restarted, and has run for {after.ElapsedMs} ms");
        var frame = await AskUntilAsync<FleetFrame>(seed, new FleetPull(), frame => frame.Seed.Warning.Length > 0);
        Assert.Contains("the nodes actor had an internal error", frame.Seed.Warning, StringComparison.Ordinal);

        using var agent = Inbox.Create(seed.System);
        var hello = new NodeHello { NodeId = "3f0c9a52", Name = "b", Incarnation = 7, StartedMs = 1_000 };
        seed.System.ActorSelection("/user/nodes").Tell(hello, agent.Receiver);
        var watch = (WatchProcesses)agent.ReceiveWhere(message => message is WatchProcesses, Timeout);
        Assert.Equal(["no-such-program"], watch.Commands);
        await seed.StopAsync();
    }

    [Fact]
    public async Task A_seed_that_keeps_crashing_notifies_once_and_fails()
    {
        await using var webhook = new WebhookRecorder();
        var rules = webhook.ReceiverConfig + "routes = [ { match { rule = seed-problem, severity = critical }, receivers = ops } ]";
        for (var process = 0; process < 2; process++)
        {
            await using var seed = await StartAsync(rules);
            for (var crash = 0; crash < 6; crash++)
            {
                await AskUntilAsync<JournalWritabilityChanged>(seed, new ReadinessQuery(), journal => journal.IsWritable);
                await CrashAsync(seed, SeedPaths.Alerts);
            }

            await seed.Health.Failed.WaitAsync(Timeout);
            Assert.IsType<SeedNotReady>(await seed.RequestRouter.Ask<object>(new ReadinessQuery(), Timeout));
            var error = await seed.StopAfterFailureAsync();

            Assert.Equal(1, error.ExitCode);
            Assert.StartsWith("monitoring keeps failing", error.Message, StringComparison.Ordinal);
            Assert.True(SpinWait.SpinUntil(() => webhook.Kinds.Count > 0, Timeout));
            Assert.Equal(["firing"], webhook.Kinds);
        }
    }

    [Fact]
    public async Task A_database_outage_alert_survives_a_crash_and_resolves_when_writes_recover()
    {
        await using var seed = await StartAsync("rules.seed-database { for = 0s, clear-for = 0s }");
        TestJournal.Execute(
            Folder.SeedDatabaseFile, "CREATE TRIGGER full BEFORE INSERT ON journal BEGIN SELECT RAISE(ABORT, 'the disk is full'); END");
        var before = await AskUntilAsync<AlertsFrame>(seed, new AlertsPull(), frame => FindAlert(frame) is not null);

        await CrashAsync(seed, SeedPaths.Nodes);

        // The seed samples its own health once per second.
        var restarted = await AskUntilAsync<AlertsFrame>(seed, new AlertsPull(), frame => frame.SeedIncarnation != before.SeedIncarnation);
        var after = await AskUntilAsync<AlertsFrame>(seed, new AlertsPull(), frame => frame.TimeMs >= restarted.TimeMs + 2_000);
        Assert.Equal(FindAlert(before)!.SinceMs, FindAlert(after)?.SinceMs);

        TestJournal.Execute(Folder.SeedDatabaseFile, "DROP TRIGGER full");
        await AskUntilAsync<AlertsFrame>(seed, new AlertsPull(), frame => FindAlert(frame) is null);
        await seed.StopAsync();

        static AlertInfo? FindAlert(AlertsFrame frame) =>
            frame.Alerts.FirstOrDefault(alert => alert is { Rule: "seed-database", State: not AlertState.Resolved });
    }

    [Fact]
    public async Task A_failure_of_a_top_level_actor_is_reported()
    {
        await using var seed = await StartAsync("");

        seed.RequestRouter.Tell(Kill.Instance);

        await AskUntilAsync<FleetFrame>(
            seed, new FleetPull(), frame => frame.Seed.Warning.Contains("the dashboards actor", StringComparison.Ordinal));
        Assert.False(seed.Health.HasCrashed);
        await seed.StopAsync();
    }

    private static async Task CrashAsync(SeedHost seed, string name)
    {
        var actor = await seed.System.ActorSelection($"/user/{SeedPaths.GetSupervised(name)}").ResolveOne(Timeout);
        var stopped = actor.WatchAsync();
        actor.Tell(Kill.Instance);
        await stopped.WaitAsync(Timeout);
    }

    private static async Task<(ulong Incarnation, long ElapsedMs)> WaitForPendingAlertAsync(SeedHost seed, long minElapsedMs)
    {
        var frame = await AskUntilAsync<AlertsFrame>(seed, new AlertsPull(), frame => GetElapsedMs(frame) >= minElapsedMs);
        return (frame.SeedIncarnation, GetElapsedMs(frame)!.Value);

        static long? GetElapsedMs(AlertsFrame frame) => frame.TimeMs - frame.Alerts.FirstOrDefault(a => a.Rule == "missing")?.SinceMs;
    }

    private static async Task<T> AskUntilAsync<T>(SeedHost seed, object request, Func<T, bool> condition)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (true)
        {
            if (await seed.RequestRouter.Ask<object>(request, Timeout) is T response && condition(response))
            {
                return response;
            }

            await timer.WaitForNextTickAsync(timeout.Token);
        }
    }

    private async Task<SeedHost> StartAsync(string rules)
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        await File.WriteAllTextAsync(Folder.RulesFile, rules);
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0" }, HoconObject.Empty);
        var options = TestSeed.CreateOptions(settings, Folder, "seed-1", TimeProvider.System, new Random(1));
        return await TestSeed.StartAsync(options, ProgramLog.CreateForStandardError(TestCli.CreateContext(error: _log), settings));
    }
}
