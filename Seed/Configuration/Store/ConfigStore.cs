using System.Data.Common;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Configuration.Store;

/// <summary>
/// Stores the configuration that users create at run time and caches it as a <see cref="ConfigSnapshot"/>. Several processes can use the
/// same database: each change gets the next sequence number under a write lock, and readers fetch only the rows that they have not seen.
/// </summary>
internal sealed class ConfigStore(ControlDatabase database, TimeProvider time) : IConfigSource
{
    private readonly Lock _lock = new();
    private volatile ConfigSnapshot _current = ConfigSnapshot.Empty;
    private long _sequence;

    public ConfigSnapshot Current => _current;

    /// <summary>Reads the changes that other processes have made. Blocks the calling thread.</summary>
    /// <exception cref="DatabaseUnavailableError">The database cannot be read.</exception>
    public ConfigSnapshot Refresh()
    {
        lock (_lock)
        {
            return database.Read(ReadChanges);
        }
    }

    /// <summary>Applies changes atomically. Blocks the calling thread.</summary>
    /// <param name="getChanges">
    /// Receives the latest snapshot while no other writer can change it, and returns the changes. If it throws, nothing is stored.
    /// </param>
    /// <returns>The snapshot that includes the changes.</returns>
    /// <exception cref="DatabaseUnavailableError">The database cannot be written.</exception>
    public ConfigSnapshot Update(string author, Func<ConfigSnapshot, IEnumerable<ConfigChange>> getChanges)
    {
        lock (_lock)
        {
            var (snapshot, sequence) = database.Write(connection =>
            {
                var updated = ReadChanges(connection);
                var lastSequence = _sequence;
                var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
                foreach (var change in getChanges(updated))
                {
                    var entry = updated.CreateEntry(change, author, nowMs);
                    Write(connection, entry, ++lastSequence);
                    updated = updated.With(entry);
                }

                return (updated, lastSequence);
            });
            _sequence = sequence;
            return _current = snapshot;
        }
    }

    private static void Write(DbConnection connection, ConfigEntry entry, long sequence)
    {
        using var command = ControlDatabase.CreateCommand(
            connection,
            """
            INSERT INTO config_entry(kind, name, sequence, revision, author, updated_ms, deleted, body, expires_ms)
            VALUES (@p0, @p1, @p2, @p3, @p4, @p5, @p6, @p7, @p8)
            ON CONFLICT (kind, name) DO UPDATE SET
              sequence = @p2, revision = @p3, author = @p4, updated_ms = @p5, deleted = @p6, body = @p7, expires_ms = @p8
            """,
            entry.Kind,
            entry.Name,
            sequence,
            entry.Revision,
            entry.Author,
            entry.UpdatedMs,
            entry.Body is null,
            entry.Body ?? "",
            entry.ExpiresMs);
        command.ExecuteNonQuery();
    }

    private ConfigSnapshot ReadChanges(DbConnection connection)
    {
        using var command = ControlDatabase.CreateCommand(
            connection,
            "SELECT kind, name, revision, author, updated_ms, deleted, body, expires_ms, sequence FROM config_entry "
                + "WHERE sequence > @p0 ORDER BY sequence",
            _sequence);
        using var reader = command.ExecuteReader();
        var snapshot = _current;
        var sequence = _sequence;
        while (reader.Read())
        {
            snapshot = snapshot.With(new ConfigEntry(
                reader.GetString(0),
                reader.GetString(1),
                reader.GetInt64(2),
                reader.GetString(3),
                reader.GetInt64(4),
                reader.GetBoolean(5) ? null : reader.GetString(6),
                reader.GetInt64(7)));
            sequence = reader.GetInt64(8);
        }

        _sequence = sequence;
        return _current = snapshot;
    }
}
