using Wcwidth;

namespace ClusterMonitor.Hosting.Output;

/// <summary>Computes the display width of text in terminal columns.</summary>
public static class DisplayWidth
{
    /// <summary>
    /// The sentinel width for control characters, format characters and invalid sequences. These are never sent to the terminal.
    /// </summary>
    public const int UnprintableWidth = -1;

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
                return UnicodeCalculator.GetWidth(rune);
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
}
