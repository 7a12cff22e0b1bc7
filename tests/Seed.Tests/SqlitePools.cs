using System.Data.Common;
using ClusterMonitor.Seed.Storage;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests;

internal static class SqlitePools
{
    /// <summary>Closes the idle connections to one file. The journal and the history store each have a pool of their own.</summary>
    public static void Clear(string path)
    {
        var journal = new DbConnectionStringBuilder { ["Data Source"] = path, ["Default Timeout"] = 5 }.ConnectionString;
        foreach (var connectionString in new[] { journal, $"Data Source={path}" })
        {
            using var connection = new SqliteConnection(connectionString);
            SqliteConnection.ClearPool(connection);
            HistoryDatabase.CreateSqlite(connectionString).ClearSqlitePool();
        }
    }
}
