using System.Data.Common;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterMonitor.Seed.Storage;

/// <summary>Stores a document in a PostgreSQL row so that multiple seeds can share it.</summary>
internal sealed class SqlDocumentStore<T>(Func<DbConnection> openConnection, string name, JsonTypeInfo<T> typeInfo, T empty)
    : IDocumentStore<T>
    where T : class, IVersionedDocument
{
    public const string CreateTableSql = "CREATE TABLE IF NOT EXISTS seed_book(name VARCHAR(64) NOT NULL PRIMARY KEY, data TEXT NOT NULL)";

    /// <exception cref="UserError">The database is unavailable.</exception>
    public T Read() => Update(document => (document, document));

    /// <exception cref="UserError">The database is unavailable.</exception>
    public TResult Update<TResult>(Func<T, (T Document, TResult Result)> update)
    {
        try
        {
            using var connection = openConnection();
            using var transaction = connection.BeginTransaction();
            ExecuteScalar(connection, "INSERT INTO seed_book(name, data) VALUES (@name, @data) ON CONFLICT (name) DO NOTHING", empty);
            var current = JsonSerializer.Deserialize(
                (string)ExecuteScalar(connection, "SELECT data FROM seed_book WHERE name = @name FOR UPDATE", empty)!, typeInfo)!;
            if (current.Version != empty.Version)
            {
                throw new UserError(
                    $"the {name} document in the database has unsupported version {current.Version} (expected {empty.Version})");
            }

            var (document, result) = update(current);
            if (!document.Equals(current))
            {
                ExecuteScalar(connection, "UPDATE seed_book SET data = @data WHERE name = @name", document);
            }

            transaction.Commit();
            return result;
        }
        catch (Exception e) when (e is DbException or JsonException)
        {
            throw new UserError($"failed to access the {name} document in the database: {e.Message}", e);
        }
    }

    private object? ExecuteScalar(DbConnection connection, string sql, T document)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (key, value) in new[] { ("name", name), ("data", JsonSerializer.Serialize(document, typeInfo)) })
        {
            var parameter = command.CreateParameter();
            parameter.ParameterName = key;
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        return command.ExecuteScalar();
    }
}
