using System.IO.Enumeration;

namespace ClusterMonitor.Seed.Care;

/// <summary>A small file of the data folder in a backup: its path below that folder, its Unix mode, its bytes.</summary>
internal sealed record BackupEntry(string Path, int Mode, byte[] Data);

/// <summary>
/// Files of a data folder that a backup contains besides the database. Every file is included unless it is listed here as not needed, so
/// everything that people put there, such as rules, checks and secrets, is back after a restore.
/// </summary>
/// <param name="LeftOut">Files of people that are too large or can't be read, each with the reason.</param>
/// <param name="IsComplete">False if anything is left out other than files above the size limit, which are excluded by design.</param>
internal sealed record FolderFiles(IReadOnlyList<BackupEntry> Files, IReadOnlyList<string> LeftOut, bool IsComplete)
{
    /// <summary>Starts the name of a folder with files that a restore replaced. Such folders are not backed up.</summary>
    public const string AsidePrefix = "before-restore-";

    public static readonly IReadOnlyList<string> NotNeeded =
    [
        "lock", "*.lock", // held by running programs
        "address", // where the seed listened last
        "journal.db*", // the backup's own tables, the disk reserve, and databases that a restore put aside
        "outbox", "outbox.damaged", // samples that an agent still has to deliver
        "outage", // a failure of the shared database that this seed has reported
        "seed.log*",
        "saved-*.backup", // made when the database was deleted
        "*.new", "*.part", ".probe-*", // half written
    ];

    /// <summary>Bytes of a file that people put there, and of all of them.</summary>
    private const int LargestFile = 1 << 20;
    private const int MostBytes = 16 << 20;

    /// <summary>Levels of subfolders. It also ends cycles of links.</summary>
    private const int MaxDepth = 5;

    public static FolderFiles None { get; } = new([], [], IsComplete: true);

    /// <param name="database">The seed's database, which may be in the folder under any name.</param>
    /// <exception cref="IOException">A file of the seed itself can't be read; as <see cref="UnauthorizedAccessException"/>.</exception>
    public static FolderFiles Read(DataFolder folder, string database)
    {
        var files = new List<BackupEntry>();
        var leftOut = new List<string>();
        var room = (long)MostBytes;
        var oversized = 0;
        foreach (var path in List(folder.Path, 0, leftOut).Where(p => IsNeeded(p) && !IsPartOf(database, p)))
        {
            if (IsOwn(folder, path))
            {
                files.Add(Take(folder, path));
            }
            else if (FileStamp.Of(path).Length is var length && length > Math.Min(LargestFile, room))
            {
                leftOut.Add($"{path}: {(length > LargestFile ? "larger than 1 MiB" : "the files there have more than 16 MiB")}");
                oversized += length > LargestFile ? 1 : 0;
            }
            else
            {
                try
                {
                    files.Add(Take(folder, path));
                    room -= length;
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                {
                    leftOut.Add($"{path}: {e.Message}");
                }
            }
        }

        return new FolderFiles(files, leftOut, IsComplete: leftOut.Count == oversized);
    }

    public static bool IsNeeded(string path) =>
        !NotNeeded.Any(n => FileSystemName.MatchesSimpleExpression(n, Path.GetFileName(path), ignoreCase: false));

    public static bool IsInside(string folder, string path) =>
        path.StartsWith(folder + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    /// <summary>Reads a file, following links. A pipe or device has no length and counts as empty: reading it might not end.</summary>
    public static byte[] ReadBytes(string path) => FileStamp.Of(path) is { Ticks: not 0, Length: 0 } ? [] : File.ReadAllBytes(path);

    private static List<string> List(string path, int depth, List<string> leftOut)
    {
        var files = Directory.GetFiles(path).ToList();
        foreach (var child in Directory.GetDirectories(path))
        {
            var name = Path.GetFileName(child);
            if (name == "lost+found" || (depth == 0 && name.StartsWith(AsidePrefix, StringComparison.Ordinal)) || IsLinkToParent(child))
            {
                continue;
            }

            if (depth == MaxDepth)
            {
                leftOut.Add($"{child}: more than {MaxDepth} folders deep");
                continue;
            }

            try
            {
                files.AddRange(List(child, depth + 1, leftOut));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                leftOut.Add($"{child}: {e.Message}");
            }
        }

        return files;
    }

    private static bool IsLinkToParent(string path) => Directory.ResolveLinkTarget(path, returnFinalTarget: false) is { } target
        && IsInside(target.FullName.TrimEnd(Path.DirectorySeparatorChar), path);

    /// <summary>Whether the monitor itself writes there, which is kept whatever its size.</summary>
    private static bool IsOwn(DataFolder folder, string path) => path == folder.Rules || path == folder.Checks
        || new[] { folder.Ca, folder.Seed, folder.Agents, folder.Dashboard }.Any(f => IsInside(f, path));

    private static bool IsPartOf(string database, string path) =>
        path == database || path.StartsWith(database + "-", StringComparison.Ordinal);

    private static BackupEntry Take(DataFolder folder, string path) => new(
        Path.GetRelativePath(folder.Path, path),
        OperatingSystem.IsWindows() ? 0 : (int)File.GetUnixFileMode(path),
        ReadBytes(path));
}
