using ClusterMonitor.Seed.Nodes.History;
using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed.Tests.Nodes;

public sealed class ArchiveTests : ArchiveTestBase
{
    // An hour of the clock that NodeData's first second lies in the middle of.
    private const long T0 = NodeData.T0;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(500, 86_400_000)]
    [InlineData(700, 5_000_000)] // some of its hours
    public async Task What_was_compacted_reads_as_before_and_no_second_counts_twice(int blocks, long untilMs)
    {
        Bench.Ingest(Bench.SayHello(), blocks);
        var before = await Bench.Answers();

        Assert.True(Compact(ArchiveTimes.Floor(T0 + untilMs, ArchiveTimes.HourMs)) > 0);

        Assert.Equal(before, await Bench.Answers());
        Assert.Equal(blocks * 10, (await Bench.History(toMs: T0 + 7_200_000)).Count);
        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task A_late_block_lands_in_its_closed_hour_once()
    {
        var aggregate = Bench.SayHello();
        Bench.SendLive(aggregate, 1, count: 20);

        // The agent seemed dead: the seed seals what it saw. Then a new life of it sends an hour, and that is compacted.
        Bench.Registry.Tell(new AgentGone("n1", 7), Bench.Membership.Ref);
        await NodesBench.Eventually(async () => (await Bench.History()).Count > 0);
        Compact(Far);
        var seen = await Bench.History();

        Bench.Ingest(Bench.SayHello(), count: 6);
        var late = await Bench.History();
        Assert.Equal(60, late.Count);
        Assert.True(seen.Count is > 5 and <= 20, $"{seen.Count}");
        var before = await Bench.Answers();

        Assert.True(Compact(Far) > 0);

        Assert.Equal(late, await Bench.History());
        Assert.Equal(before, await Bench.Answers());
        Assert.Equal(60, Minutes());
    }

    [Fact]
    public void When_a_late_block_ends_an_hour_the_archived_one_behind_it_gets_its_first_rate()
    {
        // All of an hour but its last ten seconds, and the first minutes of the next.
        var aggregate = Bench.SayHello();
        Bench.Ingest(aggregate, count: 359);
        Bench.Ingest(aggregate, count: 380, first: 360, laterBy: 10);
        Compact(Far);
        Assert.Equal(59, RatesOfMinute(T0 + ArchiveTimes.HourMs));

        Bench.SendBlock(aggregate, 381, 3590);
        Bench.AwaitAck(381);
        Compact(Far);
        Assert.Equal(60, RatesOfMinute(T0 + ArchiveTimes.HourMs));
    }

    [Fact]
    public async Task A_compaction_that_was_not_written_changes_nothing_and_a_second_one_of_the_same_blocks_is_refused()
    {
        Bench.Ingest(Bench.SayHello(), count: 400);
        var before = await Bench.Answers();
        var to = await Allowed(Far);
        var change = Prepare(to, Far);
        Assert.Equal(before, await Bench.Answers());

        var writer = new ArchiveWriter(History.Database);
        writer.Write(change!);
        Assert.Equal(before, await Bench.Answers());
        Assert.Contains("another seed", Assert.Throws<InvalidDataException>(() => writer.Write(change!)).Message, StringComparison.Ordinal);
        Assert.Equal(before, await Bench.Answers());
        Assert.Null(Prepare(to, Far));

        // A seed that ends before the journal was told still has the blocks there, and reads each once.
        await Bench.Restart();
        Bench.SayHello();
        Assert.Equal(before, await Bench.Answers());

        Bench.Registry.Tell(new Compacted("n1", change!.CompactedTo, Far), ActorRefs.NoSender);
        await NodesBench.Eventually(() => Bench.Number("SELECT COUNT(*) FROM journal WHERE deleted = FALSE AND manifest = 'j8'") == 0);
        Assert.Equal(before, await Bench.Answers());
    }

    [Fact]
    public async Task An_archived_hour_with_a_flipped_byte_is_a_gap_and_nothing_else()
    {
        Bench.Ingest(Bench.SayHello(), count: 700);
        Compact(Far);
        Bench.Execute(
            "UPDATE history_row SET data = CAST(substr(data, 1, length(data) / 2) || x'FF' || substr(data, length(data) / 2 + 2) AS BLOB) "
                + "WHERE tier = 1 AND start_ms = (SELECT MIN(start_ms) FROM history_row WHERE tier = 1)");

        var query = NodeData.Query(T0, T0 + 7_200_000, 1000, NodeData.Selector("system.disk.io_time", ("device", "sda")));
        Assert.InRange((await Bench.Ask<HistoryAnswer>(query)).Series[0].TimeMs.Count, 100, 6900);
    }

    [Fact]
    public void Tiers_are_kept_as_long_as_they_should_be()
    {
        Bench.Ingest(Bench.SayHello(), count: 30);
        Compact(Far);
        Assert.Equal(1, Bench.Number("SELECT COUNT(*) FROM history_row WHERE tier = 1"));

        // Earlier releases wrote copies of blocks as tier 4.
        Bench.Execute("INSERT INTO history_row SELECT node_id, 4, start_ms, samples, data FROM history_row WHERE tier = 1");
        var writer = new ArchiveWriter(History.Database);
        writer.Write(NodeCompaction.Expire("n1", Retention, T0 + (27 * ArchiveTimes.HourMs)));
        Assert.Equal(0, Bench.Number("SELECT COUNT(*) FROM history_row WHERE tier NOT IN (2, 3)"));
        Assert.Equal(300, Minutes());

        writer.Write(NodeCompaction.Expire("n1", Retention, T0 + (32 * 24 * ArchiveTimes.HourMs)));
        Assert.Equal(0, Bench.Number("SELECT COUNT(*) FROM history_row WHERE tier = 2"));
        Assert.Equal(1, Bench.Number("SELECT COUNT(*) FROM history_row WHERE tier = 3"));

        writer.Forget("n1");
        Assert.All(["row", "schema", "node"], table => Assert.Equal(0, Bench.Number($"SELECT COUNT(*) FROM history_{table}")));
    }

    [Fact]
    public void The_archivist_and_readers_do_not_wait_for_a_node_that_has_moved_to_another_seed()
    {
        var lessThanOverdue = TimeSpan.FromSeconds(25);
        var (settings, nodes) = (new ArchiveSettings(Retention), Bench.Kit.CreateTestProbe());
        var (fleet, history, clock) = (Bench.Fleet.Ref, History, Bench.Clock);
        var archivist = Bench.Kit.Sys.ActorOf(Props.Create(() => new Compactor(settings, nodes.Ref, fleet, history, clock)));
        var instants = new NodeHistory(nodes.Ref, history, Assert.Fail);
        var local = Bench.Kit.Sys.ActorOf(Props.Create(() => new LocalNodes(archivist, instants)));
        archivist.Tell(new NodeIds(["moved", "next"]));
        local.Tell(nodes.FishForMessage<GetCompactionLimit>(w => w.NodeId == "moved", lessThanOverdue), archivist);
        nodes.FishForMessage<GetCompactionLimit>(w => w.NodeId == "next", lessThanOverdue);
        local.Tell(new GetHistoryContext("moved", 0, 1), nodes);
        nodes.FishForMessage<QueryRefused>(_ => true, lessThanOverdue);
    }

    [Fact]
    public async Task The_archivist_moves_blocks_by_itself_and_the_journal_lets_them_go()
    {
        Bench.Ingest(Bench.SayHello(), count: 500);
        var before = await Bench.Answers();
        Bench.Clock.Move(TimeSpan.FromDays(1));
        var settings = new ArchiveSettings(Retention) { Round = TimeSpan.FromMilliseconds(50) };
        var (nodes, fleet, history, clock) = (Bench.Registry, Bench.Fleet.Ref, History, Bench.Clock);
        Bench.Kit.Sys.ActorOf(Props.Create(() => new Compactor(settings, nodes, fleet, history, clock)));

        await NodesBench.Eventually(() => Bench.Number("SELECT COUNT(*) FROM journal WHERE deleted = FALSE AND manifest = 'j8'") == 0);

        Assert.Equal(before, await Bench.Answers());
        Assert.InRange(Bench.Fleet.FishForMessage<HistorySized>(_ => true, Patience).Bytes, 1, 100_000_000);
        Assert.Equal(before, await Restarted());
    }

    [Fact]
    public void A_database_of_a_newer_version_is_refused_and_left_alone()
    {
        Bench.Ingest(Bench.SayHello(), count: 1);
        History.Open().Dispose();
        Bench.Execute("UPDATE history_meta SET value = '99'");
        var other = HistoryDatabase.Sqlite($"Data Source={Bench.Database}");
        using var connection = other.Open();

        var refused = Assert.Throws<InvalidDataException>(() => other.Prepare(connection));
        Assert.Contains("version 99", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>How many rates of a counter a minute's rollup counts.</summary>
    private int RatesOfMinute(long minuteMs)
    {
        using var session = History.Open();
        var row = session
            .Rows("n1", ArchiveTier.Minutes, ArchiveTimes.Floor(minuteMs, ArchiveTimes.RowMs(ArchiveTier.Minutes)), minuteMs + 1)
            .Single();
        var reader = Assert.Single(
            RollupRow.Parser.ParseFrom(row.Data.Span).Runs.Select(r => new RollupRunReader(r, NodeData.Schema)),
            r => r.Times.Contains(minuteMs));
        return reader.Read(NodeData.Column("system.disk.io_time", ("device", "sda")))[reader.Times.IndexOf(minuteMs)].Count;
    }
}
