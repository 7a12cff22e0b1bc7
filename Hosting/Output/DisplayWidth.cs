namespace ClusterMonitor.Hosting.Output;

/// <summary>Computes the display width of text in terminal columns.</summary>
public static class DisplayWidth
{
    /// <summary>
    /// The sentinel width for control characters, format characters and invalid sequences. These are never sent to the terminal.
    /// </summary>
    public const int UnprintableWidth = -1;

    /// <summary>
    /// Ranges of wide code points, stored as inclusive start and end pairs. A code point is wide if its East_Asian_Width is W or F in
    /// Unicode 14, or if it is unassigned and in a CJK block.
    /// </summary>
    private static ReadOnlySpan<uint> WideRanges =>
    [
        0x1100, 0x115F, 0x231A, 0x231B, 0x2329, 0x232A, 0x23E9, 0x23EC, 0x23F0, 0x23F0, 0x23F3, 0x23F3, 0x25FD, 0x25FE, 0x2614, 0x2615,
        0x2648, 0x2653, 0x267F, 0x267F, 0x2693, 0x2693, 0x26A1, 0x26A1, 0x26AA, 0x26AB, 0x26BD, 0x26BE, 0x26C4, 0x26C5, 0x26CE, 0x26CE,
        0x26D4, 0x26D4, 0x26EA, 0x26EA, 0x26F2, 0x26F3, 0x26F5, 0x26F5, 0x26FA, 0x26FA, 0x26FD, 0x26FD, 0x2705, 0x2705, 0x270A, 0x270B,
        0x2728, 0x2728, 0x274C, 0x274C, 0x274E, 0x274E, 0x2753, 0x2755, 0x2757, 0x2757, 0x2795, 0x2797, 0x27B0, 0x27B0, 0x27BF, 0x27BF,
        0x2B1B, 0x2B1C, 0x2B50, 0x2B50, 0x2B55, 0x2B55, 0x2E80, 0x303E, 0x3041, 0x3247, 0x3250, 0x4DBF, 0x4E00, 0xA4C6, 0xA960, 0xA97C,
        0xAC00, 0xD7A3, 0xF900, 0xFAFF, 0xFE10, 0xFE19, 0xFE30, 0xFE6B, 0xFF01, 0xFF60, 0xFFE0, 0xFFE6, 0x16FE0, 0x18CD5, 0x18D00, 0x18D08,
        0x1AFF0, 0x1B122, 0x1B150, 0x1B2FB, 0x1F004, 0x1F004, 0x1F0CF, 0x1F0CF, 0x1F18E, 0x1F18E, 0x1F191, 0x1F19A, 0x1F200, 0x1F265,
        0x1F300, 0x1F320, 0x1F32D, 0x1F335, 0x1F337, 0x1F37C, 0x1F37E, 0x1F393, 0x1F3A0, 0x1F3CA, 0x1F3CF, 0x1F3D3, 0x1F3E0, 0x1F3F0,
        0x1F3F4, 0x1F3F4, 0x1F3F8, 0x1F43E, 0x1F440, 0x1F440, 0x1F442, 0x1F4FC, 0x1F4FF, 0x1F53D, 0x1F54B, 0x1F54E, 0x1F550, 0x1F567,
        0x1F57A, 0x1F57A, 0x1F595, 0x1F596, 0x1F5A4, 0x1F5A4, 0x1F5FB, 0x1F64F, 0x1F680, 0x1F6C5, 0x1F6CC, 0x1F6CC, 0x1F6D0, 0x1F6D2,
        0x1F6D5, 0x1F6DF, 0x1F6EB, 0x1F6EC, 0x1F6F4, 0x1F6FC, 0x1F7E0, 0x1F7F0, 0x1F90C, 0x1F93A, 0x1F93C, 0x1F945, 0x1F947, 0x1F9FF,
        0x1FA70, 0x1FAFF, 0x20000, 0x3FFFD,
    ];

    /// <summary>Returns the width of a code point: 0 for combining characters, 1, 2, or <see cref="UnprintableWidth"/>.</summary>
    public static int GetRuneWidth(Rune rune)
    {
        var value = (uint)rune.Value;
        if (value < 0x300)
        {
            return value < 0x20 || value is (>= 0x7F and < 0xA0) or 0xAD ? UnprintableWidth : 1;
        }

        switch (Rune.GetUnicodeCategory(rune))
        {
            case UnicodeCategory.NonSpacingMark:
            case UnicodeCategory.EnclosingMark:
                return 0;
            case UnicodeCategory.Format:
                // Joiners are needed inside grapheme clusters. Other format characters, such as direction overrides, can be used to spoof a
                // name.
                return value is 0x200C or 0x200D ? 0 : UnprintableWidth;
            case UnicodeCategory.Control:
            case UnicodeCategory.Surrogate:
            case UnicodeCategory.LineSeparator:
            case UnicodeCategory.ParagraphSeparator:
                return UnprintableWidth;
            default:
                return value is >= 0x1160 and <= 0x11FF ? 0 : IsWide(value) ? 2 : 1;
        }
    }

    /// <summary>Returns the width of a single grapheme cluster, in columns.</summary>
    public static int GetGraphemeWidth(ReadOnlySpan<char> cluster)
    {
        if (Rune.DecodeFromUtf16(cluster, out var first, out var charsConsumed) != System.Buffers.OperationStatus.Done)
        {
            return UnprintableWidth;
        }

        var width = GetRuneWidth(first);
        if (width < 0 || charsConsumed == cluster.Length)
        {
            return width;
        }

        // Variation selector 16 requests emoji presentation, and a pair of regional indicators forms a flag.
        var isEmoji = cluster[charsConsumed..].Contains('\uFE0F') || first.Value is >= 0x1F1E6 and <= 0x1F1FF;
        return isEmoji && width == 1 ? 2 : width;
    }

    /// <summary>Returns the number of terminal columns needed to display the text.</summary>
    public static int GetTextWidth(ReadOnlySpan<char> text)
    {
        var columns = 0;
        for (var i = 0; i < text.Length;)
        {
            if (IsSimpleAscii(text, i))
            {
                columns++;
                i++;
                continue;
            }

            var length = StringInfo.GetNextTextElementLength(text[i..]);
            var width = GetGraphemeWidth(text.Slice(i, length));
            columns += width < 0 ? 1 : width;
            i += length;
        }

        return columns;
    }

    /// <summary>
    /// Determines whether the character is ASCII and cannot form a grapheme cluster with the next character. This is the fast path for most
    /// text.
    /// </summary>
    public static bool IsSimpleAscii(ReadOnlySpan<char> text, int i) =>
        text[i] < 0x7F && (i + 1 == text.Length || text[i + 1] < 0x300) && text[i] != '\r';

    /// <summary>
    /// Determines whether terminals may render the grapheme with a different width than <see cref="GetRuneWidth"/> reports. The cursor must
    /// be repositioned after such a grapheme.
    /// </summary>
    public static bool HasAmbiguousWidth(string grapheme) => grapheme.Length != 1 || HasAmbiguousWidth(grapheme[0]);

    private static bool HasAmbiguousWidth(int codePoint) => codePoint >= 0x300 && codePoint is not (
        (>= 0x370 and < 0x483) or      // Greek and Cyrillic
        (>= 0x2010 and < 0x2028) or    // General punctuation
        (>= 0x2030 and < 0x205F) or
        (>= 0x20A0 and < 0x20D0) or    // Currency symbols
        (>= 0x2190 and < 0x231A) or    // Arrows and mathematical operators
        (>= 0x2500 and < 0x25FD) or    // Box drawing, block elements and geometric shapes
        (>= 0x2800 and < 0x2900) or    // Braille patterns
        0xFFFD);

    private static bool IsWide(uint value)
    {
        // For a value inside a range, the next larger element is the end of that range, which has an odd index.
        var index = WideRanges.BinarySearch(value);
        return index >= 0 || ~index % 2 == 1;
    }
}
