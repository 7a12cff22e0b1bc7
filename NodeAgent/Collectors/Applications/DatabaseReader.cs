using System.Data.Common;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

internal enum DatabaseError
{
    Other,
    LoginRefused,
    TooManyConnections,

    /// <summary>The agent's account or database has reached its own connection limit.</summary>
    AccountLimit,

    /// <summary>The server is starting, shutting down or otherwise unable to serve any client.</summary>
    Unavailable,
}

/// <summary>
/// Polls a SQL server over a persistent connection, so that polling continues at the connection limit. The connection is closed if the
/// server refuses new clients for another reason, because PostgreSQL's smart shutdown waits for all sessions to end.
/// </summary>
internal abstract class DatabaseReader(ApplicationTarget target, ApplicationContext context) : IApplicationReader
{
    private const string DefaultTcpUser = "clustermonitor";

    // Servers log every connection that they reject at a limit.
    private static readonly TimeSpan NewConnectionIntervalAtLimit = TimeSpan.FromMinutes(1);

    // A shutdown is detected only during a poll, so this limits how long the connection can delay it.
    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromMinutes(1);

    // Servers log every refused login. The maximum delay limits how long a hung server can go undetected.
    private readonly ExponentialBackoff _loginBackoff = new(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(5));
    private int _loginFailures;
    private Task _poll = Task.CompletedTask;
    private DbConnection? _connection;
    private ApplicationStatus? _setupStatus;
    private TimeSpan _nextLoginTime;
    private TimeSpan _nextNewConnectionTime;

    protected ApplicationTarget Target => target;

    protected ApplicationContext Context => context;

    protected TimeSpan Now => context.Time.GetElapsedTime(0);

    protected ApplicationAddress Address => field ??= SelectAddress();

    /// <summary>Gets the user name. On a Unix socket, the server can authenticate the agent's OS user without a password.</summary>
    protected string User => target.User ?? (Address.SocketPath is null ? DefaultTcpUser : Environment.UserName);

    /// <summary>Gets the driver timeout. It exceeds the poll timeout and only serves to release hung connections.</summary>
    protected int DriverTimeoutSeconds => (int)target.Timeout.TotalSeconds + 30;

    /// <summary>Gets the command that usually opens an administrator session on the server's Unix socket.</summary>
    protected abstract string AdminCommand { get; }

    /// <summary>Gets whether the setup snippet can create an account for the agent's OS user, which needs no password.</summary>
    protected virtual bool CanCreateSocketAccount => Address.SocketPath is not null;

    /// <summary>Gets whether the last query went through a connection pooler, to which no connection is kept between polls.</summary>
    protected virtual bool IsBehindPooler => false;

    protected DbConnection? Connection => _connection;

    // Do not pass the token to the driver: canceling a query opens a second connection, which fails if the server is hung or at its
    // connection limit. The next poll waits for the pending one instead.
    public async Task ReadAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        reading.Address = Address.ToString();
        reading.IsPortGuessed = Address.SocketPath is null && target.HasAmbiguousPort;
        await _poll.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        if (Now < _nextLoginTime)
        {
            await ProbeAsync(cancellationToken).ConfigureAwait(false);
        }

        _poll = PollAsync(reading);
        await _poll.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public void Dispose() => _ = _poll.ContinueWith(
        _ => Disconnect(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    /// <summary>Creates a closed connection that is not pooled.</summary>
    protected abstract DbConnection CreateConnection(string? password);

    protected abstract bool IsClientSocket(string path);

    /// <summary>Classifies an error during login. An error from the server is a refused login unless it is known to be an outage.</summary>
    protected abstract DatabaseError Classify(DbException exception);

    /// <summary>Returns the statements that create a monitoring account.</summary>
    /// <param name="password">The password placeholder, or null to authenticate the OS user.</param>
    protected abstract string FormatCreateUser(string user, string? password);

    /// <summary>Verifies that the server still responds between login attempts, if that is possible without side effects.</summary>
    protected abstract Task ProbeAsync(CancellationToken cancellationToken);

    protected abstract Task ReadMetricsAsync(ApplicationReading reading);

    /// <summary>Adds the metrics that are available without a connection.</summary>
    protected abstract void ReadMetricsWithoutLogin(ApplicationReading reading, bool isFull);

    /// <summary>Returns the rows of all result sets. Null values are omitted.</summary>
    protected async Task<List<StatusFields>> QueryAsync(string sql)
    {
        using var command = _connection!.CreateCommand();
        command.CommandText = sql;
        var reader = await command.ExecuteReaderAsync().ConfigureAwait(false);
        await using (reader.ConfigureAwait(false))
        {
            var rows = new List<StatusFields>();
            do
            {
                while (await reader.ReadAsync().ConfigureAwait(false))
                {
                    rows.Add(new StatusFields(Enumerable.Range(0, reader.FieldCount).Where(i => !reader.IsDBNull(i)).ToDictionary(
                        reader.GetName, i => Convert.ToString(reader.GetValue(i), CultureInfo.InvariantCulture) ?? "")));
                }
            }
            while (await reader.NextResultAsync().ConfigureAwait(false));
            return rows;
        }
    }

    protected virtual void Disconnect()
    {
        _connection?.Dispose();
        _connection = null;
    }

    // The drivers treat a comma as a separator between hosts.
    private ApplicationAddress SelectAddress() =>
        target.Addresses.FirstOrDefault(a => a.SocketPath is { } path && IsClientSocket(path) && !path.Contains(',') && File.Exists(path))
            ?? target.Addresses.FirstOrDefault(a => a.ListenPort == target.Type.DefaultPort)
            ?? target.Addresses.FirstOrDefault(a => a.SocketPath?.Contains(',') != true)
            ?? throw new ApplicationStatusException(ApplicationStatus.NeedsSetup("the socket path must not contain a comma"));

    private async Task PollAsync(ApplicationReading reading)
    {
        var isReused = _connection is not null;
        try
        {
            if (isReused || await TryConnectAsync(reading).ConfigureAwait(false))
            {
                await ReadMetricsAsync(reading).ConfigureAwait(false);

                // PgBouncer accepts logins without a server, and its PAUSE and safe shutdown wait for all sessions to end.
                if (target.Interval > MaxIdleTime || IsBehindPooler)
                {
                    Disconnect();
                }

                await VerifyNewConnectionAsync().ConfigureAwait(false);
            }
        }
        catch (DbException) when (isReused && _connection?.State != System.Data.ConnectionState.Open && reading.Values.Count == 0)
        {
            // The server has restarted or closed the idle connection.
            Disconnect();
            await PollAsync(reading).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (_connection?.State != System.Data.ConnectionState.Open || IsBehindPooler)
            {
                Disconnect();
            }

            if (e is DbException error && Classify(error) == DatabaseError.Unavailable)
            {
                throw new ApplicationStatusException(
                    ApplicationStatus.Unreachable(error.Message, ApplicationError.NotAcceptingConnections));
            }

            throw;
        }
    }

    private async Task<DbConnection> OpenAsync()
    {
        _nextNewConnectionTime = Now + ApplicationTarget.NewConnectionInterval;
        var connection = CreateConnection(context.ReadSecret(target.Password));
        try
        {
            await connection.OpenAsync().ConfigureAwait(false);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private async Task VerifyNewConnectionAsync()
    {
        if (_connection is null || Now < _nextNewConnectionTime)
        {
            return;
        }

        try
        {
            var connection = await OpenAsync().ConfigureAwait(false);
            await connection.DisposeAsync().ConfigureAwait(false);
        }
        catch (DbException e) when (Classify(e) is DatabaseError.TooManyConnections or DatabaseError.AccountLimit)
        {
            _nextNewConnectionTime = Now + NewConnectionIntervalAtLimit;
        }
        catch (Exception e) when (GetLoginRefusal(e) is { } reason)
        {
            Disconnect();
            throw new ApplicationStatusException(HandleRefusedLogin(reason));
        }
        catch
        {
            Disconnect();
            throw;
        }
    }

    /// <summary>Returns the reason if the error concerns only the agent's account, or null if it can affect other clients.</summary>
    private string? GetLoginRefusal(Exception exception) => exception switch
    {
        // The drivers' messages advise developers to install or enable a plugin.
        NotSupportedException or { InnerException: NotSupportedException } =>
            "the account uses an unsupported authentication method, such as ed25519 or GSSAPI; "
                + "use the server's default password method or socket authentication",
        DbException e when Classify(e) is DatabaseError.LoginRefused or DatabaseError.AccountLimit => e.GetBaseException().Message,
        _ => null,
    };

    private ApplicationStatus HandleRefusedLogin(string reason)
    {
        if (target.Process is null)
        {
            throw new ApplicationStatusException(ApplicationStatus.LoginRefused(reason));
        }

        _nextLoginTime = Now + _loginBackoff.GetDelay(++_loginFailures);
        return _setupStatus = CreateSetupStatus(reason) with { HasResponded = true };
    }

    private async Task<bool> TryConnectAsync(ApplicationReading reading)
    {
        var isFull = false;
        if (Now >= _nextLoginTime)
        {
            try
            {
                _connection = await OpenAsync().ConfigureAwait(false);
                _setupStatus = null;
                _loginFailures = 0;
                return true;
            }
            catch (DbException e) when (Classify(e) == DatabaseError.TooManyConnections)
            {
                isFull = true;
            }
            catch (Exception e) when (GetLoginRefusal(e) is { } reason)
            {
                HandleRefusedLogin(reason);
            }

            Disconnect();
        }

        // Do not report the server as down at its connection limit. The connection utilization rule covers this case.
        reading.Status = _setupStatus ?? ApplicationStatus.Ok with
        {
            Message = "the server has reached max_connections; other metrics are unavailable until the agent can connect",
        };
        ReadMetricsWithoutLogin(reading, isFull);
        return false;
    }

    private ApplicationStatus CreateSetupStatus(string reason)
    {
        if (CanCreateSocketAccount)
        {
            return ApplicationStatus.NeedsSetup(
                $"login failed; run the snippet in `{AdminCommand}`, then restart the agent or wait up to 5 minutes ({reason})",
                FormatCreateUser(User, password: null));
        }

        var config = target.FormatConfig($"{Address}", $"user = {DefaultTcpUser}", $"password = \"file:{target.PasswordFile}\"");
        return ApplicationStatus.NeedsSetup(
            $"create a monitoring account, add it to agent.conf and restart the agent ({reason})",
            $"{FormatCreateUser(DefaultTcpUser, "CHANGE_ME")}\n"
                + $"-- Save the password in {target.PasswordFile}, and add this to agent.conf:\n/*\n{config}\n*/");
    }
}
