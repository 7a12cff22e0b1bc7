namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Finds the interfaces that carry traffic into and out of the machine, so that a packet is counted once, by their folder
/// /sys/class/net/NAME (kernel: ABI/testing/sysfs-class-net): cards have a <c>device</c>. Bridges, bonds, VLANs, tunnels and virtual cables
/// have none, and their packets pass through a card too.
/// </summary>
internal sealed class NetworkLayers
{
    /// <summary>Of what is never counted: loopback, and what lies on other interfaces.</summary>
    public const int Layer = 3;

    // ARPHRD_ETHER of linux/if_arp.h.
    private const string Ethernet = "1";

    private readonly string _folder;
    private readonly DeviceInfo<bool> _cards;
    private readonly DeviceInfo<int> _others;

    public NetworkLayers(string sys)
    {
        _folder = $"{sys}/class/net";
        _cards = new DeviceInfo<bool>(IsCard);
        _others = new DeviceInfo<int>(RankOfVirtual);
    }

    /// <summary>
    /// The interfaces of the lowest rank that have traffic are the machine's: 0 is a card. Without any, 1 is the end of a cable into a
    /// container, and 2 whatever else lies on nothing, such as ppp over a modem.
    /// </summary>
    public int RankOf(ReadOnlySpan<byte> name, bool cardsOnly) => _cards.Of(name) ? 0 : cardsOnly ? Layer : _others.Of(name);

    public void Forget()
    {
        _cards.Forget();
        _others.Forget();
    }

    private bool IsCard(string name)
    {
        var at = $"{_folder}/{name}";
        if (name == "lo" || !Directory.Exists(at))
        {
            // Of an interface that /sys doesn't show no more is known than that it counts.
            return name != "lo";
        }

        // A card below a card: accelerated networking of clouds, where the upper one counts for both. One on a card: the port of a switch.
        // One of a Xen host's own ends of its guests' cables.
        return Directory.Exists($"{at}/device") && !Directory.Exists($"{at}/master/device")
            && KernelFile.TextOf($"{at}/iflink") == KernelFile.TextOf($"{at}/ifindex")
            && KernelFile.TextOf($"{at}/device/nodename")?.StartsWith("backend/", StringComparison.Ordinal) != true;
    }

    private int RankOfVirtual(string name)
    {
        var at = $"{_folder}/{name}";
        if (name == "lo" || Directory.Exists($"{at}/device") || Directory.Exists($"{at}/bridge") || Directory.Exists($"{at}/master")
            || KernelFile.HasAny(at, "lower_*"))
        {
            return Layer;
        }

        return KernelFile.TextOf($"{at}/type") == Ethernet ? 1 : 2;
    }
}
