namespace ClusterMonitor.Hosting.Net;

/// <summary>
/// Restricts the addresses that checks can connect to. Cloud metadata endpoints are always blocked. The policy is evaluated for each
/// resolved address, so DNS names and redirects cannot bypass it.
/// </summary>
public sealed class EgressPolicy
{
    /// <summary>A policy that allows everything except link-local addresses and cloud metadata endpoints.</summary>
    public static readonly EgressPolicy AllowAll = new([]);

    // The link-local ranges, followed by the metadata endpoints of AWS (IPv6), Google Cloud (IPv6), Alibaba Cloud, Azure and Oracle Cloud.
    private static readonly IPNetwork[] BlockedNetworks =
    [
        IPNetwork.Parse("169.254.0.0/16"),
        IPNetwork.Parse("fe80::/10"),
        IPNetwork.Parse("fd00:ec2::/32"),
        IPNetwork.Parse("fd20:ce::/32"),
        IPNetwork.Parse("100.100.100.200/32"),
        IPNetwork.Parse("168.63.129.16/32"),
        IPNetwork.Parse("192.0.0.192/32"),
    ];

    // These prefixes embed an IPv4 address in the last four bytes. See RFC 4291 (mapped and compatible addresses) and RFC 6052.
    private static readonly IPNetwork[] IPv4EmbeddingPrefixes =
    [
        IPNetwork.Parse("::ffff:0:0/96"), IPNetwork.Parse("::/96"), IPNetwork.Parse("64:ff9b::/96"),
    ];

    private readonly AllowRule[] _rules;

    private EgressPolicy(AllowRule[] rules) => _rules = rules;

    /// <summary>Gets a value indicating whether an allowlist is configured.</summary>
    public bool IsRestricted => _rules.Length > 0;

    /// <summary>
    /// Parses allowlist entries such as <c>HOST</c>, <c>*.example.org</c> or <c>10.0.0.0/8</c>, each with an optional <c>:PORT</c>.
    /// </summary>
    /// <returns>
    /// The policy, or null if an entry is invalid, in which case <paramref name="invalidEntry"/> contains the first such entry.
    /// </returns>
    public static EgressPolicy? Parse(IEnumerable<string> entries, out string invalidEntry)
    {
        var rules = new List<AllowRule>();
        foreach (var entry in entries)
        {
            if (AllowRule.Parse(entry) is not { } rule)
            {
                invalidEntry = entry;
                return null;
            }

            rules.Add(rule);
        }

        invalidEntry = "";
        return new EgressPolicy([.. rules]);
    }

    /// <summary>Returns the reason that a connection is denied, or null if it is allowed.</summary>
    /// <param name="port">The destination port, or 0 for protocols without ports, such as ICMP.</param>
    public string? GetDenialReason(string host, IPAddress address, int port) =>
        IsBlocked(address)
            ? $"{host} resolves to {address}, which is blocked: link-local addresses and cloud metadata endpoints are not allowed"
        : _rules.Length == 0 || _rules.Any(rule => rule.Matches(host, address, port)) ? null
        : $"{(port == 0 ? host : new HostPort(host, port).ToString())} is not allowed by monitor.agent.checks on this node";

    /// <summary>Determines whether a DNS query for the name is allowed, regardless of what the name resolves to.</summary>
    public bool AllowsName(string name) => _rules.Length == 0 || _rules.Any(rule => rule.MatchesName(name));

    /// <summary>
    /// Determines whether the address is link-local or a cloud metadata endpoint, including IPv4 addresses embedded in an IPv6 address.
    /// </summary>
    public static bool IsBlocked(IPAddress address)
    {
        if (address.AddressFamily == AddressFamily.InterNetworkV6 && IPv4EmbeddingPrefixes.Any(prefix => prefix.Contains(address)))
        {
            var embedded = new IPAddress(address.GetAddressBytes().AsSpan(12));
            return BlockedNetworks.Any(blocked => blocked.Contains(embedded));
        }

        return BlockedNetworks.Any(blocked => blocked.Contains(address));
    }

    private sealed record AllowRule(string Name, IPNetwork? Network, int Port)
    {
        public static AllowRule? Parse(string text)
        {
            var colonIndex = text.LastIndexOf(':');
            var hasNoPort = colonIndex < 0 || (text.IndexOf(':', StringComparison.Ordinal) != colonIndex && text[colonIndex - 1] != ']');
            var host = (hasNoPort ? text : text[..colonIndex]).Trim('[', ']');
            var port = 0;
            if (!hasNoPort && !(int.TryParse(text.AsSpan(colonIndex + 1), out port) && port is > 0 and < 65536))
            {
                return null;
            }

            if (IPNetwork.TryParse(host, out var network))
            {
                return new AllowRule("", network, port);
            }

            if (IPAddress.TryParse(host, out var address))
            {
                return new AllowRule("", new IPNetwork(address, address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128), port);
            }

            return HostNames.ToAsciiPattern(host) is { } name ? new AllowRule(name, null, port) : null;
        }

        public bool Matches(string host, IPAddress address, int port) =>
            (Port == 0 || Port == port)
            && (Network is { } network ? network.Contains(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address) : MatchesName(host));

        public bool MatchesName(string name) => Network is null && NamePattern.MatchesHost(Name, name.TrimEnd('.'));
    }
}
