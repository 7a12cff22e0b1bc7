using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;

/// <summary>The addresses of a process.</summary>
/// <param name="Error">The error message if the process may be listening but has no reachable address.</param>
internal readonly record struct ResolvedAddresses(ImmutableArray<ApplicationAddress> Addresses, string? Error = null)
{
    public ImmutableArray<long> SocketInodes { get; init; } = [];
}

/// <summary>
/// Resolves the addresses at which the agent can reach a process. Ports are selected by socket ownership, not by well-known port number.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
/// <param name="readOpenInodes">Returns the socket inodes of a process directory in /proc, or throws if access is denied.</param>
internal sealed class AddressResolver(string root, HelperClient helper, Func<string, HashSet<long>> readOpenInodes)
{
    private const int MaxAddresses = 16;

    private readonly string _selfDirectory = $"{root}/proc/self";
    private Dictionary<(int Pid, long StartTicks), Ownership> _ownership = [];

    /// <summary>Returns the addresses of each process, in the same order.</summary>
    public async Task<List<ResolvedAddresses>> ResolveAsync(List<RecognizedProcess> processes)
    {
        var results = new List<ResolvedAddresses>();
        var ownership = new Dictionary<(int, long), Ownership>();
        var localInodes = processes.Count == 0 ? [] : ListeningSockets.ReadNamespace(_selfDirectory).Select(s => s.Inode).ToHashSet();
        var socketsByProcess = processes.ConvertAll(p => ListeningSockets.ReadNamespace($"{root}/proc/{p.Process.Pid}"));
        SocketOwnerMatcher? matcher = null;
        foreach (var (process, sockets) in processes.Zip(socketsByProcess))
        {
            var key = (process.Process.Pid, process.Process.StartTicks);
            var cached = _ownership.GetValueOrDefault(key);
            string? error = null;
            try
            {
                // Ownership lookups may invoke the helper, so the result is cached until a new listener appears in the namespace.
                ownership[key] = cached is not null && sockets.TrueForAll(cached.WasChecked)
                    ? cached
                    : new Ownership([.. sockets.Select(s => s.Inode)], await ReadInodesAsync(process.Pids).ConfigureAwait(false));
            }
            catch (IOException e)
            {
                // Keep earlier matches, so that a process that starts later as the same user does not interrupt monitoring.
                matcher ??= new SocketOwnerMatcher(root);
                var matches = matcher.FindOwnedSockets(process, sockets)
                    .Concat(sockets.Where(s => cached?.OwnedInodes.Contains(s.Inode) == true));
                ownership[key] = new Ownership([], [.. matches.Select(s => s.Inode)]);

                // A process that has closed all of its known sockets is exiting.
                error = cached?.OwnedInodes.Count > 0 ? null : $"cannot determine the ports of process {process.Process.Pid} "
                    + (helper.IsAvailable ? $"({e.Message})" : "without root privileges");
            }

            sockets.RemoveAll(s => !ownership[key].OwnedInodes.Contains(s.Inode));
            var resolved = sockets.TrueForAll(s => localInodes.Contains(s.Inode))
                ? new ResolvedAddresses(Order(GetLocalAddresses(process, sockets)), sockets.Count == 0 ? error : null)
                : GetNamespaceAddresses(process, sockets);
            results.Add(resolved with { SocketInodes = [.. sockets.Select(s => s.Inode).Order()] });
        }

        _ownership = ownership;
        return results;
    }

    private static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>Returns the TCP endpoints, omitting the IPv6 endpoints of ports that also accept IPv4.</summary>
    private static IEnumerable<IPEndPoint> GetEndPoints(List<ListeningSocket> sockets) => sockets
        .Select(s => s.EndPoint)
        .OfType<IPEndPoint>()
        .GroupBy(e => e.Port)
        .SelectMany(port => port.GroupBy(e => e.AddressFamily).MinBy(family => family.Key != AddressFamily.InterNetwork)!)
        .OrderByDescending(e => IPAddress.IsLoopback(e.Address) || IsWildcard(e.Address));

    private static ImmutableArray<ApplicationAddress> Order(IEnumerable<ApplicationAddress> addresses) =>
        [.. addresses.Distinct().GroupBy(a => a.SocketPath is not null).OrderBy(kind => kind.Key)
            .SelectMany(kind => kind.OrderBy(a => a.ListenPort).Take(MaxAddresses))];

    /// <summary>Returns the IPv4 addresses of a network namespace. In fib_trie, each is followed by the line "/32 host LOCAL".</summary>
    private static List<IPAddress> ReadInterfaceAddresses(string processDirectory)
    {
        var rows = ListeningSockets.ReadRows($"{processDirectory}/net/fib_trie").ToList();
        return
        [
            .. rows.Zip(rows.Skip(1))
                .Where(pair => pair is (["|--", _], ["/32", "host", "LOCAL"]))
                .Select(pair => IPAddress.Parse(pair.First[1]))
                .Distinct(),
        ];
    }

    private async Task<HashSet<long>> ReadInodesAsync(ImmutableArray<int> pids)
    {
        try
        {
            return [.. pids.SelectMany(pid => readOpenInodes($"{root}/proc/{pid}"))];
        }
        catch (UnauthorizedAccessException)
        {
            var lines = await helper.RequestAsync(ListSocketsTask.Name, pids.Select(pid => $"{pid}")).ConfigureAwait(false);
            return [.. lines.Select(line => long.Parse(line, CultureInfo.InvariantCulture))];
        }
    }

    private IEnumerable<ApplicationAddress> GetLocalAddresses(RecognizedProcess process, List<ListeningSocket> sockets)
    {
        foreach (var endPoint in GetEndPoints(sockets))
        {
            // A dual-stack socket can exist even if IPv6 is disabled on the loopback interface.
            var address = !IsWildcard(endPoint.Address) ? endPoint.Address
                : endPoint.AddressFamily == AddressFamily.InterNetworkV6 && HasIPv6Loopback() ? IPAddress.IPv6Loopback
                : IPAddress.Loopback;
            yield return new ApplicationAddress(address.ToString(), endPoint.Port);
        }

        // The socket paths of a container refer to its own file system.
        if (process.Process.Container is null)
        {
            foreach (var path in sockets.Select(s => s.Path).OfType<string>())
            {
                yield return ApplicationAddress.FromSocketPath(root + path);
            }
        }
    }

    private bool HasIPv6Loopback() => ListeningSockets.ReadRows($"{_selfDirectory}/net/if_inet6").Any(row => row is [.., "lo"]);

    private ResolvedAddresses GetNamespaceAddresses(RecognizedProcess process, List<ListeningSocket> sockets)
    {
        // Rootless engines use the same default subnets as rootful ones, so the host's route can lead to a different container.
        var isRootless = process.CgroupDirectory?.Contains("/user@", StringComparison.Ordinal) == true;
        var reachable = ReadInterfaceAddresses($"{root}/proc/{process.Process.Pid}")
            .Except(ReadInterfaceAddresses(_selfDirectory))
            .Where(address => !isRootless && IsOnVirtualLink(address))
            .ToList();
        var addresses = Order(GetEndPoints(sockets).Where(e => !IPAddress.IsLoopback(e.Address)).Select(Map).OfType<ApplicationAddress>());
        return new ResolvedAddresses(addresses, addresses.IsEmpty ? "the server's ports are not reachable from the host" : null);

        ApplicationAddress? Map(IPEndPoint endPoint)
        {
            var published = process.PublishedPorts.FirstOrDefault(p => p.ContainerPort == endPoint.Port) is { } port
                ? new ApplicationAddress(port.Host, port.HostPort) { ListenPort = endPoint.Port }
                : null;
            return reachable.Find(a => IsWildcard(endPoint.Address) || a.Equals(endPoint.Address)) is { } direct
                ? new ApplicationAddress(direct.ToString(), endPoint.Port) { IsContainerAddress = true, Published = published }
                : published;
        }
    }

    /// <summary>
    /// Returns true if the address is routed directly to a bridge or veth interface. Rootless containers have no such route, so connecting
    /// to their address could reach another host.
    /// </summary>
    private bool IsOnVirtualLink(IPAddress address)
    {
        const string None = "00000000";
        var value = BitConverter.ToUInt32(address.GetAddressBytes());
        return ListeningSockets.ReadRows($"{_selfDirectory}/net/route").Any(row =>
            row is [var device, var destination, None, _, _, _, _, var mask and not None, ..]
                && (value & Convert.ToUInt32(mask, 16)) == Convert.ToUInt32(destination, 16)
                && !Path.Exists($"{root}/sys/class/net/{device}/device"));
    }

    /// <param name="CheckedInodes">The listening sockets in the namespace at the time of the ownership lookup.</param>
    private sealed record Ownership(HashSet<long> CheckedInodes, HashSet<long> OwnedInodes)
    {
        public bool WasChecked(ListeningSocket socket) => CheckedInodes.Contains(socket.Inode);
    }
}
