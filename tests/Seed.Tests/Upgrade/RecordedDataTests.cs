using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.NodeAgent;
using ClusterMonitor.Seed.Tests.Alerts.Notify;
using ClusterMonitor.Tui;

namespace ClusterMonitor.Seed.Tests.Upgrade;

/// <summary>
/// What a release before this one stored is opened whole: by the seed, its verbs, its dashboards' questions, and the agents.
/// </summary>
public sealed partial class RecordedDataTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private readonly RecordedData _data = new("data-0.1.0.tar.gz");
    private readonly StringWriter _log = new();
    private string _store = "";

    public void Dispose() => _data.Dispose();

    [Fact]
    public Task A_seed_and_its_agents_go_on_with_the_data_of_0_1_0() => GoOnAsync();

    [FactWith(PostgresSchema.Variable)]
    public async Task They_do_so_too_after_the_data_was_moved_to_a_server_that_seeds_share()
    {
        using var server = new PostgresSchema();
        _store = server.Address;
        Assert.StartsWith("Moved ", await RunAsync(SeedCommand.Build, "move"), StringComparison.Ordinal);
        Assert.False(File.Exists(_data.Seed.SeedDatabase));
        await GoOnAsync();
    }

    private async Task GoOnAsync()
    {
        await using var web = HttpDouble.Always("200 OK");
        var rules = _data.Seed.Rules;
        await File.WriteAllTextAsync(rules, Address().Replace(await File.ReadAllTextAsync(rules), web.Url));

        if (_store.Length == 0)
        {
            Assert.Equal((string?)_data.Facts["check"], (await RunAsync(SeedCommand.Build, "check")).Trim());
        }

        var seed = await SeedHost.StartAsync(
            new SeedOptions(
                Settings(("MONITOR_SEED_PORT", "0"), ("MONITOR_SEED_AGENT", "off"), ("MONITOR_SEED_STORE", _store)),
                _data.Seed,
                "seed-1",
                _data,
                new Random(1)),
            ProgramLog.ToStandardError(Context(TextWriter.Null), Settings()));
        await AnswersAreTheRecordedOnes(seed.Address);

        // Nobody had taken it when the old seed was stopped.
        await Until("the page is sent", () => Task.FromResult(web.Seen.Count > 0));
        var page = JsonNode.Parse(web.Seen[0].Body)!;
        Assert.Equal(("firing", "a2"), ((string?)page["kind"], (string?)page["alerts"]![0]!["id"]));

        using var stop = new CancellationTokenSource();
        var agents = new[]
        {
            RunAgentAsync(_data.Seed, "db-1", seed.Address, stop.Token),
            RunAgentAsync(_data.Web, "web-1", seed.Address, stop.Token),
        };
        foreach (var (name, outbox) in _data.Facts["outboxes"]!.AsObject())
        {
            await Until(
                $"what {name} kept is in its history",
                async () => await CountAsync(seed.Address, name, outbox!) == (int)outbox!["samples"]!);
        }

        await stop.CancelAsync();
        await Task.WhenAll(agents);
        await seed.StopAsync();
        Assert.Single(web.Seen);
        Assert.DoesNotContain(" ERROR ", _log.ToString(), StringComparison.Ordinal);
        if (_store.Length == 0)
        {
            Assert.EndsWith("all well\n", await RunAsync(SeedCommand.Build, "check"), StringComparison.Ordinal);
        }
    }

    private async Task AnswersAreTheRecordedOnes(HostPort seed)
    {
        foreach (var (file, question) in _data.Facts["questions"]!.AsObject().Where(q => q.Key != "alerts.jsonl"))
        {
            var answer = await AskAsync(seed, [.. question!.AsArray().Select(word => (string)word!)]);
            if (file == "status.json")
            {
                // The seed has another port here.
                Assert.Empty(Answers.Changed(NodesOf(_data.Expected(file)), NodesOf(answer), "nodes"));
            }
            else
            {
                Assert.Equal(_data.Expected(file), answer);
            }
        }

        // Both, and the silence that holds for one of them, also while their nodes don't report.
        Assert.Equal(Kept(_data.Expected("alerts.jsonl")), Kept(await AskAsync(seed, "alerts", "--json")));
    }

    private static JsonElement NodesOf(string status) => JsonElement.Parse(status).GetProperty("nodes");

    private static List<string> Kept(string alerts) =>
        [.. alerts.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonNode.Parse(line)!)
            .Where(alert => (string?)alert["rule"] is "worker" or "importer")
            .Select(alert => string.Join(
                ' ',
                new[] { "id", "rule", "node", "severity", "fired", "silence", "silenced_until", "incident" }
                    .Select(key => $"{key}={alert[key]}")))
            .Order(StringComparer.Ordinal)];

    /// <summary>Seconds that the node's history has of the time in which no seed was there.</summary>
    private async Task<int> CountAsync(HostPort seed, string node, JsonNode outbox)
    {
        var to = outbox["to"]!.GetValue<DateTimeOffset>().AddSeconds(1).ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
        var answer = await AskAsync(
            seed, "history", node, "system.memory.utilization", "--json", "--step", "1s", "--from", (string)outbox["from"]!, "--to", to);
        return JsonNode.Parse(answer)!["points"]!.AsArray().Count;
    }

    /// <summary>As <c>NodeAgent</c> does it.</summary>
    private async Task RunAgentAsync(DataFolder folder, string name, HostPort seed, CancellationToken stop)
    {
        var settings = Settings(("MONITOR_DATA", folder.Path), ("MONITOR_NAME", name), ("MONITOR_AGENT_SEEDS", seed.ToString()));
        var options = AgentOptions.From(settings, name);
        using var identity = AgentIdentity.Open(folder, name, new Random(2));
        var outbox = new OutboxFile(folder.Agent(name), identity.NodeId, _log.WriteLine).TakeUp();
        Assert.NotNull(outbox);
        using var state = AgentCommand.NewState(options, identity, _data, _ => { }, outbox);
        await new AgentHost(options, state, new AgentEnvironment(_data, new Random(3), null)).RunAsync(stop);
    }

    private Task<string> AskAsync(HostPort seed, params string[] question) => RunAsync(
        context =>
        {
            var runner = new ProgramRunner(context, "");
            DashboardCommand.Add(runner);
            StatusCommand.Add(runner);
            HistoryCommand.Add(runner);
            EventsCommand.Add(runner);
            AlertsCommand.Add(runner);
            return runner;
        },
        [.. question, "--seed", seed.ToString()]);

    private async Task<string> RunAsync(Func<ProgramContext, ProgramRunner> program, params string[] arguments)
    {
        using var said = new StringWriter();
        Assert.True(await program(Context(said)).RunAsync([.. arguments, "--data", _data.Seed.Path]) == ExitCodes.Done, _log.ToString());
        return said.ToString();
    }

    private ProgramContext Context(TextWriter said) =>
        new("test", said, TextWriter.Synchronized(_log), _data, new Random(4), Environment, Terminals.None);

    private Dictionary<string, string> Environment => _store.Length == 0 ? [] : new() { ["MONITOR_SEED_STORE"] = _store };

    private static MonitorSettings Settings(params (string Key, string Value)[] environment) =>
        SettingsLoader.Load(environment.ToDictionary(e => e.Key, e => e.Value), HoconObject.Empty);

    private static async Task Until(string what, Func<Task<bool>> holds)
    {
        var clock = Stopwatch.StartNew();
        using var pulse = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!await holds())
        {
            Assert.True(clock.Elapsed < Patience, $"not within {Patience.TotalSeconds} s: {what}");
            await pulse.WaitForNextTickAsync();
        }
    }

    [GeneratedRegex(@"http://127\.0\.0\.1:\d+")]
    private static partial Regex Address();
}
