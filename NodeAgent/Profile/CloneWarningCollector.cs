using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Profile;

/// <summary>Reports a possible clone as a collector error, which raises an alert until an operator deletes the marker file.</summary>
internal sealed class CloneWarningCollector(string directory, bool isEnabled) : ICollector
{
    public const string FileName = "possible-clone";

    private readonly string _path = Path.GetFullPath(Path.Combine(directory, FileName));

    // The marker is only created before sampling starts, so a missing file is not polled.
    private bool _hasMarker = isEnabled;

    public string Name => "identity";

    public ImmutableArray<MetricDescriptor> Descriptors => [];

    public IReadOnlyList<CollectorError> Errors { get; private set; } = [];

    public static void WriteMarker(string directory, string reason)
    {
        var path = Path.Combine(directory, FileName);
        try
        {
            FileModes.WriteAtomically(path, Encoding.UTF8.GetBytes(reason + "\n"), FileModes.OwnerFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "write", e);
        }
    }

    public void Read(in CollectorTick tick)
    {
        _hasMarker = _hasMarker && PathProbe.GetKind(_path) != PathKind.Missing;
        if (!_hasMarker)
        {
            Errors = [];
        }
        else if (Errors.Count == 0)
        {
            Errors = [new(Name, $"possible clone: {File.ReadAllText(_path).Trim()}; if this is the original host, delete {_path}")];
        }
    }

    public void Write(Span<long> values)
    {
    }
}
