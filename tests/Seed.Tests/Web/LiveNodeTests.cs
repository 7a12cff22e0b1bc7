using System.Net.WebSockets;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class LiveNodeTests : WebTestKit
{
    public override Task InitializeAsync() => StartAsync(Sys.ActorOf(Props.Create(() => new FakeRouter())));

    [Fact]
    public async Task Metric_descriptors_are_sent_only_when_they_differ_from_those_last_sent()
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", $"Bearer {CreateToken(isOperator: false)}");
        await socket.ConnectAsync(GetLiveUrl(), CancellationToken.None);
        Assert.Equal(["web-1.load", "io"], GetMetricNames(await RequestFrameAsync(socket, "node-values web-1")));

        var update = await RequestFrameAsync(socket, "node-values web-1");
        Assert.Equal(("[0.5,null]", "[null,7]"), (update.GetProperty("values").GetRawText(), update.GetProperty("totals").GetRawText()));
        Assert.Empty(GetMetricNames(update.GetProperty("detail")));
        Assert.Equal("web-1", update.GetProperty("detail").GetProperty("name").GetString());

        Assert.Equal(["web-1.load", "io"], GetMetricNames(await RequestFrameAsync(socket, "node web-1")));
        Assert.Equal(["web-2.load", "io"], GetMetricNames(await RequestFrameAsync(socket, "node-values web-2")));
    }

    [Theory]
    [InlineData("node-values removed", 404)]
    [InlineData("nonsense", 400)]
    public async Task An_error_has_a_status_code(string request, int expected)
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", $"Bearer {CreateToken(isOperator: false)}");
        await socket.ConnectAsync(GetLiveUrl(), CancellationToken.None);

        Assert.Equal(expected, (await RequestFrameAsync(socket, request)).GetProperty("status_code").GetInt32());
    }

    private static IEnumerable<string?> GetMetricNames(JsonElement node) =>
        node.GetProperty("metrics").EnumerateArray().Select(metric => metric.GetProperty("name").GetString());

    private sealed class FakeRouter : ReceiveActor
    {
        public FakeRouter()
        {
            Receive<FleetPull>(_ => Sender.Tell(new FleetFrame
            {
                Full = true,
                TimeMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(),
                Seed = new SeedInfo { Name = "seed-1" },
            }));
            Receive<NodeQuery>(
                query => query.Node == "removed",
                _ => Sender.Tell(new QueryRefused { Reason = QueryRefusal.UnknownNode, Text = "unknown node" }));
            Receive<NodeQuery>(query => Sender.Tell(new NodeDetail
            {
                Node = CreateNode(query.Node, "web", AvailabilityUp),
                Metrics = { new MetricDescriptorProto { Name = $"{query.Node}.load" }, new MetricDescriptorProto { Name = "io" } },
                Current = { 0.5, double.NaN },
                Totals = { double.NaN, 7 },
            }));
            ReceiveAny(_ => Sender.Tell(new QueryRefused { Text = "not available" }));
        }
    }
}
