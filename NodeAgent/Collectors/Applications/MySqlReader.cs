using System.Data.Common;
using System.Net.Security;
using MySqlConnector;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>Reads the status variables and replication status of MySQL and MariaDB.</summary>
internal sealed class MySqlReader(ApplicationTarget target, ApplicationContext context) : DatabaseReader(target, context)
{
    private const string UtilizationMetric = "mysql.connections.utilization";

    // Do not reconnect above this connection utilization, because the server may reject the new connection.
    private const double MaxReconnectUtilization = 0.8;

    private const string StatusQuery = """
        SELECT VERSION() AS version, CURRENT_USER() AS account, @@max_connections AS max_connections;
        SHOW GLOBAL STATUS WHERE Variable_name IN (
          'Uptime', 'Threads_connected', 'Threads_running', 'Questions', 'Slow_queries', 'Aborted_connects', 'Bytes_received', 'Bytes_sent',
          'Innodb_buffer_pool_read_requests', 'Innodb_buffer_pool_reads', 'Innodb_row_lock_waits', 'Created_tmp_disk_tables',
          'wsrep_ready', 'wsrep_cluster_status');
        SHOW GLOBAL VARIABLES WHERE Variable_name IN (
          'wsrep_on', 'wsrep_provider', 'wsrep_reject_queries', 'group_replication_group_name', 'super_read_only')
        """;

    private const MySqlErrorCode OfflineModeError = (MySqlErrorCode)3032;
    private const string GroupMembersTable = "performance_schema.replication_group_members";

    private static readonly TimeSpan ReconnectInterval = TimeSpan.FromMinutes(1);

    private readonly CounterDelta _pageRequests = new();
    private readonly CounterDelta _diskReads = new();
    private TimeSpan? _connectTime;

    public static ApplicationType Type { get; } =
        new("mysql", AddressFormats.HostPort | AddressFormats.SocketPath, (target, context) => new MySqlReader(target, context))
        {
            DefaultPort = 3306,
            BlocksConnectionTests = true,
            MatchesProgram = name => name is "mysqld" or "mariadbd",
        };

    protected override string AdminCommand => IsMariaDbProcess ? "sudo mariadb" : "sudo mysql -p";

    // MySQL always has a root account, which usually requires a password.
    protected override bool CanCreateSocketAccount => base.CanCreateSocketAccount && (IsMariaDbProcess || User != "root");

    // The server version is unavailable before login, so detect MariaDB by program name (mariadbd since 10.5).
    private bool IsMariaDbProcess => Target.Process?.Program == "mariadbd";

    // A connection without a login counts toward max_connect_errors, which blocks all clients on the agent's host.
    protected override Task ProbeAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // MySQL also listens on mysqlx.sock, which uses the X Protocol.
    protected override bool IsClientSocket(string path) => !Path.GetFileName(path).StartsWith("mysqlx", StringComparison.Ordinal);

    protected override DbConnection CreateConnection(string? password)
    {
        // The server deletes its socket when it stops. The driver's error for this case has no code.
        if (Address.SocketPath is { } path && !File.Exists(path))
        {
            throw new ApplicationStatusException(ApplicationStatus.Unreachable("the socket does not exist or is not accessible"));
        }

        _connectTime ??= Now;
        var tls = Target.Tls?.CreateOptions(Address.Host, Context);
        var settings = new MySqlConnectionStringBuilder
        {
            Server = Address.SocketPath ?? Address.Host,
            Port = (uint)Address.Port,
            ConnectionProtocol = Address.SocketPath is null ? MySqlConnectionProtocol.Tcp : MySqlConnectionProtocol.UnixSocket,
            UserID = User,
            Password = password,
            ApplicationName = "clustermonitor-agent",
            Pooling = false,
            AutoEnlist = false,
            ConnectionTimeout = (uint)DriverTimeoutSeconds,
            DefaultCommandTimeout = (uint)DriverTimeoutSeconds,
            CancellationTimeout = -1,

            // On a Unix socket, caching_sha2_password expects the plain password, which the driver sends only over TLS.
            SslMode = tls is not null ? MySqlSslMode.Required
                : password is not null && Address.SocketPath is not null ? MySqlSslMode.Preferred
                : MySqlSslMode.Disabled,

            // MySQL's default authentication plugin, caching_sha2_password, needs the server's RSA key if TLS is off.
            AllowPublicKeyRetrieval = true,
        };
        return new MySqlConnection(settings.ConnectionString)
        {
            RemoteCertificateValidationCallback = tls is null ? null : CreateCertificateValidator(tls),
            ProvideClientCertificatesCallback = tls?.ClientCertificates is not { } clientCertificates ? null : certificates =>
            {
                certificates.AddRange(clientCertificates);
                return ValueTask.CompletedTask;
            },
        };
    }

    protected override void Disconnect()
    {
        base.Disconnect();
        _connectTime = null;
    }

    // The driver wraps an error that the server sends instead of its handshake.
    protected override DatabaseError Classify(DbException exception) => exception.GetBaseException() switch
    {
        MySqlException { ErrorCode: MySqlErrorCode.ConnectionCountError } => DatabaseError.TooManyConnections,
        MySqlException { ErrorCode: MySqlErrorCode.TooManyUserConnections or MySqlErrorCode.UserLimitReached } =>
            DatabaseError.AccountLimit,

        // The driver refuses to send a cleartext password, as PAM and LDAP require, without TLS.
        MySqlException e when e.Message.StartsWith("Authentication method", StringComparison.Ordinal) => DatabaseError.LoginRefused,

        MySqlException { ErrorCode: MySqlErrorCode.ServerShutdown or MySqlErrorCode.UnableToConnectToHost or OfflineModeError } =>
            DatabaseError.Unavailable,

        // Out of memory (1037, 1038, 1041), Galera is not ready (1047), out of threads (1135), or a network error (1158 to 1161).
        MySqlException { Number: 1037 or 1038 or 1041 or 1047 or 1135 or (>= 1158 and <= 1161) } => DatabaseError.Other,
        MySqlException { Number: > 0 } => DatabaseError.LoginRefused,
        _ => DatabaseError.Other,
    };

    protected override string FormatCreateUser(string user, string? password)
    {
        var isMariaDb = IsMariaDbProcess;
        var account = FormatAccount(user, Address.SocketPath is null ? "%" : "localhost");
        var method = password is not null ? $"BY '{password}'" : isMariaDb ? "VIA unix_socket" : "WITH auth_socket";
        var plugin = password is null && !isMariaDb ? "INSTALL PLUGIN auth_socket SONAME 'auth_socket.so'; -- Skip if installed\n" : "";
        return $"{plugin}CREATE USER {account} IDENTIFIED {method};\n{FormatGrant(account, isMariaDb)}";
    }

    protected override async Task ReadMetricsAsync(ApplicationReading reading)
    {
        var rows = await QueryAsync(StatusQuery).ConfigureAwait(false);
        var server = rows[0];
        var status = new StatusFields(rows.Skip(1).ToDictionary(r => r.GetText("Variable_name") ?? "", r => r.GetText("Value") ?? ""));
        var versionText = server.GetText("version") ?? "";
        var isMariaDb = versionText.Contains("MariaDB", StringComparison.Ordinal);
        var version = versionText.Split('-')[0];
        reading.Version = isMariaDb ? $"MariaDB {version}" : version;
        reading.UptimeSeconds = status.GetNumber("Uptime");

        // The server allows one additional connection for an administrator.
        var limit = server.GetNumber("max_connections");
        var connections = status.GetNumber("Threads_connected");
        reading.AddRatio(UtilizationMetric, Math.Min(connections, limit), limit);
        AddStatusMetrics(reading, status);
        try
        {
            var replicaQuery = isMariaDb ? "SHOW ALL SLAVES STATUS"
                : Version.TryParse(version, out var parsed) && parsed < new Version(8, 0, 22) ? "SHOW SLAVE STATUS"
                : "SHOW REPLICA STATUS";
            AddReplicationMetrics(reading, await QueryAsync(replicaQuery).ConfigureAwait(false));
        }
        catch (MySqlException e) when (e.ErrorCode == MySqlErrorCode.SpecifiedAccessDeniedError)
        {
            reading.Status = ApplicationStatus.NeedsSetup(
                "the user is not allowed to read the replication status; run the snippet to grant access",
                FormatGrant(GetAccount(server), isMariaDb));
        }

        var needsGlobalPrivilege = reading.Status.State == ApplicationState.ApplicationNeedsSetup;
        reading.Status = GetGaleraFailure(status) ?? await ReadGroupFailureAsync(server, status).ConfigureAwait(false) ?? reading.Status;

        // A global privilege applies only to connections that are opened after it was granted.
        if (needsGlobalPrivilege && Now - _connectTime >= ReconnectInterval && connections < MaxReconnectUtilization * limit)
        {
            Disconnect();
        }
    }

    protected override void ReadMetricsWithoutLogin(ApplicationReading reading, bool isFull)
    {
        if (isFull)
        {
            reading.AddRatio(UtilizationMetric, 1, 1);
        }
    }

    // The driver has no option for the chain policy, so the chain is always rebuilt with the configured roots.
    private static RemoteCertificateValidationCallback CreateCertificateValidator(SslClientAuthenticationOptions tls) =>
        (sender, certificate, chain, errors) =>
        {
            var policy = tls.CertificateChainPolicy!.Clone();
            policy.ExtraStore.AddRange(chain?.ChainPolicy.ExtraStore ?? []);
            chain?.ChainPolicy = policy;
            return tls.RemoteCertificateValidationCallback!(
                sender, certificate, chain, errors | SslPolicyErrors.RemoteCertificateChainErrors);
        };

    private static string FormatAccount(string user, string host) => $"{FormatLiteral(user)}@{FormatLiteral(host)}";

    // The statements are shown to an administrator, so they cannot have parameters.
    private static string FormatLiteral(string text) =>
        $"'{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";

    private static string GetAccount(StatusFields server)
    {
        var account = server.GetText("account") ?? "@";
        var separator = account.LastIndexOf('@');
        return FormatAccount(account[..separator], account[(separator + 1)..]);
    }

    // A node in these states still answers SHOW, but rejects every query on a table with error 1047.
    private static ApplicationStatus? GetGaleraFailure(StatusFields status)
    {
        if (status.GetText("wsrep_on") != "ON" || status.GetText("wsrep_provider") is null or "" or "none")
        {
            return null;
        }

        var (cluster, ready) = (status.GetText("wsrep_cluster_status"), status.GetText("wsrep_ready"));
        if (!"Primary".Equals(cluster, StringComparison.OrdinalIgnoreCase) || ready != "ON")
        {
            return ApplicationStatus.Unreachable(
                $"the Galera node rejects queries (wsrep_cluster_status is {cluster}, wsrep_ready is {ready})", ApplicationError.NoQuorum);
        }

        return status.GetText("wsrep_reject_queries") is null or "NONE"
            ? null
            : ApplicationStatus.Unreachable("wsrep_reject_queries is set", ApplicationError.NotAcceptingConnections);
    }

    private static string FormatGrant(string account, bool isMariaDb) =>
        $"GRANT {(isMariaDb ? "REPLICA MONITOR" : "REPLICATION CLIENT")} ON *.* TO {account};";

    /// <param name="channels">One row for each replication source. MySQL 8.0.22 renamed the columns.</param>
    private static void AddReplicationMetrics(ApplicationReading reading, List<StatusFields> channels)
    {
        reading.AddFlag("mysql.replication.stopped", channels.Exists(c => !IsRunning(c, "IO") || !IsRunning(c, "SQL")));
        reading.AddGauge("mysql.replication.lag", "s", channels.Select(GetLag).DefaultIfEmpty(0).Max());

        // SQL_Remaining_Delay is null unless a delayed replica is waiting for the next event to become due.
        static double GetLag(StatusFields channel)
        {
            var behind = StatusFields.ParseNumber(channel.GetText("Seconds_Behind_Source") ?? channel.GetText("Seconds_Behind_Master"));
            var delay = channel.GetNumber("SQL_Delay") is > 0 and var seconds ? seconds : 0;
            return channel.GetNumber("SQL_Remaining_Delay") >= 0 ? 0 : Math.Max(0, behind - delay);
        }

        static bool IsRunning(StatusFields channel, string thread) =>
            (channel.GetText($"Replica_{thread}_Running") ?? channel.GetText($"Slave_{thread}_Running")) == "Yes";
    }

    private async Task<ApplicationStatus?> ReadGroupFailureAsync(StatusFields server, StatusFields status)
    {
        if (status.GetText("group_replication_group_name") is null or "")
        {
            return null;
        }

        List<StatusFields> members;
        try
        {
            members = await QueryAsync($"SELECT MEMBER_STATE AS state, MEMBER_ID = @@server_uuid AS is_self FROM {GroupMembersTable}")
                .ConfigureAwait(false);
        }
        catch (MySqlException e) when (e.ErrorCode == MySqlErrorCode.TableAccessDenied)
        {
            return ApplicationStatus.NeedsSetup(
                "the user is not allowed to read the Group Replication status; run the snippet to grant access",
                $"GRANT SELECT ON {GroupMembersTable} TO {GetAccount(server)};");
        }

        return GetGroupFailure(members, isReadOnly: status.GetText("super_read_only") == "ON");
    }

    // A member in a minority partition stays ONLINE, but all writes block. See "Handling a Network Partition" in the MySQL manual.
    internal static ApplicationStatus? GetGroupFailure(List<StatusFields> members, bool isReadOnly)
    {
        var state = members.Find(m => m.GetNumber("is_self") == 1)?.GetText("state") ?? "OFFLINE";
        var reachable = members.Count(m => m.GetText("state") != "UNREACHABLE");
        var failure = state switch
        {
            // A server that was taken out of its group and made writable keeps the group name.
            "OFFLINE" when !isReadOnly => null,
            not "ONLINE" => $"the Group Replication member is {state}",
            _ => 2 * reachable > members.Count ? null : $"only {reachable} of {members.Count} Group Replication members are reachable",
        };
        return failure is null ? null : ApplicationStatus.Unreachable(failure, ApplicationError.NoQuorum);
    }

    private void AddStatusMetrics(ApplicationReading reading, StatusFields status)
    {
        reading.AddGauge("mysql.connections.count", "{connection}", status.GetNumber("Threads_connected"));
        reading.AddCounter("mysql.connections.aborted", "{connection}", status.GetNumber("Aborted_connects"));
        reading.AddGauge("mysql.threads.running", "{thread}", status.GetNumber("Threads_running"));
        reading.AddCounter("mysql.queries", "{query}", status.GetNumber("Questions"));
        reading.AddCounter("mysql.slow_queries", "{query}", status.GetNumber("Slow_queries"));
        reading.AddCounter("mysql.row_lock.waits", "{wait}", status.GetNumber("Innodb_row_lock_waits"));
        reading.AddCounter("mysql.temp.disk_tables", "{table}", status.GetNumber("Created_tmp_disk_tables"));
        reading.AddCounter("mysql.io", "By", status.GetNumber("Bytes_received"), ("direction", "receive"));
        reading.AddCounter("mysql.io", "By", status.GetNumber("Bytes_sent"), ("direction", "transmit"));
        reading.AddCounter("mysql.buffer_pool.reads", "{read}", status.GetNumber("Innodb_buffer_pool_read_requests"));
        reading.AddCounter("mysql.buffer_pool.misses", "{read}", status.GetNumber("Innodb_buffer_pool_reads"));
        var requests = _pageRequests.Update(status.GetNumber("Innodb_buffer_pool_read_requests"));
        var misses = _diskReads.Update(status.GetNumber("Innodb_buffer_pool_reads"));
        reading.AddRatio("mysql.buffer_pool.hit_ratio", Math.Max(0, requests - misses), requests);
    }
}
