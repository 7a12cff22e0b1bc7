using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Fleet.Changes;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.Fleet.Changes;

public sealed class NotificationChangesTests
{
    private static readonly NodeChanges Found = new() { Node = "web-1", Summary = { "process <b>\r\nx CPU: 98%" } };

    private readonly ManualTimeProvider _clock = new(NotificationTestData.Timestamp);
    private readonly TaskCompletionSource<NodeChanges> _result = new();
    private readonly TaskCompletionSource<IReadOnlyList<string>> _scan = new();
    private readonly ConcurrentQueue<AlertEvidence> _evidence = new();
    private readonly ConcurrentQueue<ChangesQuery> _queries = new();
    private readonly ConcurrentQueue<string> _warnings = new();
    private readonly AlertChangesCache _cache;

    public NotificationChangesTests() => _cache = new AlertChangesCache(
        (query, _) =>
        {
            _queries.Enqueue(query);
            return _result.Task;
        },
        _ => _scan.Task,
        _clock,
        _warnings.Enqueue);

    [Fact]
    public async Task An_alert_storm_starts_a_bounded_number_of_reads_and_never_waits()
    {
        var alerts = Enumerable.Range(0, 10_000).Select(CreateAlert).ToList();
        _cache.Prefetch(alerts, _evidence.Enqueue);
        Assert.Null(await _cache.FindAsync(alerts));

        _result.SetResult(Found);
        await WaitForAsync(AlertChangesCache.MaxPendingReads - 1);
        for (var i = AlertChangesCache.MaxPendingReads; i < AlertChangesCache.MaxReadsPerMinute; i++)
        {
            _cache.Prefetch([alerts[i]], _evidence.Enqueue);
            await WaitForAsync(i);
        }

        _cache.Prefetch([alerts[100]], _evidence.Enqueue);
        _clock.Advance(TimeSpan.FromMinutes(1));
        _cache.Prefetch([alerts[101]], _evidence.Enqueue);
        await WaitForAsync(101);
        Assert.Equal(AlertChangesCache.MaxReadsPerMinute + 1, _queries.Count);
        Assert.All(_queries, query => Assert.Equal(25 * 60_000, query.WindowMs));
    }

    [Fact]
    public async Task A_memory_alert_waits_for_its_changes_until_the_timeout()
    {
        AlertInfo[] alerts = [new(CreateAlert(1)) { Metric = "system.memory.utilization" }];
        _cache.Prefetch(alerts, _evidence.Enqueue);
        var timedOut = _cache.FindAsync(alerts);
        _clock.Advance(AlertChangesCache.ConsumersTimeout);
        Assert.Null(await timedOut);

        var waiting = _cache.FindAsync(alerts);
        _result.SetResult(Found);
        Assert.Equal(Found, await waiting);
    }

    [Fact]
    public async Task An_alert_that_follows_a_mark_waits_for_its_changes_even_if_its_check_has_no_host()
    {
        var cache = new AlertChangesCache((_, _) => _result.Task, _ => _scan.Task, _clock, _warnings.Enqueue) { HasMarks = (_, _) => true };
        AlertInfo[] alerts = [new(CreateAlert(1)) { NodeId = "service:shop" }];
        cache.Prefetch(alerts, _evidence.Enqueue);
        var waiting = cache.FindAsync(alerts);
        _result.SetResult(Found);
        Assert.Equal(Found, await waiting);
    }

    [Fact]
    public async Task A_failed_read_is_logged_and_does_not_block_the_next()
    {
        _result.SetException(new IOException("disk error"));
        _cache.Prefetch([CreateAlert(1), CreateAlert(2)], _evidence.Enqueue);
        await NodeRegistryHarness.WaitUntilAsync(() => _warnings.Count == 2);
        Assert.Null(await _cache.FindAsync([CreateAlert(1)]));
    }

    [Fact]
    public void Changes_are_plain_text_in_every_format_and_never_displace_alerts()
    {
        var plain = NotificationTestData.Create();
        var notification = plain with { Changes = Found };
        Assert.Matches("What changed on web-1:\n  process <b>.*98%\n", NotificationTextFormatter.FormatBody(notification, 10));
        Assert.Contains("process &lt;b&gt;", NotificationHtmlRenderer.Render(notification, 10), StringComparison.Ordinal);
        Assert.Matches("• process &lt;b&gt;.*98%\n", ChatMessageFormatter.Format(notification, 2000, SlackTextEscaper.Escape));
        Assert.Equal(ChatMessageFormatter.Format(plain, 140), ChatMessageFormatter.Format(notification, 140));
        using var json = JsonDocument.Parse(NotificationJsonSerializer.Serialize(notification));
        Assert.Equal(Found.Summary[0], json.RootElement.GetProperty("changes").GetProperty("summary")[0].GetString());
    }

    [Fact]
    public async Task A_reminder_states_the_time_of_its_changes()
    {
        _result.SetResult(new NodeChanges(Found) { ToMs = NotificationTestData.Timestamp.AddHours(-4).ToUnixTimeMilliseconds() });
        _cache.Prefetch([CreateAlert(1)], _evidence.Enqueue);
        await WaitForAsync(1);

        var reminder = NotificationTestData.Create() with { Changes = await _cache.FindAsync([CreateAlert(1)]) };

        Assert.Equal("What changed on web-1 before 2026-11-21 16:15:00 UTC:", NotificationTextFormatter.FormatChanges(reminder)[0]);
    }

    [Fact]
    public async Task Evidence_has_the_lines_of_the_notification_and_later_the_complete_scan()
    {
        string[] lines = ["no result yet", "most writes: backup", "job backup failed " + new string('x', 1_000)];
        _result.SetResult(new NodeChanges { Summary = { lines }, Consumers = { lines[..2] }, DiskUsage = { lines[0] } });
        _cache.Prefetch([CreateAlert(1)], _evidence.Enqueue);
        await NodeRegistryHarness.WaitUntilAsync(() => _evidence.Count == 1);
        _scan.SetResult(["largest: /srv/export.tar"]);
        await NodeRegistryHarness.WaitUntilAsync(() => _evidence.Count == 2);

        var common = new AlertEvidence { AlertId = "a1", Consumers = { lines[1] }, Changes = { lines[2][..400] } };
        Assert.Equal([new(common) { DiskUsage = { lines[0] } }, new(common) { DiskUsage = { "largest: /srv/export.tar" } }], _evidence);
    }

    private static AlertInfo CreateAlert(int number) => new() { Id = $"a{number}", NodeId = $"n{number}", FiredMs = 15 * 60_000 };

    private Task WaitForAsync(int number) =>
        NodeRegistryHarness.WaitUntilAsync(() => _cache.FindAsync([CreateAlert(number)]) is { IsCompleted: true, Result: not null });
}
