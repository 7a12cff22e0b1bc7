using System.Data.Common;
using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>The rows of <c>history_meta</c> that identify the monitor to which a shared database belongs.</summary>
internal sealed class StoreMetadata(HistoryDatabase database)
{
    /// <summary>The name by which agents know all seeds together: that of the first seed to start.</summary>
    public const string MonitorName = "seed_name";

    /// <summary>Fingerprint of the public key of the monitor's CA.</summary>
    public const string Authority = "seed_authority";

    /// <summary>The name of the seed that last started with the CA's private key.</summary>
    public const string Issuer = "seed_issuer";

    /// <returns>Null if the row, or the table, does not exist.</returns>
    public string? Get(string name)
    {
        using var connection = database.Open();
        return HistoryDatabase.Number(connection, "SELECT COUNT(to_regclass('history_meta'))") == 0
            ? null
            : Query(connection, "SELECT value FROM history_meta WHERE name = @name", name, "");
    }

    /// <returns>The stored value, which is <paramref name="value"/> unless the row existed.</returns>
    public string GetOrAdd(string name, string value) => Upsert(name, value, "name = excluded.name");

    public void Set(string name, string value) => Upsert(name, value, "value = excluded.value");

    private string Upsert(string name, string value, string update)
    {
        using var connection = database.Open();
        database.Prepare(connection);
        return Query(
            connection,
            $"INSERT INTO history_meta(name, value) VALUES (@name, @value) ON CONFLICT (name) DO UPDATE SET {update} RETURNING value",
            name,
            value)!;
    }

    private static string? Query(DbConnection connection, string sql, string name, string value)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        SqlHistory.Add(command, "name", name);
        SqlHistory.Add(command, "value", value);
        return command.ExecuteScalar() as string;
    }
}
