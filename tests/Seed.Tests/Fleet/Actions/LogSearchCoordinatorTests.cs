using System.Collections.Concurrent;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.Actions;
using ClusterMonitor.Seed.Fleet.Projection;

namespace ClusterMonitor.Seed.Tests.Fleet.Actions;

public sealed class LogSearchCoordinatorTests : AkkaTestKit
{
    [Fact]
    public async Task Merges_by_time_and_names_each_node_with_missing_lines()
    {
        var responses = new Dictionary<string, object>
        {
            ["a"] = new LogResults { SearchedNodes = 1, Lines = { CreateLine(1), CreateLine(3) } },
            ["b"] = new LogResults { SearchedNodes = 1, Lines = { CreateLine(2), CreateLine(4) } },
            ["skewed"] = new LogResults { SearchedNodes = 1 },
            ["down"] = new QueryRefused { Reason = QueryRefusal.NoAgent },
            ["old"] = new QueryRefused { Text = "the agent does not support this request" },
            ["closed"] = new LogResults { Warnings = { new LogWarning { Kind = "refused" } } },
        };
        var fleet = Sys.ActorOf(Props.Create(() => new FakeFleet(responses)));

        var results = Assert.IsType<LogResults>(
            await new LogSearchCoordinator(fleet, fleet, TimeProvider.System).SearchAsync(new LogSearch { Limit = 3 }));

        Assert.Equal([@"b 2\u001b", @"a 3\u001b", @"b 4\u001b"], results.Lines.Select(l => $"{l.Node} {l.Text}"));
        Assert.Equal(
            ["incomplete skewed", "offline down", "refused closed", "truncated a", "unsupported old"],
            results.Warnings.Select(w => $"{w.Kind} {string.Join(',', w.Nodes)}"));
        Assert.Equal((3, ""), (results.SearchedNodes, results.Cursor));
    }

    [Fact]
    public async Task Warns_about_node_names_that_match_no_agent()
    {
        var responses = new Dictionary<string, object> { ["web-1"] = new LogResults { SearchedNodes = 1 } };
        var fleet = Sys.ActorOf(Props.Create(() => new FakeFleet(responses)));
        var search = new LogSearch { Limit = 1, Nodes = { "WEB-1", "wbe-2", "db-*", "!web-3" } };

        var results = Assert.IsType<LogResults>(await new LogSearchCoordinator(fleet, fleet, TimeProvider.System).SearchAsync(search));

        Assert.Equal(["db-*", "wbe-2"], Assert.Single(results.Warnings).Nodes);
    }

    [Fact]
    public async Task Explains_that_devices_have_no_logs()
    {
        var responses = new Dictionary<string, object> { ["snmp-" + new string('0', 24)] = new LogResults() };
        var fleet = Sys.ActorOf(Props.Create(() => new FakeFleet(responses)));

        var response = await new LogSearchCoordinator(fleet, fleet, TimeProvider.System).SearchAsync(new LogSearch { Limit = 1 });

        Assert.Contains("not available for SNMP devices", Assert.IsType<QueryRefused>(response).Text);
    }

    [Fact]
    public async Task A_truncated_response_does_not_leave_a_gap_in_the_merged_results()
    {
        var responses = new Dictionary<string, object>
        {
            ["quiet"] = new LogResults { Lines = { CreateLine(1), CreateLine(9) } },
            ["noisy"] = new LogResults { Lines = { CreateLine(8) }, Warnings = { new LogWarning { Kind = "truncated" } } },
        };
        var fleet = Sys.ActorOf(Props.Create(() => new FakeFleet(responses)));

        var response = await new LogSearchCoordinator(fleet, fleet, TimeProvider.System).SearchAsync(new LogSearch { Limit = 9 });

        Assert.Equal([8L, 9L], Assert.IsType<LogResults>(response).Lines.Select(line => line.TimeUs));
    }

    [Fact]
    public async Task Follow_mode_adds_nodes_that_connect_join_or_restart()
    {
        var responses = new ConcurrentDictionary<string, object> { ["a"] = new QueryRefused { Reason = QueryRefusal.NoAgent } };
        var fleet = Sys.ActorOf(Props.Create(() => new FakeFleet(responses)));
        var clock = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        var coordinator = new LogSearchCoordinator(fleet, fleet, clock);
        var cursor = Assert.IsType<LogResults>(await coordinator.SearchAsync(new LogSearch { Limit = 9, Follow = true })).Cursor;

        // These responses have no cursor, so each search ends and is retried.
        responses["a"] = new LogResults { Lines = { CreateLine(1), CreateLine(2) } };
        Assert.Equal(["a 1", "a 2"], await WaitForLinesAsync());
        responses["hidden"] = responses["b"] = new LogResults { Lines = { CreateLine(1) } };
        Assert.Equal(["b 1"], await WaitForLinesAsync());
        responses["a"] = new LogResults { Lines = { CreateLine(1), CreateLine(2), CreateLine(2), CreateLine(3) } };
        Assert.Equal(["a 2", "a 3"], await WaitForLinesAsync());

        async Task<IEnumerable<string>> WaitForLinesAsync()
        {
            var results = new LogResults();
            await AwaitConditionAsync(
                async () =>
                {
                    clock.Advance(TimeSpan.FromMinutes(1));
                    var poll = new LogPoll { Cursor = cursor, Scope = new ResolvedScope { Nodes = { ["a"] = "a", ["b"] = "b" } } };
                    results = Assert.IsType<LogResults>(await coordinator.PollAsync(poll));
                    cursor = results.Cursor;
                    return results.Lines.Count > 0;
                },
                TimeSpan.FromSeconds(60),
                TimeSpan.FromMilliseconds(10));
            return results.Lines.Select(line => $"{line.Node} {line.TimeUs}");
        }
    }

    [Fact]
    public async Task A_cursor_expires_when_it_is_not_polled()
    {
        var registry = new LogFollowRegistry(TimeProvider.System, TimeSpan.FromMilliseconds(1));
        var expired = new TaskCompletionSource();
        var cursor = registry.Add("", _ => Task.FromResult((new LogResults(), true)), expired.SetResult);

        await expired.Task.WaitAsync(TimeSpan.FromSeconds(60));

        Assert.Null(await registry.PollAsync(new LogPoll { Cursor = cursor }));
    }

    private static LogLine CreateLine(int timeUs) => new() { TimeUs = timeUs, Node = "other", Text = $"{timeUs}\e" };

    private sealed class FakeFleet : ReceiveActor
    {
        public FakeFleet(IDictionary<string, object> responses)
        {
            Receive<ScopeMatchQuery>(_ => Sender.Tell(new ScopeMatches(responses.Keys.ToDictionary(name => name))));
            Receive<FleetNodeQuery>(query => Sender.Tell(
                new FleetNode { Status = new NodeStatus { ClockSkewMs = query.NameOrId == "skewed" ? -7_200_000 : 0 } }));
            Receive<AgentRequest>(request => Sender.Tell(responses[request.NodeId]));
        }
    }
}
