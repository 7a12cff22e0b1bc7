using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Audit;

public sealed class AuditMaintenanceTests : DataFolderTestBase
{
    private const long NowMs = 1_800_000_000_000;
    private static readonly TimeSpan Retention = TimeSpan.FromDays(400);

    private readonly ManualTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(NowMs));
    private readonly AlertsResponse _journal = new() { Alerts = { new AlertInfo { Id = "a1", NodeId = "service:shop" } } };
    private readonly AuditStore _store;

    public AuditMaintenanceTests()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        _store = new AuditStore(ControlDatabase.CreateSqlite(Folder.ConfigDatabaseFile));
    }

    [Fact]
    public async Task Imports_commands_of_an_earlier_release_once()
    {
        AddCommand(NowMs - 400_000, "acknowledged a1");
        AddCommand(NowMs - 300_000, "took the acknowledgement of a1 back");
        AddCommand(NowMs - 200_000, "ended silence s1");
        AddCommand(NowMs - 100_000, "silenced a1 for 1h (s2)");
        _store.Append([new AuditEvent("silence.create", "a1").ToEntry("ann", "token", _time.GetUtcNow().AddSeconds(-101))]);
        AddCommand(NowMs + 1, "acknowledged a1");

        await CreateImporter().ImportAsync();
        _time.Advance(TimeSpan.FromHours(1));
        await CreateImporter().ImportAsync();

        Assert.Equal(
            ["alert.acknowledge shop", "alert.unacknowledge shop", "silence.expire shop", "silence.create "],
            _store.ReadAll().Select(e => $"{e.Action} {e.Check}"));
    }

    [Fact]
    public async Task Imports_actions_of_rules_and_all_results_without_duplicates()
    {
        var importer = CreateImporter();
        var remediation = AddAction(1, "rule tidy", NowMs + 1);
        var manual = AddAction(2, "ann", NowMs + 2);
        await importer.ImportAsync();
        (remediation.EndedMs, remediation.ExitCode, remediation.Outcome) = (NowMs + 3, 1, "no such unit");
        manual.EndedMs = NowMs + 4;

        await importer.ImportAsync();
        await CreateImporter().ImportAsync();

        Assert.Equal(
            [
                ("rule tidy", "action.start", AuditOutcome.Succeeded, ""),
                ("rule tidy", "action.complete", AuditOutcome.Failed, "no such unit"),
                ("ann", "action.complete", AuditOutcome.Succeeded, ""),
            ],
            _store.ReadAll().Select(e => (e.User, e.Action, e.Outcome, e.Error)));
        Assert.All(_store.ReadAll(), e => Assert.Equal(("restart nginx", "web-1"), (e.Target, e.Node)));
    }

    [Fact]
    public async Task Deletes_entries_after_the_retention_period()
    {
        var now = _time.GetUtcNow();
        _store.Append([Create("old", now.AddDays(-401)), Create("recent", now.AddDays(-399))]);
        long? purgeTimeMs = null;
        using var service = new AuditMaintenanceService(
            _store,
            CreateImporter(),
            () => Retention,
            () => purgeTimeMs,
            TestProblems.Create(),
            _time,
            NullLogger<AuditMaintenanceService>.Instance);

        Assert.Equal(["old", "recent"], await RunAsync(null));
        Assert.Equal(["recent", "audit.purge count 1"], await RunAsync(now));
        Assert.Equal(["audit.purge count 1", "audit.purge count 1"], await RunAsync(now.AddDays(2)));
        Assert.Empty(await RunAsync(now.AddDays(403)));

        async Task<string[]> RunAsync(DateTimeOffset? time)
        {
            purgeTimeMs = time?.ToUnixTimeMilliseconds();
            await service.RunOnceAsync();
            return [.. _store.ReadAll().Select(e => e.Target.Length > 0 ? e.Target : $"{e.Action} {e.Detail.Split(',')[0]}")];
        }

        static AuditEntry Create(string target, DateTimeOffset time) => new AuditEvent("node.remove", target).ToEntry("ann", "token", time);
    }

    private JournalAuditImporter CreateImporter() =>
        new(_store, _ => Task.FromResult<IMessage>(_journal), "rule ", () => Retention, new ClockMonitor(_time));

    private void AddCommand(long timeMs, string text) =>
        _journal.OperatorEvents.Add(
            new OperatorEvent { Attribution = new Attribution { User = "ann", TimeMs = timeMs }, Description = text, AlertId = "a1" });

    private ActionRecord AddAction(ulong id, string user, long timeMs)
    {
        var attribution = new Attribution { User = user, TimeMs = timeMs };
        var action = new ActionRecord { Id = id, Attribution = attribution, Node = "web-1", Verb = "restart", Target = "nginx" };
        _journal.OperatorEvents.Add(new OperatorEvent { Attribution = attribution, Action = action });
        return action;
    }
}
