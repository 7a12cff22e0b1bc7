using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace ClusterMonitor.Seed.Storage;

/// <summary>
/// The SQLite file of the <see cref="ControlDatabase"/>. An empty marker file next to it distinguishes a deleted database from a first
/// start. Without the marker, a seed would silently start with no settings and import revoked tokens from <c>web.json</c> again.
/// </summary>
internal sealed class ControlDatabaseFile(string path)
{
    private volatile bool _wasInitialized;

    public string FilePath => path;

    public string MarkerPath => path + ".marker";

    public string DirectoryPath => Path.GetDirectoryName(Path.GetFullPath(path))!;

    /// <summary>Gets a value indicating whether the database once had tables but is now missing or empty.</summary>
    /// <remarks>The size is read again, because another process can create the tables and the marker after the first read.</remarks>
    public bool IsDeleted => IsEmpty && (_wasInitialized || PathProbe.FileExists(MarkerPath)) && IsEmpty;

    private bool IsEmpty => FileStamp.FromPath(path).Length == 0;

    private string RecoveryHint =>
        $"restore a backup with `clustermonitor restore`, or remove the file and {MarkerPath} to start without the stored users, "
            + "settings and audit log";

    /// <summary>Creates an empty database file if none exists.</summary>
    /// <exception cref="FileNotFoundException">The database was deleted.</exception>
    public void EnsureExists()
    {
        if (IsDeleted)
        {
            throw new FileNotFoundException(null, path);
        }

        CreateIfMissing(path);
    }

    public void MarkInitialized()
    {
        _wasInitialized = true;
        try
        {
            CreateIfMissing(MarkerPath);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The database is usable without the marker, and the next process creates it.
        }
    }

    /// <summary>Allows an empty database to be created in place of a deleted one.</summary>
    public void ClearMarker()
    {
        _wasInitialized = false;
        if (PathProbe.FileExists(MarkerPath))
        {
            File.Delete(MarkerPath);
        }
    }

    /// <summary>Returns the cause of an error and how to fix it.</summary>
    public string DescribeError(Exception e) => e switch
    {
        _ when IsDeleted => $"the file was deleted or truncated; {RecoveryHint}",
        SqliteException { SqliteErrorCode: SQLITE_CORRUPT or SQLITE_NOTADB } => $"the file is corrupt ({e.Message}); {RecoveryHint}",
        SqliteException { SqliteErrorCode: SQLITE_CANTOPEN or SQLITE_READONLY or SQLITE_PERM } or UnauthorizedAccessException =>
            $"permission denied or read-only file system; the file and {DirectoryPath} must be writable by the user that runs the seed, "
                + "and commands must run as that user or root",
        DirectoryNotFoundException =>
            "the directory does not exist; specify the seed's data directory with --data, or start the seed first",
        _ when IsDiskFull(e) => "the disk is full; free up disk space",
        _ => DatabaseErrors.Describe(e),
    };

    public static bool IsDiskFull(Exception? e) => e is SqliteException { SqliteErrorCode: SQLITE_FULL } || DataFolder.IsDiskFull(e);

    // The database contains secrets, so it is created with restricted permissions before SQLite opens it.
    private static void CreateIfMissing(string file)
    {
        if (PathProbe.FileExists(file))
        {
            return;
        }

        var options = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.Write, Share = FileShare.ReadWrite };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = FileModes.OwnerFile;
        }

        new FileStream(file, options).Dispose();
        FileModes.InheritOwner(file);
    }
}
