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
    private readonly Dictionary<string, LogLink> _linksByPath = [];
    private Dictionary<string, long>? _restartCounts;
    private DateTime? _lastWriteTime;
    private DateTime? _bootTime;

    /// <summary>Gets whether the kubelet has started or removed a container since the last call to <see cref="ReadLinks"/>.</summary>
    public bool HasChanged => _lastWriteTime is { } time && Directory.GetLastWriteTimeUtc(_logDirectory) != time;

    public string? FindName(string id) => _namesById.GetValueOrDefault(id);

    /// <summary>Returns true if the last call to <see cref="Update"/> found a restart count for the container.</summary>
    public bool HasRestartCount(string id) => _namesById.ContainsKey(id);

    /// <summary>Returns the restarts that <see cref="ReadLinks"/> has found since the previous call.</summary>
    public List<ContainerRestart> Update()
    {
        var links = _linksByPath.Values;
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

    /// <summary>Returns the UIDs of the pods that have started a container since the previous call.</summary>
    public HashSet<string> ReadLinks()
    {
        var podUids = new HashSet<string>();
        if (!Directory.Exists(_logDirectory))
        {
            _lastWriteTime = null;
            _linksByPath.Clear();
            return podUids;
        }

        _lastWriteTime = Directory.GetLastWriteTimeUtc(_logDirectory);
        var removedPaths = _linksByPath.Keys.ToHashSet();
        foreach (var path in Directory.EnumerateFiles(_logDirectory, "*.log", new EnumerationOptions()))
        {
            // The file name contains the container ID, so a link never changes.
            if (!removedPaths.Remove(path) && ReadLink(new FileInfo(path)) is { } link)
            {
                _linksByPath[path] = link;
                podUids.Add(link.LogDirectory.Split('_')[^1].Split('/')[0]);
            }
        }

        foreach (var path in removedPaths)
        {
            _linksByPath.Remove(path);
        }

        return podUids;
    }

    private LogLink? ReadLink(FileInfo file)
    {
        // The kubelet counts a reboot as a restart, so containers from previous boots are ignored.
        _bootTime ??= ReadBootTime();
        if (file.LastWriteTimeUtc >= _bootTime
            && file.LinkTarget is { } target
            && long.TryParse(Path.GetFileNameWithoutExtension(target), NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            && ContainerNameResolver.ParseLogFileName(file.Name) is { } name)
        {
            var id = file.Name[(file.Name.LastIndexOf('-') + 1)..^".log".Length];
            return new LogLink(id, name, Path.GetDirectoryName(target)!, count);
        }

        return null;
    }

    private DateTime ReadBootTime()
    {
        using var stat = new KernelFile($"{root}/proc/stat");
        return DateTime.UnixEpoch.AddSeconds(Math.Max(0, KernelTextReader.FindNumber(stat.Read(), "\nbtime "u8)));
    }

    private sealed record LogLink(string Id, string Name, string LogDirectory, long RestartCount);
}
