namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// The addresses that checks may dial from this machine: those that its owner allows, and never those at which clouds keep a machine's
/// secrets.
/// Called for each address before it is dialled, so names and redirects lead nowhere else.
/// </summary>
internal sealed class EgressPolicy
{
    /// <summary>Any but link-local addresses.</summary>
    public static readonly EgressPolicy Any = new([]);

    // Metadata services outside the link-local ranges: Amazon's and Google's by IPv6, Alibaba's, Azure's, Oracle's.
    private static readonly IPNetwork[] Forbidden =
    [
        IPNetwork.Parse("169.254.0.0/16"),
        IPNetwork.Parse("fe80::/10"),
        IPNetwork.Parse("fd00:ec2::/32"),
        IPNetwork.Parse("fd20:ce::/32"),
        IPNetwork.Parse("100.100.100.200/32"),
        IPNetwork.Parse("168.63.129.16/32"),
        IPNetwork.Parse("192.0.0.192/32"),
    ];

    // Translators carry an IPv4 address in the last four bytes: RFC 4291 (mapped and compatible), RFC 6052.
    private static readonly IPNetwork[] Carriers =
    [
        IPNetwork.Parse("::ffff:0:0/96"), IPNetwork.Parse("::/96"), IPNetwork.Parse("64:ff9b::/96"),
    ];

    private readonly Place[] _allowed;

    private EgressPolicy(Place[] allowed) => _allowed = allowed;

    public bool IsLimited => _allowed.Length > 0;

    /// <summary>
    /// Reads what an owner allows: <c>HOST</c>, <c>*.example.org</c>, <c>10.0.0.0/8</c>, each with <c>:PORT</c> or without.
    /// </summary>
    /// <returns>Null: the first item that is none of these is in <paramref name="wrong"/>.</returns>
    public static EgressPolicy? Parse(IEnumerable<string> items, out string wrong)
    {
        var places = new List<Place>();
        foreach (var item in items)
        {
            if (Place.Parse(item) is not { } place)
            {
                wrong = item;
                return null;
            }

            places.Add(place);
        }

        wrong = "";
        return new EgressPolicy([.. places]);
    }

    /// <summary>Null: this may be dialled. Else why not.</summary>
    /// <param name="port">0: none, as for pings.</param>
    public string? Refusal(string host, IPAddress address, int port) =>
        IsForbidden(address) ? $"{host} is at {address}, where clouds keep secrets of their machines: agents look at no link-local address"
        : _allowed.Length == 0 || _allowed.Any(p => p.Has(host, address, port)) ? null
        : $"monitor.agent.checks of this machine does not allow {(port == 0 ? host : new HostPort(host, port).ToString())}";

    /// <summary>Whether the owner allows to ask for this name, wherever it leads.</summary>
    public bool AllowsName(string name) => _allowed.Length == 0 || _allowed.Any(p => p.HasName(name));

    public static bool IsForbidden(IPAddress address)
    {
        if (address.AddressFamily == AddressFamily.InterNetworkV6 && Carriers.Any(c => c.Contains(address)))
        {
            var carried = new IPAddress(address.GetAddressBytes().AsSpan(12));
            return Forbidden.Any(f => f.Contains(carried));
        }

        return Forbidden.Any(f => f.Contains(address));
    }

    private sealed record Place(string Name, IPNetwork? Network, int Port)
    {
        public static Place? Parse(string text)
        {
            var colon = text.LastIndexOf(':');
            var isBare = colon < 0 || (text.IndexOf(':', StringComparison.Ordinal) != colon && text[colon - 1] != ']');
            var host = (isBare ? text : text[..colon]).Trim('[', ']');
            var port = 0;
            if (!isBare && !(int.TryParse(text.AsSpan(colon + 1), out port) && port is > 0 and < 65536))
            {
                return null;
            }

            if (IPNetwork.TryParse(host, out var network))
            {
                return new Place("", network, port);
            }

            if (IPAddress.TryParse(host, out var address))
            {
                return new Place("", new IPNetwork(address, address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128), port);
            }

            return HostNames.AsciiPattern(host) is { } name ? new Place(name, null, port) : null;
        }

        public bool Has(string host, IPAddress address, int port) =>
            (Port == 0 || Port == port)
            && (Network is { } network ? network.Contains(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address) : HasName(host));

        public bool HasName(string name) => Network is null && NamePattern.MatchesHost(Name, name.TrimEnd('.'));
    }
}
