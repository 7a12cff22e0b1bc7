namespace ClusterMonitor.Seed.Certificates;

/// <param name="Loopback">The listen address if the seed is unreachable from other hosts. If set, <c>Warning</c> is also set.</param>
internal sealed record JoinAddress(HostPort Address, HostPort? Loopback = null, string? Warning = null);

/// <summary>Determines the address at which other hosts can reach this seed.</summary>
internal static class JoinAddressResolver
{
    /// <summary>Returns the address to use in a join command, and a warning if other hosts cannot reach it.</summary>
    /// <param name="isForSeed">Whether the joining host is a seed, in which case allowing remote agents is insufficient.</param>
    public static JoinAddress GetJoinAddress(MonitorSettings settings, HostPort? lastBoundAddress, bool isForSeed)
    {
        var hostKey = settings.GetOptionalString("monitor.seed.public-host") is null ? "monitor.seed.host" : "monitor.seed.public-host";
        var configuredAddress = new HostPort(settings.GetHost(hostKey), settings.GetPort("monitor.seed.port"));

        // Prefer the address recorded by the seed, because the settings of the current shell may differ from those of the seed.
        var address = lastBoundAddress ?? configuredAddress;
        if (!IsLoopback(address.Host) && !LocalAddressResolver.IsWildcard(address.Host))
        {
            return new JoinAddress(address);
        }

        var localAddress = LocalAddressResolver.GetPrimaryAddress();
        var joinAddress = new HostPort(localAddress ?? Environment.MachineName, address.Port);
        var remedy = !isForSeed && settings.IsDefault("monitor.seed.host")
            ? $"allow remote agents in the web UI or run `clustermonitor config set listeners remote-agents 'address = \"{joinAddress}\"'`,"
            : "start it with --host 0.0.0.0 (or set monitor.seed.host)";
        var problem = isForSeed
            ? $"advertises {address.Host}, which seeds on other hosts cannot reach"
            : $"only listens on {address.Host} and is not reachable from other hosts";
        var warning = $"this seed {problem}; {remedy} and allow TCP port {address.Port} in the firewall";
        return IsLoopback(address.Host) ? new JoinAddress(joinAddress, address, warning) : new JoinAddress(joinAddress);
    }

    /// <summary>A seed that listens on all interfaces advertises the loopback address if it started before the network was up.</summary>
    public static HostPort? GetListenAddress(MonitorSettings settings, HostPort? advertised)
    {
        var host = settings.GetHost("monitor.seed.host");
        return advertised is { } address && IsLoopback(address.Host) && LocalAddressResolver.IsWildcard(host)
            ? address with { Host = host }
            : advertised;
    }

    public static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out var ip) && IPAddress.IsLoopback(ip));
}
