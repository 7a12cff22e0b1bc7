using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;

/// <summary>
/// Determines socket ownership without access to /proc/PID/fd. The kernel records the user and cgroup that created a socket, and these
/// identify a server if no other process shares them.
/// </summary>
internal sealed class SocketOwnerMatcher
{
    private const long RootUserId = 0;

    // Before Linux 5.15, sockets report the root cgroup if the v1 net_cls or net_prio controller is in use.
    private const long RootCgroupId = 1;

    private readonly string _cgroupRoot;
    private readonly CgroupProcessReader _reader;
    private readonly List<ProcessStatus> _processes;
    private readonly Dictionary<long, long> _tcpCgroupIds = SocketDiagnostics.ReadTcpCgroupIds();
    private readonly Dictionary<long, long> _unixUserIds = SocketDiagnostics.ReadUnixUserIds();

    /// <summary>Takes a snapshot of all processes. Read the sockets first, so that the snapshot includes their owners.</summary>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public SocketOwnerMatcher(string root)
    {
        _cgroupRoot = new CgroupTree($"{root}/sys").GetDirectory("", "unified");
        _reader = new CgroupProcessReader($"{root}/proc");
        _processes = [.. ProcessFinder.ListPids($"{root}/proc").Select(pid => ProcessStatus.Read(_reader, pid)).OfType<ProcessStatus>()];
    }

    /// <summary>Returns the sockets that can belong only to the given server.</summary>
    public List<ListeningSocket> FindOwnedSockets(RecognizedProcess server, List<ListeningSocket> sockets)
    {
        if (_processes.Find(p => p.Pid == server.Process.Pid) is not { } main)
        {
            return [];
        }

        var cgroup = ReadCgroupPath(main.Pid);
        var cgroupId = cgroup is null ? null : SocketDiagnostics.GetCgroupId(_cgroupRoot + cgroup);
        var others = _processes.FindAll(p => !server.Pids.Contains(p.Pid) && !p.IsWorkerOf(main));
        var cgroupPids = ListeningSockets.ReadRows($"{_cgroupRoot}{cgroup}/cgroup.procs").SelectMany(row => row).ToHashSet();
        var othersInCgroup = others.FindAll(p => cgroupPids.Contains($"{p.Pid}"));
        var owned = sockets.FindAll(IsOwned);

        // Unix sockets do not report a cgroup, and psql or a second cluster often runs as the same user as a PostgreSQL server.
        var postgresSockets = sockets.Where(s => s.Path is not null && GetUserId(s) == main.UserId
            && PostgresReader.GetSocketPort(s.Path) is { } port && owned.Exists(tcp => tcp.EndPoint?.Port == port));
        return [.. owned.Union(postgresSockets)];

        bool IsOwned(ListeningSocket socket)
        {
            var socketCgroupId = _tcpCgroupIds.GetValueOrDefault(socket.Inode, RootCgroupId);
            var hasCgroup = socketCgroupId != RootCgroupId && cgroupPids.Contains($"{main.Pid}");
            if (hasCgroup && socketCgroupId != cgroupId)
            {
                return false;
            }

            // A process of any user can own a root socket, because servers drop their privileges after binding.
            return GetUserId(socket) == RootUserId
                ? hasCgroup && othersInCgroup.Count == 0
                : GetUserId(socket) == main.UserId && !(hasCgroup ? othersInCgroup : others).Exists(p => p.UserId == main.UserId);
        }
    }

    private long? GetUserId(ListeningSocket socket) =>
        socket.UserId ?? (_unixUserIds.TryGetValue(socket.Inode, out var userId) ? userId : null);

    private string? ReadCgroupPath(int pid)
    {
        const string V2Prefix = "0::";
        var lines = _reader.ReadText(pid, "cgroup").Split('\n');
        return Array.Find(lines, line => line.StartsWith(V2Prefix, StringComparison.Ordinal))?[V2Prefix.Length..];
    }
}
