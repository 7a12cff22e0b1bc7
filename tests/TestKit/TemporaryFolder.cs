namespace ClusterMonitor.TestKit;

/// <summary>A temporary directory for a single test, deleted on dispose.</summary>
public sealed class TemporaryFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("cm-test-").FullName;

    /// <summary>
    /// Deletes a directory. It is renamed first, so that an operation that is still queued on another thread cannot add a file during the
    /// deletion.
    /// </summary>
    public static void Delete(string path)
    {
        var deletedPath = path + ".deleted";
        try
        {
            Directory.Move(path, deletedPath);
            Directory.Delete(deletedPath, recursive: true);
        }
        catch (Exception e) when (OperatingSystem.IsWindows() && e is IOException or UnauthorizedAccessException)
        {
            // Windows cannot delete the databases that the connection pool keeps open until the process exits.
        }
    }

    public string File(string name) => System.IO.Path.Combine(Path, name);

    public void Dispose() => Delete(Path);
}
