using ClusterMonitor.NodeAgent.Helper.Logs;

namespace ClusterMonitor.Seed.Storage;

/// <summary>
/// Ensures that only one seed uses a data directory. The running seed holds a lock (flock) on <c>seed/lock</c> and writes its listen
/// address to <c>seed/address</c>. The lock is released when the process exits, but the files remain.
/// </summary>
internal sealed class SeedLock(DataFolder folder, FileStream file) : IDisposable
{
    /// <summary>Acquires the lock, or returns null if another seed holds it.</summary>
    /// <param name="runningAddress">The address of the running seed, or null if that seed has not written its address yet.</param>
    public static SeedLock? TryAcquire(DataFolder folder, out HostPort? runningAddress)
    {
        runningAddress = null;
        var path = GetLockPath(folder);
        try
        {
            return new SeedLock(folder, FileModes.AcquireLock(path));
        }
        catch (UnauthorizedAccessException e)
        {
            throw DataFolder.CreateIOError(path, "lock", e);
        }
        catch (IOException e) when (e is not (FileNotFoundException or DirectoryNotFoundException))
        {
            runningAddress = ReadAddress(folder);
            return null;
        }
        catch (IOException e)
        {
            throw DataFolder.CreateIOError(path, "lock", e);
        }
    }

    public static bool IsHeld(DataFolder folder)
    {
        using var seedLock = TryAcquire(folder, out _);
        return seedLock is null;
    }

    /// <summary>Returns the current or last listen address of the seed, or null if no seed has run in the directory.</summary>
    public static HostPort? ReadAddress(DataFolder folder)
    {
        try
        {
            return HostPort.TryParse(File.ReadAllText(GetAddressPath(folder)).Trim(), null, out var address, out _) ? address : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(GetAddressPath(folder), "read", e);
        }
    }

    /// <summary>Returns the ID of the process that holds the lock, or null if it is not visible in this PID namespace.</summary>
    public static int? FindOwner(DataFolder folder)
    {
        // A line has the form "1: FLOCK ADVISORY WRITE PID MAJOR:MINOR:INODE 0 EOF". Its device number differs from that of stat(2) on
        // some file systems, so the open files of each process are compared instead.
        var lockFile = LogFile.FindId(GetLockPath(folder));
        foreach (var line in File.ReadAllLines("/proc/locks"))
        {
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, "FLOCK", _, "WRITE", var pid, ..] && HasOpenFile(pid))
            {
                return int.Parse(pid, CultureInfo.InvariantCulture);
            }
        }

        return null;

        bool HasOpenFile(string pid)
        {
            try
            {
                return lockFile is not null && Directory.GetFiles($"/proc/{pid}/fd").Any(file => LogFile.FindId(file) == lockFile);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return false; // The process has exited or belongs to another user.
            }
        }
    }

    public void WriteAddress(HostPort address)
    {
        var line = Encoding.UTF8.GetBytes(address + "\n");
        WriteIfChanged(GetAddressPath(folder), FileModes.OwnerFile);
        WriteIfChanged(folder.DashboardAddressFile, FileModes.GroupFile);

        // Skip the write if the address is unchanged, so that a restart usually succeeds on a full disk.
        void WriteIfChanged(string path, UnixFileMode mode)
        {
            if (!PathProbe.FileExists(path) || !File.ReadAllBytes(path).AsSpan().SequenceEqual(line))
            {
                new DiskReserve(folder.SeedDirectory).ReleaseIfNeeded();
                FileModes.WriteAtomically(path, line, mode);
            }
        }
    }

    public void Dispose() => file.Dispose();

    private static string GetLockPath(DataFolder folder) => Path.Combine(folder.SeedDirectory, "lock");

    // The address is stored in a separate file because .NET on Unix prevents other processes from reading a locked file.
    private static string GetAddressPath(DataFolder folder) => Path.Combine(folder.SeedDirectory, "address");
}
