using System.Diagnostics.CodeAnalysis;

namespace ClusterMonitor.Hosting.Net;

/// <summary>Converts internationalized host names to the ASCII form that DNS, TLS and HTTP require (RFC 3492).</summary>
public static class HostNames
{
    private const char FirstCombiningChar = '\u0300';
    private const char LastCombiningChar = '\u036F';
    private const char FirstFullWidthChar = '\uFF01';
    private const char LastFullWidthChar = '\uFF5E';
    private const int FullWidthOffset = 0xFEE0;

    private static readonly IdnMapping Mapping = new() { AllowUnassigned = true };

    /// <summary>Converts a host name to ASCII. IP addresses are returned unchanged.</summary>
    /// <returns>The ASCII host, or null if the text is not a valid host name or IP address.</returns>
    public static string? ToAscii(string text) => ToPunycode(text) is { } ascii && HostPort.IsValidHost(ascii) ? ascii : null;

    /// <summary>Converts a host pattern such as <c>*.example.org</c> to ASCII. Returns null if the pattern is invalid.</summary>
    public static string? ToAsciiPattern(string text) =>
        ToPunycode(text) is { } ascii && HostPort.IsValidHost(ascii.Replace('*', 'x')) ? ascii : null;

    /// <summary>Parses an HTTP or HTTPS URL and converts its host to ASCII.</summary>
    public static bool TryParseUrl(string text, [NotNullWhen(true)] out Uri? url)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out url) || url.Scheme is not ("http" or "https") || url.Host.Length == 0)
        {
            url = null;
            return false;
        }

        if (!System.Text.Ascii.IsValid(url.Host))
        {
            url = ToAscii(url.Host) is { } host ? new UriBuilder(url) { Host = host }.Uri : null;
        }

        return url is not null;
    }

    /// <summary>Parses a ws:// or wss:// URL and returns the HTTP or HTTPS URL of its opening handshake (RFC 6455, section 4.1).</summary>
    public static bool TryParseWebSocketUrl(string text, [NotNullWhen(true)] out Uri? url)
    {
        url = null;
        return text.StartsWith("ws", StringComparison.OrdinalIgnoreCase) && TryParseUrl("http" + text[2..], out url);
    }

    // Without ICU, IdnMapping performs neither case folding nor normalization (UTS #46, section 4). Case is folded here. Combining accents
    // are rejected because they would encode differently from the composed form.
    private static string? ToPunycode(string text)
    {
        if (System.Text.Ascii.IsValid(text))
        {
            return text;
        }

        var folded = string.Create(text.Length, text, static (destination, source) =>
        {
            for (var i = 0; i < destination.Length; i++)
            {
                destination[i] = char.ToLowerInvariant(
                    source[i] is >= FirstFullWidthChar and <= LastFullWidthChar ? (char)(source[i] - FullWidthOffset) : source[i]);
            }
        });
        try
        {
            return folded.AsSpan().ContainsAnyInRange(FirstCombiningChar, LastCombiningChar) ? null : Mapping.GetAscii(folded);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
