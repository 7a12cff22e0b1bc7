using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>What the scanners of a host share, so that series, lists, rules and checks name its processes and users alike.</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class ProcessSources(string root, TimeProvider time, ContainerNameResolver containers, HelperClient helper)
{
    public string ProcPath { get; } = $"{root}/proc";

    public CgroupTree Cgroups { get; } = new($"{root}/sys");

    public HelperClient Helper => helper;

    public WorkingDirectoryResolver WorkingDirectories { get; } = new($"{root}/proc", helper, time);

    /// <summary>Gets the accounts. If the host is mounted in a container, NSS would return those of the container's image.</summary>
    public UserDirectory Users { get; } = new(root, time, root.Length == 0 ? NativeMethods.GetAccount : null);

    /// <param name="maxOpenFiles">The number of files that stay open between scans.</param>
    public ProcessScanner CreateScanner(int maxOpenFiles = 0) =>
        new(ProcPath, new ProcessIdentifier(new ProcessCgroups(ProcPath, Cgroups, containers), WorkingDirectories), maxOpenFiles);
}
