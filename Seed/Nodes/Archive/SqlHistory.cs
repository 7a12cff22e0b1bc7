using System.Buffers;
using System.Collections.Concurrent;
using System.Data;
using System.Data.Common;
using ClusterMonitor.Seed.Nodes.History;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>Journal and archive in a database with Akka.Persistence.Sql's default layout, and the archive's own tables.</summary>
/// <param name="database">The database and its dialect.</param>
/// <param name="warn">Called for rows that can't be read, from any thread.</param>
internal sealed class SqlHistory(HistoryDatabase database, Action<string> warn) : INodeJournal
{
    /// <summary>Sessions that wait for the next one who reads; more are closed.</summary>
    private const int MostIdle = 4;

    private readonly ConcurrentDictionary<ulong, MetricSchema> _schemas = [];

    // A question is some seven statements, which take as long to prepare as to run.
    private readonly ConcurrentStack<Session> _idle = [];

    public HistoryDatabase Database => database;

    private void Warn(string text) => warn(text);

    /// <inheritdoc/>
    public IHistorySession Open()
    {
        while (_idle.TryPop(out var idle))
        {
            if (idle.TryBegin())
            {
                return idle;
            }
        }

        var connection = database.Open();
        try
        {
            var session = new Session(this, connection, database.Prepare(connection));
            session.Begin();
            return session;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    public static DbParameter Add(DbCommand command, string name, object value)
    {
        var parameter = command.CreateParameter();
        parameter.ParameterName = name;
        parameter.Value = value;
        command.Parameters.Add(parameter);
        return parameter;
    }

    private static long Number(DbDataReader reader, int column) =>
        reader is SqliteDataReader { Handle: { } statement }
            ? SQLitePCL.raw.sqlite3_column_int64(statement, column)
            : reader.GetInt64(column);

    public static string BlockManifest { get; } = MonitorSerializer.ManifestOf(typeof(BlockStored));

    /// <summary>A row that was damaged is a gap and a line in the log; the others are read.</summary>
    private StoredBlock? Parse(string persistenceId, long sequenceNr, ReadOnlyMemory<byte> message)
    {
        try
        {
            return StoredBlock.Parse(message);
        }
        catch (InvalidDataException e)
        {
            warn($"event {sequenceNr} of {persistenceId} is damaged and left out: {e.Message}");
            return null;
        }
    }

    /// <summary>A connection, and the statements that were prepared on it. It serves one reader after the other.</summary>
    private sealed class Session(SqlHistory owner, DbConnection connection, bool hasArchive) : IHistorySession
    {
        private readonly Dictionary<string, DbCommand> _commands = [];
        private readonly RowBuffer[] _rows = [.. Enum.GetValues<ArchiveTier>().Select(_ => new RowBuffer())];
        private readonly RowBuffer _block = new();

        /// <summary>Begins to read all as it is now.</summary>
        /// <exception cref="DbException">It can't be read now.</exception>
        public void Begin() => Command(owner.Database.BeginReading).ExecuteNonQuery();

        /// <summary>Starts a session on a used connection; false if that is broken.</summary>
        public bool TryBegin()
        {
            var works = TryTell(owner.Database.BeginReading);
            if (!works)
            {
                Close();
            }

            return works;
        }

        public long CompactedTo(string nodeId)
        {
            if (!hasArchive)
            {
                return 0;
            }

            return Command("SELECT compacted_to FROM history_node WHERE node_id = @id", ("@id", nodeId)).ExecuteScalar() is long to
                ? to
                : 0;
        }

        public IEnumerable<HotBlock> Hot(string nodeId, IReadOnlyList<SequenceRange> ranges)
        {
            var compacted = ranges.Count > 0 ? CompactedTo(nodeId) : 0;
            var persistenceId = HistoryContext.PersistenceIdOf(nodeId);
            foreach (var range in ranges.Where(r => r.To > compacted))
            {
                using var reader = Command(
                    "SELECT sequence_number, message FROM journal WHERE persistence_id = @id AND sequence_number BETWEEN @from AND @to AND "
                        + "deleted = FALSE AND identifier = @serializer AND manifest = @manifest ORDER BY sequence_number",
                    ("@id", persistenceId), ("@from", Math.Max(range.From, compacted + 1)), ("@to", range.To),
                    ("@serializer", MonitorSerializer.SerializerIdentifier), ("@manifest", BlockManifest))
                    .ExecuteReader(CommandBehavior.SequentialAccess);
                while (reader.Read())
                {
                    var sequenceNr = Number(reader, 0);
                    if (owner.Parse(persistenceId, sequenceNr, _block.Keep(reader, 1)) is { } stored)
                    {
                        yield return new HotBlock(sequenceNr, stored);
                    }
                }
            }
        }

        public IEnumerable<ArchiveRow> Rows(string nodeId, ArchiveTier tier, long fromMs, long toMs)
        {
            if (!hasArchive)
            {
                yield break;
            }

            using var reader = Command(
                "SELECT start_ms, data FROM history_row WHERE node_id = @id AND tier = @tier AND start_ms >= @from AND start_ms < @to "
                    + "ORDER BY start_ms",
                ("@id", nodeId), ("@tier", (int)tier), ("@from", fromMs), ("@to", toMs)).ExecuteReader(CommandBehavior.SequentialAccess);
            while (reader.Read())
            {
                yield return new ArchiveRow(Number(reader, 0), _rows[(int)tier].Keep(reader, 1));
            }
        }

        public IHistorySession Fetch(IReadOnlyList<HistoryContext> nodes, long fromMs, long toMs)
        {
            if (owner.Database.IsSqlite || !hasArchive)
            {
                return this;
            }

            var fetched = new FetchedSession(this, fromMs, toMs);
            fetched.Fetch(nodes, (sql, values) => Command(sql, values).ExecuteReader(), owner.Parse);
            return fetched;
        }

        public (long First, long Last)? Span(string nodeId, ArchiveTier tier)
        {
            if (!hasArchive)
            {
                return null;
            }

            // Two look-ups; MIN and MAX together would scan.
            using var reader = Command(
                "SELECT (SELECT MIN(start_ms) FROM history_row WHERE node_id = @id AND tier = @tier), (SELECT MAX(start_ms) FROM "
                    + "history_row WHERE node_id = @id AND tier = @tier)",
                ("@id", nodeId), ("@tier", (int)tier)).ExecuteReader();
            return reader.Read() && !reader.IsDBNull(0) ? (reader.GetInt64(0), reader.GetInt64(1)) : null;
        }

        public MetricSchema? Schema(ulong hash)
        {
            if (!hasArchive || owner._schemas.TryGetValue(hash, out _))
            {
                return owner._schemas.GetValueOrDefault(hash);
            }

            try
            {
                return Command("SELECT data FROM history_schema WHERE hash = @hash", ("@hash", unchecked((long)hash)))
                    .ExecuteScalar() is byte[] data
                    ? owner._schemas.GetOrAdd(hash, MetricSchema.FromProto(SchemaAnnounced.Parser.ParseFrom(data)))
                    : null;
            }
            catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException)
            {
                owner.Warn(
                    $"the columns {hash:x16} are damaged: what has them can't be read until the next hour is archived, which mends them: "
                        + $"{e.Message}");
                return null;
            }
        }

        public IReadOnlyList<MetricSchema> Schemas(string nodeId)
        {
            if (!hasArchive)
            {
                return [];
            }

            var hashes = new List<ulong>();
            using (var reader = Command("SELECT hash FROM history_node_schema WHERE node_id = @id ORDER BY last_ms DESC", ("@id", nodeId))
                .ExecuteReader())
            {
                while (reader.Read())
                {
                    hashes.Add(unchecked((ulong)reader.GetInt64(0)));
                }
            }

            return [.. hashes.Select(Schema).OfType<MetricSchema>()];
        }

        /// <summary>Hands the connection to the next reader, unless there is no archive yet: that one checks again.</summary>
        public void Dispose()
        {
            Array.ForEach(_rows, row => row.Dispose());
            _block.Dispose();
            if (TryTell("ROLLBACK") && hasArchive && owner._idle.Count < MostIdle)
            {
                owner._idle.Push(this);
            }
            else
            {
                Close();
            }
        }

        /// <summary>
        /// False if the connection is lost, for example to a restarted server: a lasting fault shows at the next attempt.
        /// </summary>
        private bool TryTell(string statement)
        {
            if (connection.State != ConnectionState.Open)
            {
                return false;
            }

            try
            {
                Command(statement).ExecuteNonQuery();
                return true;
            }
            catch (DbException)
            {
                return false;
            }
        }

        private void Close()
        {
            foreach (var command in _commands.Values)
            {
                command.Dispose();
            }

            connection.Dispose();
        }

        /// <summary>A statement with these values, prepared when it is first used here.</summary>
        private DbCommand Command(string sql, params ReadOnlySpan<(string Name, object Value)> values)
        {
            if (!_commands.TryGetValue(sql, out var command))
            {
                command = connection.CreateCommand();
                command.CommandText = sql;
                foreach (var (name, value) in values)
                {
                    Add(command, name, value);
                }

                _commands.Add(sql, command);
                command.Prepare();
                return command;
            }

            for (var i = 0; i < values.Length; i++)
            {
                command.Parameters[i].Value = values[i].Value;
            }

            return command;
        }
    }

    /// <summary>Holds one row after the other: they are up to 100 KB, and an hour or an instant needs hundreds.</summary>
    private sealed class RowBuffer : IDisposable
    {
        private byte[] _bytes = [];

        /// <summary>Copies a column's bytes to where the last ones were.</summary>
        public ReadOnlyMemory<byte> Keep(DbDataReader reader, int column)
        {
            if (reader is SqliteDataReader { Handle: { } statement })
            {
                var row = SQLitePCL.raw.sqlite3_column_blob(statement, column);
                var copy = Room(row.Length);
                row.CopyTo(copy.Span);
                return copy;
            }

            using var stream = reader.GetStream(column);
            var read = Room((int)stream.Length);
            stream.ReadExactly(read.Span);
            return read;
        }

        // Once only, however often this is called: the next to rent it would share it.
        public void Dispose() => ArrayPool<byte>.Shared.Return(Interlocked.Exchange(ref _bytes, []));

        private Memory<byte> Room(int length)
        {
            if (_bytes.Length < length)
            {
                ArrayPool<byte>.Shared.Return(_bytes);
                _bytes = ArrayPool<byte>.Shared.Rent(length);
            }

            return _bytes.AsMemory(0, length);
        }
    }
}
