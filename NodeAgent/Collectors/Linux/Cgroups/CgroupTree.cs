namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <param name="Path">The directory path relative to the cgroup root.</param>
internal readonly record struct Cgroup(CgroupName Name, string Path);

/// <summary>
/// Provides access to the host cgroup hierarchy. cgroup v2 has a unified hierarchy, and v1 has one hierarchy per controller. Hybrid hosts
/// are treated as v1. See cgroups(7).
/// </summary>
internal sealed class CgroupTree(string sysPath)
{
    /// <summary>Pods are nested at most six levels deep, or eight when rootless.</summary>
    private const int MaxDepth = 10;

    private readonly string _root = $"{sysPath}/fs/cgroup";

    public bool IsV2 { get; } = File.Exists($"{sysPath}/fs/cgroup/cgroup.controllers");

    /// <summary>
    /// Gets the v1 hierarchy used to enumerate cgroups. The systemd hierarchy is preferred because controller hierarchies can omit
    /// services.
    /// </summary>
    private string ListingHierarchy { get; } = Directory.Exists($"{sysPath}/fs/cgroup/systemd") ? "systemd" : "memory";

    /// <summary>Gets the text that precedes the path of that hierarchy in /proc/PID/cgroup.</summary>
    public ReadOnlySpan<byte> ProcessLinePrefix => IsV2 ? "0::/"u8 : ListingHierarchy == "systemd" ? ":name=systemd:/"u8 : ":memory:/"u8;

    /// <summary>Returns the cgroup directory that contains the process list.</summary>
    public string GetDirectory(string path) => GetDirectory(path, ListingHierarchy);

    /// <summary>Returns the directory of a cgroup in the hierarchy of the given controller.</summary>
    /// <param name="controller">A cgroup v1 controller name, such as <c>cpuacct</c>.</param>
    public string GetDirectory(string path, string controller) =>
        IsV2 ? $"{_root}/{path}" : $"{_root}/{controller}/{path}";

    public string GetIoStatPath(string path) =>
        $"{GetDirectory(path, "blkio")}/{(IsV2 ? "io.stat" : "blkio.throttle.io_service_bytes_recursive")}";

    /// <summary>
    /// Returns all containers, or all system services if <paramref name="units"/> is true. User services and services inside containers are
    /// excluded.
    /// </summary>
    /// <param name="podUids">If set, other Kubernetes pods are skipped.</param>
    /// <param name="onDenied">Receives each directory that the agent is not permitted to list.</param>
    public List<Cgroup> Find(bool units = false, IReadOnlySet<string>? podUids = null, Action<string>? onDenied = null)
    {
        var results = new List<Cgroup>();
        var rootDirectory = GetDirectory("").TrimEnd('/');
        if (Directory.Exists(rootDirectory))
        {
            Search(rootDirectory, "", 0, "*");
        }
        else if (onDenied is not null && Directory.Exists(_root))
        {
            // A hierarchy also appears to be missing if its parent directory is inaccessible.
            _ = GetSubdirectories(_root, "*", onDenied);
        }

        return results;

        void Search(string directory, string path, int depth, string pattern)
        {
            foreach (var child in GetSubdirectories(directory, pattern, onDenied))
            {
                var name = Path.GetFileName(child);
                var childPath = path.Length == 0 ? name : $"{path}/{name}";
                if (podUids is not null && CgroupName.FindPodUid(childPath) is { } uid && !podUids.Contains(uid))
                {
                    continue;
                }

                var parsed = CgroupName.FromPath(childPath);
                var isUnit = parsed?.Kind == CgroupKind.Unit;
                if (parsed is { } cgroup && isUnit == units)
                {
                    results.Add(new Cgroup(cgroup, childPath));
                }

                if ((parsed is null || (isUnit && !units)) && depth < MaxDepth && CgroupName.CanContainContainers(name))
                {
                    Search(child, childPath, depth + 1, "*");
                }
                else if (!units && (isUnit || (parsed is null && name.EndsWith(".scope", StringComparison.Ordinal))))
                {
                    Search(child, childPath, depth + 1, $"{CgroupName.PodmanPayloadPrefix}*");
                }
            }
        }
    }

    /// <summary>Determines whether memory.events excludes descendant cgroups.</summary>
    public static bool HasLocalEventsOption(string procPath)
    {
        var path = $"{procPath}/self/mountinfo";
        return File.Exists(path) && KernelFile.ReadAllBytes(path).AsSpan().IndexOf(",memory_localevents"u8) >= 0;
    }

    public static string[] GetSubdirectories(string directory, string pattern, Action<string>? onDenied = null)
    {
        try
        {
            return Directory.GetDirectories(directory, pattern);
        }
        catch (UnauthorizedAccessException)
        {
            onDenied?.Invoke(directory);
            return [];
        }
        catch (IOException)
        {
            return []; // The cgroup was removed.
        }
    }
}
