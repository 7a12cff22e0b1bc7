using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;

namespace ClusterMonitor.Seed.Tests.Storage;

/// <summary>Verifies that the seed, its commands and the agents can read all data stored by earlier releases.</summary>
[LinuxOnly]
public sealed partial class RecordedDataTests
{
    /// <summary>The recording of this release has no backup, stored entries or former keys.</summary>
    private const string FirstRelease = "0.1.0";

    private static readonly string[] LaterReleases = ["0.3.0", "0.4.0", "0.5.0", "0.6.0"];
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    public static TheoryData<string> AllReleases => [FirstRelease, .. LaterReleases];

    public static TheoryData<string> ReleasesWithBackup => [.. LaterReleases];

    [Theory]
    [MemberData(nameof(AllReleases))]
    public async Task Seed_and_agents_resume_with_their_data_directories(string release)
    {
        await using var data = new RecordedData(release);

        // The wording of the summary differs between releases, but the counts must match.
        var counts = SummaryRegex().Match((string)data.Metadata["check"]!).Groups;
        Assert.Equal(
            $"Checked {counts[1]} events, {counts[2]} archived rows, {counts[3]} samples: no problems found\n",
            await data.RunAsync("db", "verify"));

        await AssertResumesAsync(data);

        Assert.EndsWith("no problems found\n", await data.RunAsync("db", "verify"), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(ReleasesWithBackup))]
    public async Task Seed_resumes_from_a_backup_in_an_empty_directory(string release)
    {
        await using var data = new RecordedData(release);

        await data.RestoreBackupAsync();

        AssertFormerKeysApply(data);
        await AssertResumesAsync(data);
        Assert.EndsWith("no problems found\n", await data.RunAsync("db", "verify"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0.5.0")]
    [InlineData("0.6.0")]
    public async Task Rename_is_in_the_audit_log_of_its_node(string release)
    {
        await using var data = new RecordedData(release);
        await using var seed = await StartSeedAsync(data);

        var output = await QueryAsync(data, seed.Address, "audit", "list", "--node", "shop-1", "--json");

        await seed.StopAsync();
        var entry = Assert.Single(ParseLines(output), entry => (string?)entry["action"] == "node.rename");
        Assert.Equal("shop-1", (string?)entry["node"]);
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Seed_and_agents_resume_after_the_data_is_moved_to_a_shared_database()
    {
        foreach (var release in LaterReleases.Prepend(FirstRelease))
        {
            using var server = new PostgresSchema();
            await using var data = new RecordedData(release) { StoreUrl = server.Address };
            Assert.StartsWith("Migrated ", await data.RunAsync("db", "migrate"), StringComparison.Ordinal);
            Assert.False(File.Exists(data.Seed.SeedDatabaseFile));
            await AssertResumesAsync(data);
        }
    }

    [Theory]
    [MemberData(nameof(ReleasesWithBackup))]
    public async Task Former_keys_in_files_and_stored_entries_keep_their_meaning(string release)
    {
        await using var data = new RecordedData(release);

        AssertFormerKeysApply(data);
    }

    /// <summary>The expected values are those in record-data.py, and none of them is a default.</summary>
    private static void AssertFormerKeysApply(RecordedData data)
    {
        var store = new ConfigStore(ControlDatabase.CreateSqlite(data.Seed.ConfigDatabaseFile), new ClockMonitor(data));
        store.Refresh();
        var files = new AlertingConfigService(data.Seed.RulesFile, data.Seed.ChecksFile, NotificationTestData.CreateDependencies(), store);
        files.Poll();
        var config = files.Current;
        var rules = config.Rules.RuleSet;
        Assert.Equal(TimeSpan.FromMinutes(2), rules.Heartbeat?.Interval);
        Assert.Equal(180_000, rules.Flapping.StableForMs);
        foreach (var source in new[] { "file", "stored" })
        {
            Assert.Equal(new RemediationConfig("restart", "nginx.service", 5_000, 7), rules.Find($"{source}-rule")?.Remediation);
            Assert.Equal("updates", Assert.Single(rules.MaintenanceSchedules, schedule => schedule.Name == $"{source}-schedule").Reason);
            Assert.Matches("idle-timeout\\W+1m", rules.Channels.ByName[$"{source}-chat"].Definition);
            Assert.Equal("1.2.3", Assert.Single(config.Checks.Enabled, check => check.Name == $"{source}-version").Task.Version);

            var site = Assert.Single(config.Checks.Enabled, check => check.Name == $"{source}-site");
            Assert.Equal((5, 4), (site.LocationCount, site.Quorum));
            Assert.Equal((true, 30), (site.Task.Tls.SkipChainValidation, site.Task.Tls.MinDaysValid));
            Assert.Equal((10, 20), (site.Task.Http.MinBytes, site.Task.Http.MaxBytes));
            Assert.Equal("nginx", Assert.Single(site.Task.Http.ResponseHeaders).Value);
        }
    }

    private static Task<SeedHost> StartSeedAsync(RecordedData data)
    {
        var settings = LoadSettings(("MONITOR_SEED_PORT", "0"), ("MONITOR_SEED_AGENT", "off"), ("MONITOR_SEED_STORE", data.StoreUrl));
        return TestSeed.StartAsync(
            TestSeed.CreateOptions(settings, data.Seed, "seed-1", data, new Random(1)),
            ProgramLog.CreateForStandardError(data.CreateContext(TextWriter.Null), LoadSettings()));
    }

    private static async Task AssertResumesAsync(RecordedData data)
    {
        await using var seed = await StartSeedAsync(data);
        using var stop = new CancellationTokenSource();
        List<Task> agents = [];
        try
        {
            // With a shared database, the seed starts before its state is loaded and rejects requests if loading is slow.
            await WaitUntilAsync(
                "the seed has loaded its state",
                async () => (await data.TryRunAsync("event", "list", "--seed", seed.Address.ToString())).Code == ExitCodes.Success);
            await AssertRecordedResponsesAsync(data, seed.Address);

            // The alerts and their mutes must be restored even though the nodes are not reporting.
            var alerts = GetPersistedAlerts(ReadExpected(data, "alerts.jsonl"));
            Assert.Contains(alerts, alert => alert.Contains("rule=importer") && !alert.Contains("silence= "));
            Assert.Equal(alerts, GetPersistedAlerts(await QueryAsync(data, seed.Address, "alert", "list", "--json")));

            await WaitUntilAsync("the pending notification is sent", () => Task.FromResult(GetNotifications(data).Count > 0));

            agents.Add(RunAgentAsync(data, data.LocalAgent, "db-1", "r1", seed.Address, stop.Token));
            agents.Add(RunAgentAsync(data, data.WebAgent, "web-1", "r2", seed.Address, stop.Token));
            foreach (var (node, outbox) in data.Metadata["outboxes"]!.AsObject())
            {
                await WaitUntilAsync(
                    $"the buffered samples of {node} are in the history",
                    async () => await CountBackfilledSamplesAsync(data, seed.Address, node, outbox!) == (int)outbox!["samples"]!);
            }

            Assert.Equal(alerts, GetPersistedAlerts(await QueryAsync(data, seed.Address, "alert", "list", "--json")));
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(agents);
            await seed.StopAsync();
        }

        // The route also covers the muted alert.
        var worker = ParseLines(data.ReadExpected("alerts.jsonl")).Single(alert => (string?)alert["rule"] == "worker");
        var notification = Assert.Single(GetNotifications(data));
        Assert.Equal("firing", (string?)notification["kind"]);
        Assert.Equal((string?)worker["id"], (string?)Assert.Single(notification["alerts"]!.AsArray())!["id"]);
        Assert.DoesNotContain(" ERROR ", data.Log.ToString(), StringComparison.Ordinal);
    }

    private static async Task AssertRecordedResponsesAsync(RecordedData data, HostPort seed)
    {
        List<string> differences = [];
        foreach (var (file, command) in data.Metadata["questions"]!.AsObject().Where(question => question.Key != "alerts.jsonl"))
        {
            var expected = ParseLines(ReadExpected(data, file));
            string[] arguments = [.. command!.AsArray().Select(argument => (string)argument!)];

            // The first release had other commands, and printed its nodes in one object.
            (arguments, expected) = arguments switch
            {
                ["status", .. var options] => (["node", "list", .. options], [.. expected[0]["nodes"]!.AsArray().Select(node => node!)]),
                ["events", .. var options] => (["event", "list", .. options], expected),
                ["history", .. var options] => (["metric", "history", .. options], expected),
                _ => (arguments, expected),
            };
            Assert.NotEmpty(expected);
            var actual = ParseLines(await QueryAsync(data, seed, arguments));
            differences.AddRange(JsonCompatibility.FindBreakingChanges(
                JsonSerializer.SerializeToElement(expected), JsonSerializer.SerializeToElement(actual), file));
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    /// <summary>Releases before 0.5.0 listed events and alerts under the name that their node had at the time.</summary>
    private static string ReadExpected(RecordedData data, string file) => file is "events.jsonl" or "alerts.jsonl"
        ? data.ReadExpected(file).Replace("\"node\":\"db-0\"", "\"node\":\"db-1\"", StringComparison.Ordinal)
        : data.ReadExpected(file);

    private static List<JsonNode> ParseLines(string text) =>
        [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)];

    private static List<JsonNode> GetNotifications(RecordedData data) =>
        [.. data.Website.Requests
            .Where(request => request.Target is "/notify" or "/page")
            .Select(request => JsonNode.Parse(request.Body)!)];

    private static List<string> GetPersistedAlerts(string alerts) =>
        [.. ParseLines(alerts)
            .Where(alert => (string?)alert["rule"] is "worker" or "importer" or "exporter")
            .Select(alert => string.Join(
                ' ',
                new[] { "id", "rule", "node", "severity", "fired", "acknowledged", "silence", "silenced_until", "incident" }
                    .Select(key => $"{key}={alert[key]}")))
            .Order(StringComparer.Ordinal)];

    /// <summary>Returns the number of one-second samples in the node history for the period in which the seed was down.</summary>
    private static async Task<int> CountBackfilledSamplesAsync(RecordedData data, HostPort seed, string node, JsonNode outbox)
    {
        var to = outbox["to"]!.GetValue<DateTimeOffset>().AddSeconds(1).ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
        string[] range = ["--step", "1s", "--from", (string)outbox["from"]!, "--to", to];
        var output = await QueryAsync(data, seed, ["metric", "history", node, "system.memory.utilization", "--json", .. range]);
        return JsonNode.Parse(output)!["points"]!.AsArray().Count;
    }

    /// <summary>Starts an agent with the same steps as <c>clustermonitor agent run</c>.</summary>
    private static async Task RunAgentAsync(
        RecordedData data, DataFolder folder, string name, string rack, HostPort seed, CancellationToken stop)
    {
        var settings = TestSeed.WithoutDiscovery(SettingsLoader.Load(
            new Dictionary<string, string> { ["MONITOR_DATA"] = folder.Path, ["MONITOR_AGENT_SEEDS"] = seed.ToString() },
            HoconReader.Read($"monitor {{ name = {name}, agent.labels.rack = {rack} }}", "agent.conf")));
        var options = AgentOptions.FromSettings(settings, name);
        using var identity = AgentIdentity.Open(folder, name, new Random(2));
        var outbox = new OutboxFile(folder.GetAgentDirectory(name), identity.NodeId, data.Log.WriteLine).Restore();
        Assert.NotNull(outbox);
        using var state = AgentCommand.CreateState(options, identity, data, _ => { }, outbox);
        await new AgentHost(options, state, new AgentEnvironment(data, new Random(3), null)).RunAsync(stop);
    }

    private static Task<string> QueryAsync(RecordedData data, HostPort seed, params string[] command) =>
        data.RunAsync([.. command, "--seed", seed.ToString()]);

    private static MonitorSettings LoadSettings(params (string Key, string Value)[] environment) =>
        TestSeed.WithoutDiscovery(SettingsLoader.Load(environment.ToDictionary(e => e.Key, e => e.Value), HoconObject.Empty));

    private static async Task WaitUntilAsync(string description, Func<Task<bool>> condition)
    {
        var stopwatch = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!await condition())
        {
            Assert.True(stopwatch.Elapsed < Timeout, $"Timed out after {Timeout.TotalSeconds}s waiting until {description}");
            await timer.WaitForNextTickAsync();
        }
    }

    [GeneratedRegex(@"(\d+) events, (\d+) archived rows, (\d+) samples")]
    private static partial Regex SummaryRegex();
}
