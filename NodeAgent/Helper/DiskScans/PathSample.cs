namespace ClusterMonitor.NodeAgent.Helper.DiskScans;

/// <summary>Counts paths, and keeps the shortest ones, which are the most likely to contain a large tree.</summary>
internal sealed class PathSample
{
    private const int MaxPaths = 10;

    private readonly List<string> _paths = [];

    public long Count { get; private set; }

    public IReadOnlyList<string> Paths => _paths;

    public void Add(string path)
    {
        Count++;
        _paths.Insert(_paths.FindLastIndex(other => other.Length <= path.Length) + 1, path);
        if (_paths.Count > MaxPaths)
        {
            _paths.RemoveAt(MaxPaths);
        }
    }
}
