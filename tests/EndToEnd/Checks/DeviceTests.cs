using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Tests;

namespace ClusterMonitor.EndToEnd.Checks;

/// <summary>Tests a device that is backed by snmpd.</summary>
public sealed class DeviceTests
{
    private const string Name = "switch-1";
    private const string AgentConfig = """monitor.agent { metrics = [], metrics-socket = "", jobs-socket = "", helper = off }""";

    [FactRequires("snmpd snmpwalk snmpset")]
    public async Task A_device_is_a_node_that_matches_snmpwalk_survives_its_poller_and_notifies_once()
    {
        await using var device = await SnmpDevice.StartAsync();
        await using var fleet = new MonitoredFleet();
        var webPort = MonitoredFleet.GetFreePort();
        var config = await WriteFileAsync(fleet.Folder, "test.conf", $"monitor.seed.web.port = {webPort}\n{AgentConfig}");
        var notificationsPath = await WriteFileAsync(fleet.Folder, "notifications", "");
        await fleet.StartHostedSeedAsync("--no-agent", "--config", config);
        await WriteFileAsync(fleet.Data, "rules.conf", $$"""
            receivers.test { type = command, command = [/bin/sh, -c, "(cat; echo) >> {{notificationsPath}}"] }
            routes = [ { match { node = {{Name}}, rule = ["node-*", service-down, port-down] }, receivers = test } ]
            rules { port-down.for = 1s, node-unreachable.for = 1s, node-left.for = 0s, service-down.for = 0s }
            grouping { interval = 1s, gather = 0s }
            """);
        await WriteCheckAsync(fleet, device);
        var agents = ((string[])["a", "b"]).ToDictionary(name => name, name => fleet.StartAgent(name, "--config", config));
        await Wait.ForAsync("both agents reach the device", () => GetLocationsAsync(fleet), places => places.Count == 2);
        await WaitForSampleAsync(fleet);

        using var client = new HttpClient(new HttpClientHandler { UseProxy = false });
        client.DefaultRequestHeaders.Authorization = new("Bearer", (await fleet.RunSeedCommandAsync("token", "create", "test")).Trim());
        var node = await client.GetFromJsonAsync<JsonElement>($"http://127.0.0.1:{webPort}/api/v1/nodes/{Name}");
        Assert.Equal($"\"{node.GetProperty("os").GetString()}\"", await device.QueryAsync("snmpwalk", ".1.3.6.1.2.1.1.1.0"));
        Assert.Equal(await WalkAsync(SnmpDevice.UplinkInOctets), GetUplinkMetric("system.network.io", "total"));
        Assert.Equal(await WalkAsync(SnmpDevice.UplinkInErrors), GetUplinkMetric("system.network.errors", "total"));
        Assert.Equal(await WalkAsync(SnmpDevice.UplinkStatus), GetUplinkMetric("hw.network.up", "value"));

        var poller = await WaitForPollerAsync(_ => true);
        await agents[poller].KillAsync();
        await WaitForPollerAsync(name => name != poller);
        await device.QueryAsync("snmpset", SnmpDevice.UplinkStatus, "i", "2");
        await WaitForNotificationAsync("switch-1: port uplink is down");
        Assert.DoesNotContain("down", await fleet.GetStateHistoryAsync(Name));

        await device.StopAsync();
        await WaitForNotificationAsync("switch-1 is down: ");
        await WriteCheckAsync(fleet, device, "enabled = off");
        await fleet.WaitForStateAsync(Name, "left");
        var notifications = await Wait.ForAsync(
            "both alerts are resolved", ReadNotifications, all => all.Count(n => n.Contains("\"kind\":\"resolved\"")) == 2);
        Assert.Equal(4, notifications.Length);

        async Task<double> WalkAsync(string oid) => double.Parse(await device.QueryAsync("snmpwalk", oid), CultureInfo.InvariantCulture);

        double GetUplinkMetric(string name, string field) => node.GetProperty("metrics").EnumerateArray()
            .First(m => m.GetProperty("name").GetString() == name && m.GetProperty("attributes").ToString().Contains("\"uplink\""))
            .GetProperty(field).GetDouble();

        async Task<string> WaitForPollerAsync(Func<string, bool> predicate) => await Wait.ForAsync(
            "an agent polls the device",
            async () => (await GetLocationsAsync(fleet)).FirstOrDefault(p => p.Value.StartsWith("polled", StringComparison.Ordinal)).Key,
            name => name is not null && predicate(name));

        string[] ReadNotifications() => [.. File.ReadAllLines(notificationsPath).Where(line => line.Length > 0)];

        Task WaitForNotificationAsync(string text) => Wait.ForAsync(text, ReadNotifications, all => all.Any(n => n.Contains(text)));
    }

    [FactRequires("snmpd")]
    public async Task Adding_a_device_reports_what_was_found()
    {
        await using var device = await SnmpDevice.StartAsync();
        await using var fleet = new MonitoredFleet();
        var config = await WriteFileAsync(fleet.Folder, "test.conf", $"monitor.seed.web.enabled = off\n{AgentConfig}");
        await fleet.StartHostedSeedAsync("--no-agent", "--config", config);
        fleet.StartAgent("a", "--config", config);
        await fleet.WaitForStateAsync("a", "up");

        // The command polls the device only once, and the agent's first poll is slow on a busy machine.
        var output = await RunCheckAsync(
            "add", device.Address, "community=public", "every=30s", "timeout=30s", "oids.fan=1.3.6.1.99.0", "--name", Name);
        const string Expected = "(?s)no usable value for these custom OIDs: fan.*found: ports.*not found: .*battery; sources: IF-MIB";
        Assert.True(Regex.IsMatch(output, Expected), output);
        await Wait.ForAsync("the check shows its coverage", () => RunCheckAsync("show", Name), text => text.Contains("found: ports"));

        Task<string> RunCheckAsync(params string[] arguments) => Wait.ForSuccessAsync(() => fleet.RunCommandAsync(["check", .. arguments]));
    }

    [FactRequires("snmpd")]
    public Task A_standby_seed_continues_to_sample_a_device() => AssertSecondSeedTakesOverAsync(store: "");

    [FactRequires("snmpd " + PostgresSchema.EnvironmentVariableName)]
    public async Task A_seed_that_shares_the_database_continues_to_sample_a_device()
    {
        using var schema = new PostgresSchema();
        await AssertSecondSeedTakesOverAsync($"store = \"{schema.Address}\"");
    }

    private static async Task AssertSecondSeedTakesOverAsync(string store)
    {
        await using var device = await SnmpDevice.StartAsync();
        await using var fleet = new MonitoredFleet();
        const string SharedConfig = $$"""
            {{AgentConfig}}
            monitor.seed { host = "127.0.0.1", web.enabled = off }
            """;
        var first = fleet.LaunchSeed(
            "--config", await WriteFileAsync(fleet.Folder, "a.conf", $"{SharedConfig}\nmonitor.seed {{ {store} }}"));
        await fleet.GetStatusAsync();
        var port = MonitoredFleet.GetFreePort();
        var second = await fleet.JoinSeedAsync("b", $"{SharedConfig}\nmonitor.seed.port = {port}");
        await Wait.ForSuccessAsync(
            () => fleet.RunCommandAsync("check", "add", device.Address, "community=public", "every=2s", "--name", Name));
        await WaitForSampleAsync(fleet);
        await using var secondFeed = new StatusFeed(SharedProcess.Default.Start(
            Programs.Tui,
            fleet.Folder,
            [.. StatusFeed.Arguments, "--seed", $"127.0.0.1:{port}", "--data", Path.Combine(fleet.Folder, "b")]));
        await secondFeed.WaitForAsync("the second seed lists the device", HasRates, () => second.Transcript);

        await first.KillAsync();
        var killedAt = DateTimeOffset.UtcNow;
        await secondFeed.WaitForAsync(
            "the second seed samples the device",
            status => HasRates(status) && status.Find(Name)!.Value.GetProperty("last_sample").GetDateTimeOffset() > killedAt.AddSeconds(2),
            () => second.Transcript);
    }

    private static async Task<string> WriteFileAsync(string folder, string name, string text)
    {
        var path = Path.Combine(folder, name);
        await File.WriteAllTextAsync(path, text);
        return path;
    }

    private static Task<string> WriteCheckAsync(MonitoredFleet fleet, SnmpDevice device, string options = "") => WriteFileAsync(
        fleet.Data, "checks.conf", $$"""{{Name}} { snmp = "{{device.Address}}", community = public, every = 2s, {{options}} }""");

    private static bool HasRates(FleetStatus status) => status.GetState(Name) == "up"
        && status.Find(Name)!.Value.GetProperty("metrics").GetProperty("rx_bytes_per_s").ValueKind == JsonValueKind.Number;

    private static Task<FleetStatus> WaitForSampleAsync(MonitoredFleet fleet) => fleet.WaitForAsync("the device has rates", HasRates);

    /// <summary>Returns the result text of each location at which the check succeeds.</summary>
    private static async Task<Dictionary<string, string>> GetLocationsAsync(MonitoredFleet fleet) =>
        JsonDocument.Parse(await Wait.ForSuccessAsync(() => fleet.QueryAsync("check", "show", Name, "--json"))).RootElement
            .GetProperty("places").EnumerateArray()
            .Where(place => place.GetProperty("says").GetString() == "good")
            .ToDictionary(place => place.GetProperty("node").GetString()!, place => place.GetProperty("reason").GetString() ?? "");
}
