namespace ClusterMonitor.Seed.Storage;

/// <summary>
/// Stores the base URL of the running seed's web UI in <c>DATA/seed/web-url</c>, because commands may run without the seed's config.
/// </summary>
internal sealed class WebUrlFile(DataFolder folder)
{
    public const string FileName = "web-url";

    private readonly string _path = Path.Combine(folder.SeedDirectory, FileName);

    /// <summary>Returns the URL, or null if no seed with a web UI is running in the data directory.</summary>
    /// <exception cref="UserError">The file cannot be read.</exception>
    public string? Read()
    {
        string url;
        try
        {
            url = File.ReadAllText(_path).Trim();
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(_path, "read", e);
        }

        // A seed that was killed leaves the file behind, but not the lock.
        using var seedLock = SeedLock.TryAcquire(folder, out _);
        return seedLock is null && url.Length > 0 ? url : null;
    }

    /// <summary>Writes the URL, or deletes the file if the URL is null.</summary>
    /// <exception cref="UserError">The file cannot be written or deleted.</exception>
    public void Set(string? url)
    {
        try
        {
            if (url is not null)
            {
                new DiskReserve(folder.SeedDirectory).ReleaseIfNeeded();
                FileModes.WriteAtomically(_path, Encoding.UTF8.GetBytes(url + "\n"), FileModes.OwnerFile);
            }
            else if (PathProbe.FileExists(_path))
            {
                File.Delete(_path);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(_path, url is null ? "delete" : "write", e);
        }
    }
}
