using System.Data.Common;
using System.Security.Authentication;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace ClusterMonitor.Seed.Common;

/// <summary>Explains an error of the database with its remedy, where the driver gives only a code.</summary>
internal static class DatabaseErrors
{
    public const string DiskFull = "no space is left for the database: free some, writing goes on by itself";
    public const string SecondWriter = "another seed is writing to the same database";

    public static string Explain(Exception e) => Cause(e) switch
    {
        SqliteException sqlite => Explain(sqlite),
        DbException when IsSecondWriter(e) => SecondWriter,
        { InnerException: AuthenticationException tls } =>
            $"TLS failed: is the server's certificate for this host, and signed by sslrootcert? {tls.GetBaseException().Message}",
        var cause => cause.Message,
    };

    /// <summary>Whether another program writes the same journal: on a server, the number of an event was taken.</summary>
    public static bool IsSecondWriter(Exception e) => Cause(e) is DbException { SqlState: "23505" };

    // The plug-in wraps the driver's exceptions.
    private static Exception Cause(Exception e)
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
    private static string Explain(SqliteException e) => e.SqliteErrorCode switch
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
