using System.Net.NetworkInformation;

namespace ClusterMonitor.Hosting.Net;

public static class LocalAddressResolver
{
    public static bool IsWildcard(string host) => host is "0.0.0.0" or "::";

    /// <summary>
    /// Returns the local address that is most likely to be reachable from other hosts. Prefers interfaces with a gateway, then IPv4
    /// addresses. Returns null if only loopback addresses are available.
    /// </summary>
    public static string? GetPrimaryAddress() => NetworkInterface.GetAllNetworkInterfaces()
        .Where(i => i.OperationalStatus == OperationalStatus.Up && i.NetworkInterfaceType != NetworkInterfaceType.Loopback)
        .SelectMany(i => i.GetIPProperties() is var p ? p.UnicastAddresses.Select(u => (u.Address, Gateway: HasGateway(p))) : [])
        .Where(a => a.Address is { IsIPv6LinkLocal: false, AddressFamily: AddressFamily.InterNetwork or AddressFamily.InterNetworkV6 })
        .OrderByDescending(a => a.Gateway)
        .ThenBy(a => a.Address.AddressFamily == AddressFamily.InterNetwork ? 0 : 1)
        .Select(a => a.Address.ToString())
        .FirstOrDefault();

    private static bool HasGateway(IPInterfaceProperties properties) => properties.GatewayAddresses.Count > 0;
}
