using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Uses the endpoints that apply to several nodes on a complete seed.</summary>
public sealed class NodeSelectionApiTests : SeedApiTestBase
{
    private static readonly string[] Nodes = ["db-1", "web-1", "web-2"];

    private string _admin = "";

    [Fact]
    public Task Labels_are_set_and_removed_on_the_selected_nodes() => RunWithNodesAsync(async () =>
    {
        const string Body = """{"nodes":["web-*"],"labels":{"team":"shop","note":"password=a"}}""";
        Assert.Equal(403, (await SendAsync(TestAccounts.CreateToken(Folder, Role.Operator), "POST", "node-labels", Body)).Status);
        Assert.Equal((200, """{"done":"Updated the labels of 2 nodes: web-1, web-2"}"""), await PostAsync("node-labels", Body));
        await WaitUntilAsync(async () => await GetLabelsAsync("web-2") == "note=password=a,team=shop");

        var response = await PostAsync("node-labels", """{"nodes":["team=shop,!web-1"],"labels":{"rack":"r1"},"unset":["team"]}""");
        Assert.Equal(200, response.Status);
        await WaitUntilAsync(async () => await GetLabelsAsync("web-2") == "note=password=a,rack=r1");
        Assert.Equal(("", "note=password=a,team=shop"), (await GetLabelsAsync("db-1"), await GetLabelsAsync("web-1")));
        Assert.Contains("rack=r1, unset team", (await SendAsync(_admin, "GET", "audit?action=node")).Body, StringComparison.Ordinal);
    });

    [Fact]
    public Task Invalid_labels_change_no_node() => RunWithNodesAsync(async () =>
    {
        var labels = Enumerable.Range(0, 64).ToDictionary(i => $"k{i}", _ => "v");
        Assert.Equal(201, (await SendAsync(_admin, "PUT", "config/node-labels/web-2", JsonSerializer.Serialize(new { labels }))).Status);
        var before = await SendAsync(_admin, "GET", "config/node-labels");
        foreach (var (body, error) in new[]
        {
            ("""{"nodes":["*"]}""", "specify labels to set"),
            ("""{"nodes":["*"],"labels":{"a b":"1"}}""", "invalid label \"a b\""),
            ("""{"nodes":["*"],"labels":{"k0":"1"},"unset":["k0"]}""", "cannot both set and remove"),
            ("""{"nodes":["web-1","mail-*"],"labels":{"a":"1"}}""", "no node matches \"mail-*\""),
            ("""{"nodes":["*"],"labels":{"a":"1"}}""", "web-2.labels are invalid: too many labels"),
        })
        {
            var response = await PostAsync("node-labels", body);
            Assert.Equal(400, response.Status);
            Assert.StartsWith(error, JsonElement.Parse(response.Body).GetProperty("error").GetString(), StringComparison.Ordinal);
        }

        Assert.Equal(before, await SendAsync(_admin, "GET", "config/node-labels"));
    });

    [Fact]
    public Task A_selection_can_list_1000_long_terms() => RunWithNodesAsync(async () =>
    {
        var nodes = Enumerable.Repeat("!web-2".PadRight(31, '*'), 1000).Prepend("web-1").ToList();

        Assert.Equal(200, (await PostAsync("node-labels", JsonSerializer.Serialize(new { nodes, labels = new { a = "1" } }))).Status);
        Assert.Equal(200, (await PostAsync("rollouts", JsonSerializer.Serialize(new { nodes, verb = "stop", target = "a" }))).Status);
    });

    [Fact]
    public Task A_rollout_rejects_an_ambiguous_wait_and_is_audited_with_its_action() => RunWithNodesAsync(async () =>
    {
        var plan = await PostAsync("rollouts", """{"nodes":["web-*"],"verb":"restart","target":"nginx"}""");
        var path = $"rollouts/{JsonElement.Parse(plan.Body).GetProperty("id").GetString()}";
        foreach (var wait in new[] { "30", "0s" })
        {
            var response = await PostAsync($"{path}/start", JsonSerializer.Serialize(new { wait }));
            Assert.Contains("\"field\":\"wait\"", response.Body, StringComparison.Ordinal);
        }

        Assert.Equal(200, (await PostAsync($"{path}/stop", "{}")).Status);
        var audit = await SendAsync(_admin, "GET", "audit");
        Assert.Contains("\"target\":\"restart nginx on 2 nodes", audit.Body, StringComparison.Ordinal);
    });

    private static void Register(SeedHost seed, string name) => seed.System.ActorSelection("/user/nodes").Tell(
        new NodeHello { NodeId = $"id-{name}", Name = name, Incarnation = 1, StartedMs = 1_000 },
        Inbox.Create(seed.System).Receiver);

    private Task RunWithNodesAsync(Func<Task> test) => RunAsync(async seed =>
    {
        _admin = TestAccounts.CreateToken(Folder, Role.Admin);
        foreach (var name in Nodes)
        {
            Register(seed, name);
        }

        await WaitUntilAsync(async () => (await seed.RequestRouter.Ask<FleetFrame>(new FleetPull())).Nodes.Count == Nodes.Length);
        await test();
    });

    private Task<(int Status, string Body)> PostAsync(string path, string body) => SendAsync(_admin, "POST", path, body);

    private async Task<string> GetLabelsAsync(string node) => string.Join(
        ',',
        JsonElement.Parse((await SendAsync(_admin, "GET", "nodes")).Body).GetProperty("nodes").EnumerateArray()
            .Single(item => item.GetProperty("name").GetString() == node).GetProperty("labels").EnumerateObject()
            .Select(label => $"{label.Name}={label.Value}").Order(StringComparer.Ordinal));
}
