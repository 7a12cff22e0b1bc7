using System.Data.Common;
using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>A seed of a database, as the others find it.</summary>
/// <param name="Address">HOST:PORT by which it is reached.</param>
/// <param name="Uid">Akka's number of its actor system: the next process at this address has another one.</param>
internal sealed record StoredSeed(string Name, string Address, int Uid)
{
    public static StoredSeed Of(string name, UniqueAddress member) =>
        new(name, new HostPort(member.Address.Host!, member.Address.Port!.Value).ToString(), member.Uid);
}

/// <param name="Seeds">In the order in which they came.</param>
/// <param name="IsDrained">An operator asked the reader to hand over to the others.</param>
internal sealed record LiveSeeds(IReadOnlyList<StoredSeed> Seeds, bool IsDrained);

/// <summary>
/// The seeds that use a PostgreSQL database. Each reports once a second that it is alive, and so they find each other. The lease decides
/// which seeds go on when some don't reach the others.
/// </summary>
internal sealed class SeedTable(HistoryDatabase database)
{
    /// <summary>A seed that has not reported for longer is gone.</summary>
    private const string Fresh = "heard > clock_timestamp() - interval '4 seconds'";

    /// <summary>
    /// Ends transactions of seeds that have fallen silent. When a machine loses its power or network, the server notices it only after
    /// hours, and keeps the locks. Its own timeouts are settings of a session, which PgBouncer doesn't pass on.
    /// </summary>
    private const string EndAbandoned = """
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity
        WHERE wait_event = 'ClientRead' AND xact_start IS NOT NULL AND state_change < clock_timestamp() - interval '3 seconds'
          AND datname = current_database() AND usename = current_user AND application_name = current_setting('application_name')
        """;

    private const string IsInTheWay = "pid IN (SELECT unnest(pg_blocking_pids(pid)) FROM pg_stat_activity WHERE wait_event_type = 'Lock')";

    private const string HoldsSeeds = "pid IN (SELECT pid FROM pg_locks WHERE relation = to_regclass('seed_member'))";

    /// <summary>Makes the tables, and puts this seed behind all that are there.</summary>
    /// <param name="serial">Serial number of the seed's certificate.</param>
    /// <exception cref="UserError">The certificate is revoked.</exception>
    public void Enter(StoredSeed seed, string serial = "") => Run(connection =>
    {
        HistoryDatabase.Execute(connection, $"{EndAbandoned} AND {HoldsSeeds}");

        // Two that start at once must not both find the table empty, and each found a cluster.
        HistoryDatabase.Execute(connection, "SELECT pg_advisory_xact_lock(4056)");
        HistoryDatabase.Execute(
            connection,
            """
            CREATE TABLE IF NOT EXISTS seed_member(
              address VARCHAR(255) NOT NULL PRIMARY KEY, name VARCHAR(255) NOT NULL, uid INTEGER NOT NULL, number BIGSERIAL,
              heard TIMESTAMPTZ NOT NULL, removed BOOLEAN NOT NULL DEFAULT FALSE);
            CREATE TABLE IF NOT EXISTS seed_lease(name VARCHAR(255) NOT NULL PRIMARY KEY, owner VARCHAR(255) NOT NULL);
            CREATE TABLE IF NOT EXISTS seed_revoked(serial VARCHAR(255) NOT NULL PRIMARY KEY, name VARCHAR(255) NOT NULL);
            CREATE TABLE IF NOT EXISTS seed_retention(
              name VARCHAR(255) NOT NULL PRIMARY KEY, raw_ms BIGINT, minutes_ms BIGINT, hours_ms BIGINT);
            """);

        // Even with IF NOT EXISTS it would wait for a running pg_dump, and all other seeds behind it.
        const string Drained = "SELECT COUNT(*) FROM pg_attribute WHERE attrelid = 'seed_member'::regclass AND attname = 'drained'";
        if (HistoryDatabase.Number(connection, Drained) == 0)
        {
            HistoryDatabase.Execute(connection, "ALTER TABLE seed_member ADD COLUMN drained BOOLEAN NOT NULL DEFAULT FALSE");
        }

        using var revoked = Command(connection, "SELECT 1 FROM seed_revoked WHERE serial = @serial", seed);
        Add(revoked, "serial", serial);
        if (revoked.ExecuteScalar() is not null)
        {
            throw new UserError(
                $"the certificate of seed {seed.Name} was revoked; to use this machine as a seed again, run Seed join with a new token and "
                    + "an empty data folder")
            {
                ExitCode = ExitCodes.Usage,
            };
        }

        HistoryDatabase.Execute(connection, SqlDocumentStore<IVersionedDocument>.Table);
        Change(connection, "DELETE FROM seed_member WHERE address = @address OR heard < clock_timestamp() - interval '1 day'", seed);
        Change(connection, "INSERT INTO seed_member(address, name, uid, heard) VALUES (@address, @name, @uid, clock_timestamp())", seed);
        return true;
    });

    /// <summary>Reports that this seed is alive.</summary>
    /// <returns>Null: the others go on without this one.</returns>
    public LiveSeeds? Live(StoredSeed self) => Run(connection =>
    {
        HistoryDatabase.Execute(connection, $"{EndAbandoned} AND {IsInTheWay}");
        using var report = Command(
            connection,
            "UPDATE seed_member SET heard = clock_timestamp() WHERE address = @address AND NOT removed RETURNING drained",
            self);
        if (report.ExecuteScalar() is not bool isDrained)
        {
            return null;
        }

        using var command = connection.CreateCommand();
        command.CommandText = $"SELECT name, address, uid FROM seed_member WHERE {Fresh} AND NOT removed ORDER BY number";
        using var reader = command.ExecuteReader();
        var seeds = new List<StoredSeed>();
        while (reader.Read())
        {
            seeds.Add(new StoredSeed(reader.GetString(0), reader.GetString(1), reader.GetInt32(2)));
        }

        return new LiveSeeds(seeds, isDrained);
    });

    /// <summary>Records a revoked certificate, and removes its seed so that it can neither take the lease nor enter again.</summary>
    public void Revoke(string name, string serial) => Run(connection =>
    {
        HistoryDatabase.Execute(connection, "SELECT pg_advisory_xact_lock(4056)");
        var seed = new StoredSeed(name, "", 0);
        using var insert = Command(
            connection, "INSERT INTO seed_revoked(serial, name) VALUES (@serial, @name) ON CONFLICT DO NOTHING", seed);
        Add(insert, "serial", serial);

        // Only the first time: later the name may belong to a seed that has joined again with a new certificate.
        return insert.ExecuteNonQuery() > 0 && Change(connection, "UPDATE seed_member SET removed = TRUE WHERE name = @name", seed) > 0;
    });

    /// <summary>Asks a seed to hand over to the others.</summary>
    /// <exception cref="UserError">It is not there, or there are no others.</exception>
    public void Drain(string name) => Run(connection =>
    {
        var seed = new StoredSeed(name, "", 0);
        using var names = Command(
            connection,
            $"SELECT string_agg(name, ', ' ORDER BY name) FROM seed_member WHERE {Fresh} AND NOT removed AND name <> @name",
            seed);
        var others = names.ExecuteScalar() as string;
        var isThere = Change(connection, $"UPDATE seed_member SET drained = TRUE WHERE name = @name AND {Fresh} AND NOT removed", seed) > 0;
        return !isThere ? throw new UserError($"no seed {name} runs with this database; there are: {others ?? "none"}")
            : others is null ? throw new UserError($"{name} is the only seed that runs: start another one first")
            : true;
    });

    /// <summary>Whether a seed of this name takes part.</summary>
    public bool Has(string name) => Run(connection =>
    {
        using var command = Command(
            connection, $"SELECT COUNT(*) FROM seed_member WHERE name = @name AND {Fresh} AND NOT removed", new StoredSeed(name, "", 0));
        return (long)command.ExecuteScalar()! > 0;
    });

    /// <summary>Whether seeds share this database now.</summary>
    public bool IsInUse() => Run(connection =>
        HistoryDatabase.Number(connection, "SELECT COUNT(to_regclass('seed_member'))") > 0
        && HistoryDatabase.Number(connection, $"SELECT COUNT(*) FROM seed_member WHERE {Fresh} AND NOT removed") > 0);

    /// <summary>This seed ends: others need not wait for it.</summary>
    public void Leave(StoredSeed self) => Run(connection => Change(connection, "DELETE FROM seed_member WHERE address = @address", self));

    /// <summary>
    /// Whether this seed's side may go on. The others are removed for good then: one that was only held up reads it here when it goes on.
    /// </summary>
    /// <param name="others">The seeds that this side does not reach.</param>
    public bool Acquire(string lease, StoredSeed self, IEnumerable<StoredSeed> others) => Run(connection =>
    {
        HistoryDatabase.Execute(connection, "SELECT pg_advisory_xact_lock(4056)");
        var isOurs = Change(
            connection,
            $"""
            INSERT INTO seed_lease(name, owner) SELECT @lease, @address FROM seed_member WHERE address = @address AND NOT removed
            ON CONFLICT (name) DO UPDATE SET owner = @address WHERE seed_lease.owner = @address
              OR NOT EXISTS (SELECT FROM seed_member m WHERE m.address = seed_lease.owner AND NOT m.removed AND m.{Fresh})
            """,
            self,
            lease) > 0;
        foreach (var other in isOurs ? others : [])
        {
            Change(connection, "UPDATE seed_member SET removed = TRUE WHERE address = @address AND uid = @uid", other);
        }

        return isOurs;
    });

    /// <summary>The decision is carried out.</summary>
    public void Release(string lease, StoredSeed self) =>
        Run(connection => Change(connection, "DELETE FROM seed_lease WHERE name = @lease AND owner = @address", self, lease));

    private T Run<T>(Func<DbConnection, T> work)
    {
        using var connection = database.Open();
        using var transaction = connection.BeginTransaction();
        var result = work(connection);
        transaction.Commit();
        return result;
    }

    private static int Change(DbConnection connection, string sql, StoredSeed seed, string lease = "")
    {
        using var command = Command(connection, sql, seed, lease);
        return command.ExecuteNonQuery();
    }

    private static DbCommand Command(DbConnection connection, string sql, StoredSeed seed, string lease = "")
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        Add(command, "address", seed.Address);
        Add(command, "uid", seed.Uid);
        Add(command, "name", seed.Name);
        Add(command, "lease", lease);
        return command;
    }

    private static void Add(DbCommand command, string name, object value)
    {
        var parameter = command.CreateParameter();
        parameter.ParameterName = name;
        parameter.Value = value;
        command.Parameters.Add(parameter);
    }
}
