namespace ClusterMonitor.Hosting.Net;

/// <summary>Evaluates <c>NO_PROXY</c>. .NET does not support <c>*</c> in it, and does not apply a bare domain to subdomains.</summary>
public static class NoProxyList
{
    /// <param name="list">
    /// Each entry is <c>*</c>, a domain (including subdomains), an IP address or a CIDR range, with an optional port.
    /// </param>
    public static bool Contains(string list, string host, int port)
    {
        var ip = IPAddress.TryParse(host, out var parsed) ? parsed : null;
        return list.Split([',', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries).Select(SplitHostPort).Any(entry =>
            (entry.Port is null || entry.Port == port)
            && (entry.Name == "*" || (ip is null ? MatchesDomain(host, entry.Name) : MatchesAddress(entry.Name, ip))));
    }

    private static bool MatchesDomain(string host, string domain) =>
        $".{host.TrimEnd('.')}".EndsWith($".{domain.TrimStart('*').Trim('.')}", StringComparison.OrdinalIgnoreCase);

    private static bool MatchesAddress(string range, IPAddress ip) => IPNetwork.TryParse(range, out var network)
        ? network.Contains(ip)
        : IPAddress.TryParse(range, out var address) && address.Equals(ip);

    private static (string Name, int? Port) SplitHostPort(string entry)
    {
        var closingBracket = entry.IndexOf(']', StringComparison.Ordinal);
        if (entry.StartsWith('[') && closingBracket > 0)
        {
            return (entry[1..closingBracket],
                TryParseNumber(entry.AsSpan(closingBracket + 1).TrimStart(':'), out var ipv6Port) ? ipv6Port : null);
        }

        var parts = entry.Split(':');
        return parts.Length == 2 && TryParseNumber(parts[1], out var port) ? (parts[0], port) : (entry, null);
    }

    private static bool TryParseNumber(ReadOnlySpan<char> text, out int number) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
