namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <param name="Path">Its folder below the root of the tree.</param>
internal readonly record struct Cgroup(CgroupName Name, string Path);

/// <summary>
/// The machine's control groups, see cgroups(7): one tree in version 2, one for each controller in version 1. Machines with both have the
/// controllers in version 1.
/// </summary>
internal sealed class CgroupTree(string sys)
{
    /// <summary>Pods lie at most six folders deep, those of ordinary users eight.</summary>
    private const int Deepest = 10;

    private readonly string _root = $"{sys}/fs/cgroup";

    public bool IsSecondVersion { get; } = File.Exists($"{sys}/fs/cgroup/cgroup.controllers");

    /// <summary>
    /// The tree that lists all groups with their processes. In version 1 services may be missing in those of controllers, but not in
    /// systemd's.
    /// </summary>
    private string Listing { get; } = Directory.Exists($"{sys}/fs/cgroup/systemd") ? "systemd" : "memory";

    /// <summary>Folder of a cgroup with its list of processes.</summary>
    public string FolderOf(string path) => FolderOf(path, Listing);

    /// <summary>Folder of a cgroup in the tree of a controller.</summary>
    /// <param name="controller">A name of version 1, such as <c>cpuacct</c>.</param>
    public string FolderOf(string path, string controller) =>
        IsSecondVersion ? $"{_root}/{path}" : $"{_root}/{controller}/{path}";

    /// <summary>All containers, or the services of the system's manager. Services inside containers and of users are not listed.</summary>
    public List<Cgroup> Find(bool units = false)
    {
        var found = new List<Cgroup>();
        var top = FolderOf("").TrimEnd('/');
        if (Directory.Exists(top))
        {
            Search(top, "", 0, "*");
        }

        return found;

        void Search(string folder, string path, int depth, string pattern)
        {
            foreach (var child in FoldersIn(folder, pattern))
            {
                var name = Path.GetFileName(child);
                var below = path.Length == 0 ? name : $"{path}/{name}";
                var known = CgroupName.Of(below);
                var isUnit = known?.Kind == CgroupKind.Unit;
                if (known is { } cgroup && isUnit == units)
                {
                    found.Add(new Cgroup(cgroup, below));
                }

                if ((known is null || (isUnit && !units)) && depth < Deepest && CgroupName.MayHold(name))
                {
                    Search(child, below, depth + 1, "*");
                }
                else if (!units && (isUnit || (known is null && name.EndsWith(".scope", StringComparison.Ordinal))))
                {
                    Search(child, below, depth + 1, $"{CgroupName.SplitPrefix}*");
                }
            }
        }
    }

    public static string[] FoldersIn(string folder, string pattern)
    {
        try
        {
            return Directory.GetDirectories(folder, pattern);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return []; // it is gone, or not for everybody
        }
    }
}
