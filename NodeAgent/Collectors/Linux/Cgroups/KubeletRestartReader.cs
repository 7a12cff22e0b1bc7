namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// Reads restart counts without using the kubelet API. Each symbolic link in /var/log/containers points to
/// /var/log/pods/NAMESPACE_POD_UID/CONTAINER/RESTARTS.log.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class KubeletRestartReader(string root)
{
    private readonly string _logDirectory = $"{root}/var/log/containers";
    private readonly Dictionary<string, string> _namesById = new(StringComparer.Ordinal);
    private Dictionary<string, long>? _restartCounts;
    private DateTime? _lastWriteTime;
    private DateTime? _bootTime;

    /// <summary>Gets whether the kubelet has started or removed a container since the last call to <see cref="Update"/>.</summary>
    public bool HasChanged => _lastWriteTime is { } time && Directory.GetLastWriteTimeUtc(_logDirectory) != time;

    public string? FindName(string id) => _namesById.GetValueOrDefault(id);

    /// <summary>Returns true if the last call to <see cref="Update"/> found a restart count for the container.</summary>
    public bool HasRestartCount(string id) => _namesById.ContainsKey(id);

    /// <summary>Returns the restarts that occurred since the previous call.</summary>
    public List<ContainerRestart> Update()
    {
        var links = ReadLinks();
        var restarts = new List<ContainerRestart>();
        var counts = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var instances in links.GroupBy(link => link.LogDirectory, StringComparer.Ordinal))
        {
            var latest = instances.MaxBy(link => link.RestartCount)!;
            var previous = _restartCounts?.GetValueOrDefault(instances.Key, instances.Min(link => link.RestartCount))
                ?? latest.RestartCount;
            counts[instances.Key] = latest.RestartCount;
            if (latest.RestartCount > previous)
            {
                restarts.Add(new ContainerRestart(latest.Id, latest.Name, latest.RestartCount - previous));
            }
        }

        _restartCounts = counts;
        _namesById.Clear();
        foreach (var link in links)
        {
            _namesById[link.Id] = link.Name;
        }

        return restarts;
    }

    private List<LogLink> ReadLinks()
    {
        var links = new List<LogLink>();
        if (!Directory.Exists(_logDirectory))
        {
            _lastWriteTime = null;
            return links;
        }

        _lastWriteTime = Directory.GetLastWriteTimeUtc(_logDirectory);

        // The kubelet counts a reboot as a restart, so containers from previous boots are ignored.
        var bootTime = _bootTime ??= ReadBootTime();
        foreach (var file in new DirectoryInfo(_logDirectory).EnumerateFiles("*.log", new EnumerationOptions()))
        {
            if (file.LastWriteTimeUtc >= bootTime
                && file.LinkTarget is { } target
                && long.TryParse(Path.GetFileNameWithoutExtension(target), NumberStyles.None, CultureInfo.InvariantCulture, out var count)
                && ContainerNameResolver.ParseLogFileName(file.Name) is { } name)
            {
                var id = file.Name[(file.Name.LastIndexOf('-') + 1)..^".log".Length];
                links.Add(new LogLink(id, name, Path.GetDirectoryName(target)!, count));
            }
        }

        return links;
    }

    private DateTime ReadBootTime()
    {
        using var stat = new KernelFile($"{root}/proc/stat");
        return DateTime.UnixEpoch.AddSeconds(Math.Max(0, KernelTextReader.FindNumber(stat.Read(), "\nbtime "u8)));
    }

    private sealed record LogLink(string Id, string Name, string LogDirectory, long RestartCount);
}
