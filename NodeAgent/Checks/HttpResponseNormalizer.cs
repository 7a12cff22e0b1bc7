using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Rewrites the head of an HTTP answer as RFC 9112 has it. Devices and old programs answer carelessly: browsers and curl pass over that,
/// .NET's client refuses it.
/// </summary>
internal static partial class HttpResponseNormalizer
{
    /// <summary>Length of the head with its empty line; -1: more must be read.</summary>
    public static int EndOf(ReadOnlySpan<byte> bytes)
    {
        for (var i = 0; bytes[i..].IndexOf((byte)'\n') is >= 0 and var at;)
        {
            i += at + 1;
            if (bytes[i..].StartsWith("\n"u8) || bytes[i..].StartsWith("\r\n"u8))
            {
                return i + (bytes[i] == '\n' ? 1 : 2);
            }
        }

        return -1;
    }

    /// <param name="status">0: it is no head of HTTP.</param>
    public static byte[] Tidy(ReadOnlySpan<byte> head, out int status)
    {
        var lines = Folded().Replace(Encoding.Latin1.GetString(head), " ").Split('\n', StringSplitOptions.TrimEntries);
        if (StatusLine().Match(lines[0]) is not { Success: true } first)
        {
            status = 0;
            return [];
        }

        status = int.Parse(first.Groups["status"].ValueSpan, CultureInfo.InvariantCulture);
        var tidy = new StringBuilder($"HTTP/1.{(first.Groups["minor"].Value == "0" ? 0 : 1)} {status} ")
            .Append(Controls().Replace(first.Groups["reason"].Value, " ")).Append("\r\n");
        var length = "";
        foreach (var line in lines.Skip(1))
        {
            if (HeaderLine().Match(line) is not { Success: true } header)
            {
                continue;
            }

            var name = header.Groups["name"].Value;
            var value = Controls().Replace(header.Groups["value"].Value, " ").Trim();
            if (name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase))
            {
                if (value == length || !ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out _))
                {
                    continue;
                }

                length = length.Length == 0 ? value : throw new IOException($"it has two lengths, {length} and {value}");
            }

            tidy.Append(name).Append(": ").Append(value).Append("\r\n");
        }

        return Encoding.Latin1.GetBytes(tidy.Append("\r\n").ToString());
    }

    [GeneratedRegex(@"\r?\n[ \t]+", RegexOptions.CultureInvariant)]
    private static partial Regex Folded();

    // Radio stations answer with ICY in place of HTTP/1.0.
    [GeneratedRegex(@"^(HTTP/\d+(\.(?<minor>\d+))?|ICY)[ \t]+(?<status>[1-9]\d\d)(?!\d)[ \t]*(?<reason>.*)$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex StatusLine();

    [GeneratedRegex(@"^(?<name>[!#$%&'*+.^_`|~0-9A-Za-z-]+)[ \t]*:(?<value>.*)$", RegexOptions.CultureInvariant)]
    private static partial Regex HeaderLine();

    [GeneratedRegex(@"[\x00-\x08\x0a-\x1f\x7f]", RegexOptions.CultureInvariant)]
    private static partial Regex Controls();
}
