namespace ClusterMonitor.Seed.Common;

/// <summary>
/// One seed per data folder: <c>seed/lock</c> is locked (flock) while one runs, and <c>seed/address</c> has the address on which that
/// one listens. The lock goes with the process, however it ends; the files stay.
/// </summary>
internal sealed class SeedLock(DataFolder folder, FileStream file) : IDisposable
{
    /// <summary>Takes the lock, or returns null and where the seed that has it listens.</summary>
    /// <param name="running">HOST:PORT of the running one; null when it has not written it yet.</param>
    public static SeedLock? TryTake(DataFolder folder, out HostPort? running)
    {
        running = null;
        var path = PathIn(folder);
        try
        {
            return new SeedLock(folder, FileModes.Lock(path));
        }
        catch (UnauthorizedAccessException e)
        {
            throw DataFolder.Unusable(path, "lock", e);
        }
        catch (IOException e) when (e is not (FileNotFoundException or DirectoryNotFoundException))
        {
            running = WhereIs(folder);
            return null;
        }
        catch (IOException e)
        {
            throw DataFolder.Unusable(path, "lock", e);
        }
    }

    /// <summary>Where the seed of this folder listens, or last listened; null if none ever did.</summary>
    public static HostPort? WhereIs(DataFolder folder)
    {
        try
        {
            return HostPort.TryParse(File.ReadAllText(AddressIn(folder)).Trim(), null, out var address, out _) ? address : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.Unusable(AddressIn(folder), "read", e);
        }
    }

    public void Tell(HostPort address)
    {
        var line = Encoding.UTF8.GetBytes(address + "\n");
        Write(AddressIn(folder), FileModes.OwnerFile);
        Write(folder.DashboardAddress, FileModes.GroupFile);

        // The address rarely changes, so a restart on a full disk usually needs no space here.
        void Write(string path, UnixFileMode mode)
        {
            if (!File.Exists(path) || !File.ReadAllBytes(path).AsSpan().SequenceEqual(line))
            {
                new DiskReserve(folder.Seed).MakeRoom();
                FileModes.WriteAtomically(path, line, mode);
            }
        }
    }

    public void Dispose() => file.Dispose();

    private static string PathIn(DataFolder folder) => Path.Combine(folder.Seed, "lock");

    // A file of its own: on Unix .NET does not let others read what one has locked.
    private static string AddressIn(DataFolder folder) => Path.Combine(folder.Seed, "address");
}
