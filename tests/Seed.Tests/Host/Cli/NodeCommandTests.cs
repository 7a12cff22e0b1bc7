using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Tests the commands that act on a node, with an agent that joins by using the output of <c>node add</c>.</summary>
[Slow]
public sealed class NodeCommandTests : CliTestBase
{
    private Func<Task> _stopAgent = () => Task.CompletedTask;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();

        // An empty root isolates the agent from the test host's sockets and files.
        var root = Directory.CreateDirectory(Path.Combine(Folder.Path, "root")).FullName.Replace('\\', '/');
        var config = Path.Combine(Folder.Path, "agent.conf");
        await File.WriteAllTextAsync(
            config, $$"""monitor.agent { root = "{{root}}", helper = off, jobs-socket = "", metrics-socket = "", metrics = [] }""");
        var join = (await RunSuccessfullyAsync("node", "add")).Trim().Split(' ');
        var stopSource = new CancellationTokenSource();
        var agent = SeedCommands.Build(TestCli.CreateContext() with { StopToken = stopSource.Token })
            .RunAsync([.. join[1..], "--name", "web-1", "--data", Path.Combine(Folder.Path, "web-1"), "--config", config]);
        _stopAgent = async () =>
        {
            _stopAgent = () => Task.CompletedTask;
            await stopSource.CancelAsync();
            Assert.Equal(ExitCodes.Success, await agent);
            stopSource.Dispose();
        };
        await NodeRegistryHarness.WaitUntilAsync(async () => agent.IsCompleted || await GetStateAsync() == "up");
        Assert.False(agent.IsCompleted, "The agent exited before it connected");
    }

    public override async Task DisposeAsync()
    {
        await _stopAgent();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task A_node_can_be_removed_after_its_agent_stops()
    {
        var (code, _, error) = await RunAsync("node", "remove", "web-1", "--yes");
        Assert.Equal(ExitCodes.Failure, code);
        Assert.Contains("stop the agent on that node first", error, StringComparison.Ordinal);

        await _stopAgent();
        await NodeRegistryHarness.WaitUntilAsync(async () => await GetStateAsync() == "left");

        Assert.Equal("Removed web-1 and revoked its certificate\n", await RunSuccessfullyAsync("node", "remove", "web-1", "--yes"));
        Assert.Matches("web-1 .*revoked", await RunSuccessfullyAsync("cert", "list"));
        await NodeRegistryHarness.WaitUntilAsync(async () => await GetStateAsync() is null);
    }

    [Fact]
    public async Task The_error_for_an_unquoted_mark_suggests_quotes()
    {
        var (code, _, error) = await RunAsync("event", "add", "deploy", "shop", "3");

        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains("enclose TEXT in quotes", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Events_and_marks_are_listed_by_both_commands_after_a_rename_and_without_the_agent()
    {
        const string Mark = "deploy ${HOME} \"v2\" <b>`x`</b>";
        var logs = Directory.CreateDirectory(Path.Combine(Folder.Path, "root/var/log")).FullName;
        var line = $"{TimeProvider.System.GetLocalNow():yyyy-MM-dd HH:mm:ss} install curl:amd64 <none> 7.88\n";
        await File.WriteAllTextAsync(Path.Combine(logs, "dpkg.log"), line);
        Assert.Equal("Added a mark on 1 node\n", await RunSuccessfullyAsync("event", "add", Mark, "--node", "web-*"));
        await NodeRegistryHarness.WaitUntilAsync(async () =>
            OperatingSystem.IsWindows()
            || (await RunSuccessfullyAsync("event", "list")).Contains("package curl", StringComparison.Ordinal));
        await _stopAgent();
        await RunSuccessfullyAsync("node", "rename", "web-1", "shop-1");

        var changes = JsonNode.Parse(await RunSuccessfullyAsync("node", "changes", "shop-1", "--json"))!["events"]!.AsArray();
        var listed = (await RunSuccessfullyAsync("event", "list", "--json", "--node-events", "--node", "shop-1")).Trim().Split('\n')
            .Select(json => JsonNode.Parse(json)!["event"]).OfType<JsonNode>().Reverse().ToList();

        Assert.Equal(changes.Where(e => (string?)e!["kind"] != "state").Select(Describe), listed.Select(Describe));
        Assert.Contains(listed, e => (string?)e["subject"] == Mark && (string?)e["nodes"]![0] == "shop-1");
        Assert.DoesNotContain("deploy", await RunSuccessfullyAsync("event", "list", "--json"), StringComparison.Ordinal);

        static string Describe(JsonNode? e) => $"{e!["time"]} {e["text"]}";
    }

    [Fact]
    public async Task A_removal_is_an_event_and_hides_the_mute_of_its_node()
    {
        await RunSuccessfullyAsync("alert", "mute", "--node", "web-*", "--for", "1h", "--reason", "migration");
        await NodeRegistryHarness.WaitUntilAsync(IsMuteListedAsync);
        await _stopAgent();
        await NodeRegistryHarness.WaitUntilAsync(async () => await GetStateAsync() == "left");
        await RunSuccessfullyAsync("node", "remove", "web-1", "--yes");

        Assert.Matches("operator +removed node web-1", await RunSuccessfullyAsync("event", "list"));
        Assert.DoesNotMatch("operator", await RunSuccessfullyAsync("event", "list", "--json"));
        var json = await RunSuccessfullyAsync("event", "list", "--json", "--operator-events");
        Assert.Matches("""
            "node":"",.*"to":"operator","reason":"muted .*migration","user":"[^"]+
            """, json);
        Assert.Matches("""
            "node":"",.*"to":"operator","reason":"removed node web-1","user":"[^"]+
            """, json);
        await NodeRegistryHarness.WaitUntilAsync(async () => !await IsMuteListedAsync());

        async Task<bool> IsMuteListedAsync() =>
            (await RunSuccessfullyAsync("alert", "list")).Contains("migration", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_retired_node_keeps_its_history_until_it_is_removed()
    {
        Assert.Contains("still monitored", (await RunAsync("node", "retire", "web-*", "--yes")).Error, StringComparison.Ordinal);
        await _stopAgent();
        await NodeRegistryHarness.WaitUntilAsync(async () => await GetStateAsync() == "left");

        Assert.Equal("Would retire web-1\n", await RunSuccessfullyAsync("node", "retire", "web-*", "--dry-run"));
        Assert.Equal("Retired web-1\n", await RunSuccessfullyAsync("node", "retire", "web-*", "--yes"));

        Assert.Null(await GetStateAsync());
        Assert.DoesNotMatch("web-1", await RunSuccessfullyAsync("cert", "list"));
        Assert.Matches("web-1", await RunSuccessfullyAsync("node", "retired"));
        Assert.Empty(await RunSuccessfullyAsync("node", "retired", "db-*", "--json"));
        Assert.Matches("web-1", await RunSuccessfullyAsync("query", "max_over_time(up[10m]) == 1"));
        Assert.Matches("retired node web-1", await RunSuccessfullyAsync("event", "list"));
        Assert.Matches("node.retire", await RunSuccessfullyAsync("audit", "list"));

        Assert.Equal("Removed web-1\n", await RunSuccessfullyAsync("node", "remove", "web-1", "--yes"));
        Assert.Matches("removed node web-1", await RunSuccessfullyAsync("event", "list"));
        Assert.Empty(await RunSuccessfullyAsync("node", "retired", "--json"));
    }

    [Fact]
    public async Task Nodes_are_removed_by_selector()
    {
        await _stopAgent();
        await NodeRegistryHarness.WaitUntilAsync(async () => await GetStateAsync() == "left");

        Assert.Contains("no node matches", (await RunAsync("node", "remove", "db-*", "--yes")).Error, StringComparison.Ordinal);
        Assert.Equal("Removed web-1\n", await RunSuccessfullyAsync("node", "remove", "web-*", "--yes"));
        Assert.Matches("web-1 .*revoked", await RunSuccessfullyAsync("cert", "list"));
    }

    [Fact]
    public async Task A_selector_that_matches_only_retired_nodes_removes_them()
    {
        await _stopAgent();
        await NodeRegistryHarness.WaitUntilAsync(async () => await GetStateAsync() == "left");
        await RunSuccessfullyAsync("node", "retire", "web-*", "--yes");

        Assert.Contains("exclusion", (await RunAsync("node", "remove", "web-*,!wbe-1", "--yes")).Error, StringComparison.Ordinal);
        var declined = await RunAsync(["node", "remove", "web-*"], new(["n"]));
        Assert.Contains("Would remove 1 retired node: web-1. History is deleted", declined.Error, StringComparison.Ordinal);
        Assert.Equal("Removed 1 retired node: web-1\n", await RunSuccessfullyAsync("node", "remove", "web-*", "--yes"));
        Assert.Empty(await RunSuccessfullyAsync("node", "retired", "--json"));
    }

    [Fact]
    public async Task Maintenance_is_started_and_ended()
    {
        var started = await RunSuccessfullyAsync("maintenance", "start", "web-*", "--for", "2h", "--reason", "Replace disk");
        Assert.Matches("^web-1 is in maintenance until ", started);
        Assert.Matches("web-1 +active .* Replace disk", await RunSuccessfullyAsync("maintenance", "list"));

        Assert.Equal("Maintenance ended for web-1\n", await RunSuccessfullyAsync("maintenance", "end", "web-1"));
        Assert.Empty(await RunSuccessfullyAsync("maintenance", "list", "--json"));
        Assert.Equal("No active maintenance for web-1\n", await RunSuccessfullyAsync("maintenance", "end", "web-1"));
    }

    [Fact]
    public async Task Labeling_an_unknown_node_warns_and_suggests_the_closest_name()
    {
        Assert.Empty((await RunAsync("node", "label", "WEB-1", "role=web")).Error);

        Assert.Equal(
            (
                ExitCodes.Success,
                "Labels assigned to web1: role=web\n",
                "clustermonitor: warning: node \"web1\" not found; labels will apply when it joins; did you mean web-1?\n"),
            await RunAsync("node", "label", "web1", "role=web"));
    }

    [Fact]
    public async Task Client_commands_of_the_seed_group_accept_an_address() =>
        Assert.Contains("seed-1", await RunSuccessfullyAsync("seed", "list", "--seed", Host.Address.ToString()), StringComparison.Ordinal);

    [Fact]
    public async Task A_renamed_node_keeps_its_labels_overrides_mutes_and_certificate()
    {
        await RunSuccessfullyAsync("node", "label", "web-1", "role=web");
        await RunSuccessfullyAsync("rule", "edit", "filesystem-nearly-full", "above=95%", "--node", "web-1");
        await RunSuccessfullyAsync("alert", "mute", "--node", "web-1", "--for", "1h");
        await RunSuccessfullyAsync("config", "set", "rules", "load", "metric = system.cpu.load_average.1m, above = 999, nodes = web-1");
        await RunSuccessfullyAsync("config", "set", "rules", "web", "state = down, nodes = \"web-*\"");
        const string Warning = "clustermonitor: warning: rules/web selects web-1 but not shop\n";

        Assert.Equal((0, "Would rename web-1 to shop\n", Warning), await RunAsync("node", "rename", "web-1", "shop", "--dry-run"));
        Assert.Equal((0, "Renamed web-1 to shop\n", Warning), await RunAsync("node", "rename", "web-1", "shop"));

        var node = JsonNode.Parse(await RunSuccessfullyAsync("node", "list", "--json"))!;
        Assert.Equal(("shop", "up", "web"), ((string?)node["name"], (string?)node["state"], (string?)node["labels"]!["role"]));
        Assert.Matches("(?s)overrides.*shop.*95%", await RunSuccessfullyAsync("config", "export", "rules"));
        Assert.Matches("shop +agent +valid", await RunSuccessfullyAsync("cert", "list"));
        Assert.Matches("nodes.*shop", await RunSuccessfullyAsync("config", "get", "rules", "load"));
        Assert.Matches("node.rename +web-1", await RunSuccessfullyAsync("audit", "list", "--node", "shop"));
        Assert.Empty(await RunSuccessfullyAsync("audit", "list", "--node", "web-1", "--json"));
        await NodeRegistryHarness.WaitUntilAsync(
            async () => (await RunSuccessfullyAsync("alert", "list")).Contains("shop", StringComparison.Ordinal));

        await _stopAgent();
        await NodeRegistryHarness.WaitUntilAsync(async () => await GetStateAsync() == "left");
        Assert.Equal("Renamed shop to Shop\n", await RunSuccessfullyAsync("node", "rename", "shop", "Shop"));
        Assert.Contains("\"role\":\"web\"", await RunSuccessfullyAsync("node", "list", "--json"), StringComparison.Ordinal);
        Assert.Contains("is in use", (await RunAsync("node", "rename", "Shop", "SEED-1")).Error, StringComparison.Ordinal);
        Assert.Contains("not found", (await RunAsync("node", "rename", "web-1", "web-2")).Error, StringComparison.Ordinal);
    }

    private async Task<string?> GetStateAsync() =>
        await RunSuccessfullyAsync("node", "list", "--json") is { Length: > 0 } json ? (string?)JsonNode.Parse(json)!["state"] : null;
}
