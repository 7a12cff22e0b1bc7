using System.Runtime.Serialization;
using ClusterMonitor.Seed.History.Archive;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Host.Backup;

internal sealed record IntegrityCheckReport(
    IReadOnlyList<string> Problems, IReadOnlyList<string> Notes, long EventCount, long SampleCount, long RowCount);

/// <summary>
/// Verifies a seed's database, including its pages, events, block checksums and columns, sequence numbers and availability history.
/// </summary>
internal sealed class DatabaseIntegrityChecker(SqliteConnection connection)
{
    private const int MaxReportedMessages = 200;

    // Limits read-ahead so that all cores are used while memory usage stays bounded.
    private static readonly int MaxPendingDecodes = 4 * Environment.ProcessorCount;

    private readonly Queue<Task<Action>> _pendingDecodes = new();

    private readonly List<string> _problems = [];
    private readonly List<string> _notes = [];
    private readonly Dictionary<(string Id, ulong Incarnation), long> _lastBlockSequences = [];
    private readonly Dictionary<string, StateChanged> _lastStateChanges = [];
    private readonly HashSet<ulong> _validSchemas = [];
    private readonly SchemaCache _schemas = new(() => SeedMemory.HeapBytes / 64);
    private string _lastPersistenceId = "";
    private long _lastSequenceNr;
    private long _eventCount;
    private long _sampleCount;
    private long _rowCount;

    /// <param name="progress">Receives the progress as a value from 0 to 1.</param>
    public IntegrityCheckReport Run(Action<double> progress)
    {
        foreach (var problem in QueryStrings("PRAGMA quick_check(20)").Where(p => p != "ok"))
        {
            AddMessage(_problems, $"database: {problem}");
        }

        progress(0.2);
        var total = Math.Max(1, QueryInt64("SELECT COUNT(*) FROM journal"));
        ForEachRow(
            "SELECT persistence_id, sequence_number, deleted, identifier, manifest, message FROM journal ORDER BY persistence_id, "
                + "sequence_number",
            row =>
            {
                CheckEvent(row);
                progress(0.2 + (0.4 * _eventCount / total));
            });
        DrainDecodes(maxRemaining: 0);
        if (QueryInt64("SELECT COUNT(*) FROM sqlite_master WHERE name = 'history_row'") > 0)
        {
            var rows = Math.Max(1, QueryInt64("SELECT COUNT(*) FROM history_row"));
            ForEachRow("SELECT hash, data FROM history_schema", CheckSchema);
            DrainDecodes(maxRemaining: 0);

            // Read in primary key order, because any other order requires an on-disk sort of all rows.
            ForEachRow("SELECT node_id, tier, start_ms, data FROM history_row ORDER BY node_id, tier, start_ms", row =>
            {
                CheckArchivedRow(row);
                progress(0.6 + (0.4 * _rowCount / rows));
            });
            DrainDecodes(maxRemaining: 0);
        }

        return new IntegrityCheckReport(_problems, _notes, _eventCount, _sampleCount, _rowCount);
    }

    private void CheckEvent(SqliteDataReader row)
    {
        var id = row.GetString(0);
        var sequenceNr = row.GetInt64(1);
        var deleted = row.GetBoolean(2);
        if (id != _lastPersistenceId)
        {
            _lastPersistenceId = id;
            _lastSequenceNr = 0;
        }

        if (!deleted)
        {
            if (_lastSequenceNr > 0 && sequenceNr != _lastSequenceNr + 1)
            {
                AddMessage(_problems, $"journal {id}: events {_lastSequenceNr + 1} to {sequenceNr - 1} are missing");
            }

            _lastSequenceNr = sequenceNr;
            _eventCount++;
            if (!row.IsDBNull(3) && row.GetInt64(3) == MonitorSerializer.SerializerIdentifier)
            {
                var manifest = row.GetString(4);
                var data = (byte[])row.GetValue(5);
                EnqueueDecode($"journal {id}, event {sequenceNr}", () =>
                {
                    var message = MonitorSerializer.ParserOf(manifest).ParseFrom(data);
                    var samples = message is BlockStored { Offered: { } block }
                        ? SampleBlock.Open(block.Block.Memory).ReadColumns().Count
                        : 0;
                    return () =>
                    {
                        _sampleCount += samples;
                        CheckMessage(id, message);
                    };
                });
            }
        }
    }

    private void CheckMessage(string id, IMessage message)
    {
        switch (message)
        {
            case BlockStored { Offered: { } offered } stored:
                var key = (id, offered.Incarnation);
                if (!stored.SealedBySeed)
                {
                    if (_lastBlockSequences.TryGetValue(key, out var last) && offered.Sequence != last + 1)
                    {
                        AddMessage(
                            _notes,
                            $"journal {id}: blocks {last + 1} to {offered.Sequence - 1} were dropped by the agent or stored out of order");
                    }

                    _lastBlockSequences[key] = offered.Sequence;
                }

                break;
            case StateChanged changed:
                if (_lastStateChanges.TryGetValue(changed.NodeId, out var previous) && previous.To != changed.From)
                {
                    AddMessage(
                        _problems,
                        $"availability history of {changed.NodeId}: transition at {changed.TimeMs} starts from {changed.From.ToName()}, "
                            + $"but the previous state was "
                            + $"{previous.To.ToName()}");
                }

                if (previous is not null && changed.TimeMs < previous.TimeMs)
                {
                    AddMessage(
                        _problems,
                        $"availability history of {changed.NodeId}: out-of-order timestamp {changed.TimeMs} after {previous.TimeMs}");
                }

                _lastStateChanges[changed.NodeId] = changed;
                break;
            case NodeForgotten forgotten:
                _lastStateChanges.Remove(forgotten.NodeId);
                break;
        }
    }

    private void CheckSchema(SqliteDataReader row)
    {
        var hash = row.GetInt64(0);
        var data = (byte[])row.GetValue(1);
        EnqueueDecode($"schema {hash:x16}", () =>
        {
            SqlHistoryStore.ParseSchema(data);
            return () => _validSchemas.Add(unchecked((ulong)hash));
        });
    }

    private void CheckArchivedRow(SqliteDataReader row)
    {
        var id = row.GetString(0);
        var tier = (ArchiveTier)row.GetInt32(1);
        var start = row.GetInt64(2);
        var data = (byte[])row.GetValue(3);
        var schemas = tier is ArchiveTier.Minutes or ArchiveTier.Hours ? LoadSchemas(data) : null;
        _rowCount++;
        EnqueueDecode(
            $"archive row for {id} ({FormatTier(tier)} tier) at "
                + $"{DateTimeOffset.FromUnixTimeMilliseconds(start).ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture)}",
            () =>
            {
                var samples = schemas is null ? ReadRawSamples(data) : ReadRollups(data, schemas);
                return () => _sampleCount += tier == ArchiveTier.RawDetail ? samples : 0;
            });
    }

    /// <summary>Loads the schemas of a rollup row on the thread that owns the connection.</summary>
    private Dictionary<ulong, MetricSchema> LoadSchemas(byte[] data)
    {
        var schemas = new Dictionary<ulong, MetricSchema>();
        try
        {
            foreach (var hash in StoredRollupRun.ParseRow(data).Select(run => run.SchemaHash).Where(_validSchemas.Contains))
            {
                if (_schemas.Find(hash) is { } cached)
                {
                    schemas[hash] = cached;
                    continue;
                }

                ForEachRow(
                    FormattableString.Invariant($"SELECT data FROM history_schema WHERE hash = {unchecked((long)hash)}"),
                    row => _schemas.Add(schemas[hash] = SqlHistoryStore.ParseSchema((byte[])row.GetValue(0))));
            }
        }
        catch (InvalidDataException)
        {
            // The malformed row is reported when it is decoded.
        }

        return schemas;
    }

    private static long ReadRollups(byte[] data, Dictionary<ulong, MetricSchema> schemas)
    {
        foreach (var run in RollupRow.Parser.ParseFrom(data).Runs)
        {
            var schema = schemas.GetValueOrDefault(run.SchemaHash)
                ?? throw new InvalidDataException($"schema {run.SchemaHash:x16} not found");
            var reader = new RollupRunReader(run, schema);
            for (var series = 0; series < reader.Layout.Count; series++)
            {
                reader.Read(series);
            }
        }

        return 0;
    }

    private long ReadRawSamples(byte[] data)
    {
        var totalSamples = 0L;
        foreach (var run in RawHour.Parser.ParseFrom(data).Runs)
        {
            var samples = run.Chunks.Sum(c => SampleBlock.Open(c.Block.Memory).ReadColumns().Count);
            totalSamples += samples;
            if (samples != run.Samples || !_validSchemas.Contains(run.SchemaHash))
            {
                throw new InvalidDataException(samples != run.Samples
                    ? $"expected {run.Samples} samples, found {samples}"
                    : $"schema {run.SchemaHash:x16} not found");
            }
        }

        return totalSamples;
    }

    private static string FormatTier(ArchiveTier tier) => tier switch
    {
        ArchiveTier.Minutes => "minutes",
        ArchiveTier.Hours => "hours",
        _ => "seconds",
    };

    /// <summary>Decodes a row on the thread pool while subsequent rows are read.</summary>
    /// <param name="decode">
    /// A function without side effects that returns an action to apply its result. The actions run in row order.
    /// </param>
    private void EnqueueDecode(string description, Func<Action> decode)
    {
        _pendingDecodes.Enqueue(Task.Run(() =>
        {
            try
            {
                return decode();
            }
            catch (Exception e) when (e is InvalidProtocolBufferException or InvalidDataException or SerializationException)
            {
                return () => AddMessage(_problems, $"{description}: {e.Message}");
            }
        }));
        DrainDecodes(maxRemaining: MaxPendingDecodes);
    }

    private void DrainDecodes(int maxRemaining)
    {
        while (_pendingDecodes.Count > maxRemaining)
        {
            _pendingDecodes.Dequeue().GetAwaiter().GetResult()();
        }
    }

    private static void AddMessage(List<string> messages, string message)
    {
        if (messages.Count < MaxReportedMessages)
        {
            messages.Add(message);
        }
    }

    private void ForEachRow(string sql, Action<SqliteDataReader> handleRow)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        try
        {
            using var reader = command.ExecuteReader();
            while (reader.Read())
            {
                handleRow(reader);
            }
        }
        catch (SqliteException e)
        {
            // Corrupt pages abort the table scan. The page check has already reported the details.
            AddMessage(_problems, $"database: {e.Message}");
        }
    }

    private IEnumerable<string> QueryStrings(string sql)
    {
        var values = new List<string>();
        ForEachRow(sql, r => values.Add(r.GetString(0)));
        return values;
    }

    private long QueryInt64(string sql)
    {
        var number = 0L;
        ForEachRow(sql, r => number = r.GetInt64(0));
        return number;
    }
}
