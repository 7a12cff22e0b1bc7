using System.Text.RegularExpressions;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <param name="Container">The container or virtual machine in which the process runs, or null.</param>
/// <param name="ContainerOwner">The user in whose session that container runs, or null if the system has started it.</param>
/// <param name="Unit">The systemd service in which the process runs, or an empty string.</param>
internal readonly record struct ProcessPlacement(Cgroup? Container, uint? ContainerOwner, string Unit);

/// <summary>Finds the container or service of a process. See cgroups(7). This class is not thread-safe.</summary>
internal sealed partial class ProcessCgroups(string procPath, CgroupTree tree, ContainerNameResolver containers)
{
    private const int MaxCachedNames = 1000;

    private readonly Dictionary<string, string> _containerNames = new(StringComparer.Ordinal);
    private string? _hostContainerPath;

    /// <summary>Returns the path of a process's cgroup, or an empty string if it is the root cgroup or unknown.</summary>
    /// <param name="prefix">The text that precedes the path in the line of the hierarchy.</param>
    public static string ReadPath(string processDirectory, ReadOnlySpan<byte> prefix)
    {
        var text = ProcessFileRead.ReadAll($"{processDirectory}/cgroup").AsSpan();
        var index = text.IndexOf(prefix);
        if (index < 0)
        {
            return "";
        }

        var reader = new KernelTextReader(text[(index + prefix.Length)..]);
        return reader.TryReadTo((byte)'\n', out var path) ? Encoding.UTF8.GetString(path) : "";
    }

    public ProcessPlacement Read(TrackedProcess process)
    {
        // If the monitored system is itself a container, its processes are not a container's.
        _hostContainerPath ??= Parse(ReadPath($"{procPath}/1", tree.ProcessLinePrefix), "").Container?.Path ?? "";
        return Parse(ReadPath(process.Directory, tree.ProcessLinePrefix), _hostContainerPath);
    }

    /// <summary>
    /// Returns the name of the container or service without the number of its instance. Returns an empty string if there is none, and null
    /// if the container has no name yet.
    /// </summary>
    /// <param name="age">The time since the process was first seen.</param>
    public string? GetService(ProcessPlacement cgroup, TimeSpan age)
    {
        if (cgroup.Container is not { } container)
        {
            return GeneralPurposeUnit().IsMatch(cgroup.Unit) ? "" : InstanceSuffix().Replace(cgroup.Unit, "");
        }

        if (!_containerNames.TryGetValue(container.Name.Id, out var name))
        {
            name = containers.Resolve(container.Name, tree.GetDirectory(container.Path), age);
            if (name is null || (container.Name.HasOpaqueId && name == container.Name.FallbackName))
            {
                return null;
            }

            if (_containerNames.Count == MaxCachedNames)
            {
                _containerNames.Clear();
            }

            _containerNames[container.Name.Id] = name;
        }

        return InstanceSuffix().Replace(name, "");
    }

    private static ProcessPlacement Parse(string path, string hostContainerPath)
    {
        var unit = "";
        for (var end = 1; end <= path.Length; end++)
        {
            if ((end < path.Length && path[end] != '/') || CgroupName.FromPath(path.AsSpan(0, end)) is not { } name)
            {
                continue;
            }

            if (name.Kind == CgroupKind.Unit)
            {
                unit = name.Id;
            }
            else if (!hostContainerPath.StartsWith(path[..end], StringComparison.Ordinal))
            {
                var isRootless = uint.TryParse(UserSlice().Match(path[..end]).Groups["uid"].ValueSpan, out var owner) && owner != 0;
                return new ProcessPlacement(new Cgroup(name, path[..end]), isRootless ? owner : null, "");
            }
        }

        return new ProcessPlacement(null, null, unit);
    }

    [GeneratedRegex(@"/user-(?<uid>\d+)\.slice/")]
    private static partial Regex UserSlice();

    /// <summary>Matches the services that run the programs of other applications or of people, and transient services.</summary>
    [GeneratedRegex(
        @"\A((ana)?crond?|atd|sshd?|slurm\w*|pbs\w*|condor|supervisord?|rc-local|user|(\w+-)?getty)[.@]|\A(run|pm2|app)-|\Agnome-terminal")]
    private static partial Regex GeneralPurposeUnit();

    [GeneratedRegex(@"([-_.]\d+|@\d.*?)?(\.service)?\z")]
    private static partial Regex InstanceSuffix();
}
