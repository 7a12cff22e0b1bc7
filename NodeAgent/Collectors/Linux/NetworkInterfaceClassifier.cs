namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Classifies interfaces by their /sys/class/net/NAME directory so that each packet is counted once. Physical interfaces have a
/// <c>device</c> entry. Bridges, bonds, VLANs, tunnels and veth interfaces do not, and their packets also pass through a physical
/// interface. See ABI/testing/sysfs-class-net in the kernel documentation.
/// </summary>
internal sealed class NetworkInterfaceClassifier
{
    /// <summary>The rank of loopback and stacked interfaces, which are never counted.</summary>
    public const int ExcludedRank = 3;

    // ARPHRD_ETHER from linux/if_arp.h.
    private const string EthernetType = "1";

    private readonly string _directory;
    private readonly DeviceInfoCache<bool> _isPhysicalCache;
    private readonly DeviceInfoCache<int> _virtualRankCache;

    public NetworkInterfaceClassifier(string sysPath)
    {
        _directory = $"{sysPath}/class/net";
        _isPhysicalCache = new DeviceInfoCache<bool>(IsPhysical);
        _virtualRankCache = new DeviceInfoCache<int>(GetVirtualRank);
    }

    /// <summary>
    /// Returns 0 for a physical interface, 1 for a container veth interface, and 2 for other standalone interfaces such as PPP. Only active
    /// interfaces with the lowest rank are counted.
    /// </summary>
    public int GetRank(ReadOnlySpan<byte> name, bool physicalOnly) =>
        _isPhysicalCache.GetOrLoad(name) ? 0 : physicalOnly ? ExcludedRank : _virtualRankCache.GetOrLoad(name);

    public void ClearCache()
    {
        _isPhysicalCache.Clear();
        _virtualRankCache.Clear();
    }

    private bool IsPhysical(string name)
    {
        var path = $"{_directory}/{name}";
        if (name == "lo" || !Directory.Exists(path))
        {
            // Interfaces that are not visible in /sys cannot be classified, so they are counted.
            return name != "lo";
        }

        // Exclude interfaces whose traffic is counted elsewhere: subordinate NICs in cloud accelerated networking, switch ports, and Xen
        // backend interfaces.
        return Directory.Exists($"{path}/device") && !Directory.Exists($"{path}/master/device")
            && KernelFile.ReadTextOrNull($"{path}/iflink") == KernelFile.ReadTextOrNull($"{path}/ifindex")
            && KernelFile.ReadTextOrNull($"{path}/device/nodename")?.StartsWith("backend/", StringComparison.Ordinal) != true;
    }

    private int GetVirtualRank(string name)
    {
        var path = $"{_directory}/{name}";
        if (name == "lo" || Directory.Exists($"{path}/device") || Directory.Exists($"{path}/bridge") || Directory.Exists($"{path}/master")
            || KernelFile.HasEntries(path, "lower_*"))
        {
            return ExcludedRank;
        }

        return KernelFile.ReadTextOrNull($"{path}/type") == EthernetType ? 1 : 2;
    }
}
