using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting.Net;

/// <param name="Host">An ASCII host name, an IPv4 address, or an IPv6 address without brackets.</param>
/// <param name="Port">The port number, from 1 to 65535.</param>
public readonly partial record struct HostPort(string Host, int Port)
{
    public const string ExpectedFormat = "HOST:PORT, such as 10.0.0.5:4053, seed.example:4053 or [::1]:4053";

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
            return IPAddress.TryParse(text, out var v6) && v6.AddressFamily == AddressFamily.InterNetworkV6;
        }

        // Require all four octets, because a shorthand such as 10.0.5 is more likely a typo than 10.0.0.5.
        return DigitsAndDotsRegex().IsMatch(text)
            ? text.Count(c => c == '.') == 3 && IPAddress.TryParse(text, out _)
            : text.Length <= 253 && HostNameRegex().IsMatch(text);
    }

    /// <summary>Compares the host and port. The host comparison is case-insensitive.</summary>
    public bool Equals(HostPort other) => Port == other.Port && string.Equals(Host, other.Host, StringComparison.OrdinalIgnoreCase);

    public override int GetHashCode() => HashCode.Combine(StringComparer.OrdinalIgnoreCase.GetHashCode(Host ?? ""), Port);

    /// <summary>Returns <c>host:port</c>, enclosing an IPv6 address in brackets.</summary>
    public override string ToString() => Host.Contains(':', StringComparison.Ordinal)
        ? string.Create(CultureInfo.InvariantCulture, $"[{Host}]:{Port}")
        : string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");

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

    [GeneratedRegex(@"\A[0-9.]+\z", RegexOptions.CultureInvariant)]
    private static partial Regex DigitsAndDotsRegex();

    [GeneratedRegex(@"\A(?!-)[A-Za-z0-9_-]{1,63}(?<!-)(\.(?!-)[A-Za-z0-9_-]{1,63}(?<!-))*\.?\z", RegexOptions.CultureInvariant)]
    private static partial Regex HostNameRegex();
}
