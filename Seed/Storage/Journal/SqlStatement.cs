using System.Data.Common;

namespace ClusterMonitor.Seed.Storage.Journal;

/// <summary>A statement that is valid in both SQLite and PostgreSQL.</summary>
/// <param name="Values">The values of the parameters <c>$1</c>, <c>$2</c> and so on.</param>
internal sealed record SqlStatement(string Sql, params object[] Values)
{
    /// <summary>Executes the statements in one transaction. Blocks the calling thread.</summary>
    public static void Commit(DbConnection connection, IEnumerable<SqlStatement> statements)
    {
        using var transaction = connection.BeginTransaction();
        if (connection.CanCreateBatch)
        {
            ExecuteBatch(connection, statements);
        }
        else
        {
            ExecuteEach(connection, statements);
        }

        transaction.Commit();
    }

    public DbCommand CreateCommand(DbConnection connection)
    {
        var command = connection.CreateCommand();
        command.CommandText = Sql;
        for (var i = 0; i < Values.Length; i++)
        {
            // SQLite treats $1 as a name, whereas Npgsql requires positional parameters to be unnamed.
            var parameter = command.CreateParameter();
            parameter.ParameterName = connection is Microsoft.Data.Sqlite.SqliteConnection ? $"${i + 1}" : "";
            parameter.Value = Values[i];
            command.Parameters.Add(parameter);
        }

        return command;
    }

    /// <summary>Sends all statements in a single round trip.</summary>
    private static void ExecuteBatch(DbConnection connection, IEnumerable<SqlStatement> statements)
    {
        using var batch = connection.CreateBatch();
        foreach (var statement in statements)
        {
            var command = batch.CreateBatchCommand();
            command.CommandText = statement.Sql;
            foreach (var value in statement.Values)
            {
                var parameter = command.CreateParameter();
                parameter.Value = value;
                command.Parameters.Add(parameter);
            }

            batch.BatchCommands.Add(command);
        }

        batch.ExecuteNonQuery();
    }

    /// <summary>Reuses the compiled command for consecutive statements with the same text.</summary>
    private static void ExecuteEach(DbConnection connection, IEnumerable<SqlStatement> statements)
    {
        DbCommand? command = null;
        try
        {
            foreach (var statement in statements)
            {
                if (command?.CommandText != statement.Sql)
                {
                    command?.Dispose();
                    command = statement.CreateCommand(connection);
                }

                for (var i = 0; i < statement.Values.Length; i++)
                {
                    command.Parameters[i].Value = statement.Values[i];
                }

                command.ExecuteNonQuery();
            }
        }
        finally
        {
            command?.Dispose();
        }
    }
}
