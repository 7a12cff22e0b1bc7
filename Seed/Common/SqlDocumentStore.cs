using System.Data.Common;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterMonitor.Seed.Common;

/// <summary>A book that several seeds share, as a row of their PostgreSQL database.</summary>
/// <param name="open">Opens a connection.</param>
internal sealed class SqlDocumentStore<T>(Func<DbConnection> open, string name, JsonTypeInfo<T> type, T empty) : IDocumentStore<T>
    where T : class, IVersionedDocument
{
    public const string Table = "CREATE TABLE IF NOT EXISTS seed_book(name VARCHAR(64) NOT NULL PRIMARY KEY, data TEXT NOT NULL)";

    /// <exception cref="UserError">The database can't be used now.</exception>
    public T Read() => Update(book => (book, book));

    /// <exception cref="UserError">The database can't be used now.</exception>
    public TResult Update<TResult>(Func<T, (T Book, TResult Result)> change)
    {
        try
        {
            using var connection = open();
            using var transaction = connection.BeginTransaction();
            Run(connection, "INSERT INTO seed_book(name, data) VALUES (@name, @data) ON CONFLICT (name) DO NOTHING", empty);
            var before = JsonSerializer.Deserialize(
                (string)Run(connection, "SELECT data FROM seed_book WHERE name = @name FOR UPDATE", empty)!, type)!;
            if (before.Version != empty.Version)
            {
                throw new UserError($"the {name} in the database are of version {before.Version}, this program knows {empty.Version}");
            }

            var (book, result) = change(before);
            if (!book.Equals(before))
            {
                Run(connection, "UPDATE seed_book SET data = @data WHERE name = @name", book);
            }

            transaction.Commit();
            return result;
        }
        catch (Exception e) when (e is DbException or JsonException)
        {
            throw new UserError($"the {name} in the database can't be used: {e.Message}", e);
        }
    }

    private object? Run(DbConnection connection, string sql, T book)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (key, value) in new[] { ("name", name), ("data", JsonSerializer.Serialize(book, type)) })
        {
            var parameter = command.CreateParameter();
            parameter.ParameterName = key;
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        return command.ExecuteScalar();
    }
}
