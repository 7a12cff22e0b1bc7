using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.Api;

public sealed class ScrapeStatusTests : AkkaTestKit
{
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch);
    private readonly List<FleetNode> _nodes = [];
    private readonly List<AgentAdmitted> _agents = [];
    private readonly List<RetiredNode> _retired = [];
    private readonly ScrapeStatusReader _reader;
    private readonly ScrapeTargetMonitor _monitor;
    private ScrapeTargetSet _targets = CreateTargets("nodes = \"role=web\"");
    private int _requestCount;
    private bool _isFailing;

    public ScrapeStatusTests()
    {
        Func<object, object> respond = Respond;
        var seed = Sys.ActorOf(Props.Create(() => new ResponderActor(respond)));
        _reader = new ScrapeStatusReader(seed, seed, _clock);
        var idleTargets = new IdleScrapeTargetFinder(fromMs => _retired.Where(node => node.RetiredMs >= fromMs));
        _monitor = new ScrapeTargetMonitor(() => _targets, seed, seed, idleTargets, Log);
        AddNode("web-1");
    }

    [Theory]
    [InlineData("nodes = \"role=web\"", "^$")]
    [InlineData("nodes = \"role=db\", enabled = off", "^$")]
    [InlineData("nodes = \"role=db\"", "shop matches no node")]
    [InlineData("nodes = \"role=web\", token = a", "shop is not scraped on web-1: .* must be set on the seed")]
    [InlineData("nodes = []", "shop is invalid")]
    public async Task Targets_that_are_not_sent_are_reported(string settings, string pattern)
    {
        _targets = CreateTargets(settings);

        Assert.Null(await PollAsync(0));
        Assert.Matches(pattern, string.Concat((await PollAsync(60_000))!.Select(problem => problem.Text)));
    }

    [Theory]
    [InlineData("role=db", "role=cache", "no node matches;")]
    [InlineData("role=web", "db-1", "no node matches both the name and the labels;")]
    [InlineData("role=web", "site=fra", "no node matches all of the labels;")]
    public async Task Status_of_an_unmatched_target_explains_how_terms_are_combined(string first, string second, string expected)
    {
        _targets = CreateTargets($"nodes = [\"{first}\", \"{second}\"]");

        var status = Assert.IsType<ScrapeStatusList>(await _reader.ReadAsync()).Targets["shop"];

        Assert.StartsWith(expected, Assert.Single(status.Messages), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("localhost", "*", 4, true)]
    [InlineData("localhost", "*", 0, false)]
    [InlineData("127.0.0.1", "role=web", 0, false)]
    [InlineData("[::1]", "web-*", 0, false)]
    [InlineData("localhost", "web-1", 0, true)]
    [InlineData("shop.invalid", "role=web", 0, true)]
    public async Task Loopback_target_matches_an_agent_without_host_metrics_only_by_name(string host, string nodes, int cores, bool isMatch)
    {
        _nodes[0].Identity.Cores = cores;
        _agents[0].Hello.Cores = cores;
        _agents[0].Hello.Labels["role"] = "web";
        _targets = CreateTargets($"prometheus = \"http://{host}:8080\", nodes = \"{nodes}\"");
        await PollAsync(0);

        Assert.Equal(isMatch, _targets.CreateAssignment(_agents[0]).Targets.ContainsKey("shop"));
        Assert.Equal(isMatch, await ReadStateAsync() == "ok");
        Assert.Equal(isMatch ? 0 : 1, (await PollAsync(60_000))!.Count);
    }

    [Theory]
    [InlineData("batch-1", "batch", true, 0)]
    [InlineData("batch-1", "batch", false, 1)]
    [InlineData("batch-1", "db", true, 1)]
    [InlineData("web-1", "batch", true, 1)]
    public async Task Target_of_a_pool_scaled_to_zero_is_not_reported_for_a_month(string name, string role, bool isEphemeral, int count)
    {
        _targets = CreateTargets("nodes = \"role=batch\"");
        _retired.Add(new RetiredNode { NodeId = name, Name = name, Ephemeral = isEphemeral, Labels = { ["role"] = role } });
        await PollAsync(0);

        Assert.Equal(count, (await PollAsync(30 * TimeSpan.MillisecondsPerDay))!.Count);
        Assert.Single((await PollAsync(32 * TimeSpan.MillisecondsPerDay))!);
    }

    [Fact]
    public async Task Failed_refresh_is_reported_and_keeps_the_previous_problems()
    {
        _targets = CreateTargets("nodes = db-1");
        _isFailing = true;
        await PollAsync(0);
        Assert.Null(await PollAsync(60_000));
        Assert.Equal("failed to check the scrape targets: timed out", _monitor.Failure?.Text);

        _isFailing = false;
        Assert.Single((await PollAsync(90_000))!);
        Assert.Null(_monitor.Failure);

        _isFailing = true;
        Assert.Single((await PollAsync(120_000))!);
        Assert.NotNull(_monitor.Failure);
    }

    [Fact]
    public async Task Old_agent_is_reported_until_it_is_upgraded()
    {
        var upgraded = _agents[0];
        _agents[0] = upgraded with { Hello = new NodeHello(upgraded.Hello) { SupportsScrapeTargets = false } };
        await PollAsync(0);
        Assert.Single((await PollAsync(60_000))!);

        _agents.Clear();
        Assert.Single((await PollAsync(90_000))!);

        _agents.Add(upgraded);
        Assert.Empty((await PollAsync(120_000))!);
    }

    [Theory]
    [InlineData(true, "ok")]
    [InlineData(false, "partial")]
    public async Task Stopped_node_counts_unless_it_is_ephemeral(bool isEphemeral, string state)
    {
        AddNode("web-2");
        _nodes[1].Status = new NodeStatus { State = AvailabilityDown, Ephemeral = isEphemeral };

        Assert.Equal(state, await ReadStateAsync());
    }

    [Fact]
    public async Task Status_is_shared_until_it_expires_or_a_target_changes()
    {
        await Task.WhenAll(ReadStateAsync(), ReadStateAsync());
        await ReadStateAsync();
        Assert.Equal(1, _requestCount);

        _clock.Advance(TimeSpan.FromSeconds(1));
        await ReadStateAsync();
        Assert.Equal(2, _requestCount);

        _targets = CreateTargets("nodes = web-1, enabled = off");
        Assert.Equal("paused", await ReadStateAsync());
    }

    private static ScrapeTargetSet CreateTargets(string settings) => new ApplicationsKind().GetTargets(ConfigSnapshot.Empty.With(
        new ConfigEntry(ScrapeTargetCatalog.Kind, "shop", 1, "test", 1, $"prometheus = \"https://shop.invalid\", {settings}", 0)));

    private async Task<string> ReadStateAsync() => Assert.IsType<ScrapeStatusList>(await _reader.ReadAsync()).Targets["shop"].State;

    private async Task<IReadOnlyList<ConfigProblem>?> PollAsync(long timeMs)
    {
        var now = new ClockReading(timeMs, timeMs);
        _monitor.Poll(now);
        await _monitor.PendingRefresh;
        return _monitor.Poll(now);
    }

    private void AddNode(string name)
    {
        _agents.Add(new AgentAdmitted(new NodeHello { NodeId = name, Name = name, SupportsScrapeTargets = true }, ActorRefs.Nobody));
        _nodes.Add(new FleetNode
        {
            NodeId = name,
            Identity = new NodeIdentity { Name = name, Labels = { ["role"] = "web" } },
            Status = new NodeStatus { State = AvailabilityUp },
        });
    }

    private object Respond(object request)
    {
        switch (request)
        {
            case GetScrapePlan when _isFailing:
                return new Akka.Actor.Status.Failure(new TimeoutException("timed out"));
            case GetScrapePlan:
                return new ScrapePlan(_targets.Targets, [.. _agents]);
            case FleetStatusQuery:
                return new FleetStatus([.. _nodes]);
            default:
                _requestCount++;
                var application = new ApplicationInfo { Assigned = true, State = ApplicationState.ApplicationOk };
                return new WorkloadList { Workloads = { new WorkloadLine { Name = "shop", Application = application } } };
        }
    }

    private sealed class ResponderActor : ReceiveActor
    {
        public ResponderActor(Func<object, object> respond) => ReceiveAny(request => Sender.Tell(respond(request), Self));
    }
}
