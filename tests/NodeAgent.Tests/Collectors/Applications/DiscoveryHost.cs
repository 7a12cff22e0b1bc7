using System.Collections.Immutable;
using System.Net;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

/// <summary>
/// A root directory whose /proc lists only the processes of a test, so that discovery cannot find other servers on the machine.
/// </summary>
internal sealed class DiscoveryHost : IDisposable
{
    private const string TcpHeader = "  sl  local_address rem_address   st\n";

    private readonly KernelTree _tree = new KernelTree().WithFile("sys/fs/cgroup/cgroup.controllers", "");
    private readonly Dictionary<int, string> _hostListeners = [];
    private int _lastInode = 1000;

    public DiscoveryHost() => Directory.CreateDirectory($"{Root}/proc");

    public string Root => _tree.Root;

    public KernelTree Tree => _tree;

    public ExitedApplicationStore ExitedApplications => new($"{Root}/{ExitedApplicationStore.FileName}");

    /// <summary>Gets or sets whether the agent can read the open files of other processes.</summary>
    public bool IsPrivileged { get; set; } = true;

    public List<ContainerInfo> Containers { get; } = [];

    /// <summary>Gets or sets the source of annotated pods, or null if the host is not a Kubernetes node.</summary>
    public Func<CancellationToken, Task<List<ApplicationTarget>>>? ListPods { get; set; }

    public ApplicationDiscovery CreateDiscovery(
        ApplicationSettings settings, ImmutableArray<ApplicationType> types, ApplicationContext context)
    {
        var engines = new EnginePoller(Root, context.Time, _ => Task.FromResult(new EngineReport([.. Containers])));
        var pods = ListPods is null ? null : new PodDiscovery(ListPods, context.Time);
        var containers = new ContainerNameResolver(Root, engines);
        return ApplicationDiscovery.Create(settings, types, context, containers, ReadOpenInodes, pods, ExitedApplications);

        HashSet<long> ReadOpenInodes(string directory) =>
            IsPrivileged ? ListeningSockets.ReadOpenInodes(directory) : throw new UnauthorizedAccessException();
    }

    /// <summary>Makes a real server visible, together with the directory that contains its files.</summary>
    public void Expose(ServerProcess server, string directory)
    {
        Directory.CreateSymbolicLink($"{Root}/proc/self", $"/proc/{Environment.ProcessId}");
        Directory.CreateSymbolicLink($"{Root}/proc/{server.Pid}", $"/proc/{server.Pid}");
        Directory.CreateDirectory(Path.GetDirectoryName(Root + directory)!);
        Directory.CreateSymbolicLink(Root + directory, directory);
    }

    /// <summary>Adds a process in the agent's network namespace.</summary>
    /// <param name="endPoints">The listening endpoints, separated by spaces.</param>
    public void AddProcess(int pid, string program, string endPoints, int parent = 1, string cgroup = "", int terminal = 0)
    {
        _hostListeners[pid] = WriteProcess(pid, program, endPoints, parent, cgroup, terminal);
        Directory.CreateSymbolicLink($"{Root}/proc/{pid}/net", $"{Root}/proc/self/net");
        WriteHostListeners();
    }

    /// <summary>Adds a Docker container that has its own network namespace.</summary>
    public void AddContainer(
        int pid, string program, string endPoints, string address, ContainerInfo container, string slice = "system.slice")
    {
        var listeners = WriteProcess(pid, program, endPoints, 1, $"{slice}/docker-{container.Id}.scope", 0);
        _tree.WithFile($"proc/{pid}/net/tcp", TcpHeader + listeners)
            .WithFile($"proc/{pid}/net/fib_trie", $"  |-- 127.0.0.1\n    /32 host LOCAL\n  |-- {address}\n    /32 host LOCAL\n")
            .WithFile("proc/self/net/fib_trie", "  |-- 127.0.0.1\n    /32 host LOCAL\n  |-- 172.17.0.1\n    /32 host LOCAL\n")
            .WithFile("run/docker.sock", "")
            .WithFile("sys/class/net/eth0/device", "")
            .WithFile("proc/self/net/route", """
                Iface Destination Gateway Flags RefCnt Use Metric Mask MTU
                eth0 00000000 0202000A 0003 0 0 0 00000000 0
                eth0 0002000A 00000000 0001 0 0 0 00FFFFFF 0
                docker0 000011AC 00000000 0001 0 0 0 0000FFFF 0
                """);
        Containers.Add(container);
    }

    public void RemoveProcess(int pid)
    {
        Directory.Delete($"{Root}/proc/{pid}", recursive: true);
        _hostListeners.Remove(pid);
        WriteHostListeners();
    }

    public void Dispose() => _tree.Dispose();

    private void WriteHostListeners() => _tree.WithFile("proc/self/net/tcp", TcpHeader + string.Concat(_hostListeners.Values));

    /// <summary>Returns the rows for the TCP table.</summary>
    private string WriteProcess(int pid, string program, string endPoints, int parent, string cgroup, int terminal)
    {
        var name = program[..Math.Min(program.Length, 15)];
        _tree.WithFile($"proc/{pid}/comm", name + "\n")
            .WithFile($"proc/{pid}/cmdline", $"/usr/bin/{program}\0")
            .WithFile($"proc/{pid}/cgroup", $"0::/{cgroup}\n")
            .WithFile($"sys/fs/cgroup/{cgroup}/cgroup.procs", $"{pid}\n")
            .WithFile($"proc/{pid}/stat", $"{pid} ({name}) S {parent} 1 1 {terminal} -1 0 0 0 0 0 1 1 0 0 20 0 1 0 {pid} 100 10\n")
            .WithFile($"proc/{pid}/fd/0", "");
        var rows = "";
        foreach (var endPoint in endPoints.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPEndPoint.Parse))
        {
            var inode = ++_lastInode;
            File.CreateSymbolicLink($"{Root}/proc/{pid}/fd/{inode}", $"socket:[{inode}]");
            var address = BitConverter.ToUInt32(endPoint.Address.GetAddressBytes());
            rows += $" 0: {address:X8}:{endPoint.Port:X4} 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 {inode} 1\n";
        }

        return rows;
    }
}
