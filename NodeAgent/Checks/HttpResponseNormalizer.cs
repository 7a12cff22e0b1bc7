using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Rewrites the status line and headers of an HTTP response to conform to RFC 9112. Embedded devices and legacy servers send malformed
/// responses that browsers and curl accept but .NET rejects.
/// </summary>
internal static partial class HttpResponseNormalizer
{
    /// <summary>Returns the length of the header section, including the terminating empty line, or -1 if more data is needed.</summary>
    public static int FindHeadersEnd(ReadOnlySpan<byte> bytes)
    {
        for (var i = 0; bytes[i..].IndexOf((byte)'\n') is >= 0 and var newlineIndex;)
        {
            i += newlineIndex + 1;
            if (bytes[i..].StartsWith("\n"u8) || bytes[i..].StartsWith("\r\n"u8))
            {
                return i + (bytes[i] == '\n' ? 1 : 2);
            }
        }

        return -1;
    }

    /// <summary>Returns the normalized status line and headers.</summary>
    /// <param name="status">Receives the status code, or 0 if the status line is invalid.</param>
    public static byte[] Normalize(ReadOnlySpan<byte> headerBytes, out int status)
    {
        var lines = ObsFoldRegex().Replace(Encoding.Latin1.GetString(headerBytes), " ").Split('\n', StringSplitOptions.TrimEntries);
        if (StatusLineRegex().Match(lines[0]) is not { Success: true } statusLine)
        {
            status = 0;
            return [];
        }

        status = int.Parse(statusLine.Groups["status"].ValueSpan, CultureInfo.InvariantCulture);
        var builder = new StringBuilder($"HTTP/1.{(statusLine.Groups["minor"].Value == "0" ? 0 : 1)} {status} ")
            .Append(ControlCharsRegex().Replace(statusLine.Groups["reason"].Value, " ")).Append("\r\n");
        var contentLength = "";
        foreach (var line in lines.Skip(1))
        {
            if (HeaderLineRegex().Match(line) is not { Success: true } header)
            {
                continue;
            }

            var name = header.Groups["name"].Value;
            var value = ControlCharsRegex().Replace(header.Groups["value"].Value, " ").Trim();
            if (name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase))
            {
                if (value == contentLength || !ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out _))
                {
                    continue;
                }

                contentLength = contentLength.Length == 0
                    ? value
                    : throw new IOException($"conflicting Content-Length headers: {contentLength} and {value}");
            }

            builder.Append(name).Append(": ").Append(value).Append("\r\n");
        }

        return Encoding.Latin1.GetBytes(builder.Append("\r\n").ToString());
    }

    [GeneratedRegex(@"\r?\n[ \t]+", RegexOptions.CultureInvariant)]
    private static partial Regex ObsFoldRegex();

    // Internet radio servers send ICY instead of HTTP/1.0.
    [GeneratedRegex(@"^(HTTP/\d+(\.(?<minor>\d+))?|ICY)[ \t]+(?<status>[1-9]\d\d)(?!\d)[ \t]*(?<reason>.*)$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex StatusLineRegex();

    [GeneratedRegex(@"^(?<name>[!#$%&'*+.^_`|~0-9A-Za-z-]+)[ \t]*:(?<value>.*)$", RegexOptions.CultureInvariant)]
    private static partial Regex HeaderLineRegex();

    [GeneratedRegex(@"[\x00-\x08\x0a-\x1f\x7f]", RegexOptions.CultureInvariant)]
    private static partial Regex ControlCharsRegex();
}
