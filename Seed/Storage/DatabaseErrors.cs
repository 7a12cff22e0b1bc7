using System.Data.Common;
using System.Security.Authentication;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace ClusterMonitor.Seed.Storage;

/// <summary>Converts database driver errors into actionable messages.</summary>
internal static class DatabaseErrors
{
    public const string DiskFullMessage = "the database disk is full; writes will resume automatically when space is available";
    public const string OutOfMemoryMessage = "the seed is out of memory; raise its memory limit";
    public const string ConcurrentWriterMessage = "another seed is writing to the same database";
    public const string TimeoutMessage = "the database did not respond in time";

    public static string Describe(Exception e) => FindCause(e) switch
    {
        SqliteException sqlite => Describe(sqlite),
        DbException when IsConcurrentWriteError(e) => ConcurrentWriterMessage,
        DbException { SqlState: "42501" } denied => $"{denied.Message}; grant the database user permission to create and modify tables",
        { InnerException: AuthenticationException tls } =>
            $"TLS handshake failed; verify that the server certificate matches the host and is signed by sslrootcert: "
                + $"{tls.GetBaseException().Message}",
        DbException { InnerException: TimeoutException } driver when IsGenericMessage(driver) => TimeoutMessage,
        TimeoutException => TimeoutMessage,
        DbException { InnerException: IOException } driver when IsGenericMessage(driver) => "the connection to the database was lost",
        OutOfMemoryException => OutOfMemoryMessage,
        var cause => cause.Message,
    };

    /// <summary>
    /// Returns true for a PostgreSQL unique violation, which indicates that another process is writing to the same journal.
    /// </summary>
    public static bool IsConcurrentWriteError(Exception e) => FindCause(e) is DbException { SqlState: "23505" };

    // Npgsql's other messages name the server or the setting to change.
    private static bool IsGenericMessage(DbException e) => e.Message.StartsWith("Exception while", StringComparison.Ordinal)
        || e.Message.StartsWith("The operation has timed out", StringComparison.Ordinal);

    // Akka.Persistence wraps driver exceptions.
    private static Exception FindCause(Exception e)
    {
        for (var inner = e; inner is not null; inner = inner.InnerException)
        {
            if (inner is DbException or OutOfMemoryException)
            {
                return inner;
            }
        }

        return e;
    }

    // For the result codes, see https://www.sqlite.org/rescode.html.
    private static string Describe(SqliteException e) => e.SqliteErrorCode switch
    {
        SQLITE_BUSY or SQLITE_LOCKED => "the database is locked by another process; stop that process",
        SQLITE_FULL => DiskFullMessage,
        SQLITE_IOERR when e.SqliteExtendedErrorCode == SQLITE_IOERR_SHMSIZE => DiskFullMessage,
        SQLITE_READONLY or SQLITE_PERM =>
            "the database is read-only; grant the current user write permission to the file and its directory",
        SQLITE_CANTOPEN => "cannot open the database; verify that its directory exists and is writable by the current user",
        SQLITE_IOERR => $"database I/O error ({e.Message}); check the system log",
        SQLITE_CORRUPT => $"the database is corrupt ({e.Message}); if it was copied without its -wal file, copy both files again; "
            + "otherwise restore a backup, or recover the readable data as described in docs/reference/backups.md",
        SQLITE_NOTADB => "the file is not an SQLite database and was not modified; move it or specify a different directory with --data",
        _ => e.Message,
    };
}
