namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>OOM kills that were caused by the memory limit of a cgroup.</summary>
/// <param name="Path">The cgroup that has the limit, or its nearest ancestor if it has been removed.</param>
/// <param name="LimitBytes">The limit, or <see cref="MetricValue.Missing"/> if the cgroup has been removed.</param>
internal readonly record struct LimitKill(string Path, long Count, long LimitBytes);

/// <summary>
/// Finds the OOM kills that were caused by a memory limit. In memory.events, <c>oom</c> counts the allocations that were about to fail at a
/// limit, and <c>oom_kill</c> counts the victims of any OOM killer. Both include descendants, even after these are removed. See
/// admin-guide/cgroup-v2 in the kernel documentation.
/// </summary>
internal sealed class OomKillScanner(CgroupTree tree)
{
    /// <summary>The kernel logs its report between counting the event and the kill, which can take seconds on a serial console.</summary>
    private const int MaxKillDelaySeconds = 10;

    /// <summary>With memory.oom.group, the other processes follow the first victim.</summary>
    private const int MaxGroupKillSeconds = 2;

    private const int MaxDepth = 16;

    private readonly Node _root = new();
    private readonly byte[] _buffer = new byte[512];

    /// <summary>
    /// Determines whether the counters cover all processes of the host. They do not with cgroup v1 or the memory_localevents option, or in
    /// a cgroup namespace, whose root differs from the real root by having a memory.events file.
    /// </summary>
    public static bool IsSupported(CgroupTree tree, string procPath) =>
        tree.IsV2 && !File.Exists($"{tree.GetDirectory("")}memory.events") && !CgroupTree.HasLocalEventsOption(procPath);

    /// <summary>Returns the kills since the previous call. Only the cgroups whose counters have changed are searched.</summary>
    /// <param name="now">A monotonic time in seconds.</param>
    public List<LimitKill> Scan(long now)
    {
        var kills = new List<LimitKill>();
        ScanChildren(_root, "", 0, now, kills);
        return kills;
    }

    private Increase ScanChildren(Node parent, string path, int depth, long now, List<LimitKill> found)
    {
        var sum = default(Increase);
        var children = new Dictionary<string, Node>(StringComparer.Ordinal);
        foreach (var directory in depth < MaxDepth ? CgroupTree.GetSubdirectories(tree.GetDirectory(path), "*") : [])
        {
            var name = Path.GetFileName(directory);
            var node = parent.Children.GetValueOrDefault(name) ?? new Node();
            var increase = ScanCgroup(node, path.Length == 0 ? name : $"{path}/{name}", depth, now, found);
            sum = new Increase(sum.Ooms + increase.Ooms, sum.Kills + increase.Kills, sum.Unexplained + increase.Unexplained);
            if (node.Ooms > 0 || node.Kills > 0)
            {
                children[name] = node;
            }
        }

        parent.Children = children;
        return sum;
    }

    private Increase ScanCgroup(Node node, string path, int depth, long now, List<LimitKill> found)
    {
        var events = Read(path, "memory.events");
        var ooms = Math.Max(0, KernelTextReader.FindNumber(events, "\noom "u8));
        var kills = Math.Max(0, KernelTextReader.FindNumber(events, "\noom_kill "u8));
        var isRecreated = ooms < node.Ooms || kills < node.Kills;
        var newOoms = isRecreated ? ooms : ooms - node.Ooms;
        var newKills = isRecreated ? kills : kills - node.Kills;
        node.Ooms = ooms;
        node.Kills = kills;
        if (newOoms == 0 && newKills == 0)
        {
            return default;
        }

        var children = ScanChildren(node, path, depth + 1, now, found);
        if (newOoms > children.Ooms)
        {
            node.ExplainsKillsUntil = now + MaxKillDelaySeconds;
        }

        var ownKills = Math.Max(0, newKills - children.Kills);
        var unexplained = ownKills + children.Unexplained;
        if (now <= node.ExplainsKillsUntil)
        {
            // Without a limit of its own, the event came from a removed child, and cannot explain a kill in one that still exists.
            var limit = CgroupUsage.ParseLimit(Read(path, "memory.max"));
            var count = limit == MetricValue.Missing ? ownKills : unexplained;
            if (count > 0)
            {
                var isOwnLimit = KernelTextReader.FindNumber(Read(path, "memory.events.local"), "\noom "u8) != 0;
                found.Add(new LimitKill(path, count, isOwnLimit ? limit : MetricValue.Missing));
                unexplained -= count;
                node.ExplainsKillsUntil = now + MaxGroupKillSeconds;
            }
        }

        return new Increase(newOoms, newKills, unexplained);
    }

    private ReadOnlySpan<byte> Read(string path, string fileName)
    {
        using var file = new CgroupFile($"{tree.GetDirectory(path)}/{fileName}");
        return file.Read(_buffer);
    }

    /// <param name="Unexplained">The kills that no limit in the subtree accounts for.</param>
    private readonly record struct Increase(long Ooms, long Kills, long Unexplained);

    private sealed class Node
    {
        public long Ooms { get; set; }

        public long Kills { get; set; }

        public long? ExplainsKillsUntil { get; set; }

        public Dictionary<string, Node> Children { get; set; } = [];
    }
}
