using System.Data.Common;
using System.Security.Authentication;
using Npgsql;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>Reads the server-wide statistics views of PostgreSQL 10 and later.</summary>
internal sealed class PostgresReader(ApplicationTarget target, ApplicationContext context) : DatabaseReader(target, context)
{
    private const int DefaultPort = 5432;
    private const string DefaultDatabase = "postgres";
    private const string SocketPrefix = ".s.PGSQL.";

    // Without pg_read_all_stats, the backend_type, state and xact_start of other users' sessions are null, and there is no error.
    private const string StatisticsQuery = """
        SELECT a.*, d.*,
          current_setting('server_version') AS version,
          extract(epoch FROM now() - pg_postmaster_start_time())::float8 AS uptime,
          pg_has_role('pg_read_all_stats', 'USAGE')::int AS can_read_stats,
          current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
            - coalesce(current_setting('reserved_connections', true)::int, 0) AS connection_limit,
          (SELECT max(age(datfrozenxid)) FROM pg_database) AS xid_age,
          pg_is_in_recovery()::int AS is_standby,
          (SELECT coalesce(max(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - restart_lsn), 0)
            FROM pg_replication_slots)::float8 AS slot_bytes,
          (SELECT current_setting('archive_mode') <> 'off' AND last_failed_time > coalesce(last_archived_time, '-infinity')
            FROM pg_stat_archiver)::int AS archive_failed
        FROM (
          SELECT count(*) AS connections,
            count(*) FILTER (WHERE state = 'idle') AS idle,
            count(*) FILTER (WHERE state LIKE 'idle in transaction%') AS idle_in_transaction,
            count(*) FILTER (WHERE wait_event_type = 'Lock') AS waiting,
            coalesce(extract(epoch FROM max(now() - xact_start)), 0)::float8 AS longest_transaction
          FROM pg_stat_activity
          WHERE datid IS NOT NULL AND usesysid IS NOT NULL AND coalesce(backend_type, 'client backend') = 'client backend') a, (
          SELECT sum(xact_commit)::float8 AS commits, sum(xact_rollback)::float8 AS rollbacks, sum(deadlocks)::float8 AS deadlocks,
            sum(blks_hit)::float8 AS hits, sum(blks_read)::float8 AS misses, sum(temp_bytes)::float8 AS temp_bytes
          FROM pg_stat_database) d
        """;

    // The receive LSN is null until the standby first tries to stream, so it stays null if the standby only restores from an archive.
    // Report zero lag if there is nothing to replay yet. Otherwise, the lag would include the time for which the primary was idle.
    // The receive LSN is also null while a restarted standby waits to replay delayed WAL. Without an archive, it gets no new WAL.
    private const string StandbyQuery = """
        SELECT is_delaying::int,
          CASE WHEN is_delaying OR received <= pg_last_wal_replay_lsn() THEN 0
            WHEN received IS NOT NULL THEN extract(epoch FROM now() - pg_last_xact_replay_timestamp() - delay) END::float8 AS lag,
          CASE WHEN received IS NULL AND NOT (is_delaying AND coalesce(current_setting('restore_command', true) = '', false)) THEN false
            ELSE NOT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE coalesce(status, 'streaming') = 'streaming') END::int AS link_down
        FROM (
          SELECT pg_last_wal_receive_lsn() AS received,
            coalesce(current_setting('recovery_min_apply_delay', true), '0')::interval AS delay,
            EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'RecoveryApplyDelay') AS is_delaying) s
        """;

    // The server forks a process for each probe.
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(30);

    // pg_database_size reads the metadata of every file in a database.
    private static readonly TimeSpan SizeInterval = TimeSpan.FromMinutes(10);

    private readonly CounterDelta _hits = new();
    private readonly CounterDelta _misses = new();
    private DbDataSource? _dataSource;
    private PostgresProcesses? _processes;
    private TimeSpan _nextProbeTime;
    private TimeSpan _nextSizeTime;
    private double _size = double.NaN;

    public static ApplicationType Type { get; } =
        new("postgresql", AddressFormats.HostPort | AddressFormats.SocketPath, (target, context) => new PostgresReader(target, context))
        {
            DefaultPort = DefaultPort,
            MatchesProgram = name => name is "postgres" or "postmaster",

            // A backend can outlive the main process.
            MatchesCommandLine = arguments => arguments is [var program, ..] && !program.StartsWith("postgres: ", StringComparison.Ordinal),
            ReadOptions = block => block.GetOptionalString("database") ?? DefaultDatabase,
        };

    protected override string AdminCommand =>
        GetSocketPort(Address.SocketPath!) is { } port and not DefaultPort ? $"sudo -u postgres psql -p {port}" : "sudo -u postgres psql";

    protected override bool IsClientSocket(string path) => GetSocketPort(path) is not null;

    protected override DbConnection CreateConnection(string? password)
    {
        var (host, port) = Address.SocketPath is not { } path ? (Address.Host, Address.Port)
            : GetSocketPort(path) is { } socketPort ? (Path.GetDirectoryName(path), socketPort)
            : (path, DefaultPort);
        var builder = new NpgsqlSlimDataSourceBuilder(new NpgsqlConnectionStringBuilder
        {
            Host = host,
            Port = port,
            Username = User,
            Database = Target.Options as string ?? DefaultDatabase,
            ApplicationName = "clustermonitor-agent",
            Pooling = false,
            Enlist = false,
            Timeout = DriverTimeoutSeconds,
            CommandTimeout = DriverTimeoutSeconds,
            CancellationTimeout = -1,
            SslMode = Target.Tls is null ? SslMode.Disable : SslMode.Require,
            GssEncryptionMode = GssEncryptionMode.Disable,
        }.ConnectionString);
        builder.ConfigureTypeLoading(options => options.EnableTypeLoading(false));

        // Without a provider, Npgsql would send a password from PGPASSWORD or ~/.pgpass to any process that looks like a server.
        builder.UsePasswordProvider(_ => GetPassword(), (_, _) => ValueTask.FromResult(GetPassword()));
        if (Target.Tls?.CreateOptions(Address.Host, Context) is { } tls)
        {
            builder.EnableTransportSecurity().UseSslClientAuthenticationOptionsCallback(options =>
            {
                options.CertificateChainPolicy = tls.CertificateChainPolicy;
                options.ClientCertificates = tls.ClientCertificates;
                options.RemoteCertificateValidationCallback = tls.RemoteCertificateValidationCallback;
            });
        }

        _dataSource = builder.Build();
        return _dataSource.CreateConnection();

        string GetPassword() => password ?? throw new InvalidCredentialException("the server requires a password");
    }

    protected override void Disconnect()
    {
        base.Disconnect();
        _dataSource?.Dispose();
        _dataSource = null;
    }

    protected override DatabaseError Classify(DbException exception) => exception switch
    {
        // These routines enforce the CONNECTION LIMIT of a role or database. Unlike the message, their names are not localized.
        PostgresException { SqlState: PostgresErrorCodes.TooManyConnections } e =>
            e.Routine is "InitializeSessionUserId" or "CheckMyDatabase" ? DatabaseError.LoginRefused : DatabaseError.TooManyConnections,
        { SqlState: PostgresErrorCodes.CannotConnectNow or PostgresErrorCodes.AdminShutdown } => DatabaseError.Unavailable,
        { InnerException: InvalidCredentialException }
            or { SqlState: PostgresErrorCodes.InvalidPassword or PostgresErrorCodes.InvalidAuthorizationSpecification }
            or { SqlState: PostgresErrorCodes.InvalidCatalogName or PostgresErrorCodes.InsufficientPrivilege } =>
            DatabaseError.LoginRefused,
        _ => DatabaseError.Other,
    };

    protected override string FormatCreateUser(string user, string? password) =>
        $"CREATE ROLE {Quote(user)} LOGIN{(password is null ? "" : $" PASSWORD '{password}'")} IN ROLE pg_monitor;";

    protected override async Task ProbeAsync(CancellationToken cancellationToken)
    {
        if (Now >= _nextProbeTime)
        {
            await Address.ProbeAsync(cancellationToken).ConfigureAwait(false);
            _nextProbeTime = Now + ProbeInterval;
        }
    }

    protected override async Task ReadMetricsAsync(ApplicationReading reading)
    {
        var row = (await QueryAsync(StatisticsQuery).ConfigureAwait(false)).Single();
        var standby = row.GetNumber("is_standby") == 1 ? (await QueryAsync(StandbyQuery).ConfigureAwait(false)).Single() : null;
        var canReadStats = row.GetNumber("can_read_stats") == 1;
        reading.Version = row.GetText("version")?.Split(' ')[0];
        reading.UptimeSeconds = row.GetNumber("uptime");
        AddUtilization(reading, row.GetNumber("connections"), row.GetNumber("connection_limit"));
        AddTransactionMetrics(reading, row);
        reading.AddGauge("postgresql.replication.retained_wal", "By", Math.Max(0, row.GetNumber("slot_bytes")));
        reading.AddFlag("postgresql.archive.failed", row.GetNumber("archive_failed") == 1);
        reading.AddGauge("postgresql.replication.lag", "s", Math.Max(0, standby?.GetNumber("lag") ?? 0));
        reading.AddFlag("postgresql.replication.link_down", standby?.GetNumber("link_down") == 1);
        if (standby?.GetNumber("link_down") == 1 && standby.GetNumber("is_delaying") == 1)
        {
            reading.Status = ApplicationStatus.Ok with
            {
                Message = "the standby is not streaming and will not reconnect until it has replayed its delayed WAL",
            };
        }

        if (!canReadStats)
        {
            reading.Status = ApplicationStatus.NeedsSetup(
                "the role cannot view other users' sessions; grant pg_monitor to the role", $"GRANT pg_monitor TO {Quote(User)};");
            return;
        }

        AddSessionMetrics(reading, new PostgresSessions(
            row.GetNumber("connections"), row.GetNumber("idle"), row.GetNumber("idle_in_transaction"), row.GetNumber("waiting")));
        reading.AddGauge("postgresql.transactions.longest", "s", Math.Max(0, Math.Round(row.GetNumber("longest_transaction"), 1)));
        reading.AddGauge("postgresql.databases.size", "By", await ReadSizeAsync().ConfigureAwait(false));
    }

    protected override void ReadMetricsWithoutLogin(ApplicationReading reading, bool isFull)
    {
        _processes ??= Target.Process is { } process ? new PostgresProcesses(Context.Root, process) : null;
        var sessions = _processes?.CountSessions();
        if (sessions is not null)
        {
            AddSessionMetrics(reading, sessions);
        }

        if (isFull)
        {
            AddUtilization(reading, 1, 1);
        }
        else if (sessions is not null)
        {
            AddUtilization(reading, sessions.Total, _processes!.ConnectionLimit);
        }
    }

    public static int? GetSocketPort(string path) =>
        Path.GetFileName(path) is var name && name.StartsWith(SocketPrefix, StringComparison.Ordinal)
            && ushort.TryParse(name.AsSpan(SocketPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? port
            : null;

    private static string Quote(string role) => $"\"{role.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    // Superusers can exceed the limit by using the reserved connections.
    private static void AddUtilization(ApplicationReading reading, double connections, double limit) =>
        reading.AddRatio("postgresql.connections.utilization", Math.Min(connections, limit), limit);

    private static void AddSessionMetrics(ApplicationReading reading, PostgresSessions sessions)
    {
        Add("active", sessions.Total - sessions.Idle - sessions.IdleInTransaction - sessions.Waiting);
        Add("idle", sessions.Idle);
        Add("idle_in_transaction", sessions.IdleInTransaction);
        Add("waiting", sessions.Waiting);

        void Add(string state, double count) =>
            reading.AddGauge("postgresql.connections.count", "{connection}", Math.Max(0, count), ("state", state));
    }

    private void AddTransactionMetrics(ApplicationReading reading, StatusFields row)
    {
        reading.AddCounter("postgresql.commits", "{transaction}", row.GetNumber("commits"));
        reading.AddCounter("postgresql.rollbacks", "{transaction}", row.GetNumber("rollbacks"));
        reading.AddCounter("postgresql.deadlocks", "{deadlock}", row.GetNumber("deadlocks"));
        reading.AddCounter("postgresql.temp.io", "By", row.GetNumber("temp_bytes"));
        reading.AddGauge("postgresql.transactions.id_age", "{transaction}", row.GetNumber("xid_age"));
        var hits = _hits.Update(row.GetNumber("hits"));
        reading.AddRatio("postgresql.cache.hit_ratio", hits, hits + _misses.Update(row.GetNumber("misses")));
    }

    private async Task<double> ReadSizeAsync()
    {
        if (Now >= _nextSizeTime)
        {
            _nextSizeTime = Now + SizeInterval;
            try
            {
                var rows = await QueryAsync($"""
                    SELECT set_config('statement_timeout', '{(int)Target.Timeout.TotalMilliseconds / 2}', true);
                    SELECT sum(pg_database_size(oid))::float8 AS size FROM pg_database
                    """).ConfigureAwait(false);
                _size = rows[^1].GetNumber("size");
            }
            catch (DbException e) when (e.SqlState == PostgresErrorCodes.QueryCanceled)
            {
                // The size query can time out on a server with many files. This must not fail the poll.
                _size = double.NaN;
            }
        }

        return _size;
    }
}
