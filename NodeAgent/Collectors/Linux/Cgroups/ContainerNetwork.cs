namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>The traffic of a network namespace since it was created. Unknown values are <see cref="MetricValue.Missing"/>.</summary>
internal readonly record struct NetworkUsage(long BytesReceived, long BytesSent)
{
    public static NetworkUsage None { get; } = new(MetricValue.Missing, MetricValue.Missing);

    /// <summary>
    /// Sums the Ethernet interfaces in net/dev, because the traffic of a tunnel or bridge inside the container also passes through them. If
    /// there are none, as with rootless Podman, all interfaces but the loopback are summed.
    /// </summary>
    public static NetworkUsage Parse(ReadOnlySpan<byte> text)
    {
        if (text.IsEmpty)
        {
            return None;
        }

        NetworkUsage? ethernet = null;
        var others = default(NetworkUsage);
        var lines = new KernelTextReader(text);
        while (lines.TryReadLine(out var line))
        {
            if (!line.TryReadTo((byte)':', out var paddedName) || paddedName.EndsWith(" lo"u8))
            {
                continue;
            }

            // Each direction has eight counters, starting with the bytes.
            var received = line.ReadInt64();
            line.Skip(7);
            var sent = line.ReadInt64();
            if (paddedName.TrimStart((byte)' ').StartsWith("eth"u8))
            {
                ethernet = ethernet.GetValueOrDefault().Add(received, sent);
            }
            else
            {
                others = others.Add(received, sent);
            }
        }

        return ethernet ?? others;
    }

    private NetworkUsage Add(long received, long sent) => new(BytesReceived + received, BytesSent + sent);
}

/// <summary>The network namespace of a container.</summary>
/// <param name="Id">The inode of net/dev. Unlike the ns/net link, it identifies the namespace without privileges.</param>
/// <param name="Path">The net/dev file of one of the container's processes. An open file keeps the namespace alive.</param>
internal readonly record struct ContainerNetwork(long Id, string Path)
{
    /// <summary>Returns null if the container uses the network of the host, or if its processes are not visible.</summary>
    /// <param name="directory">The cgroup directory.</param>
    public static ContainerNetwork? Find(string procPath, string directory)
    {
        if (CgroupProcessReader.GetFirstPid(directory) is not { } pid)
        {
            return null;
        }

        var path = $"{procPath}/{pid}/net/dev";
        return NativeMethods.GetInode(path) is { } id && NativeMethods.GetInode($"{procPath}/1/net/dev") is { } hostId && id != hostId
            ? new ContainerNetwork(id, path)
            : null;
    }

    /// <summary>Assigns each network namespace to its oldest container, so that its traffic is counted once.</summary>
    /// <param name="containers">The containers that have no namespace assigned.</param>
    /// <param name="assignedIds">The namespaces of the other containers.</param>
    public static List<(T Container, ContainerNetwork Network)> Assign<T>(
        string procPath, IEnumerable<T> containers, Func<T, string> getDirectory, IEnumerable<long> assignedIds)
    {
        var processes = new CgroupProcessReader(procPath);
        var assignments = new List<(T, ContainerNetwork)>();
        var groups = containers.Select(container => (Container: container, Network: Find(procPath, getDirectory(container))))
            .Where(member => member.Network is { } network && !assignedIds.Contains(network.Id))
            .GroupBy(member => member.Network!.Value.Id);
        foreach (var group in groups)
        {
            var owner = group.Count() == 1 ? group.First() : group.MinBy(member => processes.GetStartTicks(getDirectory(member.Container)));
            assignments.Add((owner.Container, owner.Network!.Value));
        }

        return assignments;
    }
}
