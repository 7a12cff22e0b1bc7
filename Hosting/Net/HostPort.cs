using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting.Net;

/// <param name="Host">An ASCII host name, an IPv4 address, or an IPv6 address without brackets.</param>
/// <param name="Port">The port number, from 1 to 65535.</param>
public readonly partial record struct HostPort(string Host, int Port)
{
    public const string ExpectedFormat = "HOST:PORT, such as 10.0.0.5:4053, seed.example:4053 or [::1]:4053";

    private const int HttpsPort = 443;

    /// <summary>
    /// Gets the path of the seed's web UI without a trailing slash if the address is an HTTPS URL, or null for a direct connection.
    /// </summary>
    public string? TunnelPath { get; init; }

    public bool IsTunnel => TunnelPath is not null;

    /// <summary>Parses the address at which an agent reaches a seed, which is <c>HOST[:PORT]</c> or the HTTPS URL of its web UI.</summary>
    public static bool TryParseSeed(
        string text, int? defaultPort, out HostPort value, [NotNullWhen(false)] out string? error, string expectedFormat = ExpectedFormat)
    {
        if (!text.Contains("://", StringComparison.Ordinal))
        {
            return TryParse(text, defaultPort, out value, out error, expectedFormat);
        }

        var match = TunnelUrlRegex().Match(text);
        if (!TryParse(match.Groups["authority"].Value, HttpsPort, out value, out error))
        {
            error = "must be a host or an https:// URL without credentials or a query, such as https://monitor.example/path";
            return false;
        }

        value = value with { TunnelPath = match.Groups["path"].Value };
        return true;
    }

    /// <summary>Parses <c>HOST:PORT</c>, or <c>HOST</c> if a default port is given.</summary>
    /// <param name="text">The text to parse. IPv6 addresses must be enclosed in brackets.</param>
    /// <param name="defaultPort">The default port, or null if the port is required.</param>
    /// <param name="error">An error fragment that starts with "must", or null on success.</param>
    /// <param name="expectedFormat">The description of valid values to include in the error.</param>
    public static bool TryParse(
        string text, int? defaultPort, out HostPort value, [NotNullWhen(false)] out string? error, string expectedFormat = ExpectedFormat)
    {
        value = default;
        var (host, port) = Split(text);
        if (host is null)
        {
            error = IPAddress.TryParse(text, out _)
                ? $"must enclose the IPv6 address in brackets: [{text}]:{defaultPort ?? 4053}"
                : $"must be {expectedFormat}";
            return false;
        }

        if (HostNames.ToAscii(host) is not { } ascii)
        {
            error = host.Length == 0
                ? $"must include a host; expected {expectedFormat}"
                : $"must have a valid host; expected {expectedFormat}";
            return false;
        }

        if (port is null && defaultPort is null)
        {
            error = $"must include a port, such as {text}:4053";
            return false;
        }

        var number = defaultPort ?? 0;
        if (port is not null && !TryParsePort(port, out number))
        {
            error = "must have a port between 1 and 65535";
            return false;
        }

        value = new HostPort(ascii, number);
        error = null;
        return true;
    }

    /// <summary>
    /// Determines whether the text is an RFC 1123 host name (underscores are allowed) or an IP address without brackets. Use
    /// <see cref="HostNames.ToAscii"/> for internationalized names.
    /// </summary>
    public static bool IsValidHost(string text)
    {
        if (text.Contains(':', StringComparison.Ordinal))
        {
            return IPv6Regex().IsMatch(text) && IPAddress.TryParse(text, out var v6) && v6.AddressFamily == AddressFamily.InterNetworkV6;
        }

        // Require all four octets, because a shorthand such as 10.0.5 is more likely a typo than 10.0.0.5.
        return DigitsAndDotsRegex().IsMatch(text)
            ? text.Count(c => c == '.') == 3 && IPAddress.TryParse(text, out _)
            : text.Length <= 253 && HostNameRegex().IsMatch(text);
    }

    /// <summary>Compares the host, port and path. The host comparison is case-insensitive.</summary>
    public bool Equals(HostPort other) =>
        Port == other.Port && TunnelPath == other.TunnelPath && string.Equals(Host, other.Host, StringComparison.OrdinalIgnoreCase);

    public override int GetHashCode() => HashCode.Combine(StringComparer.OrdinalIgnoreCase.GetHashCode(Host ?? ""), Port);

    /// <summary>Returns <c>host:port</c> or the URL, enclosing an IPv6 address in brackets.</summary>
    public override string ToString()
    {
        var host = Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]" : Host;
        var authority = IsTunnel && Port == HttpsPort ? host : string.Create(CultureInfo.InvariantCulture, $"{host}:{Port}");
        return IsTunnel ? $"https://{authority}{TunnelPath}" : authority;
    }

    private static (string? Host, string? Port) Split(string text)
    {
        if (text.StartsWith('['))
        {
            var closingBracket = text.IndexOf(']', StringComparison.Ordinal);
            var rest = closingBracket < 0 ? null : text[(closingBracket + 1)..];
            return rest switch
            {
                "" => (text[1..closingBracket], null),
                not null when rest[0] == ':' && text[1..closingBracket].Contains(':', StringComparison.Ordinal) =>
                    (text[1..closingBracket], rest[1..]),
                _ => (null, null),
            };
        }

        var parts = text.Split(':');
        return parts.Length > 2 ? (null, null) : (parts[0], parts.Length == 2 ? parts[1] : null);
    }

    private static bool TryParsePort(string text, out int port) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port is >= 1 and <= 65535;

    // The URL is used in shell commands without quoting, so its path is limited to unreserved characters.
    [GeneratedRegex(@"\A(?i:https)://(?<authority>[^/@]+)(?<path>(/[A-Za-z0-9._~-]+)*)/?\z", RegexOptions.CultureInvariant)]
    private static partial Regex TunnelUrlRegex();

    // IPAddress accepts any text as a zone. RFC 6874, section 2, limits it to unreserved characters.
    [GeneratedRegex(@"\A[0-9A-Fa-f:.]+(%[A-Za-z0-9._-]+)?\z", RegexOptions.CultureInvariant)]
    private static partial Regex IPv6Regex();

    [GeneratedRegex(@"\A[0-9.]+\z", RegexOptions.CultureInvariant)]
    private static partial Regex DigitsAndDotsRegex();

    [GeneratedRegex(@"\A(?!-)[A-Za-z0-9_-]{1,63}(?<!-)(\.(?!-)[A-Za-z0-9_-]{1,63}(?<!-))*\.?\z", RegexOptions.CultureInvariant)]
    private static partial Regex HostNameRegex();
}
