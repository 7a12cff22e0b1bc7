namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

/// <summary>Covers the values that depend on earlier polls of a status page.</summary>
public sealed class StatusPageHistoryTests : IAsyncLifetime
{
    private const string Unresolved = "MAINT (resolution)";

    private readonly FakeHttpServer _server;
    private string _page = "";

    public StatusPageHistoryTests() => _server = new FakeHttpServer((_, _) => (_page.Length > 0 ? "200 OK" : "503 Unavailable", _page));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData("event", "WW__....", 2, 2, 2, 0.25)]
    [InlineData("event", "....WWW_", 3, 1, 3, 0.75)]
    [InlineData("event", "GGG.W_....", 1, 1, 4, 0.4)]
    [InlineData("prefork", "GG..W___", 1, 3, 3, 0.375)]
    public async Task Apache_counts_finishing_workers_and_ignores_slots_above_the_limit(
        string mpm, string scoreboard, int reportedBusy, int idle, int busy, double utilization)
    {
        using var agent = CreateAgent("apache");
        await PollAsync(agent, $"ServerMPM: {mpm}\nBusyWorkers: {reportedBusy}\nIdleWorkers: {idle}\nScoreboard: {scoreboard}\n");
        Assert.Equal((busy, utilization), (agent.GetValue("apache.workers.count", "busy"), agent.GetValue("apache.workers.utilization")));
    }

    [Fact]
    [LinuxOnly]
    public async Task Haproxy_server_lost_in_DNS_is_down_but_unused_slots_are_not()
    {
        using var agent = CreateAgent("haproxy");
        (string[] Servers, int Sessions, int Down)[] polls =
        [
            (["UP", "UP", Unresolved], 5, 0),
            (["UP", Unresolved, Unresolved], 6, 1),
            (["UP", Unresolved, "UP"], 7, 0),
            (["MAINT", Unresolved, Unresolved], 8, 1),
            (["UP", Unresolved, Unresolved], 0, 0),
        ];
        foreach (var (servers, sessions, down) in polls)
        {
            await PollAsync(agent, FormatHaproxyPage(backends: 1, sessions, servers));
            Assert.Equal(down, agent.GetValue("haproxy.backend.servers", "down"));
        }
    }

    [Theory]
    [InlineData("", 136, 154)]
    [InlineData("max-series = 2000", 150, 0)]
    public async Task Haproxy_backends_above_the_limit_are_counted(string settings, int reported, int omitted)
    {
        using var agent = CreateAgent("haproxy", settings);
        await PollAsync(agent, FormatHaproxyPage(backends: 150, sessions: 0, "UP"));
        Assert.Equal(reported, agent.Schema.Descriptors.Count(d => d.Name == "haproxy.backend.up"));
        Assert.Equal(omitted, agent.GetValue("application.series.omitted"));
    }

    [Fact]
    public async Task Removed_backend_leaves_the_schema_but_not_during_an_outage()
    {
        using var agent = CreateAgent("haproxy");
        await PollAsync(agent, FormatHaproxyPage(backends: 2, sessions: 0, "UP"));
        await PollAsync(agent, "", seconds: 4_000);
        Assert.Equal(2, agent.Schema.Descriptors.Count(d => d.Name == "haproxy.backend.up"));
        await PollAsync(agent, FormatHaproxyPage(backends: 2, sessions: 0, "UP"));
        await PollAsync(agent, FormatHaproxyPage(backends: 1, sessions: 0, "UP"), seconds: 420);
        Assert.Single(agent.Schema.Descriptors, d => d.Name == "haproxy.backend.up");
    }

    private static string FormatHaproxyPage(int backends, int sessions, params string[] servers) =>
        "# pxname,svname,type,status,stot\n" + string.Concat(Enumerable.Range(0, backends).Select(
            b => string.Concat(servers.Select((status, s) => $"b{b},s{s},2,{status},0\n")) + $"b{b},BACKEND,1,UP,{sessions}\n"));

    private ApplicationHarness CreateAgent(string type, string settings = "") =>
        new($"app {{ {type} = \"{_server.Url}/status\", interval = 1m\n{settings} }}");

    private Task PollAsync(ApplicationHarness agent, string page, int seconds = 60)
    {
        _page = page;
        return agent.TickAsync(seconds);
    }
}
