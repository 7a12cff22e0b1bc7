using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>Represents a file in a backup, with its Unix file mode and contents.</summary>
/// <param name="Path">The path relative to the data directory, with forward slashes on all operating systems.</param>
internal sealed record BackupEntry(string Path, int Mode, byte[] Data);

/// <summary>
/// Contains the data directory files that are backed up in addition to the database. All files are included unless explicitly excluded, so
/// user files such as rules, checks and secrets are also restored.
/// </summary>
/// <param name="Skipped">The user files that are too large or unreadable, each with the reason.</param>
/// <param name="IsComplete">False if any file was skipped for a reason other than the per-file size limit.</param>
internal sealed record BackupFileSet(IReadOnlyList<BackupEntry> Files, IReadOnlyList<string> Skipped, bool IsComplete)
{
    /// <summary>The name prefix of directories that hold files replaced by a restore. These directories are not backed up.</summary>
    public const string PreRestorePrefix = "before-restore-";

    public static readonly IReadOnlyList<string> ExcludedPatterns =
    [
        "lock", "*.lock", // Lock files held by running processes.
        "address", // The seed's last listen address.
        WebUrlFile.FileName,
        ControlPlane.Auth.Accounts.UnconfirmedAccess.FileName, // Each restore writes its own.
        DataFolder.RecordedConfigName, // Valid only on this host.
        "journal.db*", // The database, disk reserve and replaced databases.
        UnwrittenStateFile.FilePattern, // Belongs to the current database.
        "config.db*", // Copied through SQLite by ControlDatabaseBackup.
        StoreUrlFile.FileName, AlertingConfigCache.FileName, // Rewritten by the seed.
        "outbox", "outbox.damaged", // Samples pending delivery.
        "last-run", // An outdated record would report an outage of the host.
        "outage", // The marker file for a shared database outage that has been reported.
        "failure", // The same for a stall or repeated crashes.
        "seed.log*",
        "saved-*.backup", // Emergency backups of a deleted database.
        BackupDirectory.Pattern,
        Configuration.Import.KumaUploadService.FilePattern,
        "*.new", "*.part", ".probe-*", // Partially written files.
    ];

    private const int MaxUserFileBytes = 1 << 20;
    private const int MaxTotalUserBytes = 16 << 20;

    /// <summary>The maximum directory depth. This limit also stops symbolic link cycles.</summary>
    private const int MaxDepth = 5;

    public static BackupFileSet Empty { get; } = new([], [], IsComplete: true);

    /// <param name="database">The path of the seed's database, which can have any name in the directory.</param>
    /// <exception cref="IOException">
    /// A file managed by the seed cannot be read. <see cref="UnauthorizedAccessException"/> can also be thrown.
    /// </exception>
    public static BackupFileSet Read(DataFolder folder, string database)
    {
        var files = new List<BackupEntry>();
        var skipped = new List<string>();
        var remainingBytes = (long)MaxTotalUserBytes;
        var oversizedCount = 0;
        foreach (var path in ListFiles(folder.Path, 0, skipped).Where(p => ShouldInclude(p) && !IsDatabaseFile(database, p)))
        {
            if (IsManagedFile(folder, path))
            {
                files.Add(ReadEntry(folder, path));
            }
            else if (FileStamp.FromPath(path).Length is var length && length > Math.Min(MaxUserFileBytes, remainingBytes))
            {
                skipped.Add($"{path}: {(length > MaxUserFileBytes ? "larger than 1 MiB" : "total size of user files exceeds 16 MiB")}");
                oversizedCount += length > MaxUserFileBytes ? 1 : 0;
            }
            else
            {
                try
                {
                    files.Add(ReadEntry(folder, path));
                    remainingBytes -= length;
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                {
                    skipped.Add($"{path}: {e.Message}");
                }
            }
        }

        return new BackupFileSet(files, skipped, IsComplete: skipped.Count == oversizedCount);
    }

    public static bool ShouldInclude(string path) =>
        !ExcludedPatterns.Any(n => NamePattern.Matches(n, Path.GetFileName(path)));

    public static string GetEntryPath(DataFolder folder, string path) =>
        Path.GetRelativePath(folder.Path, path).Replace(Path.DirectorySeparatorChar, '/');

    public static bool IsInside(string folder, string path) =>
        path.StartsWith(folder.TrimEnd(Path.DirectorySeparatorChar) + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    /// <summary>
    /// Reads a file, following symbolic links. Pipes and devices are treated as empty because reading them could block indefinitely.
    /// </summary>
    public static byte[] ReadBytes(string path) =>
        FileStamp.FromPath(path) is { LastWriteTicks: not 0, Length: 0 } ? [] : File.ReadAllBytes(path);

    private static List<string> ListFiles(string path, int depth, List<string> skipped)
    {
        var files = Directory.GetFiles(path).ToList();
        foreach (var child in Directory.GetDirectories(path))
        {
            var name = Path.GetFileName(child);
            if (name == "lost+found" || (depth == 0 && name.StartsWith(PreRestorePrefix, StringComparison.Ordinal))
                || IsLinkToParent(child))
            {
                continue;
            }

            if (depth == MaxDepth)
            {
                skipped.Add($"{child}: exceeds the maximum directory depth of {MaxDepth}");
                continue;
            }

            try
            {
                files.AddRange(ListFiles(child, depth + 1, skipped));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                skipped.Add($"{child}: {e.Message}");
            }
        }

        return files;
    }

    private static bool IsLinkToParent(string path) => Directory.ResolveLinkTarget(path, returnFinalTarget: false) is { } target
        && IsInside(target.FullName.TrimEnd(Path.DirectorySeparatorChar), path);

    /// <summary>Returns true for files managed by the application, which are exempt from the size limits.</summary>
    private static bool IsManagedFile(DataFolder folder, string path) => path == folder.RulesFile || path == folder.ChecksFile
        || new[] { folder.CaDirectory, folder.SeedDirectory, folder.AgentsDirectory, folder.DashboardDirectory }.Any(
            f => IsInside(f, path));

    private static bool IsDatabaseFile(string database, string path) =>
        path == database || path.StartsWith(database + "-", StringComparison.Ordinal);

    private static BackupEntry ReadEntry(DataFolder folder, string path) =>
        new(GetEntryPath(folder, path), (int)GetMode(folder, path), ReadBytes(path));

    /// <summary>On Windows, returns the mode that the file needs after a restore on Linux.</summary>
    private static UnixFileMode GetMode(DataFolder folder, string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            return File.GetUnixFileMode(path);
        }

        return IsInside(folder.DashboardDirectory, path) ? FileModes.GroupFile : FileModes.OwnerFile;
    }
}
