namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// Reads the kubelet's restart counts without access to its API. Each link in /var/log/containers points to
/// /var/log/pods/NAMESPACE_POD_UID/CONTAINER/RESTARTS.log.
/// </summary>
/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
internal sealed class KubeletRestarts(string root)
{
    private readonly string _folder = $"{root}/var/log/containers";
    private Dictionary<string, long>? _counts;
    private HashSet<string> _ids = [];
    private DateTime? _bootTime;

    /// <summary>Whether the latest <see cref="Update"/> found the restart count of this container.</summary>
    public bool IsCounted(string id) => _ids.Contains(id);

    /// <summary>Returns the restarts since the previous call.</summary>
    public List<ContainerRestart> Update()
    {
        var links = ReadLinks();
        var restarts = new List<ContainerRestart>();
        var counts = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var instances in links.GroupBy(link => link.LogFolder, StringComparer.Ordinal))
        {
            var latest = instances.MaxBy(link => link.Count)!;
            var previous = _counts?.GetValueOrDefault(instances.Key, instances.Min(link => link.Count)) ?? latest.Count;
            counts[instances.Key] = latest.Count;
            if (latest.Count > previous)
            {
                restarts.Add(new ContainerRestart(latest.Id, latest.Name, latest.Count - previous));
            }
        }

        _counts = counts;
        _ids = [.. links.Select(link => link.Id)];
        return restarts;
    }

    private List<LogLink> ReadLinks()
    {
        var links = new List<LogLink>();
        if (!Directory.Exists(_folder))
        {
            return links;
        }

        // The kubelet also counts a reboot as a restart, so containers of an earlier boot are left out.
        var bootTime = _bootTime ??= ReadBootTime();
        foreach (var file in new DirectoryInfo(_folder).EnumerateFiles("*.log", new EnumerationOptions()))
        {
            if (file.LastWriteTimeUtc >= bootTime
                && file.LinkTarget is { } target
                && long.TryParse(Path.GetFileNameWithoutExtension(target), NumberStyles.None, CultureInfo.InvariantCulture, out var count)
                && ContainerNames.OfLog(file.Name) is { } name)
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
        return DateTime.UnixEpoch.AddSeconds(Math.Max(0, KernelText.Find(stat.Read(), "\nbtime "u8)));
    }

    private sealed record LogLink(string Id, string Name, string LogFolder, long Count);
}
