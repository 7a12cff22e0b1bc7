using System.Data.Common;
using System.Security.Authentication;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace ClusterMonitor.Seed.Storage;

/// <summary>Converts database driver errors into actionable messages.</summary>
internal static class DatabaseErrors
{
    public const string DiskFull = "no space is left for the database: free some, writing goes on by itself";
    public const string ConcurrentWriter = "another seed is writing to the same database";

    public static string Describe(Exception e) => FindDbException(e) switch
    {
        SqliteException sqlite => Describe(sqlite),
        DbException when IsConcurrentWriter(e) => ConcurrentWriter,
        { InnerException: AuthenticationException tls } =>
            $"TLS failed: is the server's certificate for this host, and signed by sslrootcert? {tls.GetBaseException().Message}",
        var cause => cause.Message,
    };

    /// <summary>
    /// Returns true for a PostgreSQL unique violation, which indicates that another process is writing to the same journal.
    /// </summary>
    public static bool IsConcurrentWriter(Exception e) => FindDbException(e) is DbException { SqlState: "23505" };

    // The persistence plugin wraps driver exceptions.
    private static Exception FindDbException(Exception e)
    {
        for (var inner = e; inner is not null; inner = inner.InnerException)
        {
            if (inner is DbException)
            {
                return inner;
            }
        }

        return e;
    }

    // https://www.sqlite.org/rescode.html
    private static string Describe(SqliteException e) => e.SqliteErrorCode switch
    {
        SQLITE_BUSY or SQLITE_LOCKED => "the database is locked by another program: end that program",
        SQLITE_FULL => DiskFull,
        SQLITE_IOERR when e.SqliteExtendedErrorCode == SQLITE_IOERR_SHMSIZE => DiskFull,
        SQLITE_READONLY or SQLITE_PERM => "the database can't be written: give this user write permission to the file and its folder",
        SQLITE_CANTOPEN => "the database can't be opened: does its folder exist, and may this user write to it?",
        SQLITE_IOERR => $"the database's disk fails ({e.Message}): look at the system's log",
        SQLITE_CORRUPT => $"the database is damaged ({e.Message}): if it was copied without its -wal file, copy both again; "
            + "otherwise restore a backup, or move it away to start a new one",
        SQLITE_NOTADB => "it is not an SQLite database; nothing was written to it: name another folder with --data, or move it away",
        _ => e.Message,
    };
}
