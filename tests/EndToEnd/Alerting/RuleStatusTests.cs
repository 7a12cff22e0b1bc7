using System.Text.Json;

namespace ClusterMonitor.EndToEnd.Alerting;

/// <summary>Tests what the commands report about the data that rules evaluate.</summary>
[Slow]
public sealed class RuleStatusTests : IAsyncLifetime
{
    private readonly MonitoredFleet _fleet = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    [Fact]
    public async Task A_metric_that_no_node_reports_is_reported_when_saving_validating_and_listing()
    {
        const string Warning = "rules.typo.metric: no node reports \"shop_erors_total\"";
        await _fleet.StartHostedSeedAsync();
        await WaitForStatusAsync("clock-skew", "ok");

        Assert.Contains(Warning, (await RunAsync("rule", "add", "typo", "metric=shop_erors_total", "above=1")).Error);
        Assert.Contains(Warning, (await RunAsync("rule", "validate")).Error);
        Assert.Matches(@"typo +enabled +no data ", (await RunAsync("rule", "list")).Out);
        Assert.Contains("is not a metric name", (await RunAsync("rule", "add", "ratio", "metric=a_b/c_d", "above=1")).Error);

        Assert.Contains(Warning, (await RunAsync("rule", "list")).Error);
        await RunAsync("rule", "add", "first", "metric=first_total", "above=1");
        await RunAsync("rule", "add", "second", "metric=second_total", "above=1");
        await RunAsync("rule", "add", "third", "metric=third_total", "above=1");
        Assert.Matches(@"^[^\n]*warning: 4 rules have warnings[^\n]*\n$", (await RunAsync("rule", "list")).Error);
        Assert.Contains(Warning, (await RunAsync("rule", "show", "typo")).Error);
    }

    [Fact]
    public async Task Imported_rules_are_reported_fire_and_keep_later_changes()
    {
        var alerts = Path.Combine(_fleet.Folder, "alerts.yml");
        await File.WriteAllTextAsync(alerts, """
            groups:
            - name: host
              rules:
              - alert: HasMemory
                expr: avg_over_time(node_memory_MemTotal_bytes[1h]) > 0
                annotations: { summary: "memory found on {{ $labels.instance }}" }
              - { alert: NoLeader, expr: etcd_server_has_leader == 0 }
              - { alert: Subquery, expr: "max_over_time(up[5m:]) == 0" }
            """);
        await _fleet.StartHostedSeedAsync();
        await WaitForStatusAsync("clock-skew", "ok");

        var dryRun = await RunAsync("import", "prometheus-rules", alerts, "--dry-run");
        var report = dryRun.Out + dryRun.Error;
        Assert.Matches(
            @"working +HasMemory\nno data +NoLeader\n +no node reports etcd_server_has_leader\n.*agent\.conf.*\nunsupported +Subquery",
            report);
        Assert.DoesNotContain("HasMemory", (await RunAsync("rule", "list")).Out);

        Assert.Contains("Created 2, updated 0", (await RunAsync("import", "prometheus-rules", alerts)).Out);
        await Wait.ForAsync("the alert", () => RunAsync("alert", "list"), list => list.Out.Contains("memory found on"));
        await Wait.ForAsync("the backtest", () => RunAsync("rule", "test", "HasMemory"), test => test.Out.Contains("fired once"));

        Assert.Equal(0, (await RunAsync("rule", "pause", "NoLeader")).ExitCode);
        Assert.Contains("Created 0, updated 0; 2 unchanged", (await RunAsync("import", "prometheus-rules", alerts)).Out);
        Assert.Matches("NoLeader +paused", (await RunAsync("rule", "list")).Out);
        Assert.Matches("config.import.*2 created; created rules/", (await RunAsync("audit", "list", "--json")).Out);

        var mixin = Path.Combine(_fleet.Folder, "mixin.yml");
        await File.WriteAllTextAsync(mixin, """
            groups:
            - name: mixin
              rules:
              - { record: "instance:load", expr: "node_load1{job='node'}" }
              - { alert: Mapped, expr: "instance:load{job='linux'} > 1" }
              - { alert: Absent, expr: "absent(up{job='api'})" }
              - { alert: Missing, expr: "go_goroutines > job:limit" }
              - { alert: Label, expr: "node_load1{cluster='a'} > 1" }
              - { alert: Samples, expr: "count_over_time(node_load1[1m]) < 4" }
            """);
        report = (await RunAsync("import", "prometheus-rules", mixin, "--job", "linux=clustermonitor", "--dry-run")).Out;
        Assert.Matches(@"inlined +instance:load\nworking +Mapped\nno data +Absent\n.*\n.*--job", report);
        Assert.Matches(@"go_goroutines: .*keep.*\n +job:limit: missing recording rule", report);
        Assert.Matches(@"no data +Label\n.*\n.*""cluster"" does not exist.*\ndiffers +Samples", report);
    }

    private Task<ProgramResult> RunAsync(params string[] args) => _fleet.RunCommandAsync(args);

    private async Task<JsonElement> WaitForStatusAsync(string rule, string state) => (await Wait.ForAsync(
        $"{rule} is {state}",
        async () => (await Wait.ForSuccessAsync(() => RunAsync("rule", "list", "--json")))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonDocument.Parse(line).RootElement)
            .Where(entry => entry.GetProperty("name").GetString() == rule && entry.TryGetProperty("status", out _))
            .Select(entry => entry.GetProperty("status"))
            .ToList(),
        statuses => statuses.Exists(status => status.GetProperty("state").GetString() == state)))[0];
}
