using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Detects the encoding of a response as browsers do, from the byte order mark, the <c>Content-Type</c> header, or a declaration in the
/// first kilobyte.
/// </summary>
internal static partial class CharsetDetector
{
    /// <summary>The number of leading bytes that are searched for an encoding declaration.</summary>
    public const int MaxPrescanBytes = 1024;

    // Each line lists a .NET code page and its labels from the WHATWG Encoding Standard, section 4.2. .NET supports fewer labels and maps
    // some differently. For example, the standard treats iso-8859-1 as windows-1252 and gb2312 as gb18030.
    private const string LabelTable =
        """
        65001 unicode-1-1-utf-8 unicode11utf8 unicode20utf8 utf-8 utf8 x-unicode20utf8
        866 866 cp866 csibm866 ibm866
        28592 csisolatin2 iso-8859-2 iso-ir-101 iso8859-2 iso88592 iso_8859-2 iso_8859-2:1987 l2 latin2
        28593 csisolatin3 iso-8859-3 iso-ir-109 iso8859-3 iso88593 iso_8859-3 iso_8859-3:1988 l3 latin3
        28594 csisolatin4 iso-8859-4 iso-ir-110 iso8859-4 iso88594 iso_8859-4 iso_8859-4:1988 l4 latin4
        28595 csisolatincyrillic cyrillic iso-8859-5 iso-ir-144 iso8859-5 iso88595 iso_8859-5 iso_8859-5:1988
        28596 arabic asmo-708 csiso88596e csiso88596i csisolatinarabic ecma-114 iso-8859-6 iso-8859-6-e iso-8859-6-i
        28596 iso-ir-127 iso8859-6 iso88596 iso_8859-6 iso_8859-6:1987
        28597 csisolatingreek ecma-118 elot_928 greek greek8 iso-8859-7 iso-ir-126 iso8859-7 iso88597 iso_8859-7
        28597 iso_8859-7:1987 sun_eu_greek
        28598 csiso88598e csisolatinhebrew hebrew iso-8859-8 iso-8859-8-e iso-ir-138 iso8859-8 iso88598 iso_8859-8
        28598 iso_8859-8:1988 visual csiso88598i iso-8859-8-i logical
        28600 csisolatin6 iso-8859-10 iso-ir-157 iso8859-10 iso885910 l6 latin6
        28603 iso-8859-13 iso8859-13 iso885913
        28604 iso-8859-14 iso8859-14 iso885914
        28605 csisolatin9 iso-8859-15 iso8859-15 iso885915 iso_8859-15 l9
        28606 iso-8859-16
        20866 cskoi8r koi koi8 koi8-r koi8_r
        21866 koi8-ru koi8-u
        10000 csmacintosh mac macintosh x-mac-roman
        874 dos-874 iso-8859-11 iso8859-11 iso885911 tis-620 windows-874
        1250 cp1250 windows-1250 x-cp1250
        1251 cp1251 windows-1251 x-cp1251
        1252 ansi_x3.4-1968 ascii cp1252 cp819 csisolatin1 ibm819 iso-8859-1 iso-ir-100 iso8859-1 iso88591 iso_8859-1
        1252 iso_8859-1:1987 l1 latin1 us-ascii windows-1252 x-cp1252 x-user-defined
        1253 cp1253 windows-1253 x-cp1253
        1254 cp1254 csisolatin5 iso-8859-9 iso-ir-148 iso8859-9 iso88599 iso_8859-9 iso_8859-9:1989 l5 latin5 windows-1254 x-cp1254
        1255 cp1255 windows-1255 x-cp1255
        1256 cp1256 windows-1256 x-cp1256
        1257 cp1257 windows-1257 x-cp1257
        1258 cp1258 windows-1258 x-cp1258
        10007 x-mac-cyrillic x-mac-ukrainian
        54936 chinese csgb2312 csiso58gb231280 gb18030 gb2312 gb_2312 gb_2312-80 gbk iso-ir-58 x-gbk
        52936 hz-gb-2312
        950 big5 big5-hkscs cn-big5 csbig5 x-x-big5
        51932 cseucpkdfmtjapanese euc-jp x-euc-jp
        50220 csiso2022jp iso-2022-jp
        932 csshiftjis ms932 ms_kanji shift-jis shift_jis sjis windows-31j x-sjis
        949 cseuckr csksc56011987 euc-kr iso-ir-149 korean ks_c_5601-1987 ks_c_5601-1989 ksc5601 ksc_5601 windows-949
        50225 csiso2022kr iso-2022-kr
        1201 unicodefffe utf-16be
        1200 csunicode iso-10646-ucs-2 ucs-2 unicode unicodefeff utf-16 utf-16le
        """;

    private const int Utf8CodePage = 65001;

    private static readonly Lazy<Dictionary<string, int>> CodePages = new(() => LabelTable
        .Split('\n', StringSplitOptions.TrimEntries)
        .Select(line => line.Split(' '))
        .SelectMany(
            fields => fields.Skip(1).Select(label => (label, int.Parse(fields[0], System.Globalization.CultureInfo.InvariantCulture))))
        .ToDictionary(l => l.label, l => l.Item2, StringComparer.OrdinalIgnoreCase));

    /// <summary>Returns the encoding for a label, or UTF-8 if the label is unknown.</summary>
    public static Encoding GetEncoding(string label) => FromCodePage(CodePages.Value.GetValueOrDefault(label.Trim(), Utf8CodePage));

    /// <summary>Returns the encoding and the length of the byte order mark, or null if more data is needed.</summary>
    /// <param name="label">The charset from the Content-Type header, or null if there is none.</param>
    public static (Encoding Encoding, int BomLength)? Detect(string? label, ReadOnlySpan<byte> prefix, bool isComplete)
    {
        foreach (var codePage in new[] { Utf8CodePage, 1200, 1201 })
        {
            var bom = GetByteOrderMark(codePage);
            if (prefix.StartsWith(bom))
            {
                return (FromCodePage(codePage), bom.Length);
            }

            if (!isComplete && bom.StartsWith(prefix))
            {
                return null;
            }
        }

        if (label is { Length: > 0 })
        {
            return (GetEncoding(label), 0);
        }

        var text = Encoding.Latin1.GetString(prefix[..Math.Min(prefix.Length, MaxPrescanBytes)]);
        if (CharsetDeclarationRegex().Match(HtmlCommentRegex().Replace(text, "")) is { Success: true } match)
        {
            // The declaration was readable as ASCII, so the content cannot be UTF-16.
            var encoding = GetEncoding(match.Groups["label"].Value);
            return (encoding.CodePage is 1200 or 1201 ? FromCodePage(Utf8CodePage) : encoding, 0);
        }

        return isComplete || prefix.Length >= MaxPrescanBytes ? (FromCodePage(Utf8CodePage), 0) : null;
    }

    private static ReadOnlySpan<byte> GetByteOrderMark(int codePage) => codePage switch
    {
        1200 => [0xFF, 0xFE],
        1201 => [0xFE, 0xFF],
        _ => [0xEF, 0xBB, 0xBF],
    };

    private static Encoding FromCodePage(int codePage) => codePage switch
    {
        Utf8CodePage => Windows1252DecoderFallback.Encoding,
        28600 or 28604 or 28606 => new LatinEncoding(codePage),
        _ => CodePagesEncodingProvider.Instance.GetEncoding(codePage) ?? Encoding.GetEncoding(codePage),
    };

    [GeneratedRegex(@"<!--.*?(-->|\z)", RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex HtmlCommentRegex();

    // Matches <meta charset="…">, <meta http-equiv="Content-Type" content="text/html; charset=…"> and <?xml version="1.0" encoding="…"?>.
    [GeneratedRegex(
        @"(<meta\s[^>]*?\bcharset|\A\s*<\?xml\s[^>]*?\bencoding)\s*=\s*[""']?\s*(?<label>[^\s""'/>;]+)(?=[\s""'/>;])",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex CharsetDeclarationRegex();
}
