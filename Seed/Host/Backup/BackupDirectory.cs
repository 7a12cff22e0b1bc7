using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>The data for one scheduled backup, such as a seed's files or a PostgreSQL database.</summary>
/// <param name="Name">Identifies the source among all seeds. If seeds share a name, only one of them creates each backup.</param>
/// <param name="Kind">See <see cref="BackupInfo.Kind"/>.</param>
/// <param name="GetMaxBytes">Returns an upper estimate of the size of a backup.</param>
/// <param name="WriteAndVerify">Creates the file at the given path. Throws <see cref="UserError"/> if the file is not usable.</param>
internal sealed record BackupSource(
    string Name, string Kind, string Extension, Func<long> GetMaxBytes, Action<string, CancellationToken> WriteAndVerify);

/// <summary>Adds verified backups to a directory and deletes the oldest. Files that do not match its naming scheme are ignored.</summary>
internal sealed class BackupDirectory(BackupSchedule schedule, BackupSource source)
{
    /// <summary>Matches every file that this class creates.</summary>
    public const string Pattern = "clustermonitor-*-????????T??????Z.*";

    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    private const string UnverifiedSuffix = ".new";
    private const long MaxReserveBytes = 5L << 30;

    private readonly string _prefix = $"clustermonitor-{source.Name}-";

    /// <summary>Gets the function that returns the free and total bytes of the disk that holds a directory.</summary>
    public Func<string, (long Free, long Total)> GetSpace { get; init; } =
        path => DiskSpace.Read(path) is var disk ? (disk.Available, disk.Total) : default;

    /// <summary>Returns the new backup.</summary>
    /// <exception cref="UserError">The backup failed. It leaves no file behind.</exception>
    public FileInfo Add(DateTimeOffset now, CancellationToken cancellationToken)
    {
        var name = _prefix + FormatTime(now) + source.Extension;
        var file = Path.Combine(schedule.Directory, name);
        try
        {
            Prepare(now);
            try
            {
                source.WriteAndVerify(file + UnverifiedSuffix, cancellationToken);
                FileModes.Move(file + UnverifiedSuffix, file);
            }
            finally
            {
                File.Delete(file + UnverifiedSuffix);
            }

            Delete(ListFiles(isVerified: true, now).SkipLast(schedule.KeepCount));
            return new FileInfo(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var serviceHint = OperatingSystem.IsWindows()
                ? $@"which for the service is NT SERVICE\{WindowsServiceInfo.Seed.Name}, or the computer's account on a share"
                : "and under systemd add the directory to ReadWritePaths= with `systemctl edit clustermonitor-seed`";
            throw new UserError(
                $"cannot write to {schedule.Directory}: {e.Message.TrimEnd('.')}; give write access to the seed's user, {serviceHint}", e);
        }
    }

    private static string FormatTime(DateTimeOffset time) => time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    private static void Delete(IEnumerable<string> files)
    {
        foreach (var file in files.ToList())
        {
            File.Delete(file);
        }
    }

    private void Prepare(DateTimeOffset now)
    {
        // If the parent is missing too, a disk is probably not mounted.
        if (Path.GetDirectoryName(schedule.Directory) is { } parent && !PathProbe.DirectoryExists(parent))
        {
            throw new UserError($"directory {parent} not found; create or mount it, or change monitor.seed.backup.directory");
        }

        if (PathProbe.FileExists(schedule.Directory))
        {
            throw new UserError($"{schedule.Directory} is not a directory; remove it, or change monitor.seed.backup.directory");
        }

        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(schedule.Directory);
        }
        else
        {
            Directory.CreateDirectory(schedule.Directory, FileModes.OwnerFile | UnixFileMode.UserExecute);
        }

        Delete(ListFiles(isVerified: false, now));

        // Overwriting an existing probe would follow a symbolic link.
        var probe = Path.Combine(schedule.Directory, $".probe-{source.Name}");
        File.Delete(probe);
        File.Open(probe, FileMode.CreateNew).Dispose();
        File.Delete(probe);

        var bytes = source.GetMaxBytes();
        var reserveBytes = Math.Min(GetSpace(schedule.Directory).Total / 10, MaxReserveBytes);
        if (GetSpace(schedule.Directory).Free < bytes + reserveBytes)
        {
            // Lowering "keep" must free space even though no new backup fits.
            Delete(ListFiles(isVerified: true, now).SkipLast(schedule.KeepCount));
            if (GetSpace(schedule.Directory).Free < bytes + reserveBytes)
            {
                throw new UserError(
                    $"not enough space in {schedule.Directory} for a backup and a reserve of {Quantity.Format(reserveBytes, "By")}; "
                        + "free up space, or lower monitor.seed.backup.keep");
            }
        }
    }

    /// <summary>Lists either the verified backups or the temporary files of interrupted backups, oldest first.</summary>
    /// <remarks>A file dated in the future was written while the clock was ahead. It sorts first, or it would never be deleted.</remarks>
    private IEnumerable<string> ListFiles(bool isVerified, DateTimeOffset now) =>
        from path in Directory.EnumerateFiles(schedule.Directory)
        let name = Path.GetFileName(path)
        where name.StartsWith(_prefix, StringComparison.Ordinal)
        let parts = name[_prefix.Length..].Split('.', 2)
        where parts.Length == 2 && DateTime.TryParseExact(parts[0], TimeFormat, CultureInfo.InvariantCulture, default, out _)
            && (isVerified
                ? $".{parts[1]}" == source.Extension
                : $".{parts[1]}".StartsWith(source.Extension + UnverifiedSuffix, StringComparison.Ordinal))
        orderby string.CompareOrdinal(parts[0], FormatTime(now)) <= 0, parts[0]
        select path;
}
