using System.Diagnostics;
using ClusterMonitor.Load;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Nodes.History;
using Google.Protobuf;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// Gives the nodes of a stopped seed a past: one lifelike machine is sealed into blocks, compacted hour by hour and written as the seed
/// does it, and all nodes get copies of its rows. The last day is there every second; the days before, of which only rollups are kept,
/// every ten. What came since the last full hour stands in the journals. The ledger says that everybody has been up all the time.
/// </summary>
internal sealed class PastMaker(string database)
{
    private const string Model = "model";
    private const int Metrics = 120;
    private const int PerBlock = 10;

    private static readonly ArchiveRetention Retention = new(TimeSpan.FromHours(24), TimeSpan.FromDays(30), TimeSpan.FromDays(730));

    private readonly HistoryDatabase _database = HistoryDatabase.Sqlite($"Data Source={database}");

    /// <summary>Makes it.</summary>
    /// <param name="days">So many days of hours; seconds and minutes are there of the last one.</param>
    /// <param name="lastHourOnly">Nodes get the seconds of the last full hour and no others: a large fleet fits on a disk so.</param>
    public void Run(int days, bool lastHourOnly)
    {
        var clock = Stopwatch.StartNew();
        var end = ArchiveTimes.Floor(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), ArchiveTimes.HourMs);
        var hours = days * 24;
        using var source = new LifelikeSource(1, Metrics);
        var session = new MadeSession();
        var writer = new ArchiveWriter(_database);
        for (var hour = end - (hours * ArchiveTimes.HourMs); hour < end; hour += ArchiveTimes.HourMs)
        {
            session.Take(source, hour, hour >= end - (24 * ArchiveTimes.HourMs) ? 1 : 10);
            // As it was then: of old days only rollups are left in the end.
            var then = hour + ArchiveTimes.HourMs;
            var change = new NodeCompaction(
                session, new CompactionJob(Model, long.MaxValue / 2, session.Known), Retention, Console.WriteLine).Prepare(then, then)!;
            session.Keep(change);
            writer.Write(change with { CompactedTo = 0 });
        }

        Console.WriteLine(FormattableString.Invariant($"{days} days of a node after {clock.Elapsed.TotalSeconds:0} s"));
        session.Take(source, end, step: 1, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        Copy(end - ((lastHourOnly ? 1 : 28) * ArchiveTimes.HourMs), lastHourOnly ? [] : session.Blocks);
        Backdate(days);
        Console.WriteLine(FormattableString.Invariant(
            $"the past of all nodes after {clock.Elapsed.TotalSeconds:0} s, {new FileInfo(database).Length / 1e9:0.0} GB"));
    }

    private void Copy(long fromMs, IReadOnlyList<BlockStored> hot)
    {
        using var connection = _database.Open();
        var ids = new List<string>();
        using (var command = connection.CreateCommand())
        {
            command.CommandText = "SELECT DISTINCT persistence_id FROM journal WHERE persistence_id LIKE 'node-%' ORDER BY 1";
            using var reader = command.ExecuteReader();
            while (reader.Read())
            {
                ids.Add(reader.GetString(0)["node-".Length..]);
            }
        }

        Execute(connection, "CREATE TEMP TABLE hot(nr INTEGER PRIMARY KEY, message BLOB)");
        using (var insert = connection.CreateCommand())
        {
            insert.CommandText = "INSERT INTO hot VALUES (@nr, @message)";
            var (nr, message) = (SqlHistory.Add(insert, "@nr", 0L), SqlHistory.Add(insert, "@message", 0L));
            foreach (var (i, block) in hot.Index())
            {
                (nr.Value, message.Value) = (i + 1L, block.ToByteArray());
                insert.ExecuteNonQuery();
            }
        }

        foreach (var id in ids)
        {
            Execute(connection, $"""
                INSERT INTO journal(created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid)
                SELECT last.created, FALSE, last.persistence_id, last.sequence_number + hot.nr, hot.message, 'j8', last.identifier, last.writer_uuid
                FROM hot, (SELECT * FROM journal WHERE persistence_id = 'node-{id}' ORDER BY sequence_number DESC LIMIT 1) AS last ORDER BY hot.nr
                """);
            Execute(connection, $"""
                INSERT OR IGNORE INTO history_row(node_id, tier, start_ms, samples, data) SELECT '{id}', tier, start_ms, samples, data FROM history_row WHERE node_id = '{Model}' AND (tier = 3 OR start_ms >= {fromMs});
                INSERT OR IGNORE INTO history_node_schema(node_id, hash, last_ms) SELECT '{id}', hash, last_ms FROM history_node_schema WHERE node_id = '{Model}';
                """);
        }

        new ArchiveWriter(_database).Forget(Model);
        new ArchiveWriter(_database).EmptyLog();
    }

    /// <summary>
    /// Membership has known everybody for so long: all that happened until a node was up for the last time is moved back.
    /// </summary>
    private void Backdate(int days)
    {
        var by = days * 24 * ArchiveTimes.HourMs;
        var up = new Dictionary<string, long>();
        EachTransition(
            step => up[step.NodeId] = Math.Max(
                up.GetValueOrDefault(step.NodeId), step.To == AvailabilityState.AvailabilityUp ? step.TimeMs : 0));
        EachTransition(step => step.TimeMs -= step.TimeMs <= up[step.NodeId] ? by : 0);
        Rewrite("snapshot", "snapshot", MembershipSnapshot.Parser, known => known.Nodes.ToList().ForEach(node => node.FirstSeenMs -= by));
    }

    private void EachTransition(Action<StateChanged> change)
    {
        Rewrite(
            "snapshot",
            "snapshot",
            MembershipSnapshot.Parser,
            known => known.Nodes.SelectMany(node => node.Transitions).ToList().ForEach(change));
        Rewrite("journal", "message", StateChanged.Parser, change);
    }

    private void Rewrite<T>(string table, string column, MessageParser<T> parser, Action<T> change)
        where T : IMessage<T>
    {
        using var connection = _database.Open();
        var rows = new List<(long Id, byte[] Data)>();
        using (var read = connection.CreateCommand())
        {
            read.CommandText =
                $"SELECT rowid, {column} FROM {table} WHERE persistence_id = 'membership' AND manifest = "
                    + $"'{MonitorSerializer.ManifestOf(typeof(T))}'";
            using var reader = read.ExecuteReader();
            while (reader.Read())
            {
                rows.Add((reader.GetInt64(0), (byte[])reader.GetValue(1)));
            }
        }

        foreach (var (id, data) in rows)
        {
            var message = parser.ParseFrom(data);
            change(message);
            using var write = connection.CreateCommand();
            write.CommandText = $"UPDATE {table} SET {column} = @data WHERE rowid = {id}";
            SqlHistory.Add(write, "@data", message.ToByteArray());
            write.ExecuteNonQuery();
        }
    }

    private static void Execute(System.Data.Common.DbConnection connection, string sql) => HistoryDatabase.Execute(connection, sql);

    /// <summary>An hour of blocks at a time, and the rows that were made of those before.</summary>
    private sealed class MadeSession : IHistorySession
    {
        private readonly List<BlockStored> _blocks = [];
        private readonly Dictionary<(ArchiveTier Tier, long StartMs), byte[]> _rows = [];

        public Dictionary<ulong, MetricSchema> Known { get; } = [];

        public IReadOnlyList<BlockStored> Blocks => _blocks;

        /// <summary>Measures an hour, or as much of it as has passed.</summary>
        public void Take(LifelikeSource source, long hourMs, int step, long nowMs = long.MaxValue)
        {
            _blocks.Clear();
            for (var first = hourMs; first < Math.Min(
                hourMs + ArchiveTimes.HourMs, nowMs - (PerBlock * 1000L)); first += PerBlock * step * 1000L)
            {
                var samples = new List<Sample>();
                for (var i = 0; i < PerBlock; i++)
                {
                    var collected = source.Collect();
                    Known[collected.Schema.Hash] = collected.Schema;
                    samples.Add(new Sample(first + (i * step * 1000L), collected.Values, []));
                }

                var schema = Known.Values.Single();
                _blocks.Add(new BlockStored
                {
                    ReceivedMs = samples[^1].TimeMs,
                    Offered = new BlockOffered
                    {
                        Incarnation = 1,
                        Sequence = _blocks.Count + 1,
                        Samples = samples.Count,
                        FirstMs = samples[0].TimeMs,
                        LastMs = samples[^1].TimeMs,
                        SchemaHash = schema.Hash,
                        Block = ByteString.CopyFrom(SampleBlock.Encode(schema, samples)),
                    },
                });
            }
        }

        public void Keep(ArchiveChange change)
        {
            foreach (var (tier, start, _, row) in change.Rows)
            {
                _rows[(tier, start)] = row.ToByteArray();
            }
        }

        public long CompactedTo(string nodeId) => 0;

        public IEnumerable<HotBlock> Hot(string nodeId, IReadOnlyList<SequenceRange> ranges) =>
            _blocks.Select((b, i) => new HotBlock(i + 1, StoredBlock.Of(b)));

        public IEnumerable<ArchiveRow> Rows(string nodeId, ArchiveTier tier, long fromMs, long toMs) =>
            _rows.TryGetValue((tier, fromMs), out var data) ? [new ArchiveRow(fromMs, data)] : [];

        public (long First, long Last)? Span(string nodeId, ArchiveTier tier) => null;

        public MetricSchema? Schema(ulong hash) => Known.GetValueOrDefault(hash);

        public IReadOnlyList<MetricSchema> Schemas(string nodeId) => [.. Known.Values];

        public void Dispose()
        {
        }
    }
}
