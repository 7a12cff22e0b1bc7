using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.Seed.Tests.Storage;

/// <summary>Verifies that the seed, its commands, dashboard queries and agents can read all data stored by an earlier release.</summary>
[LinuxOnly]
public sealed partial class RecordedDataTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly RecordedData _data = new("data-0.1.0.tar.gz");
    private readonly ConcurrentStringWriter _log = new();
    private string _store = "";

    public void Dispose() => _data.Dispose();

    [Fact]
    public Task Seed_and_agents_resume_with_data_from_version_0_1_0() => AssertUpgradeSucceedsAsync();

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Seed_and_agents_resume_after_the_data_is_moved_to_a_shared_database()
    {
        using var server = new PostgresSchema();
        _store = server.Address;
        Assert.StartsWith("Migrated ", await RunAsync(SeedCommand.Build, "move"), StringComparison.Ordinal);
        Assert.False(File.Exists(_data.Seed.SeedDatabaseFile));
        await AssertUpgradeSucceedsAsync();
    }

    private async Task AssertUpgradeSucceedsAsync()
    {
        await using var webhook = FakeHttpServer.WithResponse("200 OK");
        var rules = _data.Seed.RulesFile;
        await File.WriteAllTextAsync(rules, LoopbackUrlRegex().Replace(await File.ReadAllTextAsync(rules), webhook.Url));

        if (_store.Length == 0)
        {
            // The recorded release worded the summary differently, but the counts must match.
            var counts = RecordedCheckSummaryRegex().Match((string)_data.Metadata["check"]!).Groups;
            Assert.Equal(
                $"Checked {counts[1]} events, {counts[2]} archived rows, {counts[3]} samples: no problems found",
                (await RunAsync(SeedCommand.Build, "check")).Trim());
        }

        var seed = await TestSeed.StartAsync(
            TestSeed.CreateOptions(
                LoadSettings(("MONITOR_SEED_PORT", "0"), ("MONITOR_SEED_AGENT", "off"), ("MONITOR_SEED_STORE", _store)),
                _data.Seed,
                "seed-1",
                _data,
                new Random(1)),
            ProgramLog.CreateForStandardError(CreateContext(TextWriter.Null), LoadSettings()));

        // With a shared database, the seed starts before its state is loaded and rejects requests if loading is slow.
        await WaitUntilAsync(
            "the seed has loaded its state",
            async () => await TuiCommand.Build(CreateContext(TextWriter.Null))
                .RunAsync(["events", "--seed", seed.Address.ToString(), "--data", _data.Seed.Path]) == ExitCodes.Success);
        await AssertRecordedResponsesAsync(seed.Address);

        // The notification was still undelivered when the recorded seed stopped.
        await WaitUntilAsync("the notification is sent", () => Task.FromResult(webhook.Requests.Count > 0));
        var notification = JsonNode.Parse(webhook.Requests[0].Body)!;
        Assert.Equal(("firing", "a2"), ((string?)notification["kind"], (string?)notification["alerts"]![0]!["id"]));

        using var stop = new CancellationTokenSource();
        var agents = new[]
        {
            RunAgentAsync(_data.Seed, "db-1", seed.Address, stop.Token),
            RunAgentAsync(_data.WebAgent, "web-1", seed.Address, stop.Token),
        };
        foreach (var (name, outbox) in _data.Metadata["outboxes"]!.AsObject())
        {
            await WaitUntilAsync(
                $"the buffered samples of {name} are in the history",
                async () => await CountBackfilledSamplesAsync(seed.Address, name, outbox!) == (int)outbox!["samples"]!);
        }

        await stop.CancelAsync();
        await Task.WhenAll(agents);
        await seed.StopAsync();
        Assert.Single(webhook.Requests);
        Assert.DoesNotContain(" ERROR ", _log.ToString(), StringComparison.Ordinal);
        if (_store.Length == 0)
        {
            Assert.EndsWith("no problems found\n", await RunAsync(SeedCommand.Build, "check"), StringComparison.Ordinal);
        }
    }

    private async Task AssertRecordedResponsesAsync(HostPort seed)
    {
        foreach (var (file, command) in _data.Metadata["questions"]!.AsObject().Where(q => q.Key != "alerts.jsonl"))
        {
            var output = await QueryAsync(seed, [.. command!.AsArray().Select(argument => (string)argument!)]);
            if (file == "status.json")
            {
                // Compare only the nodes, because the seed port differs from the recording.
                Assert.Empty(JsonCompatibility.FindBreakingChanges(GetNodes(_data.ReadExpected(file)), GetNodes(output), "nodes"));
            }
            else
            {
                Assert.Equal(_data.ReadExpected(file), output);
            }
        }

        // Both alerts and the mute on one of them must be restored even though their nodes are not reporting.
        Assert.Equal(
            GetPersistedAlerts(_data.ReadExpected("alerts.jsonl")), GetPersistedAlerts(await QueryAsync(seed, "alerts", "--json")));
    }

    private static JsonElement GetNodes(string status) => JsonElement.Parse(status).GetProperty("nodes");

    private static List<string> GetPersistedAlerts(string alerts) =>
        [.. alerts.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonNode.Parse(line)!)
            .Where(alert => (string?)alert["rule"] is "worker" or "importer")
            .Select(alert => string.Join(
                ' ',
                new[] { "id", "rule", "node", "severity", "fired", "silence", "silenced_until", "incident" }
                    .Select(key => $"{key}={alert[key]}")))
            .Order(StringComparer.Ordinal)];

    /// <summary>Returns the number of one-second samples in the node history for the period in which the seed was down.</summary>
    private async Task<int> CountBackfilledSamplesAsync(HostPort seed, string node, JsonNode outbox)
    {
        var to = outbox["to"]!.GetValue<DateTimeOffset>().AddSeconds(1).ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
        var output = await QueryAsync(
            seed, "history", node, "system.memory.utilization", "--json", "--step", "1s", "--from", (string)outbox["from"]!, "--to", to);
        return JsonNode.Parse(output)!["points"]!.AsArray().Count;
    }

    /// <summary>Starts an agent with the same steps as <c>NodeAgent</c>.</summary>
    private async Task RunAgentAsync(DataFolder folder, string name, HostPort seed, CancellationToken stop)
    {
        var settings = LoadSettings(("MONITOR_DATA", folder.Path), ("MONITOR_NAME", name), ("MONITOR_AGENT_SEEDS", seed.ToString()));
        var options = AgentOptions.FromSettings(settings, name);
        using var identity = AgentIdentity.Open(folder, name, new Random(2));
        var outbox = new OutboxFile(folder.GetAgentDirectory(name), identity.NodeId, _log.WriteLine).Restore();
        Assert.NotNull(outbox);
        using var state = AgentCommand.CreateState(options, identity, _data, _ => { }, outbox);
        await new AgentHost(options, state, new AgentEnvironment(_data, new Random(3), null)).RunAsync(stop);
    }

    private Task<string> QueryAsync(HostPort seed, params string[] command) =>
        RunAsync(TuiCommand.Build, [.. command, "--seed", seed.ToString()]);

    private async Task<string> RunAsync(Func<ProgramContext, ProgramRunner> program, params string[] arguments)
    {
        using var output = new StringWriter { NewLine = "\n" };
        Assert.True(
            await program(CreateContext(output)).RunAsync([.. arguments, "--data", _data.Seed.Path]) == ExitCodes.Success, _log.ToString());
        return output.ToString();
    }

    private ProgramContext CreateContext(TextWriter output) =>
        new("test", output, _log, _data, new Random(4), Environment, TerminalStatus.None);

    private Dictionary<string, string> Environment => _store.Length == 0 ? [] : new() { ["MONITOR_SEED_STORE"] = _store };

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

    [GeneratedRegex(@"http://127\.0\.0\.1:\d+")]
    private static partial Regex LoopbackUrlRegex();

    [GeneratedRegex(@"^(\d+) events, (\d+) archived rows, (\d+) samples read: all well$")]
    private static partial Regex RecordedCheckSummaryRegex();
}
