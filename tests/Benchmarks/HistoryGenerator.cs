using System.Diagnostics;
using ClusterMonitor.Load;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage;
using Google.Protobuf;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// Generates history for the nodes of a stopped seed. Samples of one realistic node are encoded and compacted hour by hour with the
/// production code, and the resulting rows are copied to every node. The last day is sampled every second; earlier days, which are retained
/// only as rollups, are sampled every ten seconds. Samples since the last full hour are written to the journals, and the availability
/// history shows every node as up for the whole period.
/// </summary>
internal sealed class HistoryGenerator(string database)
{
    private const string TemplateNodeId = "model";
    private const int MetricCount = 120;
    private const int SamplesPerBlock = 10;

    private static readonly ArchiveRetention Retention = new(TimeSpan.FromHours(24), TimeSpan.FromDays(30), TimeSpan.FromDays(730));

    private readonly HistoryDatabase _database = HistoryDatabase.CreateSqlite($"Data Source={database}");

    /// <param name="days">The number of days of hourly rollups. Second and minute resolution is available for the last day only.</param>
    public void Run(int days)
    {
        var stopwatch = Stopwatch.StartNew();
        var end = ArchiveIntervals.Floor(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), ArchiveIntervals.HourMs);
        var hours = days * 24;
        using var source = new SyntheticSampleSource(1, MetricCount);
        var session = new InMemoryHistorySession();
        var writer = new ArchiveWriter(_database);
        for (var hour = end - (hours * ArchiveIntervals.HourMs); hour < end; hour += ArchiveIntervals.HourMs)
        {
            session.GenerateHour(source, hour, hour >= end - (24 * ArchiveIntervals.HourMs) ? 1 : 10);
            // Compact as of the end of the simulated hour. Retention eventually leaves only rollups for older days.
            var hourEndMs = hour + ArchiveIntervals.HourMs;
            var job = new CompactionJob(TemplateNodeId, long.MaxValue / 2, SchemaLog.Create(session.SchemasByHash.Values));
            var change = new NodeCompactor(session, job, Retention, Console.WriteLine).CreateChange(hourEndMs, hourEndMs, hourEndMs)!;
            session.Apply(change);
            writer.Write(change with { CompactedToSequenceNr = 0 });
        }

        Console.WriteLine(
            FormattableString.Invariant($"Generated a {days}-day history for one node in {stopwatch.Elapsed.TotalSeconds:0} s"));
        session.GenerateHour(source, end, stepSeconds: 1, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        CopyToAllNodes(end - (28 * ArchiveIntervals.HourMs), session.Blocks);
        Backdate(days);
        Console.WriteLine(FormattableString.Invariant(
            $"Generated history for all nodes in {stopwatch.Elapsed.TotalSeconds:0} s, {new FileInfo(database).Length / 1e9:0.0} GB"));
    }

    private void CopyToAllNodes(long fromMs, IReadOnlyList<BlockStored> hotBlocks)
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
            var (nr, message) = (SqlHistoryStore.AddParameter(insert, "@nr", 0L), SqlHistoryStore.AddParameter(insert, "@message", 0L));
            foreach (var (i, block) in hotBlocks.Index())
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
                INSERT OR IGNORE INTO history_row(node_id, tier, start_ms, samples, data) SELECT '{id}', tier, start_ms, samples, data FROM history_row WHERE node_id = '{TemplateNodeId}' AND (tier = 3 OR start_ms >= {fromMs});
                INSERT OR IGNORE INTO history_schema_ref SELECT '{id}', tier, hash, from_ms, to_ms, names_hash FROM history_schema_ref WHERE node_id = '{TemplateNodeId}';
                """);
        }

        new ArchiveWriter(_database).DeleteNode(TemplateNodeId);
        new ArchiveWriter(_database).TruncateWal();
    }

    /// <summary>
    /// Moves each node's first-seen time, and all of its transitions through the most recent transition to up, back by the specified number
    /// of days.
    /// </summary>
    private void Backdate(int days)
    {
        var offsetMs = days * 24 * ArchiveIntervals.HourMs;
        var lastUpMs = new Dictionary<string, long>();
        UpdateTransitions(
            transition => lastUpMs[transition.NodeId] = Math.Max(
                lastUpMs.GetValueOrDefault(transition.NodeId), transition.To == AvailabilityState.AvailabilityUp ? transition.TimeMs : 0));
        UpdateTransitions(transition => transition.TimeMs -= transition.TimeMs <= lastUpMs[transition.NodeId] ? offsetMs : 0);
        UpdateMessages("snapshot", "snapshot", MembershipSnapshot.Parser, snapshot =>
        {
            foreach (var node in snapshot.Nodes)
            {
                node.FirstSeenMs -= offsetMs;
            }
        });
    }

    private void UpdateTransitions(Action<StateChanged> update)
    {
        UpdateMessages(
            "snapshot",
            "snapshot",
            MembershipSnapshot.Parser,
            snapshot =>
            {
                foreach (var transition in snapshot.Nodes.SelectMany(node => node.Transitions))
                {
                    update(transition);
                }
            });
        UpdateMessages("journal", "message", StateChanged.Parser, update);
    }

    private void UpdateMessages<T>(string table, string column, MessageParser<T> parser, Action<T> update)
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
            update(message);
            using var write = connection.CreateCommand();
            write.CommandText = $"UPDATE {table} SET {column} = @data WHERE rowid = {id}";
            SqlHistoryStore.AddParameter(write, "@data", message.ToByteArray());
            write.ExecuteNonQuery();
        }
    }

    private static void Execute(System.Data.Common.DbConnection connection, string sql) => HistoryDatabase.Execute(connection, sql);

    /// <summary>Holds the blocks of the current hour and the archive rows produced from earlier hours.</summary>
    private sealed class InMemoryHistorySession : IHistorySession
    {
        private readonly List<BlockStored> _blocks = [];
        private readonly Dictionary<(ArchiveTier Tier, long StartMs), byte[]> _rows = [];

        public Dictionary<ulong, MetricSchema> SchemasByHash { get; } = [];

        public IReadOnlyList<BlockStored> Blocks => _blocks;

        /// <summary>Generates the blocks for one hour, stopping early at <paramref name="nowMs"/>.</summary>
        public void GenerateHour(SyntheticSampleSource source, long hourMs, int stepSeconds, long nowMs = long.MaxValue)
        {
            _blocks.Clear();
            for (var blockStartMs = hourMs; blockStartMs < Math.Min(
                hourMs + ArchiveIntervals.HourMs, nowMs - (SamplesPerBlock * 1000L)); blockStartMs += SamplesPerBlock * stepSeconds * 1000L)
            {
                var samples = new List<Sample>();
                for (var i = 0; i < SamplesPerBlock; i++)
                {
                    var collected = source.Collect();
                    SchemasByHash[collected.Schema.Hash] = collected.Schema;
                    samples.Add(new Sample(blockStartMs + (i * stepSeconds * 1000L), collected.Values, []));
                }

                var schema = SchemasByHash.Values.Single();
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

        public void Apply(ArchiveChange change)
        {
            foreach (var (tier, start, _, row) in change.Rows)
            {
                _rows[(tier, start)] = row.ToByteArray();
            }
        }

        public long GetCompactedSequenceNr(string nodeId) => 0;

        public IEnumerable<JournalBlock> ReadBlocks(string nodeId, IReadOnlyList<SequenceRange> ranges) =>
            _blocks.Select((b, i) => new JournalBlock(i + 1, StoredBlock.Of(b)));

        public IEnumerable<ArchiveRow> ReadRows(string nodeId, ArchiveTier tier, long fromMs, long toMs) =>
            _rows.TryGetValue((tier, fromMs), out var data) ? [new ArchiveRow(fromMs, data)] : [];

        public (long First, long Last)? GetTimeRange(string nodeId, ArchiveTier tier) => null;

        public MetricSchema? FindSchema(ulong hash, bool addToCache = true) => SchemasByHash.GetValueOrDefault(hash);

        public IReadOnlyList<ulong> GetSchemaHashes(string nodeId, long fromMs, long toMs) => [.. SchemasByHash.Keys];

        public void Dispose()
        {
        }
    }
}
