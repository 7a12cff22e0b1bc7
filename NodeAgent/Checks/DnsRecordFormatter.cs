using System.Text.RegularExpressions;
using DnsClient;
using DnsClient.Protocol;
using MxRecord = DnsClient.Protocol.MxRecord;
using SrvRecord = DnsClient.Protocol.SrvRecord;
using TxtRecord = DnsClient.Protocol.TxtRecord;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Formats DNS record data in zone file syntax (RFC 1035, section 5), and normalizes it for comparison with user input.</summary>
internal static partial class DnsRecordFormatter
{
    // The last field of these record types is long and is often split by whitespace.
    private static readonly QueryType[] TypesWithDigest = [QueryType.TLSA, QueryType.DS, QueryType.SSHFP, QueryType.DNSKEY, QueryType.CERT];
    private const int FieldsBeforeDigest = 3;

    public static string Format(DnsResourceRecord record) => record switch
    {
        TxtRecord t => string.Concat(t.Text),
        SrvRecord s => $"{s.Priority} {s.Weight} {s.Port} {TrimTrailingDot(s.Target)}",
        MxRecord m => $"{m.Preference} {TrimTrailingDot(m.Exchange)}",
        TlsaRecord t => $"{(int)t.CertificateUsage} {(int)t.Selector} {(int)t.MatchingType} {t.CertificateAssociationDataAsString}",
        DsRecord d => $"{d.KeyTag} {(int)d.Algorithm} {d.DigestType} {d.DigestAsString}",
        DnsKeyRecord k => $"{k.Flags} {k.Protocol} {(int)k.Algorithm} {k.PublicKeyAsString}",

        // When ToString is called with an offset, DnsClient separates the name, TTL, class, type and data with tabs.
        _ => TrimTrailingDot(record.ToString(1).Split('\t', 5)[^1].Trim()),
    };

    /// <summary>Returns a canonical form of a record value for equality comparison.</summary>
    public static string Normalize(QueryType type, string value)
    {
        if (type is QueryType.TXT or QueryType.SPF)
        {
            // Long values are split into several quoted strings, such as "v=DKIM1; p=MIIB…" "…QAB".
            return QuotedStringsRegex().IsMatch(value)
                ? string.Concat(TokenRegex().Matches(value).Select(p => Unescape(p.Groups["text"].Value)))
                : value;
        }

        var fields = TokenRegex().Matches(value)
            .Select(p => p.Groups["text"] is { Success: true } text ? text.Value : TrimTrailingDot(p.Value))
            .Select(p => IPAddress.TryParse(p, out var address) && p.AsSpan().ContainsAny('.', ':') ? address.ToString() : p)
            .ToList();
        var digest = TypesWithDigest.Contains(type) ? string.Concat(fields.Skip(FieldsBeforeDigest)) : null;
        return string.Join(' ', digest is null ? fields : fields.Take(FieldsBeforeDigest).Append(digest)).ToUpperInvariant();
    }

    private static string TrimTrailingDot(string name) => name.Length > 1 ? name.TrimEnd('.') : name;

    private static string Unescape(string text) => EscapeRegex().Replace(text, "$1");

    [GeneratedRegex("""\A\s*("([^"\\]|\\.)*"\s*)+\z""", RegexOptions.CultureInvariant)]
    private static partial Regex QuotedStringsRegex();

    [GeneratedRegex("""
        "(?<text>([^"\\]|\\.)*)"|[^\s"]+
        """, RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex TokenRegex();

    [GeneratedRegex(@"\\(.)", RegexOptions.CultureInvariant)]
    private static partial Regex EscapeRegex();
}
