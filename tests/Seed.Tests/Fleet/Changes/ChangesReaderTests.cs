using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.Changes;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using ClusterMonitor.Seed.Tests.History;

namespace ClusterMonitor.Seed.Tests.Fleet.Changes;

public sealed class ChangesReaderTests : ArchiveTestBase
{
    private readonly AlertsResponse _alerts = new();
    private readonly CheckInfo _check = new()
    {
        Name = "shop",
        IntervalMs = 5_000,
        Locations = { new LocationStatus { NodeId = "n1", Result = LocationResult.Passed } },
    };

    [Theory]
    [InlineData(4)]
    [InlineData(45)]
    public async Task The_journal_and_the_archive_give_the_same_result(int minutes)
    {
        var query = StoreBurstInLastMinute(minutes);
        var changes = await ReadAsync(query);
        Assert.Equal(
            ["process rsync CPU: 90%, not among the busiest before", "network receive eth0: 5.00 MB/s, usually 1.00 kB/s"],
            changes.Summary);
        Assert.Equal(minutes < 30, changes.Notes[0].StartsWith("Short history", StringComparison.Ordinal));
        Assert.EndsWith("upgrade the agent.", changes.Notes[^1], StringComparison.Ordinal);

        Assert.True(Compact(NextDayMs) > 0);
        Assert.Equal(changes, await ReadAsync(query));
        Assert.Equal(["Nothing unusual happened."], (await ReadAsync(new ChangesQuery(query) { AtMs = query.AtMs - 60_000 })).Summary);
        Assert.Equal(["Not enough data to tell what changed."], (await ReadAsync(new ChangesQuery(query) { AtMs = 0 })).Summary);
        Assert.Empty(Warnings);
    }

    [Theory]
    [InlineData("system.memory.utilization", true)]
    [InlineData("system.paging.operations", true)]
    [InlineData("system.linux.memory.oom_kills", true)]
    [InlineData("system.cpu.utilization", false)]
    public async Task A_memory_alert_names_the_largest_process_after_it_has_exited(string metric, bool isNamed)
    {
        var samples = NodeTestData.CreateSamples(1, 10).Select((s, i) =>
            s with { Processes = [i < 5 ? new(900, "report", 0, (i + 1) * (100L << 20), 1) : new(7, "db", 9, 200 << 20, 1)] });
        Harness.ConnectAgent().Tell(NodeTestData.CreateBlock(7, 1, [.. samples]), Harness.Agent.Ref);
        Harness.WaitForAck(1);

        var changes = await ReadAsync(
            new ChangesQuery { Node = "n1", AtMs = NodeTestData.T0 + 10_000, AlertSeries = new() { Metric = metric } });
        Assert.Equal(isNamed, changes.Summary[0] == "peak memory: report 500 MiB (PID 900); db 200 MiB (PID 7)");
    }

    [Fact]
    public async Task The_window_is_not_shortened_if_there_is_no_baseline()
    {
        var changes = await ReadAsync(new ChangesQuery(StoreBurstInLastMinute(1)) { AtMs = NodeTestData.T0 + 30_000 });
        Assert.Equal((0L, 600_000L), (changes.BaselineMs, changes.ToMs - changes.FromMs));
    }

    [Fact]
    public async Task Other_nodes_are_counted_within_the_scope_and_the_time_budget()
    {
        var query = StoreBurstInLastMinute(4);
        Assert.Equal(new NodeComparison { Changed = 36, Compared = 36, Total = 9_999 }, (await ReadAsync(query)).Metrics[0].OtherNodes);
        query.Scope = new ResolvedScope { Nodes = { ["n1"] = "n1", ["n2"] = "n2" } };
        Assert.Equal(new NodeComparison { Changed = 1, Compared = 1, Total = 1 }, (await ReadAsync(query)).Metrics[0].OtherNodes);
    }

    [Theory]
    [InlineData(long.MaxValue, 0)]
    [InlineData(long.MinValue, 0)]
    [InlineData(0, -1)]
    [InlineData(0, long.MaxValue)]
    public async Task An_invalid_window_is_rejected(long atMs, long windowMs)
    {
        var error = await Assert.ThrowsAsync<QueryRefusedException>(() => ReadAsync(new ChangesQuery { AtMs = atMs, WindowMs = windowMs }));
        Assert.Equal(QueryRefusal.BadRange, error.Refusal.Reason);
    }

    [Theory]
    [InlineData(60, 2)]
    [InlineData(30, 0)]
    public async Task A_notification_omits_a_burst_that_ended_within_the_last_minute(int burstSeconds, int lineCount)
    {
        var query = StoreBurstInLastMinute(45, burstSeconds);
        Assert.Equal(lineCount, (await CreateReader().ReadForNotificationAsync(query, CancellationToken.None)).Summary.Count);
        Assert.Equal(2, (await ReadAsync(query)).Summary.Count);
    }

    [Theory]
    [InlineData("/srv", true)]
    [InlineData("/var", false)]
    public async Task The_scan_of_a_past_alert_is_read_from_the_alert(string mountpoint, bool isShown)
    {
        var query = StoreBurstInLastMinute(1);
        query.AlertSeries = new MetricSelector { Metric = "system.filesystem.utilization", Attributes = { ["mountpoint"] = mountpoint } };
        _alerts.Alerts.Add(new AlertInfo
        {
            Metric = query.AlertSeries.Metric,
            Attributes = { ["mountpoint"] = "/srv" },
            FiredMs = query.AtMs,
            Evidence = new AlertEvidence { DiskUsage = { "largest: /srv/export.tar" } },
        });

        Assert.Equal(isShown, (await ReadAsync(query)).Summary.Contains("largest: /srv/export.tar"));
    }

    [Theory]
    [InlineData(4, 250)]
    [InlineData(45, 250)]
    [InlineData(45, 30)]
    public async Task The_response_time_of_a_check_is_compared_and_a_slowdown_is_dated(int minutes, int slowMs)
    {
        var slowSecond = (minutes * 60) - 85;
        StoreResponseTimes(minutes, GetResponseMs);

        var changes = await ReadAsync(new ChangesQuery { Check = "shop", AtMs = NodeTestData.T0 + (minutes * 60_000) - 1 });

        Assert.Contains("runs-on=NODE", changes.Notes[^1], StringComparison.Ordinal);
        if (slowMs == 250)
        {
            Assert.StartsWith("response time of check shop: 250", Assert.Single(changes.Summary), StringComparison.Ordinal);
            Assert.Equal(NodeTestData.T0 + (slowSecond * 1000), Assert.Single(changes.Metrics).SinceMs);
        }
        else
        {
            Assert.StartsWith("No slowdown", changes.Notes[0], StringComparison.Ordinal);
        }

        // The first request is slow because the agent is still starting.
        long GetResponseMs(int second) => second switch
        {
            0 => 600,
            _ when second >= slowSecond => slowMs,
            _ => 5 + (second % 3),
        };
    }

    [Theory]
    [InlineData(8, 0)]
    [InlineData(14, 0)]
    [InlineData(14, 300)]
    public async Task Each_slowdown_in_the_requested_window_is_listed_latest_first(int minutes, int warningMs)
    {
        _check.SlowWarningMs = warningMs;
        StoreResponseTimes(minutes, second => second switch
        {
            >= 245 and < 315 => 900,
            >= 395 and < 470 => 450,
            _ => 2,
        });
        var query = new ChangesQuery { Check = "shop", AtMs = GetTimeMs(minutes * 60) - 1, WindowMs = 3_600_000 };

        var changes = await ReadAsync(query);

        Assert.Equal(query.WindowMs, changes.ToMs - changes.FromMs);
        Assert.Equal(["response time of check shop: 450ms, usually 2ms"], changes.Summary);
        Assert.Equal(
            [(GetTimeMs(395), GetTimeMs(470)), (GetTimeMs(245), GetTimeMs(315))], changes.Metrics.Select(m => (m.SinceMs, m.UntilMs)));

        var ongoing = Assert.Single((await ReadAsync(new ChangesQuery(query) { AtMs = GetTimeMs(460), WindowMs = 60_000 })).Metrics);
        Assert.Equal((GetTimeMs(395), 0L), (ongoing.SinceMs, ongoing.UntilMs));
    }

    [Fact]
    public async Task A_response_time_above_the_threshold_of_the_check_never_becomes_usual()
    {
        _check.SlowWarningMs = 300;
        StoreResponseTimes(30, second => second < 120 ? 290 : 310);

        var changes = await ReadAsync(new ChangesQuery { Check = "shop", AtMs = GetTimeMs(30 * 60) - 1 });

        Assert.Equal(["response time of check shop: 310ms, usually 290ms"], changes.Summary);
        Assert.Equal(GetTimeMs(120), Assert.Single(changes.Metrics).SinceMs);
    }

    [Fact]
    public async Task The_results_of_the_host_are_read_if_no_agent_runs_the_check()
    {
        _check.HostNode = "n1";
        _check.Locations.Clear();
        StoreResponseTimes(4, second => second < 180 ? 2 : 450);

        var changes = await ReadAsync(new ChangesQuery { Check = "shop", AtMs = GetTimeMs(4 * 60) - 1 });

        Assert.Equal(GetTimeMs(180), Assert.Single(changes.Metrics).SinceMs);
    }

    [Fact]
    public async Task A_short_history_keeps_the_requested_window_and_notes_the_compared_part()
    {
        var changes = await ReadAsync(StoreBurstInLastMinute(4));

        Assert.Equal(600_000, changes.ToMs - changes.FromMs);
        Assert.StartsWith("Short history: only the last ", changes.Notes[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("shop", 0)]
    public async Task The_alert_of_a_check_has_no_top_consumers(string check, int expectedCount)
    {
        var samples = NodeTestData.CreateSamples(1, 10).Select(s => s with { Processes = [new(7, "db", 9, 200 << 20, 1)] });
        Harness.ConnectAgent().Tell(NodeTestData.CreateBlock(7, 1, [.. samples]), Harness.Agent.Ref);
        Harness.WaitForAck(1);
        var query = new ChangesQuery { Node = "n1", Check = check, AtMs = GetTimeMs(10) };

        Assert.Equal(expectedCount, (await CreateReader().ReadForNotificationAsync(query, CancellationToken.None)).Consumers.Count);
    }

    private static long GetTimeMs(int second) => NodeTestData.T0 + (second * 1000L);

    private void StoreResponseTimes(int minutes, Func<int, long> getResponseMs)
    {
        var metric = MetricDescriptor.Of("check.duration", "s", MetricKind.Gauge, -3, ("check", "shop"), ("phase", "all"));
        var schema = new MetricSchema([metric]);
        var aggregate = Harness.ConnectAgent();
        aggregate.Tell(schema.ToProto(), Harness.Agent.Ref);
        for (var minute = 0; minute < minutes; minute++)
        {
            Sample[] samples =
            [
                .. Enumerable.Range(minute * 60, 60)
                    .Select(second => new Sample(NodeTestData.T0 + (second * 1000), [getResponseMs(second)], [])),
            ];
            aggregate.Tell(NodeTestData.CreateBlock(7, minute + 1, samples, schema), Harness.Agent.Ref);
            Harness.WaitForAck(minute + 1);
        }
    }

    private ChangesQuery StoreBurstInLastMinute(int minutes, int burstSeconds = 60)
    {
        var aggregate = Harness.ConnectAgent();
        var received = NodeTestData.IndexOf("system.network.io", ("device", "eth0"), ("direction", "receive"));
        var burstStart = (minutes - 1) * 60;
        for (var minute = 0; minute < minutes; minute++)
        {
            var samples = Enumerable.Range(minute * 60, 60).Select(second =>
                NodeTestData.CreateSample(1).With(received, GetReceivedBytes(second)) with
                {
                    TimeMs = NodeTestData.T0 + (second * 1000),
                    Processes = [new(second, "postgres", 5000, 0, 1), new(2, IsInBurst(second) ? "rsync" : "java", 9000, 0, 1)],
                });
            aggregate.Tell(NodeTestData.CreateBlock(7, minute + 1, [.. samples]), Harness.Agent.Ref);
            Harness.WaitForAck(minute + 1);
        }

        return new ChangesQuery { Node = "n1", AtMs = NodeTestData.T0 + (minutes * 60_000) - 1 };

        bool IsInBurst(int second) => second >= burstStart && second < burstStart + burstSeconds;

        long GetReceivedBytes(int second) => (second * 1000L) + (Math.Clamp(second - burstStart, 0, burstSeconds) * 4_999_000L);
    }

    private Task<NodeChanges> ReadAsync(ChangesQuery query) => CreateReader().ReadAsync(query, CancellationToken.None);

    private ChangesReader CreateReader()
    {
        var seed = Harness.Agent.Sys.ActorOf(Props.Create(() => new FakeSeed(_alerts, _check)));
        var clock = new ManualTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(NextDayMs));
        var history = new IdenticalNodesHistory(new NodeHistory(Harness.Registry, History, Warnings.Add), clock);
        return new ChangesReader(history, seed, Harness.Registry, seed, seed, clock) { Checks = seed };
    }

    private sealed class FakeSeed : ReceiveActor
    {
        public FakeSeed(AlertsResponse alerts, CheckInfo check)
        {
            Receive<FleetNodeQuery>(query => Sender.Tell(new FleetNode { NodeId = query.NameOrId }));
            Receive<ScopeMatchQuery>(_ => Sender.Tell(new ScopeMatches(Enumerable.Range(1, 10_000).ToDictionary(i => $"n{i}", _ => ""))));
            Receive<EventsQuery>(_ => Sender.Tell(new EventsResponse()));
            Receive<ChecksPull>(_ => Sender.Tell(new ChecksFrame { Checks = { check } }));
            Receive<AlertsQuery>(_ => Sender.Tell(alerts));
        }
    }

    /// <summary>Returns the history of n1 for every node. Each batch advances the clock by 100 ms.</summary>
    private sealed class IdenticalNodesHistory(INodeHistory inner, ManualTimeProvider clock) : INodeHistory
    {
        public IAsyncEnumerable<HistoryResponse> ReadAsync(HistoryQuery query, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<IReadOnlyDictionary<string, HistoricalNodeSummary>> ReadAtAsync(
            IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public async Task<IReadOnlyDictionary<string, T>> ReadManyAsync<T>(
            IReadOnlyCollection<string> nodeIds,
            long fromMs,
            long toMs,
            Func<NodeHistoryReader, T?> read,
            CancellationToken cancellationToken = default)
            where T : class
        {
            var result = await inner.ReadManyAsync(["n1"], fromMs, toMs, read, cancellationToken);
            clock.Advance(TimeSpan.FromMilliseconds(100));
            return nodeIds.Where(_ => result.ContainsKey("n1")).ToDictionary(id => id, _ => result["n1"]);
        }
    }
}
