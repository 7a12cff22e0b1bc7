using System.Text.Json;

namespace ClusterMonitor.EndToEnd.Checks;

/// <summary>Tests checks against a web server that three agents probe over separate network links.</summary>
public sealed class CheckTests
{
    private const int ShopHost = 3;

    [FactRequires("python3 ip own-networks")]
    public async Task Notifies_once_when_all_locations_fail_and_keeps_the_outage_across_a_seed_restart()
    {
        await using var network = await NamespaceNetwork.CreateAsync(agentHostCount: 3);
        await network.AddRoutesToAsync(ShopHost);
        Directory.CreateDirectory(Path.Combine(network.Folder, "shop"));
        await File.WriteAllTextAsync(Path.Combine(network.Folder, "shop", "index.html"), "open all day");
        network.Start(ShopHost, "python3", "-m", "http.server", "8080", "--directory", Path.Combine(network.Folder, "shop"));

        var seed = await network.StartSeedAsync();
        var notificationsPath = Path.Combine(network.Folder, "messages");
        await File.WriteAllTextAsync(Path.Combine(network.GetDataDirectory(0), "rules.conf"), $$"""
            receivers.test { type = command, command = [/bin/sh, -c, "(cat; echo) >> {{notificationsPath}}"] }
            routes = [ { match { rule = service-down }, receivers = test } ]
            """);
        var checks = Path.Combine(network.GetDataDirectory(0), "checks.conf");
        const string CheckConfig = """shop { http = "http://10.77.3.2:8080/", every = 1s, text = "open all day" }""";
        await File.WriteAllTextAsync(checks, CheckConfig);
        await network.JoinAsync(1);
        await network.JoinAsync(2);
        await WaitForAsync("three locations succeed", s => s.State == "up" && s.LocationResults.Count(p => p.Value == "good") == 3);

        // A check can be added with a single command.
        await network.QueryAsync(Programs.Seed, "check", "add", "http://10.77.3.2:8080/", "--name", "again");
        await WaitForAsync("the added check is up", s => s.State == "up", "again");
        Assert.Equal(4, (await network.QueryAsync(Programs.Seed, "check", "test", "shop")).Split(" OK ").Length);

        await network.QueryAsync(Programs.Seed, "check", "remove", "again");
        await network.BlockRouteAsync(2, targetHost: ShopHost);
        var partialFailure = await WaitForAsync(
            "one location fails", s => s.LocationResults.GetValueOrDefault("machine2") == "bad");
        Assert.Equal("up", partialFailure.State);
        Assert.Matches("^unreachable from machine2: .+; OK from 2 others$", partialFailure.Reason);

        await network.SetLinkStateAsync(ShopHost, isUp: false);
        var outage = await WaitForAsync("the check is down", s => s.State == "down");
        Assert.Matches(@"\(from machine\d", outage.Reason);
        var notifications = await Wait.ForAsync("a notification is sent", ReadNotifications, m => m.Length > 0);
        Assert.Contains("shop is down: ", notifications[0], StringComparison.Ordinal);

        Assert.Contains(
            "\"node\":\"shop\",\"from\":\"up\",\"to\":\"down\"", await network.QueryAsync(Programs.Tui, "event", "list", "--json"));
        var replayed = await network.QueryAsync(Programs.Seed, "rule", "test", "service-down", "--since", "1h");
        Assert.Contains("service-down would have fired once on 1 check", replayed, StringComparison.Ordinal);
        var history = ParseJsonLines(await network.QueryAsync(Programs.Tui, "metric", "history", "shop", "--json"));
        Assert.Equal(3, history.Select(l => l.GetProperty("node").GetString()).Distinct().Count());

        await seed.KillAsync();
        var killedAt = DateTimeOffset.UtcNow;
        await network.StartSeedAsync();
        var afterRestart = await WaitForAsync("the check is still down", s => s.State == "down");
        Assert.Contains(afterRestart.OutageStartTimes, from => from < killedAt);

        await network.SetLinkStateAsync(ShopHost, isUp: true);
        await WaitForAsync("the check is up again", s => s.State == "up");
        await Wait.ForAsync(
            "the resolved notification is sent", ReadNotifications, m => m.Any(t => t.Contains("\"resolved\"", StringComparison.Ordinal)));

        // If the seed is killed before it records a delivery, it resends the notification with the same key.
        Assert.Equal(
            ["firing", "resolved"],
            ReadNotifications()
                .Select(m => JsonDocument.Parse(m).RootElement)
                .DistinctBy(m => m.GetProperty("key").GetString())
                .Select(m => m.GetProperty("kind").GetString()));

        string[] ReadNotifications() =>
            File.Exists(notificationsPath) ? [.. File.ReadAllLines(notificationsPath).Where(l => l.Length > 0)] : [];

        Task<CheckStatus> WaitForAsync(string description, Func<CheckStatus, bool> predicate, string checkName = "shop") =>
            Wait.ForAsync(
                description,
                async () => new CheckStatus((await network.RunAsync(Programs.Tui, "check", "show", checkName, "--json")).Out),
                predicate,
                () => seed.Transcript);
    }

    [FactRequires("ip own-networks")]
    public async Task Mesh_reports_agent_and_seed_latency_and_lists_unreachable_pairs_first()
    {
        await using var network = await NamespaceNetwork.CreateAsync();
        await network.AddRoutesToAsync(2);
        await network.StartSeedAsync();
        await network.JoinAsync(1);
        await network.JoinAsync(2);
        await WaitForAsync("both agents report peer and seed latency", pairs =>
            FindLatencyMs(pairs, "machine1", "machine2") is > 0 && FindLatencyMs(pairs, "machine2", "machine1") is > 0
                && pairs.Count(p => p.GetProperty("by").GetString() == "link" && GetLatencyMs(p) > 0) == 2);

        await network.BlockRouteAsync(1, targetHost: 2);
        var partitioned = await WaitForAsync(
            "the agents are partitioned",
            pairs => FindLatencyMs(pairs, "machine1", "machine2") is null && FindLatencyMs(pairs, "machine2", "machine1") is null);
        Assert.All(
            partitioned.Take(2),
            p => Assert.True(p.GetProperty("before_ms").GetDouble() > 0 && p.GetProperty("reason").GetString() is { Length: > 0 }));

        static double? GetLatencyMs(JsonElement pair) =>
            pair.GetProperty("ms") is { ValueKind: JsonValueKind.Number } ms ? ms.GetDouble() : null;

        static double? FindLatencyMs(List<JsonElement> pairs, string from, string to) =>
            pairs.Find(p => p.GetProperty("from").GetString() == from
                && p.GetProperty("to").GetString() == to) is { ValueKind: JsonValueKind.Object } pair
                ? GetLatencyMs(pair)
                : null;

        Task<List<JsonElement>> WaitForAsync(string description, Func<List<JsonElement>, bool> predicate) => Wait.ForAsync(
            description, async () => ParseJsonLines((await network.RunAsync(Programs.Tui, "node", "mesh", "--json")).Out), predicate);
    }

    private static List<JsonElement> ParseJsonLines(string output) =>
        [.. output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => JsonDocument.Parse(l).RootElement)];

    /// <summary>Parses the output of <c>check show NAME --json</c>. Empty output is treated as an empty status.</summary>
    private sealed record CheckStatus(string Json)
    {
        private readonly JsonElement _root = JsonDocument.Parse(Json.Length > 0
            ? Json
            : """{"state":"","reason":"","places":[],"outages":[]}""").RootElement;

        public string? State => _root.GetProperty("state").GetString();

        public string Reason => _root.GetProperty("reason").GetString()!;

        public IReadOnlyDictionary<string, string?> LocationResults =>
            _root
                .GetProperty("places")
                .EnumerateArray()
                .ToDictionary(p => p.GetProperty("node").GetString()!, p => p.GetProperty("says").GetString());

        public IEnumerable<DateTimeOffset> OutageStartTimes =>
            _root.GetProperty("outages").EnumerateArray().Select(o => o.GetProperty("from").GetDateTimeOffset());
    }
}
