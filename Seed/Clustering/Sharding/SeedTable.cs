using System.Data.Common;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>A seed as registered in the shared database.</summary>
/// <param name="Address">The HOST:PORT at which the seed is reachable.</param>
/// <param name="Uid">The UID of the seed's actor system, which changes on every restart.</param>
internal sealed record StoredSeed(string Name, string Address, int Uid)
{
    public static StoredSeed FromMember(string name, UniqueAddress member) =>
        new(name, new HostPort(member.Address.Host!, member.Address.Port!.Value).ToString(), member.Uid);
}

/// <param name="Seeds">The live seeds in registration order.</param>
/// <param name="SilentSeeds">The registered seeds without a recent heartbeat, which have crashed or cannot reach the database.</param>
/// <param name="IsDrained">Whether an operator has requested that the calling seed be drained.</param>
internal sealed record LiveSeeds(IReadOnlyList<StoredSeed> Seeds, IReadOnlyList<StoredSeed> SilentSeeds, bool IsDrained);

/// <summary>
/// Stores the membership of the seeds that share a PostgreSQL database. Seeds discover each other through a heartbeat written every second.
/// A lease determines which seeds survive a network partition.
/// </summary>
internal sealed class SeedTable(HistoryDatabase database)
{
    /// <summary>A seed is considered alive if its last heartbeat is less than 4 seconds old.</summary>
    private const string IsAliveCondition = "heard > clock_timestamp() - interval '4 seconds'";

    /// <summary>
    /// Terminates transactions abandoned by unresponsive seeds. PostgreSQL can take hours to detect a client that lost power or
    /// connectivity, and holds the client's locks until then. The built-in timeouts cannot be used because they are session settings, which
    /// PgBouncer does not forward.
    /// </summary>
    private const string TerminateAbandonedTransactionsSql = """
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity
        WHERE wait_event = 'ClientRead' AND xact_start IS NOT NULL AND state_change < clock_timestamp() - interval '3 seconds'
          AND datname = current_database() AND usename = current_user AND application_name = current_setting('application_name')
        """;

    private const string IsBlockingCondition =
        "pid IN (SELECT unnest(pg_blocking_pids(pid)) FROM pg_stat_activity WHERE wait_event_type = 'Lock')";

    private const string LocksSeedTableCondition = "pid IN (SELECT pid FROM pg_locks WHERE relation = to_regclass('seed_member'))";

    /// <summary>Creates the tables if needed and registers the seed as the newest member.</summary>
    /// <param name="serial">The serial number of the seed's certificate.</param>
    /// <exception cref="UserError">The certificate has been revoked.</exception>
    public void Register(StoredSeed seed, string serial = "") => RunInTransaction(connection =>
    {
        HistoryDatabase.Execute(connection, $"{TerminateAbandonedTransactionsSql} AND {LocksSeedTableCondition}");

        // Without the lock, two seeds starting concurrently could both see an empty table and form separate clusters.
        HistoryDatabase.Execute(connection, "SELECT pg_advisory_xact_lock(4056)");
        HistoryDatabase.Execute(
            connection,
            """
            CREATE TABLE IF NOT EXISTS seed_member(
              address VARCHAR(255) NOT NULL PRIMARY KEY, name VARCHAR(255) NOT NULL, uid INTEGER NOT NULL, number BIGSERIAL,
              heard TIMESTAMPTZ NOT NULL, removed BOOLEAN NOT NULL DEFAULT FALSE);
            CREATE TABLE IF NOT EXISTS seed_lease(name VARCHAR(255) NOT NULL PRIMARY KEY, owner VARCHAR(255) NOT NULL);
            CREATE TABLE IF NOT EXISTS seed_revoked(serial VARCHAR(255) NOT NULL PRIMARY KEY, name VARCHAR(255) NOT NULL);
            """);

        AddColumn(connection, "drained", "BOOLEAN NOT NULL DEFAULT FALSE");
        AddColumn(connection, "history_version", "INTEGER NOT NULL DEFAULT 1");
        using var revokedQuery = CreateCommand(connection, "SELECT 1 FROM seed_revoked WHERE serial = @serial", seed);
        AddParameter(revokedQuery, "serial", serial);
        if (revokedQuery.ExecuteScalar() is not null)
        {
            throw new UserError(
                $"the certificate of seed {seed.Name} has been revoked; to use this host as a seed again, "
                    + "run `clustermonitor seed join` with a new token and an empty data directory")
            {
                ExitCode = ExitCodes.Usage,
            };
        }

        HistoryDatabase.Execute(connection, SqlDocumentStore<IVersionedDocument>.CreateTableSql);
        ExecuteNonQuery(
            connection, "DELETE FROM seed_member WHERE address = @address OR heard < clock_timestamp() - interval '1 day'", seed);
        ExecuteNonQuery(
            connection,
            "INSERT INTO seed_member(address, name, uid, heard, history_version) "
                + $"VALUES (@address, @name, @uid, clock_timestamp(), {HistoryDatabase.SchemaVersion})",
            seed);
        return true;
    });

    /// <summary>Records a heartbeat for this seed.</summary>
    /// <returns>The live seeds, or null if this seed has been removed from the cluster.</returns>
    public LiveSeeds? RecordHeartbeat(StoredSeed self) => RunInTransaction(connection =>
    {
        HistoryDatabase.Execute(connection, $"{TerminateAbandonedTransactionsSql} AND {IsBlockingCondition}");
        using var heartbeatCommand = CreateCommand(
            connection,
            "UPDATE seed_member SET heard = clock_timestamp() WHERE address = @address AND NOT removed RETURNING drained",
            self);
        if (heartbeatCommand.ExecuteScalar() is not bool isDrained)
        {
            return null;
        }

        using var command = connection.CreateCommand();
        command.CommandText = $"SELECT name, address, uid, {IsAliveCondition} FROM seed_member WHERE NOT removed ORDER BY number";
        using var reader = command.ExecuteReader();
        var seeds = new List<StoredSeed>();
        var silentSeeds = new List<StoredSeed>();
        while (reader.Read())
        {
            var list = reader.GetBoolean(3) ? seeds : silentSeeds;
            list.Add(new StoredSeed(reader.GetString(0), reader.GetString(1), reader.GetInt32(2)));
        }

        return new LiveSeeds(seeds, silentSeeds, isDrained);
    });

    /// <summary>
    /// Records a revoked certificate and marks its seed as removed, so that the seed cannot acquire the lease or register again.
    /// </summary>
    public void Revoke(string name, string serial) => RunInTransaction(connection =>
    {
        HistoryDatabase.Execute(connection, "SELECT pg_advisory_xact_lock(4056)");
        var seed = new StoredSeed(name, "", 0);
        using var insert = CreateCommand(
            connection, "INSERT INTO seed_revoked(serial, name) VALUES (@serial, @name) ON CONFLICT DO NOTHING", seed);
        AddParameter(insert, "serial", serial);

        // Remove the seed only on the first call, because a seed may later rejoin under the same name with a new certificate.
        return insert.ExecuteNonQuery() > 0
            && ExecuteNonQuery(connection, "UPDATE seed_member SET removed = TRUE WHERE name = @name", seed) > 0;
    });

    /// <summary>Requests that a seed hand over its nodes to the other seeds.</summary>
    /// <exception cref="UserError">The seed is not running or is the only running seed.</exception>
    public void Drain(string name) => RunInTransaction(connection =>
    {
        var seed = new StoredSeed(name, "", 0);
        using var namesCommand = CreateCommand(
            connection,
            $"SELECT string_agg(name, ', ' ORDER BY name) FROM seed_member WHERE {IsAliveCondition} AND NOT removed AND name <> @name",
            seed);
        var others = namesCommand.ExecuteScalar() as string;
        var isRunning = ExecuteNonQuery(
            connection, $"UPDATE seed_member SET drained = TRUE WHERE name = @name AND {IsAliveCondition} AND NOT removed", seed) > 0;
        if (!isRunning)
        {
            throw new UserError($"seed {name} is not running with this database; running seeds: {others ?? "none"}");
        }

        if (others is null)
        {
            throw new UserError($"cannot drain {name}: it is the only running seed; start another seed first");
        }

        return true;
    });

    public bool IsSeedActive(string name) => RunInTransaction(connection =>
    {
        using var command = CreateCommand(
            connection,
            $"SELECT COUNT(*) FROM seed_member WHERE name = @name AND {IsAliveCondition} AND NOT removed",
            new StoredSeed(name, "", 0));
        return (long)command.ExecuteScalar()! > 0;
    });

    /// <summary>Returns whether this process of a seed still writes heartbeats, and can therefore compete for the lease.</summary>
    public bool IsAlive(StoredSeed seed) => RunInTransaction(connection =>
    {
        using var command = CreateCommand(
            connection,
            $"SELECT COUNT(*) FROM seed_member WHERE address = @address AND uid = @uid AND {IsAliveCondition} AND NOT removed",
            seed);
        return (long)command.ExecuteScalar()! > 0;
    });

    /// <summary>Returns true if any live seed is registered in this database.</summary>
    public bool IsInUse() => RunInTransaction(connection =>
        HistoryDatabase.QueryInt64(connection, "SELECT COUNT(to_regclass('seed_member'))") > 0
        && HistoryDatabase.QueryInt64(connection, $"SELECT COUNT(*) FROM seed_member WHERE {IsAliveCondition} AND NOT removed") > 0);

    /// <summary>Removes this seed on shutdown so that the other seeds do not wait for its heartbeat to expire.</summary>
    public void Unregister(StoredSeed self) =>
        RunInTransaction(connection => ExecuteNonQuery(connection, "DELETE FROM seed_member WHERE address = @address", self));

    /// <summary>
    /// Attempts to acquire the lease for this side of a partition. On success, the unreachable seeds are permanently marked as removed. A
    /// paused seed detects its removal when it resumes.
    /// </summary>
    /// <param name="unreachableSeeds">The seeds that are unreachable from this side.</param>
    /// <param name="cancellationToken">Prevents the commit, because a seed that has given up must not remove the others later.</param>
    public bool TryAcquireLease(
        string leaseName, StoredSeed self, IEnumerable<StoredSeed> unreachableSeeds, CancellationToken cancellationToken = default) =>
        RunInTransaction(connection =>
        {
            HistoryDatabase.Execute(connection, "SELECT pg_advisory_xact_lock(4056)");
            var isAcquired = ExecuteNonQuery(
                connection,
                $"""
                INSERT INTO seed_lease(name, owner) SELECT @lease, @address FROM seed_member WHERE address = @address AND NOT removed
                ON CONFLICT (name) DO UPDATE SET owner = @address WHERE seed_lease.owner = @address
                  OR NOT EXISTS (SELECT FROM seed_member m WHERE m.address = seed_lease.owner AND NOT m.removed AND m.{IsAliveCondition})
                """,
                self,
                leaseName) > 0;
            if (isAcquired)
            {
                foreach (var other in unreachableSeeds)
                {
                    ExecuteNonQuery(connection, "UPDATE seed_member SET removed = TRUE WHERE address = @address AND uid = @uid", other);
                }
            }

            cancellationToken.ThrowIfCancellationRequested();
            return isAcquired;
        });

    /// <returns>True if the seed held the lease.</returns>
    public bool ReleaseLease(string leaseName, StoredSeed self) => RunInTransaction(
        connection => ExecuteNonQuery(connection, "DELETE FROM seed_lease WHERE name = @lease AND owner = @address", self, leaseName) > 0);

    private static void AddColumn(DbConnection connection, string name, string definition)
    {
        // Check whether the column exists first. Even with IF NOT EXISTS, ALTER TABLE waits for a running pg_dump and blocks all other
        // seeds in the meantime.
        var existsSql = $"SELECT COUNT(*) FROM pg_attribute WHERE attrelid = 'seed_member'::regclass AND attname = '{name}'";
        if (HistoryDatabase.QueryInt64(connection, existsSql) == 0)
        {
            HistoryDatabase.Execute(connection, $"ALTER TABLE seed_member ADD COLUMN {name} {definition}");
        }
    }

    private T RunInTransaction<T>(Func<DbConnection, T> action)
    {
        using var connection = database.Open();
        using var transaction = connection.BeginTransaction();
        var result = action(connection);
        transaction.Commit();
        return result;
    }

    private static int ExecuteNonQuery(DbConnection connection, string sql, StoredSeed seed, string leaseName = "")
    {
        using var command = CreateCommand(connection, sql, seed, leaseName);
        return command.ExecuteNonQuery();
    }

    private static DbCommand CreateCommand(DbConnection connection, string sql, StoredSeed seed, string leaseName = "")
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        AddParameter(command, "address", seed.Address);
        AddParameter(command, "uid", seed.Uid);
        AddParameter(command, "name", seed.Name);
        AddParameter(command, "lease", leaseName);
        return command;
    }

    private static void AddParameter(DbCommand command, string name, object value)
    {
        var parameter = command.CreateParameter();
        parameter.ParameterName = name;
        parameter.Value = value;
        command.Parameters.Add(parameter);
    }
}
