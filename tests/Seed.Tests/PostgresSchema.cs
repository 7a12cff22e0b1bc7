using System.Net;
using System.Net.Sockets;
using Npgsql;

namespace ClusterMonitor.Seed.Tests;

/// <summary>
/// A temporary schema on an external PostgreSQL server, configured with
/// <c>MONITOR_TEST_POSTGRES="Host=…;Username=…;Password=…;Database=…"</c>. Tests that use the schema are skipped if the variable is not
/// set.
/// </summary>
internal sealed class PostgresSchema : IDisposable
{
    public const string EnvironmentVariableName = "MONITOR_TEST_POSTGRES";

    private readonly string _serverConnectionString = Environment.GetEnvironmentVariable(EnvironmentVariableName) ?? "";

    private readonly string _schemaName = "t" + Guid.NewGuid().ToString("N");

    public PostgresSchema() => Execute($"CREATE SCHEMA {_schemaName}");

    /// <summary>
    /// Gets the connection string. Each schema has its own application name, because advisory locks apply to the whole database and seeds
    /// terminate blocking transactions that have their application name.
    /// </summary>
    public string ConnectionString =>
        new NpgsqlConnectionStringBuilder(_serverConnectionString) { SearchPath = _schemaName, ApplicationName = _schemaName }.ToString();

    /// <summary>Gets the URL to use for <c>monitor.seed.store</c>.</summary>
    public string Address => GetAddress(new NpgsqlConnectionStringBuilder(_serverConnectionString));

    public EndPoint ServerEndPoint => new NpgsqlConnectionStringBuilder(_serverConnectionString) is var server && server.Host![0] == '/'
        ? new UnixDomainSocketEndPoint($"{server.Host}/.s.PGSQL.{server.Port}")
        : new DnsEndPoint(server.Host, server.Port);

    /// <summary>Returns the URL for connecting through a local proxy to <see cref="ServerEndPoint"/>.</summary>
    public string GetProxyAddress(int port) =>
        GetAddress(new NpgsqlConnectionStringBuilder(_serverConnectionString) { Host = "127.0.0.1", Port = port });

    public void Dispose()
    {
        var sql = $"DROP SCHEMA {_schemaName} CASCADE";
        try
        {
            Execute(sql);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.DeadlockDetected)
        {
            // A background transaction of a stopped seed was still running, and can finish now.
            Execute(sql);
        }
    }

    public void Execute(string sql)
    {
        using var connection = new NpgsqlConnection(ConnectionString + ";Pooling=false");
        connection.Open();
        using var command = new NpgsqlCommand(sql, connection);
        command.ExecuteNonQuery();
    }

    private string GetAddress(NpgsqlConnectionStringBuilder server)
    {
        var parameters = new Dictionary<string, string?>
        {
            ["host"] = server.Host,
            ["port"] = $"{server.Port}",
            ["user"] = server.Username,
            ["password"] = server.Password,
            ["search_path"] = _schemaName,
            ["application_name"] = _schemaName,
        };
        return $"postgres:///{server.Database}?"
            + string.Join('&', parameters.Where(p => p.Value is not null).Select(p => $"{p.Key}={Uri.EscapeDataString(p.Value!)}"));
    }
}
