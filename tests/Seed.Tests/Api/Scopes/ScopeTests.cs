using System.IO.Compression;
using System.Net.WebSockets;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.Api.Scopes;

/// <summary>Runs a complete seed. Every name, ID and label in the scope contains "apple", and every other one contains "zebra".</summary>
public sealed class ScopeTests : DataFolderTestBase
{
    private const string Rules = """
        rules.busy { metric = system.cpu.utilization, attributes.state = user, above = 5%, for = 0s }
        rules.slow-peer { metric = ping.round_trip, above = 1ms, for = 0s }
        rules.service-down.for = 0s
        maintenance.zebra-patching { nodes = zebra-2, from = "03:00", to = "03:01" }
        """;

    private const string Checks = """
        apple-shop { http = "http://shop.invalid/", from = all, runs-on = zebra-1, labels.team = apple }
        zebra-shop { http = "http://zebra.invalid/", from = all, runs-on = apple-1, labels.team = zebra }
        zebra-job { push = on, every = 1d, runs-on = apple-1, labels.team = zebra }
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly ClusterMonitor.Seed.ControlPlane.Auth.Scope Apple = new(["team=apple"], ["team=apple"]);

    private readonly ConcurrentStringWriter _log = new();
    private readonly Dictionary<string, IActorRef> _agents = [];
    private Uri _address = null!;
    private string _viewer = "";
    private string _operator = "";
    private string _admin = "";
    private string _scopedViewer = "";
    private string _scopedOperator = "";

    private static long NowMs => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    [Fact]
    public async Task Scoped_viewer_finds_no_trace_of_other_nodes()
    {
        await using var seed = await StartAsync();
        foreach (var team in new[] { "apple", "zebra" })
        {
            var alert = await FindAlertAsync($"{team}-1");
            await PostAsync(_operator, $"alerts/{alert}/acknowledge", $$"""{"why": "{{team}}"}""");
            await PostAsync(_operator, $"alerts/{alert}/silence", $$"""{"for": "1h", "why": "{{team}}"}""");
            await PostAsync(_operator, $"nodes/{team}-2/maintenance", $$"""{"for": "1h", "why": "{{team}}"}""");
        }

        await WaitUntilAsync(async () => (await GetAsync(_viewer, "alerts"))["silences"]!.AsArray().Count == 2);
        string[] parameters =
        [
            "metric=system.cpu.utilization", $"period={TimeProvider.System.GetUtcNow():yyyy-MM}", "zone=UTC", "check=apple-shop",
            "check=zebra-shop", "nodes=*",
        ];
        var documented = (await GetAsync(_viewer, "openapi.json"))["paths"]!.AsObject().Where(p => p.Value!["get"] is not null)
            .ToDictionary(p => p.Key, p => p.Value!["get"]!["parameters"]?.AsArray().Select(item => (string)item!["name"]!).ToList() ?? []);
        documented["/metrics"] = [];
        documented["/report"] = documented["/report.csv"] = ["period", "zone"];
        var revealing = new HashSet<string>();
        foreach (var route in documented.Keys.Append("/api/v1/deeds"))
        {
            // A route that rejected the request because of an unknown parameter would pass without being tested.
            var declared = documented.GetValueOrDefault(route);
            var query = string.Join('&', parameters.Where(parameter => declared?.Contains(parameter.Split('=')[0]) ?? true));
            foreach (var name in new[] { "apple-1", "apple-shop" })
            {
                var path = Regex.Replace(route.Replace("{kind}", "checks", StringComparison.Ordinal), @"\{\w+\}", name) + $"?{query}";
                foreach (var url in declared?.Contains("at") == true ? [path, $"{path}&at=now"] : new[] { path })
                {
                    var (status, body) = await SendAsync(_scopedViewer, HttpMethod.Get, url);
                    Assert.False(status >= 500 || body.Contains("zebra", StringComparison.Ordinal), $"{url}: {status} {body}");
                    if ((await SendAsync(_viewer, HttpMethod.Get, url)).Body.Contains("zebra", StringComparison.Ordinal))
                    {
                        revealing.Add(route.Replace("/api/v1", "", StringComparison.Ordinal));
                    }
                }
            }
        }

        Assert.Superset(
            new HashSet<string>(
            [
                "/nodes", "/nodes/{name}", "/top", "/events", "/alerts", "/alerts/history", "/checks", "/check-states", "/jobs",
                "/applications", "/maintenance", "/metrics", "/report", "/audit", "/config/{kind}", "/status", "/muted", "/processes",
            ]),
            revealing);
        Assert.Equal(2, (await GetAsync(_scopedViewer, "nodes"))["nodes"]!.AsArray().Count);
        Assert.Single((await GetAsync(_scopedViewer, "alerts"))["silences"]!.AsArray());
        Assert.Single((await GetAsync(_scopedViewer, "checks"))["services"]!.AsArray());
        Assert.Contains("apple-2", (await GetAsync(_scopedViewer, "top?metric=system.cpu.utilization&count=1")).ToJsonString());
        Assert.Contains("apple-shop", (await GetAsync(_scopedViewer, "config/checks")).ToJsonString());
        Assert.Contains("apple-2", (await GetAsync(_scopedViewer, "audit?limit=1")).ToJsonString());
        Assert.Contains("zebra-2", (await GetAsync(_viewer, "audit?limit=1&outcome=succeeded")).ToJsonString());
        Assert.Contains("clustermonitor_seed_agents 2\n", (await SendAsync(_scopedViewer, HttpMethod.Get, "/metrics")).Body);
        var exported = (await SendAsync(_scopedViewer, HttpMethod.Get, "/metrics?include=applications")).Body;
        Assert.Contains("""{node="apple-1",application="cache"} 1""", exported);
        Assert.DoesNotContain("zebra", exported);
        Assert.DoesNotContain("zebra-shop", (await SendAsync(_scopedViewer, HttpMethod.Get, "config/checks/zebra-shob")).Body);
        string[] routes =
        [
            "nodes/X", "nodes/X/history?metric=system.cpu.utilization", "nodes/X/changes", "nodes/X/charts?set=overview", "events?node=X",
            "jobs?node=X", "node-events?node=X", "processes?node=X", "processes?node=X*&at=1s",
        ];
        foreach (var route in routes)
        {
            var hidden = await SendAsync(_scopedViewer, HttpMethod.Get, route.Replace("X", "zebra-1", StringComparison.Ordinal));
            var missing = await SendAsync(_scopedViewer, HttpMethod.Get, route.Replace("X", "other-1", StringComparison.Ordinal));
            Assert.Equal((404, missing.Body.Replace("other-1", "zebra-1", StringComparison.Ordinal)), hidden);
        }

        using var scoped = await ConnectAsync(_scopedViewer);
        using var unscoped = await ConnectAsync(_viewer);
        foreach (var request in new[] { "fleet 0", "numbers 0", "alerts 0", "time", "node apple-1", $"past {NowMs}" })
        {
            Assert.Contains("zebra", await AskAsync(unscoped, request));
            Assert.DoesNotContain("zebra", await AskAsync(scoped, request));
        }

        await seed.StopAsync();
    }

    [Fact]
    public async Task Marks_are_limited_to_the_scope_of_their_author_and_their_reader()
    {
        await using var seed = await StartAsync();
        await PostAsync(_operator, "events", """{"text": "zebra release", "node": "zebra-1"}""");
        await PostAsync(_operator, "events", """{"text": "shared release", "node": "zebra-1,apple-1"}""");
        await PostAsync(_scopedOperator, "events", """{"text": "own release"}""");
        await PostAsync(_scopedOperator, "events", """{"text": "foreign release", "node": "zebra-1"}""", 400);
        foreach (var body in (string[])["{}", """{"text": "a\nb"}""", """{"text": "a", "node": ""}""", """{"text": "a", "node": "x*"}"""])
        {
            await PostAsync(_operator, "events", body, 400);
        }

        var visible = await GetAsync(_scopedViewer, "node-events");
        Assert.Equal(["own release", "shared release"], visible.AsArray().Select(e => (string?)e!["subject"]));
        Assert.DoesNotContain("zebra", visible.ToJsonString());
        Assert.DoesNotContain("own release", (await GetAsync(_viewer, "nodes/zebra-1/changes")).ToJsonString());

        // The host of this check is outside the scope.
        var changes = (await GetAsync(_scopedViewer, "checks/apple-shop/changes")).ToJsonString();
        Assert.Contains("runs-on=NODE", changes);
        Assert.DoesNotContain("zebra", changes);
        Assert.Contains("zebra release", (await GetAsync(_viewer, "checks/apple-shop/changes")).ToJsonString());

        await seed.StopAsync();
    }

    [Fact]
    public async Task Scoped_operator_changes_only_what_is_in_scope()
    {
        await using var seed = await StartAsync();
        foreach (var (node, expected) in new[] { ("zebra-1", 404), ("apple-1", 200) })
        {
            var alert = await FindAlertAsync(node);
            await PostAsync(_scopedOperator, $"alerts/{alert}/acknowledge", "{}", expected);
            await PostAsync(_scopedOperator, $"alerts/{alert}/silence", """{"for": "1h"}""", expected);
            await PostAsync(_scopedOperator, $"nodes/{node}/maintenance", """{"for": "1h"}""", expected);
            await PostAsync(_scopedOperator, "jobs/backup", $$"""{"node": "{{node}}", "exit_code": 0}""", expected);
            Assert.Equal(expected, (await SendAsync(_scopedOperator, HttpMethod.Get, $"nodes/{node}/actions")).Status);
        }

        await PostAsync(_operator, $"alerts/{await FindAlertAsync("zebra-1")}/silence", """{"for": "1h"}""");
        await PostAsync(_scopedOperator, "silences/s2/end", "{}", 404);
        await PostAsync(_scopedOperator, "silences/s1/end", "{}");
        var entries = (await GetAsync(_scopedViewer, "audit?node=apple-1")).AsArray();
        Assert.Equal(
            ["alert.acknowledge", "maintenance.start", "silence.create", "silence.expire"],
            entries.Select(e => (string?)e!["action"]).Order(StringComparer.Ordinal));
        Assert.Equal(409, (await SendAsync(_operator, HttpMethod.Delete, "nodes/apple-1")).Status);
        Assert.Equal(403, (await SendAsync(_scopedOperator, HttpMethod.Delete, "nodes/apple-1")).Status);
        await PostAsync(_scopedOperator, "join-tokens", "{}", 403);
        await PostAsync(_operator, "join-tokens", """{"role": "seed"}""", 400);
        await PostAsync(_operator, "join-tokens", """{"fleet": true}""", 403);
        await PostAsync(_operator, "join-tokens", """{"kubernetes": "prod"}""", 403);
        await PostAsync(_operator, "join-tokens?dry-run", "{}", 400);
        var token = JsonNode.Parse((await SendAsync(_operator, HttpMethod.Post, "join-tokens", "{}")).Body)!;
        Assert.Contains("clustermonitor agent join", (string?)token["command"]);
        Assert.StartsWith("clustermonitor agent join 127.0.0.1:", (string?)token["loopback"]!["command"]);
        Assert.Equal((string?)Assert.Single(token["warnings"]!.AsArray()), (string?)token["loopback"]!["warning"]);
        await PostAsync(_scopedOperator, "nodes/apple-shop/maintenance", """{"for": "1h"}""");
        await PostAsync(_scopedOperator, "maintenance", """{"nodes": "*", "at": "02:00", "for": "1h"}""", 403);
        await PostAsync(_scopedOperator, "incidents", """{"title": "Outage"}""", 403);
        foreach (var (rule, target) in new[] { ("node-unreachable", "1"), ("service-down", "shop") })
        {
            var body = $$"""{"name": "{{rule}}", "rule": {} }""";
            var visible = (await SendAsync(_scopedOperator, HttpMethod.Post, "backtest", body)).Body;
            Assert.Contains($"zebra-{target}", (await SendAsync(_operator, HttpMethod.Post, "backtest", body)).Body);
            Assert.Contains($"apple-{target}", visible);
            Assert.DoesNotContain("zebra", visible);
        }

        foreach (var (path, from, team, expected) in new[]
        {
            ("checks/new", "zebra-1", "apple", 403), ("checks/new", "all", "apple", 403), ("checks/new", "apple-1", "zebra", 403),
            ("checks/zebra-shop", "apple-1", "apple", 403), ("rules/new", "apple-1", "apple", 403), ("checks/new", "apple-1", "apple", 201),
        })
        {
            var body = $$"""{"http": "http://shop.invalid/", "from": "{{from}}", "labels": {"team": "{{team}}"} }""";
            Assert.Equal(expected, (await SendAsync(_scopedOperator, HttpMethod.Put, $"config/{path}", body)).Status);
            if (expected == 403 && path.StartsWith("checks/", StringComparison.Ordinal))
            {
                await PostAsync(_scopedOperator, $"{path}/test-draft", body, expected);
            }
        }

        foreach (var (settings, expected) in new[]
        {
            ("push = on, labels.team = zebra", 403), ("push = null, ping = a.invalid", 403), ("push = on, ping = a.invalid", 400),
            ("push = on", 201), ("push = on, enabled = off", 200),
        })
        {
            var body = ConfigJson.Serialize(HoconReader.Read($"every = 1h, labels.team = apple, {settings}", "job"));
            Assert.Equal(expected, (await SendAsync(_scopedOperator, HttpMethod.Put, "config/checks/job", body)).Status);
        }

        await seed.StopAsync();
    }

    [Fact]
    public async Task Scoped_operator_cannot_take_over_a_name_or_become_the_host_of_another_check()
    {
        await using var seed = await StartAsync();
        await PutCheckAsync(_operator, "core", "zebra", "snmp = zebra.invalid, community = a", 201);
        await PutCheckAsync(_operator, "site", "zebra", "ping = nas.invalid", 201);
        await PutCheckAsync(_operator, "db", "zebra", "ping = zebra.invalid, runs-on = storage", 201);
        await PutCheckAsync(_scopedOperator, "mine", "apple", "snmp = apple.invalid, community = a", 201);
        await WaitUntilAsync(async () => (await SendAsync(_viewer, HttpMethod.Get, "nodes/core")).Status == 200
            && (await SendAsync(_scopedViewer, HttpMethod.Get, "nodes/mine")).Status == 200);
        foreach (var name in new[] { "core", "mine" })
        {
            Assert.Equal(200, (await SendAsync(_operator, HttpMethod.Delete, $"config/checks/{name}")).Status);
        }

        foreach (var (name, target, expected) in new[]
        {
            ("core", "ping = a.invalid", 403), ("core", "snmp = a.invalid", 403), ("CORE", "snmp = a.invalid", 403),
            ("zebra-1", "snmp = a.invalid", 403), ("storage", "snmp = a.invalid", 403), ("nas", "snmp = nas.invalid", 403),
            ("nas", "snmp = a.invalid", 201), ("nas", "snmp = nas.invalid", 403), ("mine", "snmp = a.invalid", 201),
        })
        {
            await PutCheckAsync(_scopedOperator, name, "apple", target + (target[0] == 's' ? ", community = a" : ""), expected);
        }

        await seed.StopAsync();
    }

    [Fact]
    public async Task Hidden_nodes_survive_a_scoped_edit_and_are_omitted_from_the_audit_log()
    {
        await using var seed = await StartAsync();
        await PutCheckAsync(_operator, "site", "zebra", "ping = zebra.invalid", 201);
        await PutCheckAsync(_operator, "site", "apple", $"ping = a.invalid, runs-on = zebra-1, labels.a = {new string('a', 500)}", 200);
        await PutCheckAsync(_operator, "site", "apple", "ping = a.invalid, runs-on = zebra-1", 200);
        await PutCheckAsync(_scopedOperator, "site", "apple", "ping = b.invalid", 200);
        Assert.Contains("zebra-1", (await GetAsync(_viewer, "config/checks/site")).ToJsonString());
        Assert.Contains("zebra-1", (await GetAsync(_viewer, "audit?limit=1")).ToJsonString());

        // A check can have the name of a hidden node.
        await PostAsync(_operator, "nodes/zebra-2/maintenance", """{"for": "1h"}""");
        await PutCheckAsync(_scopedOperator, "zebra-2", "apple", "ping = a.invalid", 201);
        await WaitUntilAsync(async () => (await SendAsync(_scopedViewer, HttpMethod.Get, "checks/zebra-2")).Status == 200);
        await PostAsync(_operator, "nodes/site/maintenance", """{"for": "1h"}""");

        var changes = await GetAsync(_scopedViewer, "audit?target=checks/site");
        Assert.Equal(3, changes.AsArray().Count);
        Assert.Contains("b.invalid", changes.ToJsonString());
        Assert.DoesNotContain("zebra", changes.ToJsonString());
        Assert.Equal("site", (string?)Assert.Single((await GetAsync(_scopedViewer, "audit?action=maintenance")).AsArray())!["target"]);
        await seed.StopAsync();
    }

    [Fact]
    public async Task Scoped_operator_can_pause_a_check_on_hidden_nodes_but_not_change_its_request()
    {
        var allNodes = new ClusterMonitor.Seed.ControlPlane.Auth.Scope(["*"], ["team=apple"]);
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        var allNodesOperator = TestAccounts.CreateToken(Folder, Role.Operator, allNodes, name: "fay");
        await using var seed = await StartAsync();
        foreach (var (name, from) in new[] { ("anywhere", ""), ("hidden", "from = zebra-1") })
        {
            Assert.Equal(201, await PutAsync(_operator, name, $"ping = a.invalid, {from}"));
            Assert.Equal(200, await PutAsync(_scopedOperator, name, "ping = a.invalid, enabled = off"));
            Assert.Equal(200, await PutAsync(_scopedOperator, name, "ping = a.invalid, every = 5m, title = Site"));
            Assert.Equal(403, await PutAsync(_scopedOperator, name, "ping = b.invalid"));
            Assert.Equal(403, await PutAsync(_scopedOperator, name, "ping = a.invalid, from = all"));
            Assert.Equal(403, await PutAsync(_scopedOperator, name, "ping = a.invalid, locations = all"));
        }

        Assert.Equal("zebra-1", (string?)(await GetAsync(_viewer, "config/checks/hidden"))["from"]);
        Assert.Equal(403, await PutAsync(_scopedOperator, "new", "ping = a.invalid"));
        Assert.Equal(201, await PutAsync(allNodesOperator, "new", "ping = a.invalid"));
        Assert.Equal(409, await PutAsync(_operator, "NEW", "ping = a.invalid"));
        foreach (var filter in new[] { "target=hidden", "node=hidden", "target=checks/hidden" })
        {
            var entries = (await GetAsync(_scopedViewer, $"audit?{filter}")).AsArray();
            Assert.Equal(["config.set", "config.pause", "config.set"], entries.Select(entry => (string?)entry!["action"]));
            Assert.DoesNotContain("zebra", entries.ToJsonString());
        }

        Assert.Contains("requires the admin role", (await SendAsync(_viewer, HttpMethod.Put, "config/users/ann", "{}")).Body);
        Assert.Contains("requires the operator role", (await SendAsync(_viewer, HttpMethod.Delete, "config/checks/new")).Body);
        await seed.StopAsync();

        async Task<int> PutAsync(string token, string name, string settings)
        {
            var json = ConfigJson.Serialize(HoconReader.Read($"labels.team = apple, {settings}", name));
            return (await SendAsync(token, HttpMethod.Put, $"config/checks/{name}", json)).Status;
        }
    }

    [Fact]
    public async Task Only_operators_find_job_output_in_any_route_and_nobody_finds_a_query_value()
    {
        const string Output = "mysqldump -pHunter2";
        const string Token = "0123456789abcdef0123456789abcdef";
        await using var seed = await StartAsync();
        await PutCheckAsync(_operator, "site", "apple", "http = \"http://a.invalid/?k=Swordfish\"", 201);
        var job = $$"""{"push": "on", "every": "1d", "token": "{{Token}}", "labels": {"team": "apple"} }""";
        Assert.Equal(201, (await SendAsync(_operator, HttpMethod.Put, "config/checks/dump", job)).Status);
        await WaitUntilAsync(async () => (await SendAsync(_operator, HttpMethod.Get, $"/ping/{Token}/fail?msg={Output}")).Status == 200);
        await WaitUntilAsync(async () => (await GetAsync(_operator, "alerts")).ToJsonString() is var alerts
            && alerts.Contains(Output, StringComparison.Ordinal) && alerts.Contains("a.invalid", StringComparison.Ordinal));

        string[] parameters = ["metric=system.cpu.utilization", $"period={TimeProvider.System.GetUtcNow():yyyy-MM}", "check=dump"];
        var documented = (await GetAsync(_viewer, "openapi.json"))["paths"]!.AsObject().Where(p => p.Value!["get"] is not null)
            .ToDictionary(p => p.Key, p => p.Value!["get"]!["parameters"]?.AsArray().Select(item => (string)item!["name"]!).ToList() ?? []);
        var revealing = new HashSet<string>();
        foreach (var route in documented.Keys.Concat(["/metrics", "/report", "/report.csv"]))
        {
            var declared = documented.GetValueOrDefault(route);
            var query = string.Join('&', parameters.Where(parameter => declared?.Contains(parameter.Split('=')[0]) ?? parameter[0] == 'p'));
            foreach (var name in new[] { "apple-1", "dump", "site" })
            {
                var url = Regex.Replace(route.Replace("{kind}", "checks", StringComparison.Ordinal), @"\{\w+\}", name) + $"?{query}";
                foreach (var token in new[] { _viewer, _scopedViewer })
                {
                    var (status, body) = await SendAsync(token, HttpMethod.Get, url);
                    Assert.False(status >= 500 || Regex.IsMatch(body, "Hunter2|Swordfish"), $"{url}: {status} {body}");
                }

                var forOperator = (await SendAsync(_operator, HttpMethod.Get, url)).Body;
                Assert.DoesNotContain("Swordfish", forOperator);
                if (forOperator.Contains("Hunter2", StringComparison.Ordinal))
                {
                    revealing.Add(route.Replace("/api/v1", "", StringComparison.Ordinal));
                }
            }
        }

        Assert.Superset(new HashSet<string>(["/alerts", "/alerts/history", "/checks", "/events", "/jobs", "/status"]), revealing);
        foreach (var route in new[] { "alerts", "alerts/history" })
        {
            Assert.Contains("the job failed", (await GetAsync(_viewer, $"{route}?filter=dump")).ToJsonString());
            Assert.DoesNotContain("the job failed", (await GetAsync(_viewer, $"{route}?filter=Hunter2")).ToJsonString());
        }

        Assert.Equal(403, (await SendAsync(_viewer, HttpMethod.Get, "nodes/apple-1/disk-usage")).Status);
        foreach (var token in new[] { _viewer, _operator, _scopedViewer, _scopedOperator })
        {
            using var socket = await ConnectAsync(token);
            var messages = await AskAsync(socket, "alerts 0") + await AskAsync(socket, "fleet 0") + await AskAsync(socket, $"past {NowMs}");
            Assert.Contains("the job failed", messages);
            Assert.Equal(token == _operator || token == _scopedOperator, messages.Contains("Hunter2", StringComparison.Ordinal));
        }

        await seed.StopAsync();
    }

    [Fact]
    public async Task Device_does_not_inherit_the_audit_entries_of_a_removed_node()
    {
        await using var seed = await StartAsync();
        await AddDeviceInMaintenanceAsync("zebra");
        Assert.Equal(200, (await SendAsync(_operator, HttpMethod.Delete, "config/checks/core")).Status);
        await WaitUntilAsync(async () => (await SendAsync(_operator, HttpMethod.Delete, "nodes/core")).Status == 200);
        await AddDeviceInMaintenanceAsync("apple");

        var entry = Assert.Single((await GetAsync(_scopedViewer, "audit?action=maintenance")).AsArray());
        Assert.Contains("apple", (string?)entry!["detail"]);
        await seed.StopAsync();

        async Task AddDeviceInMaintenanceAsync(string team)
        {
            await PutCheckAsync(_operator, "core", team, "snmp = a.invalid, community = a", 201);
            await WaitUntilAsync(async () => (await SendAsync(_viewer, HttpMethod.Get, "nodes/core")).Status == 200);
            await PostAsync(_operator, "nodes/core/maintenance", $$"""{"for": "1h", "why": "{{team}}"}""");
        }
    }

    [Fact]
    public async Task Relabeled_node_enters_and_leaves_the_scope_on_an_open_socket()
    {
        await using var seed = await StartAsync();
        using var socket = await ConnectAsync(_scopedViewer);
        Assert.Contains("apple-2", await AskAsync(socket, "fleet 0"));

        _agents["zebra-1"].Tell(new FakeAgent.SetTeam("apple"), ActorRefs.NoSender);
        _agents["apple-2"].Tell(new FakeAgent.SetTeam("zebra"), ActorRefs.NoSender);

        await WaitUntilAsync(async () => JsonNode.Parse(await AskAsync(socket, "fleet 0"))!["name"]!.AsArray()
            .Select(name => (string)name!).Order(StringComparer.Ordinal).SequenceEqual(["apple-1", "zebra-1"]));
        await seed.StopAsync();
    }

    [Fact]
    public async Task Log_searches_require_an_operator_stay_in_scope_and_are_audited()
    {
        await using var seed = await StartAsync();
        var unscoped = await GetAsync(_operator, "logs?text=needle&follow=true");
        Assert.Contains("error on zebra-1", unscoped.ToJsonString());
        var unknown = await SendAsync(_operator, HttpMethod.Get, "logs/follow?cursor=unknown");
        Assert.Equal(404, unknown.Status);
        for (var i = 0; i < 2; i++)
        {
            // After the first poll, the cursor remains valid for a retry.
            var path = $"logs/follow?cursor={unscoped["cursor"]}";
            Assert.Equal(unknown, await SendAsync(_admin, HttpMethod.Get, path));
            Assert.Equal(unknown, await SendAsync(_scopedOperator, HttpMethod.Get, path));
            Assert.Contains("error on zebra-1", (await GetAsync(_operator, path)).ToJsonString());
        }

        var cursor = (await GetAsync(_scopedOperator, "logs?follow=true"))["cursor"];
        foreach (var path in new[] { "logs", $"logs/follow?cursor={cursor}" })
        {
            Assert.Equal(403, (await SendAsync(_viewer, HttpMethod.Get, path)).Status);
            var scoped = (await GetAsync(_scopedOperator, path)).ToJsonString();
            Assert.Contains("error on apple-1", scoped);
            Assert.DoesNotContain("zebra", scoped);
        }

        Assert.Equal(404, (await SendAsync(_scopedOperator, HttpMethod.Get, "logs?nodes=zebra-1")).Status);
        Assert.Equal(400, (await SendAsync(_operator, HttpMethod.Get, "logs?limit=0")).Status);
        await GetAsync(_operator, "logs?text=needle,+text+needle&nodes=apple-1");
        Assert.Contains("needle", (await GetAsync(_admin, "audit?action=log.search")).ToJsonString());
        foreach (var token in new[] { _viewer, _operator, _scopedViewer })
        {
            var entries = (await GetAsync(token, "audit")).ToJsonString();
            Assert.Contains("text visible only to admins", entries);
            Assert.DoesNotContain("needle", entries);
        }

        await seed.StopAsync();
    }

    [Fact]
    public async Task An_ephemeral_token_is_a_fleet_token()
    {
        await using var seed = await StartAsync();
        await PostAsync(_operator, "join-tokens", """{"ephemeral": true}""", 403);
        await PostAsync(_admin, "join-tokens", """{"ephemeral": true}""");

        var token = Assert.Single((await GetAsync(_admin, "join-tokens"))["tokens"]!.AsArray())!;
        Assert.True((bool)token["fleet"]!);
        Assert.True((bool)token["ephemeral"]!);
        Assert.Null(token["expires"]);

        await PostAsync(_admin, "join-tokens", """{"pool": "a b"}""", 400);
        await PostAsync(_admin, "join-tokens", """{"pool": "shop"}""");
        var tokens = (await GetAsync(_admin, "join-tokens"))["tokens"]!.AsArray();
        Assert.Equal(["*", "shop"], tokens.Select(item => (string)item!["pool"]!));
        await seed.StopAsync();
    }

    [Fact]
    public async Task Retiring_requires_an_unscoped_operator_and_a_disconnected_node()
    {
        const string Body = """{"nodes": ["apple-1"]}""";
        await using var seed = await StartAsync();
        await PostAsync(_viewer, "retired-nodes", Body, 403);
        await PostAsync(_scopedOperator, "retired-nodes", Body, 403);
        await PostAsync(_operator, "retired-nodes", """{"nodes": [null]}""", 400);
        await PostAsync(_operator, "retired-nodes", Body, 409);

        seed.System.Stop(_agents["apple-1"]);
        await WaitUntilAsync(async () => (await SendAsync(_operator, HttpMethod.Post, "retired-nodes", Body)).Status == 200);

        var retired = Assert.Single((await GetAsync(_viewer, "retired-nodes"))["nodes"]!.AsArray())!;
        Assert.Equal("apple-1", (string?)retired["name"]);
        await seed.StopAsync();
    }

    private static async Task<string> AskAsync(ClientWebSocket socket, string request)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        await socket.SendAsync(Encoding.UTF8.GetBytes(request), WebSocketMessageType.Text, endOfMessage: true, timeout.Token);
        using var message = new MemoryStream();
        var buffer = new byte[4096];
        WebSocketReceiveResult result;
        do
        {
            result = await socket.ReceiveAsync(new ArraySegment<byte>(buffer), timeout.Token);
            message.Write(buffer, 0, result.Count);
        }
        while (!result.EndOfMessage);
        message.Position = 0;
        using var reader = new StreamReader(new GZipStream(message, CompressionMode.Decompress));
        return await reader.ReadToEndAsync(timeout.Token);
    }

    private async Task<SeedHost> StartAsync()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        await File.WriteAllTextAsync(Folder.RulesFile, Rules);
        await File.WriteAllTextAsync(Path.Combine(Folder.Path, "checks.conf"), Checks);
        _viewer = TestAccounts.CreateToken(Folder, Role.Viewer, name: "ann");
        _operator = TestAccounts.CreateToken(Folder, Role.Operator, name: "bob");
        _admin = TestAccounts.CreateToken(Folder, Role.Admin, name: "eve");
        _scopedViewer = TestAccounts.CreateToken(Folder, Role.Viewer, Apple, name: "cat");
        _scopedOperator = TestAccounts.CreateToken(Folder, Role.Operator, Apple, name: "dan");
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["MONITOR_NAME"] = "zebra-seed",
            ["MONITOR_SEED_PORT"] = "0",
            ["MONITOR_SEED_WEB_PORT"] = "0",
            ["MONITOR_SEED_AGENT"] = "off",
        };
        var settings = SettingsLoader.Load(environment, HoconObject.Empty);
        var context = TestCli.CreateContext(error: _log);
        var seed = await TestSeed.StartAsync(
            SeedOptions.Load(context, settings, Folder), ProgramLog.CreateForStandardError(context, settings));
        using (var seedLock = SeedLock.TryAcquire(Folder, out _)!)
        {
            seedLock.WriteAddress(seed.Address); // Join commands contain the port.
        }

        await WaitUntilAsync(() => Task.FromResult(FindAddress().Success));
        _address = new Uri(FindAddress().Groups[1].Value);
        MetricDescriptor[] references =
        [
            MetricDescriptor.Of("check.good", "1", MetricKind.Gauge, 0, ("check", "zebra-shop")),
            MetricDescriptor.Of("ping.round_trip", "s", MetricKind.Gauge, 0, ("peer", "zebra-1")),
            MetricDescriptor.Of("actor.remote.round_trip", "s", MetricKind.Gauge, 0, ("seed", "zebra-seed")),
            MetricDescriptor.Of("application.up", "1", MetricKind.Gauge, 0, ("application", "cache")),
        ];
        foreach (var (name, cpu) in new[] { ("apple-1", 0.1), ("apple-2", 0.2), ("zebra-1", 0.6), ("zebra-2", 0.7) })
        {
            var team = name.Split('-')[0];
            _agents[name] = seed.System.ActorOf(Props.Create(() => new FakeAgent(name, team, cpu, references)));
        }

        // Each node has two alerts and each check has one.
        await WaitUntilAsync(async () => await SendAsync(_viewer, HttpMethod.Get, "alerts") is (200, var body)
            && JsonNode.Parse(body)!["alerts"]!.AsArray().Count(a => (string?)a!["state"] == "firing") >= 10);
        return seed;

        Match FindAddress() => Regex.Match(_log.ToString(), "Web UI at ([^;]+);");
    }

    private async Task<string> FindAlertAsync(string node) => (string)(await GetAsync(_viewer, "alerts"))["alerts"]!.AsArray()
        .Single(a => (string?)a!["node"] == node && (string?)a["rule"] == "busy")!["id"]!;

    private async Task<ClientWebSocket> ConnectAsync(string token)
    {
        var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", $"Bearer {token}");
        await socket.ConnectAsync(new Uri($"ws://{_address.Authority}/live"), CancellationToken.None);
        return socket;
    }

    private async Task<JsonNode> GetAsync(string token, string path)
    {
        var (status, body) = await SendAsync(token, HttpMethod.Get, path);
        Assert.True(status == 200, $"{path}: {status} {body}");
        return JsonNode.Parse(body)!;
    }

    private async Task PutCheckAsync(string token, string name, string team, string settings, int expectedStatus)
    {
        var json = ConfigJson.Serialize(HoconReader.Read($"{settings}, from = apple-1, labels.team = {team}", name));
        var (status, body) = await SendAsync(token, HttpMethod.Put, $"config/checks/{name}", json);
        Assert.True(status == expectedStatus, $"{name} {settings}: {status} {body}");
    }

    private async Task PostAsync(string token, string path, string json, int expectedStatus = 200)
    {
        var (status, body) = await SendAsync(token, HttpMethod.Post, path, json);
        Assert.True(status == expectedStatus, $"{path}: {status} {body}");
    }

    private async Task<(int Status, string Body)> SendAsync(string token, HttpMethod method, string path, string? json = null)
    {
        using var http = new HttpClient { BaseAddress = new Uri(_address, "/api/v1/") };
        using var request = new HttpRequestMessage(method, new Uri(http.BaseAddress, path.StartsWith('/') ? "../.." + path : path));
        request.Headers.Add("Authorization", $"Bearer {token}");
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
