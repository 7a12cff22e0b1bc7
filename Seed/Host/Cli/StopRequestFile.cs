namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Asks a seed on Windows to stop. Windows has no termination signal for a process with another console or none, and the permissions of
/// the data directory decide who can create this file.
/// </summary>
internal sealed class StopRequestFile(DataFolder folder)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly string _path = Path.Combine(folder.SeedDirectory, "stop.lock");

    public void Create() => FileModes.WriteAtomically(_path, [], FileModes.OwnerFile);

    /// <summary>Discards a request that an interrupted command has left, and invokes the callback while there is a new one.</summary>
    public ITimer Watch(TimeProvider time, Action onRequested)
    {
        Delete();
        return time.CreateTimer(_ => Poll(), state: null, PollInterval, PollInterval);

        void Poll()
        {
            if (PathProbe.GetKind(_path) == PathKind.File)
            {
                onRequested();
            }
        }
    }

    public void Delete() => File.Delete(_path);
}
