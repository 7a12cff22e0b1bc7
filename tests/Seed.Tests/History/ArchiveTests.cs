using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.History;

public sealed class ArchiveTests : ArchiveTestBase
{
    private const long T0 = NodeTestData.T0;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(500, 86_400_000)]
    [InlineData(700, 5_000_000)] // Compacts only some hours.
    public async Task Compaction_preserves_query_results_without_duplicates(int blocks, long untilMs)
    {
        Harness.Ingest(Harness.ConnectAgent(), blocks);
        var before = await Harness.QueryAllTiersAsync();

        Assert.True(Compact(ArchiveIntervals.Floor(T0 + untilMs, ArchiveIntervals.HourMs)) > 0);

        Assert.Equal(before, await Harness.QueryAllTiersAsync());
        Assert.Equal(blocks * 10, (await Harness.GetHistoryAsync(toMs: T0 + 7_200_000)).Count);
        Assert.Empty(Warnings);
    }

    [Slow]
    [Theory]
    [InlineData(1, 1)]
    [InlineData(7, 7)]
    [InlineData(60, 7)]
    [InlineData(7, 60)]
    public async Task Compaction_in_windows_preserves_query_results(int windowMinutes, int laterWindowMinutes)
    {
        // The blocks span the window boundaries, and a late block fills a gap in an archived hour.
        var aggregate = Harness.ConnectAgent();
        Harness.Ingest(aggregate, last: 41, offsetSeconds: 5);
        Harness.Ingest(aggregate, last: 500, first: 42, offsetSeconds: 15);
        await AssertCompactsAsync(windowMinutes, 5_000);

        Harness.SendBlock(aggregate, 501, 415);
        Harness.WaitForAck(501);
        await AssertCompactsAsync(laterWindowMinutes, 5_010);

        async Task AssertCompactsAsync(int minutes, int sampleCount)
        {
            var before = await Harness.QueryAllTiersAsync();
            MaxDecodedValues = minutes * 60 * NodeTestData.Schema.Count;
            Compact(NextDayMs);

            Assert.Equal(before, await Harness.QueryAllTiersAsync());
            Assert.Equal(sampleCount, CountMinuteRollupSamples());
            using var session = History.Open();
            var row = RawHour.Parser.ParseFrom(session.ReadRows("n1", ArchiveTier.RawDetail, T0, T0 + 1).First().Data.Span);
            Assert.Equal(Math.Ceiling(60.0 / minutes), row.Runs.Count);
            Assert.Empty(Warnings);
        }
    }

    [Fact]
    public async Task Merges_a_late_block_into_a_compacted_hour_without_duplicates()
    {
        var aggregate = Harness.ConnectAgent();
        Harness.SendLiveSamples(aggregate, 1, count: 20);

        // The agent is reported as gone, so the seed seals and compacts the live samples. The agent then reconnects and sends its own
        // blocks for the same hour.
        Harness.Registry.Tell(new AgentTerminated("n1", 7), Harness.Membership.Ref);
        await NodeRegistryHarness.WaitUntilAsync(async () => (await Harness.GetHistoryAsync()).Count > 0);
        Compact(NextDayMs);
        var sealedPoints = await Harness.GetHistoryAsync();

        Harness.Ingest(Harness.ConnectAgent(), last: 6);
        var allPoints = await Harness.GetHistoryAsync();
        Assert.Equal(60, allPoints.Count);
        Assert.True(sealedPoints.Count is > 5 and <= 20, $"{sealedPoints.Count}");
        var before = await Harness.QueryAllTiersAsync();

        Assert.True(Compact(NextDayMs) > 0);

        Assert.Equal(allPoints, await Harness.GetHistoryAsync());
        Assert.Equal(before, await Harness.QueryAllTiersAsync());
        Assert.Equal(60, CountMinuteRollupSamples());
    }

    [Fact]
    public void Late_block_at_the_end_of_an_hour_adds_the_first_rate_of_the_next_hour()
    {
        // Ingest the first hour except for its last ten seconds, and the first minutes of the next hour.
        var aggregate = Harness.ConnectAgent();
        Harness.Ingest(aggregate, last: 359);
        Harness.Ingest(aggregate, last: 380, first: 360, offsetSeconds: 10);
        Compact(NextDayMs);
        Assert.Equal(59, CountRatesInMinute(T0 + ArchiveIntervals.HourMs));

        Harness.SendBlock(aggregate, 381, 3590);
        Harness.WaitForAck(381);
        Compact(NextDayMs);
        Assert.Equal(60, CountRatesInMinute(T0 + ArchiveIntervals.HourMs));
    }

    [Fact]
    public async Task Uncommitted_compaction_has_no_effect_and_a_duplicate_commit_is_rejected()
    {
        Harness.Ingest(Harness.ConnectAgent(), last: 400);
        var before = await Harness.QueryAllTiersAsync();
        var toSequenceNr = await WaitForCompactionLimitAsync(NextDayMs);
        var change = PrepareCompaction(toSequenceNr, NextDayMs);
        Assert.Equal(before, await Harness.QueryAllTiersAsync());

        var writer = new ArchiveWriter(History.Database);
        writer.Write(change!);
        Assert.Equal(before, await Harness.QueryAllTiersAsync());
        Assert.Contains("another seed", Assert.Throws<InvalidDataException>(() => writer.Write(change!)).Message, StringComparison.Ordinal);
        Assert.Equal(before, await Harness.QueryAllTiersAsync());
        Assert.Null(PrepareCompaction(toSequenceNr, NextDayMs));

        // If the seed stops before the journal is truncated, blocks exist in both the journal and the archive but must be read only once.
        await Harness.RestartAsync();
        Harness.ConnectAgent();
        Assert.Equal(before, await Harness.QueryAllTiersAsync());

        Harness.Registry.Tell(new CompactionCompleted("n1", change!.CompactedToSequenceNr, NextDayMs), ActorRefs.NoSender);
        await NodeRegistryHarness.WaitUntilAsync(
            () => Harness.QueryScalar("SELECT COUNT(*) FROM journal WHERE deleted = FALSE AND manifest = 'j8'") == 0);
        Assert.Equal(before, await Harness.QueryAllTiersAsync());
    }

    [Fact]
    public async Task Corrupt_archived_hour_causes_only_a_gap()
    {
        Harness.Ingest(Harness.ConnectAgent(), last: 700);
        Compact(NextDayMs);
        Harness.Execute(
            "UPDATE history_row SET data = CAST(substr(data, 1, length(data) / 2) || x'FF' || substr(data, length(data) / 2 + 2) AS BLOB) "
                + "WHERE tier = 1 AND start_ms = (SELECT MIN(start_ms) FROM history_row WHERE tier = 1)");

        var query = NodeTestData.CreateQuery(
            T0, T0 + 7_200_000, 1000, NodeTestData.CreateSelector("system.disk.io_time", ("device", "sda")));
        Assert.InRange((await Harness.AskAsync<HistoryResponse>(query)).Series[0].TimeMs.Count, 100, 6900);
    }

    [Fact]
    public void Expires_each_tier_after_its_retention_period()
    {
        Harness.Ingest(Harness.ConnectAgent(), last: 30);
        Compact(NextDayMs);
        Assert.Equal(1, Harness.QueryScalar("SELECT COUNT(*) FROM history_row WHERE tier = 1"));

        // Earlier releases wrote copies of blocks as tier 4.
        Harness.Execute("INSERT INTO history_row SELECT node_id, 4, start_ms, samples, data FROM history_row WHERE tier = 1");
        var writer = new ArchiveWriter(History.Database);
        writer.Write(NodeCompactor.CreateExpirationChange("n1", Retention, T0 + (27 * ArchiveIntervals.HourMs)));
        Assert.Equal(0, Harness.QueryScalar("SELECT COUNT(*) FROM history_row WHERE tier NOT IN (2, 3)"));
        Assert.Equal(300, CountMinuteRollupSamples());

        writer.Write(NodeCompactor.CreateExpirationChange("n1", Retention, T0 + (32 * 24 * ArchiveIntervals.HourMs)));
        Assert.Equal(0, Harness.QueryScalar("SELECT COUNT(*) FROM history_row WHERE tier = 2"));
        Assert.Equal(1, Harness.QueryScalar("SELECT COUNT(*) FROM history_row WHERE tier = 3"));

        writer.DeleteNode("n1");
        Assert.All(["row", "schema", "node"], table => Assert.Equal(0, Harness.QueryScalar($"SELECT COUNT(*) FROM history_{table}")));
    }

    [Fact]
    public void Compactor_and_readers_do_not_wait_for_a_node_that_moved_to_another_seed()
    {
        var shortTimeout = TimeSpan.FromSeconds(25);
        var (settings, nodes) = (new ArchiveSettings(() => Retention), Harness.Kit.CreateTestProbe());
        var (fleet, history, clock) = (Harness.Fleet.Ref, History, Harness.Clock);
        var compactor = Harness.Kit.Sys.ActorOf(
            Props.Create(() => new Compactor(settings, nodes.Ref, fleet, history, new ClockMonitor(clock), Harness.Problems)));
        var nodeHistory = new NodeHistory(nodes.Ref, history, Assert.Fail);
        var local = Harness.Kit.Sys.ActorOf(Props.Create(() => new LocalNodeRegistry(compactor, nodeHistory)));
        compactor.Tell(new NodeIdsResponse(["moved", "next"]));
        local.Tell(nodes.FishForMessage<GetCompactionLimit>(w => w.NodeId == "moved", shortTimeout), compactor);
        nodes.FishForMessage<GetCompactionLimit>(w => w.NodeId == "next", shortTimeout);
        local.Tell(new GetHistoryContext("moved", 0, 1), nodes);
        nodes.FishForMessage<QueryRefused>(_ => true, shortTimeout);
    }

    [Fact]
    public void A_failing_node_does_not_delay_the_others_and_is_reported_until_it_succeeds()
    {
        var calls = 0;
        var settings = new ArchiveSettings(() => ++calls == 2 ? throw new InvalidOperationException("injected") : Retention);
        var (nodes, history, clock, problems) = (Harness.Kit.CreateTestProbe(), History, Harness.Clock, Harness.Problems);
        var compactor = Harness.Kit.Sys.ActorOf(
            Props.Create(() => new Compactor(settings, nodes.Ref, ActorRefs.Nobody, history, new ClockMonitor(clock), problems)));

        // The size report reads the retention first, so the second call belongs to the first node.
        compactor.Tell(new NodeIdsResponse(["bad", "good"]));
        Answer("bad");
        Assert.Equal("bad", nodes.FishForMessage<NodeHistoryFailed>(_ => true).NodeId);
        Answer("good");
        nodes.FishForMessage<CompactionCompleted>(completed => completed.NodeId == "good");
        Assert.Contains("failed for 1 node", problems.GetWarning(), StringComparison.Ordinal);

        compactor.Tell(new CompactionRequested("bad"));
        Answer("bad");
        nodes.FishForMessage<CompactionCompleted>(completed => completed.NodeId == "bad");
        Assert.Empty(problems.GetAll());

        void Answer(string nodeId)
        {
            nodes.FishForMessage<GetCompactionLimit>(request => request.NodeId == nodeId);
            compactor.Tell(new CompactionLimit(nodeId, 1, SchemaLog.Create([])));
        }
    }

    [Fact]
    public async Task A_node_that_is_not_compacted_for_two_hours_raises_a_problem()
    {
        var settings = new ArchiveSettings(() => Retention) { PollInterval = TimeSpan.FromMilliseconds(20) };
        var (nodes, history, clock, problems) = (Harness.Kit.CreateTestProbe(), History, Harness.Clock, Harness.Problems);
        var compactor = Harness.Kit.Sys.ActorOf(
            Props.Create(() => new Compactor(settings, nodes.Ref, ActorRefs.Nobody, history, new ClockMonitor(clock), problems)));
        compactor.Tell(new NodeIdsResponse(["slow"]));
        nodes.FishForMessage<GetCompactionLimit>(_ => true);

        clock.Advance(CompactionProgress.MaxLag);
        await NodeRegistryHarness.WaitUntilAsync(() => problems.GetAll() is [{ Kind.IsGeneral: true, Source: "compaction lag" }]);

        compactor.Tell(new CompactionLimit("slow", 0, SchemaLog.Create([])));
        await NodeRegistryHarness.WaitUntilAsync(() => problems.GetAll().Count == 0);
    }

    [Fact]
    public void A_running_pass_is_extended_to_all_nodes_when_a_window_ends()
    {
        var settings = new ArchiveSettings(() => Retention);
        var (nodes, history, clock, problems) = (Harness.Kit.CreateTestProbe(), History, Harness.Clock, Harness.Problems);
        var compactor = Harness.Kit.Sys.ActorOf(
            Props.Create(() => new Compactor(settings, nodes.Ref, ActorRefs.Nobody, history, new ClockMonitor(clock), problems)));
        compactor.Tell(new NodeIdsResponse(["first", "second"]));
        nodes.FishForMessage<GetCompactionLimit>(request => request.NodeId == "first");
        compactor.Tell(new CompactionLimit("first", 0, SchemaLog.Create([])));
        var earlier = nodes.FishForMessage<GetCompactionLimit>(request => request.NodeId == "second");

        clock.Advance(settings.CompactionInterval);
        compactor.Tell(new NodeIdsResponse(["first", "second"]));
        compactor.Tell(new CompactionLimit("second", 0, SchemaLog.Create([])));

        var next = nodes.FishForMessage<GetCompactionLimit>(_ => true);
        Assert.Equal(("first", earlier.BoundaryMs + ArchiveIntervals.HourMs), (next.NodeId, next.BoundaryMs));
    }

    [Fact]
    public void A_late_pass_prepares_the_next_node_while_it_compacts_one()
    {
        var settings = new ArchiveSettings(() => Retention);
        var (nodes, history, clock, problems) = (Harness.Kit.CreateTestProbe(), History, Harness.Clock, Harness.Problems);
        var compactor = Harness.Kit.Sys.ActorOf(
            Props.Create(() => new Compactor(settings, nodes.Ref, ActorRefs.Nobody, history, new ClockMonitor(clock), problems)));
        compactor.Tell(new NodeIdsResponse(["first", "second", "third"]));
        nodes.FishForMessage<GetCompactionLimit>(request => request.NodeId == "first");

        clock.Advance(settings.CompactionInterval);
        compactor.Tell(new CompactionLimit("first", 0, SchemaLog.Create([])));

        Assert.Equal("third", nodes.FishForMessage<PrepareCompaction>(_ => true).NodeId);
    }

    [Fact]
    public async Task A_prepared_node_saves_a_snapshot_before_its_limit_is_requested()
    {
        const string CountCurrentSnapshots = "SELECT COUNT(*) FROM snapshot s WHERE persistence_id = 'node-n1' "
            + "AND sequence_number = (SELECT MAX(sequence_number) FROM journal WHERE persistence_id = s.persistence_id)";
        Harness.Ingest(Harness.ConnectAgent(), last: 3);
        Assert.Equal(0, Harness.QueryScalar(CountCurrentSnapshots));

        Harness.Registry.Tell(new PrepareCompaction("n1", NextDayMs));

        await NodeRegistryHarness.WaitUntilAsync(() => Harness.QueryScalar(CountCurrentSnapshots) == 1);
    }

    [Fact]
    public async Task A_node_whose_snapshots_fail_does_not_count_as_compacted()
    {
        var settings = new ArchiveSettings(() => Retention) { PollInterval = TimeSpan.FromMilliseconds(20) };
        var (nodes, history, clock, problems) = (Harness.Kit.CreateTestProbe(), History, Harness.Clock, Harness.Problems);
        var compactor = Harness.Kit.Sys.ActorOf(
            Props.Create(() => new Compactor(settings, nodes.Ref, ActorRefs.Nobody, history, new ClockMonitor(clock), problems)));
        compactor.Tell(new NodeIdsResponse(["failing"]));
        nodes.FishForMessage<GetCompactionLimit>(_ => true);

        clock.Advance(CompactionProgress.MaxLag / 2);
        compactor.Tell(new CompactionLimit("failing", 1, SchemaLog.Create([])) { IsPartial = true });
        Assert.Equal(long.MinValue, nodes.FishForMessage<CompactionCompleted>(_ => true).BoundaryMs);

        clock.Advance(CompactionProgress.MaxLag / 2);
        await NodeRegistryHarness.WaitUntilAsync(() => problems.GetAll() is [{ Source: "compaction lag" }]);
    }

    [Fact]
    public async Task Compactor_archives_blocks_periodically_and_truncates_the_journal()
    {
        Harness.Ingest(Harness.ConnectAgent(), last: 500);
        var before = await Harness.QueryAllTiersAsync();
        Harness.Clock.Advance(TimeSpan.FromDays(1));
        var settings = new ArchiveSettings(() => Retention) { PollInterval = TimeSpan.FromMilliseconds(50) };
        var (nodes, fleet, history, clock) = (Harness.Registry, Harness.Fleet.Ref, History, Harness.Clock);
        Harness.Kit.Sys.ActorOf(
            Props.Create(() => new Compactor(settings, nodes, fleet, history, new ClockMonitor(clock), Harness.Problems)));

        await NodeRegistryHarness.WaitUntilAsync(
            () => Harness.QueryScalar("SELECT COUNT(*) FROM journal WHERE deleted = FALSE AND manifest = 'j8'") == 0);

        Assert.Equal(before, await Harness.QueryAllTiersAsync());
        Assert.InRange(Harness.Fleet.FishForMessage<HistorySizeReport>(_ => true, WaitTimeout).Bytes, 1, 100_000_000);
        Assert.Equal(before, await RestartAndQueryAsync());
    }

    [Fact]
    public void Rejects_a_database_with_a_newer_schema_version()
    {
        Harness.Ingest(Harness.ConnectAgent(), last: 1);
        History.Open().Dispose();
        Harness.Execute("UPDATE history_meta SET value = '99'");
        var other = HistoryDatabase.CreateSqlite($"Data Source={Harness.DatabasePath}");
        using var connection = other.Open();

        var error = Assert.Throws<InvalidDataException>(() => other.EnsureArchiveSchema(connection));
        Assert.Contains("version 99", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Returns the number of counter rates in the rollup for the given minute.</summary>
    private int CountRatesInMinute(long minuteMs)
    {
        using var session = History.Open();
        var row = session
            .ReadRows(
                "n1",
                ArchiveTier.Minutes,
                ArchiveIntervals.Floor(minuteMs, ArchiveIntervals.GetRowDurationMs(ArchiveTier.Minutes)),
                minuteMs + 1)
            .Single();
        var reader = Assert.Single(
            RollupRow.Parser.ParseFrom(row.Data.Span).Runs.Select(r => new RollupRunReader(r, NodeTestData.Schema)),
            r => r.Times.Contains(minuteMs));
        return reader.Read(NodeTestData.IndexOf("system.disk.io_time", ("device", "sda")))[reader.Times.IndexOf(minuteMs)].Count;
    }
}
