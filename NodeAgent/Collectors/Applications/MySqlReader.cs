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
          'Innodb_buffer_pool_read_requests', 'Innodb_buffer_pool_reads', 'Innodb_row_lock_waits', 'Created_tmp_disk_tables')
        """;

    private static readonly TimeSpan ReconnectInterval = TimeSpan.FromMinutes(1);

    private readonly CounterDelta _pageRequests = new();
    private readonly CounterDelta _diskReads = new();
    private TimeSpan _connectTime;

    public static ApplicationType Type { get; } =
        new("mysql", AddressFormats.HostPort | AddressFormats.SocketPath, (target, context) => new MySqlReader(target, context))
        {
            DefaultPort = 3306,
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
        _connectTime = Now;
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

    // The driver wraps an error that the server sends instead of its handshake.
    protected override DatabaseError Classify(DbException exception) => (exception.GetBaseException() as MySqlException)?.ErrorCode switch
    {
        MySqlErrorCode.ConnectionCountError => DatabaseError.TooManyConnections,
        MySqlErrorCode.ServerShutdown or MySqlErrorCode.UnableToConnectToHost => DatabaseError.Unavailable,
        MySqlErrorCode.AccessDenied or MySqlErrorCode.HostNotPrivileged or MySqlErrorCode.HostIsBlocked
            or MySqlErrorCode.TooManyUserConnections or MySqlErrorCode.UserLimitReached => DatabaseError.LoginRefused,

        // Socket authentication failed (1698), the password has expired (1820, 1862), the account is locked (3118, 3955, 4151), TLS is
        // required (3159), or the authentication plugin is not loaded (1524).
        { } code when (int)code is 1698 or 1820 or 1862 or 3118 or 3955 or 4151 or 3159 or 1524 => DatabaseError.LoginRefused,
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
            var account = server.GetText("account") ?? "@";
            var separator = account.LastIndexOf('@');
            reading.Status = ApplicationStatus.NeedsSetup(
                "the user is not allowed to read the replication status; run the snippet to grant access",
                FormatGrant(FormatAccount(account[..separator], account[(separator + 1)..]), isMariaDb));

            // A global privilege applies only to connections that are opened after it was granted.
            if (Now - _connectTime >= ReconnectInterval && connections < MaxReconnectUtilization * limit)
            {
                Disconnect();
            }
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

    private static string FormatAccount(string user, string host) =>
        $"'{MySqlHelper.EscapeString(user)}'@'{MySqlHelper.EscapeString(host)}'";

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
        var requests = _pageRequests.Update(status.GetNumber("Innodb_buffer_pool_read_requests"));
        var misses = _diskReads.Update(status.GetNumber("Innodb_buffer_pool_reads"));
        reading.AddRatio("mysql.buffer_pool.hit_ratio", Math.Max(0, requests - misses), requests);
    }
}
