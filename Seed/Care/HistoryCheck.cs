using System.Runtime.Serialization;
using ClusterMonitor.Seed.Nodes.Archive;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Care;

internal sealed record CheckReport(IReadOnlyList<string> Problems, IReadOnlyList<string> Notes, long Events, long Samples, long Rows);

/// <summary>
/// Reads all of a seed's database: the pages, every event, every block's checksum and columns, the numbers' gaps, the ledger's chain.
/// </summary>
internal sealed class HistoryCheck(SqliteConnection connection)
{
    private const int MostTold = 200;

    // Rows that are read ahead of what is decoded: enough for every core, little enough for the memory.
    private static readonly int MostAhead = 4 * Environment.ProcessorCount;

    private readonly Queue<Task<Action>> _decoding = new();

    private readonly List<string> _problems = [];
    private readonly List<string> _notes = [];
    private readonly Dictionary<(string Id, ulong Incarnation), long> _blocks = [];
    private readonly Dictionary<string, StateChanged> _ledger = [];
    private readonly Dictionary<ulong, MetricSchema> _schemas = [];
    private string _lastId = "";
    private long _lastNr;
    private long _events;
    private long _samples;
    private long _rows;

    /// <param name="progress">Told how far it is, 0 to 1.</param>
    public CheckReport Run(Action<double> progress)
    {
        foreach (var problem in Strings("PRAGMA quick_check(20)").Where(p => p != "ok"))
        {
            Tell(_problems, $"database: {problem}");
        }

        progress(0.2);
        var total = Math.Max(1, Number("SELECT COUNT(*) FROM journal"));
        Each(
            "SELECT persistence_id, sequence_number, deleted, identifier, manifest, message FROM journal ORDER BY persistence_id, "
                + "sequence_number",
            row =>
            {
                Event(row);
                progress(0.2 + (0.4 * _events / total));
            });
        Finish(leave: 0);
        if (Number("SELECT COUNT(*) FROM sqlite_master WHERE name = 'history_row'") > 0)
        {
            var rows = Math.Max(1, Number("SELECT COUNT(*) FROM history_row"));
            Each("SELECT hash, data FROM history_schema", Schema);
            Finish(leave: 0);

            // In the order of the table's key: any other would sort all rows first, on the disk.
            Each("SELECT node_id, tier, start_ms, data FROM history_row ORDER BY node_id, tier, start_ms", row =>
            {
                Archived(row);
                progress(0.6 + (0.4 * _rows / rows));
            });
            Finish(leave: 0);
        }

        return new CheckReport(_problems, _notes, _events, _samples, _rows);
    }

    private void Event(SqliteDataReader row)
    {
        var id = row.GetString(0);
        var nr = row.GetInt64(1);
        var deleted = row.GetBoolean(2);
        if (id != _lastId)
        {
            _lastId = id;
            _lastNr = 0;
        }

        if (!deleted)
        {
            if (_lastNr > 0 && nr != _lastNr + 1)
            {
                Tell(_problems, $"journal of {id}: events {_lastNr + 1} to {nr - 1} are missing");
            }

            _lastNr = nr;
            _events++;
            if (!row.IsDBNull(3) && row.GetInt64(3) == MonitorSerializer.SerializerIdentifier)
            {
                var manifest = row.GetString(4);
                var data = (byte[])row.GetValue(5);
                Decode($"event {nr} of {id}", () =>
                {
                    var message = MonitorSerializer.ParserOf(manifest).ParseFrom(data);
                    var samples = message is BlockStored { Offered: { } block }
                        ? SampleBlock.Open(block.Block.Memory).ReadColumns().Count
                        : 0;
                    return () =>
                    {
                        _samples += samples;
                        Message(id, message);
                    };
                });
            }
        }
    }

    private void Message(string id, IMessage message)
    {
        switch (message)
        {
            case BlockStored { Offered: { } offered } stored:
                var key = (id, offered.Incarnation);
                if (!stored.SealedBySeed)
                {
                    if (_blocks.TryGetValue(key, out var last) && offered.Sequence != last + 1)
                    {
                        Tell(
                            _notes,
                            $"blocks {last + 1} to {offered.Sequence - 1} of {id} were given up by the agent, or are stored out of order");
                    }

                    _blocks[key] = offered.Sequence;
                }

                break;
            case StateChanged changed:
                if (_ledger.TryGetValue(changed.NodeId, out var before) && before.To != changed.From)
                {
                    Tell(
                        _problems,
                        $"ledger of {changed.NodeId}: at {changed.TimeMs} it goes on from {changed.From.Word()}, but was "
                            + $"{before.To.Word()}");
                }

                if (before is not null && changed.TimeMs < before.TimeMs)
                {
                    Tell(_problems, $"ledger of {changed.NodeId}: {changed.TimeMs} comes after {before.TimeMs}");
                }

                _ledger[changed.NodeId] = changed;
                break;
            case NodeForgotten forgotten:
                _ledger.Remove(forgotten.NodeId);
                break;
        }
    }

    private void Schema(SqliteDataReader row)
    {
        var hash = row.GetInt64(0);
        var data = (byte[])row.GetValue(1);
        Decode($"schema {hash:x16}", () =>
        {
            var schema = MetricSchema.FromProto(SchemaAnnounced.Parser.ParseFrom(data));
            return () => _schemas[unchecked((ulong)hash)] = schema;
        });
    }

    private void Archived(SqliteDataReader row)
    {
        var id = row.GetString(0);
        var tier = (ArchiveTier)row.GetInt32(1);
        var start = row.GetInt64(2);
        var data = (byte[])row.GetValue(3);
        _rows++;
        Decode(
            $"archive of {id}, {Resolution(tier)} from "
                + $"{DateTimeOffset.FromUnixTimeMilliseconds(start).ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture)}",
            () =>
            {
                var samples = tier is ArchiveTier.Minutes or ArchiveTier.Hours ? ReadRollups(data) : ReadSeconds(data);
                return () => _samples += tier == ArchiveTier.Rest ? samples : 0;
            });
    }

    private long ReadRollups(byte[] data)
    {
        foreach (var run in RollupRow.Parser.ParseFrom(data).Runs)
        {
            new RollupRunReader(
                run,
                _schemas.GetValueOrDefault(run.SchemaHash)
                    ?? throw new InvalidDataException($"its schema {run.SchemaHash:x16} is missing"))
                .ReadAll();
        }

        return 0;
    }

    private long ReadSeconds(byte[] data)
    {
        var all = 0L;
        foreach (var run in RawHour.Parser.ParseFrom(data).Runs)
        {
            var samples = run.Chunks.Sum(c => SampleBlock.Open(c.Block.Memory).ReadColumns().Count);
            all += samples;
            if (samples != run.Samples || !_schemas.ContainsKey(run.SchemaHash))
            {
                throw new InvalidDataException(samples != run.Samples
                    ? $"it has {samples} samples, not {run.Samples}"
                    : $"its schema {run.SchemaHash:x16} is missing");
            }
        }

        return all;
    }

    private static string Resolution(ArchiveTier tier) => tier switch
    {
        ArchiveTier.Minutes => "minutes",
        ArchiveTier.Hours => "hours",
        _ => "seconds",
    };

    /// <summary>Decodes a row on any core while further ones are read.</summary>
    /// <param name="decode">Changes nothing. It returns what to do with the result, which happens in the order of the rows.</param>
    private void Decode(string what, Func<Action> decode)
    {
        _decoding.Enqueue(Task.Run(() =>
        {
            try
            {
                return decode();
            }
            catch (Exception e) when (e is InvalidProtocolBufferException or InvalidDataException or SerializationException)
            {
                return () => Tell(_problems, $"{what}: {e.Message}");
            }
        }));
        Finish(leave: MostAhead);
    }

    private void Finish(int leave)
    {
        while (_decoding.Count > leave)
        {
            _decoding.Dequeue().GetAwaiter().GetResult()();
        }
    }

    private static void Tell(List<string> where, string what)
    {
        if (where.Count < MostTold)
        {
            where.Add(what);
        }
    }

    private void Each(string sql, Action<SqliteDataReader> take)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        try
        {
            using var reader = command.ExecuteReader();
            while (reader.Read())
            {
                take(reader);
            }
        }
        catch (SqliteException e)
        {
            // Damaged pages end the reading of a table; the check of pages has reported them.
            Tell(_problems, $"database: {e.Message}");
        }
    }

    private IEnumerable<string> Strings(string sql)
    {
        var found = new List<string>();
        Each(sql, r => found.Add(r.GetString(0)));
        return found;
    }

    private long Number(string sql)
    {
        var number = 0L;
        Each(sql, r => number = r.GetInt64(0));
        return number;
    }
}
