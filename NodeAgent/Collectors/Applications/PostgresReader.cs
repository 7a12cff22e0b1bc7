using System.Data.Common;
using System.Net.Security;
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
          current_setting('server_version') AS version, pg_backend_pid() AS pid,
          extract(epoch FROM now() - pg_postmaster_start_time())::float8 AS uptime,
          pg_has_role('pg_read_all_stats', 'USAGE')::int AS can_read_stats,
          current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
            - coalesce(current_setting('reserved_connections', true)::int, 0) AS connection_limit,
          (SELECT max(age(datfrozenxid)) FROM pg_database) AS xid_age,
          pg_is_in_recovery()::int AS is_standby,
          (SELECT coalesce(max(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - restart_lsn), 0)
            FROM pg_replication_slots)::float8 AS slot_bytes,
          (current_setting('archive_mode') <> 'off'
            AND last_failed_time > coalesce(last_archived_time, '-infinity'))::int AS archive_failed,
          ((current_setting('archive_mode') = 'always' OR current_setting('archive_mode') = 'on' AND NOT pg_is_in_recovery())
            AND coalesce(last_archived_time, '-infinity') < now() - interval '1 minute'
            AND has_function_privilege(to_regprocedure('pg_ls_archive_statusdir()'), 'EXECUTE'))::int AS is_archiver_idle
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
          FROM pg_stat_database) d, pg_stat_archiver
        """;

    // pg_stat_archiver records nothing if archive_command hangs, is killed or exits with a status above 125. Requires PostgreSQL 12.
    private const string ArchiveBacklogQuery = """
        SELECT EXISTS (
          SELECT FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready' AND modification < now() - interval '1 minute')::int AS is_waiting
        """;

    // The receive LSN is null until the standby first tries to stream, so it stays null if the standby only restores from an archive.
    // The receive LSN is also null while a restarted standby waits to replay delayed WAL. Without an archive, it gets no new WAL.
    // The received WAL can end with a partial record, so a standby that is waiting for WAL has caught up even if the LSNs differ.
    private const string StandbyQuery = """
        SELECT is_delaying::int, extract(epoch FROM delay)::float8 AS delay,
          (received - '0/0')::float8 AS received, (pg_last_wal_replay_lsn() - '0/0')::float8 AS replayed,
          extract(epoch FROM now())::float8 AS time, extract(epoch FROM pg_last_xact_replay_timestamp())::float8 AS commit_time,
          EXISTS (SELECT FROM pg_stat_activity
            WHERE wait_event IN ('RecoveryWalStream', 'RecoveryWalAll', 'RecoveryRetrieveRetryInterval'))::int AS is_waiting,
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

    // pg_ls_archive_statusdir reads the metadata of every waiting segment.
    private static readonly TimeSpan ArchiveBacklogInterval = TimeSpan.FromSeconds(30);

    // PgBouncer uses SQLSTATE 08P01 for all of its own errors. These words occur in those that are not about the account.
    private static readonly string[] PoolerOutageWords = ["server", "timeout", "cannot connect", "shutting down", "is disabled"];

    private readonly ReplayLagTracker _replayLag = new();
    private readonly CounterDelta _hits = new();
    private readonly CounterDelta _misses = new();
    private DbDataSource? _dataSource;
    private string? _password;
    private SslClientAuthenticationOptions? _tls;
    private PostgresProcesses? _processes;
    private TimeSpan _nextArchiveBacklogTime;
    private bool _hasArchiveBacklog;
    private bool _isBehindPooler;
    private TimeSpan _nextProbeTime;
    private TimeSpan _nextSizeTime;
    private double _size = double.NaN;
    private bool _hasSizeTimedOut;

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

    protected override bool IsBehindPooler => _isBehindPooler;

    protected override bool IsClientSocket(string path) => GetSocketPort(path) is not null;

    protected override DbConnection CreateConnection(string? password)
    {
        _password = password;
        _tls = Target.Tls?.CreateOptions(Address.Host, Context);
        return (_dataSource ??= CreateDataSource()).CreateConnection();
    }

    private NpgsqlDataSource CreateDataSource()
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
        if (Target.Tls is not null)
        {
            builder.EnableTransportSecurity().UseSslClientAuthenticationOptionsCallback(options =>
            {
                options.CertificateChainPolicy = _tls!.CertificateChainPolicy;
                options.ClientCertificates = _tls.ClientCertificates;
                options.RemoteCertificateValidationCallback = _tls.RemoteCertificateValidationCallback;
            });
        }

        return builder.Build();

        string GetPassword() => _password ?? throw new InvalidCredentialException("the server requires a password");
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
            e.Routine is "InitializeSessionUserId" or "CheckMyDatabase" ? DatabaseError.AccountLimit : DatabaseError.TooManyConnections,
        { SqlState: PostgresErrorCodes.CannotConnectNow or PostgresErrorCodes.AdminShutdown } => DatabaseError.Unavailable,
        PostgresException { SqlState: PostgresErrorCodes.ProtocolViolation } e => ClassifyPoolerError(e.MessageText),

        // An unreadable file or a read-only file system has the same SQLSTATE as a missing CONNECT privilege.
        PostgresException { Routine: "InitPostgres", SqlState: PostgresErrorCodes.InsufficientPrivilege }
            or PostgresException { File: "relmapper.c" or "md.c" or "fd.c" }
            or PostgresException { Routine: "ValidatePgVersion" } => DatabaseError.Other,

        // Connection exception, insufficient resources, operator intervention, system error and internal error.
        { SqlState: ['0', '8', ..] or ['5', '3' or '7' or '8', ..] or ['X', 'X', ..] } => DatabaseError.Other,
        PostgresException or { InnerException: InvalidCredentialException } => DatabaseError.LoginRefused,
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

        // A pooler makes up the process ID that it sends at login.
        _isBehindPooler = row.GetNumber("pid") != ((NpgsqlConnection)Connection!).ProcessID;
        var standby = row.GetNumber("is_standby") == 1 ? (await QueryAsync(StandbyQuery).ConfigureAwait(false)).Single() : null;
        var canReadStats = row.GetNumber("can_read_stats") == 1;
        reading.Version = row.GetText("version")?.Split(' ')[0];
        reading.UptimeSeconds = row.GetNumber("uptime");
        AddUtilization(reading, row.GetNumber("connections"), row.GetNumber("connection_limit"));
        AddTransactionMetrics(reading, row);
        reading.AddGauge("postgresql.replication.retained_wal", "By", Math.Max(0, row.GetNumber("slot_bytes")));
        reading.AddFlag("postgresql.archive.failed", await HasArchivingFailedAsync(row).ConfigureAwait(false));
        reading.AddGauge("postgresql.replication.lag", "s", standby is null ? 0 : GetLag(standby));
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
        if (_hasSizeTimedOut && reading.Status == ApplicationStatus.Ok)
        {
            reading.Status = ApplicationStatus.Notice("the database size is not measured because its query timed out; increase timeout");
        }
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

    private static DatabaseError ClassifyPoolerError(string message) => message switch
    {
        _ when message.Contains("max_client_conn", StringComparison.Ordinal) => DatabaseError.TooManyConnections,

        // The name of a missing database or user can contain any word.
        _ when message.StartsWith("no such ", StringComparison.Ordinal) => DatabaseError.LoginRefused,
        _ when Array.Exists(PoolerOutageWords, word => message.Contains(word, StringComparison.Ordinal)) => DatabaseError.Unavailable,
        _ => DatabaseError.LoginRefused,
    };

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
        reading.AddCounter("postgresql.cache.hits", "{block}", row.GetNumber("hits"));
        reading.AddCounter("postgresql.cache.misses", "{block}", row.GetNumber("misses"));
        var hits = _hits.Update(row.GetNumber("hits"));
        reading.AddRatio("postgresql.cache.hit_ratio", hits, hits + _misses.Update(row.GetNumber("misses")));
    }

    private double GetLag(StatusFields standby)
    {
        var received = standby.GetNumber("received");
        var replayed = standby.GetNumber("is_waiting") == 1 ? received : standby.GetNumber("replayed");
        var lag = _replayLag.Update(Now.TotalSeconds, received, replayed, standby.GetNumber("time"), standby.GetNumber("commit_time"));
        return standby.GetNumber("is_delaying") == 1 ? 0 : Math.Max(0, lag - standby.GetNumber("delay"));
    }

    private async Task<bool> HasArchivingFailedAsync(StatusFields row)
    {
        if (row.GetNumber("is_archiver_idle") != 1)
        {
            _hasArchiveBacklog = false;
        }
        else if (Now >= _nextArchiveBacklogTime)
        {
            _nextArchiveBacklogTime = Now + ArchiveBacklogInterval;
            _hasArchiveBacklog = (await QueryAsync(ArchiveBacklogQuery).ConfigureAwait(false)).Single().GetNumber("is_waiting") == 1;
        }

        return _hasArchiveBacklog || row.GetNumber("archive_failed") == 1;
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
                _hasSizeTimedOut = false;
            }
            catch (DbException e) when (e.SqlState == PostgresErrorCodes.QueryCanceled)
            {
                // The size query can time out on a server with many files. This must not fail the poll.
                _size = double.NaN;
                _hasSizeTimedOut = true;
            }
        }

        return _size;
    }
}
