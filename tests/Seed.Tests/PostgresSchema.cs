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
    public string Address
    {
        get
        {
            var server = new NpgsqlConnectionStringBuilder(_serverConnectionString);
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

    public void Dispose() => Execute($"DROP SCHEMA {_schemaName} CASCADE");

    public void Execute(string sql)
    {
        using var connection = new NpgsqlConnection(ConnectionString + ";Pooling=false");
        connection.Open();
        using var command = new NpgsqlCommand(sql, connection);
        command.ExecuteNonQuery();
    }
}
