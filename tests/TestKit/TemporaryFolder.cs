namespace ClusterMonitor.TestKit;

/// <summary>A temporary directory for a single test, deleted on dispose.</summary>
public sealed class TemporaryFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("cm-test-").FullName;

    public string File(string name) => System.IO.Path.Combine(Path, name);

    public void Dispose()
    {
        // The directory is renamed first, so that a write that is still queued on another thread cannot add a file during the deletion.
        var deletedPath = Path + ".deleted";
        try
        {
            Directory.Move(Path, deletedPath);
            Directory.Delete(deletedPath, recursive: true);
        }
        catch (Exception e) when (OperatingSystem.IsWindows() && e is IOException or UnauthorizedAccessException)
        {
            // Windows cannot delete the databases that the connection pool keeps open until the process exits.
        }
    }
}
