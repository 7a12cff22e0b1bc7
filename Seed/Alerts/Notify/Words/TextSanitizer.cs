namespace ClusterMonitor.Seed.Alerts.Notify.Words;

/// <summary>Text from outside (names, labels, the words of a server) on its way into a message.</summary>
internal static class TextSanitizer
{
    private const string Cut = "…";

    /// <summary>
    /// One line: what controls a terminal, a protocol or the direction of writing becomes a space, lone surrogates U+FFFD;
    /// what is longer than <paramref name="most"/> UTF-16 units is cut, never inside a character.
    /// </summary>
    public static string Line(string text, int most = int.MaxValue)
    {
        var to = new StringBuilder(Math.Min(text.Length, most));
        foreach (var rune in text.EnumerateRunes())
        {
            // A server may send a long text: the part after the cut is not processed.
            if (to.Length > most)
            {
                break;
            }

            to.Append(IsHarmless(rune) ? rune.ToString() : " ");
        }

        return Short(to.ToString(), most);
    }

    /// <summary>At most so many UTF-16 units, with a mark where it was cut.</summary>
    public static string Short(string text, int most)
    {
        if (text.Length <= most)
        {
            return text;
        }

        var end = Math.Max(0, most - Cut.Length);
        return (end > 0 && char.IsHighSurrogate(text[end - 1]) ? text[..(end - 1)] : text[..end]) + Cut;
    }

    /// <summary>Shortens a text to this many bytes of UTF-8, with a mark at the cut.</summary>
    public static string ShortUtf8(string text, int mostBytes)
    {
        if (Encoding.UTF8.GetByteCount(text) <= mostBytes)
        {
            return text;
        }

        var bytes = Encoding.UTF8.GetByteCount(Cut);
        var end = 0;
        foreach (var rune in text.EnumerateRunes())
        {
            if ((bytes += rune.Utf8SequenceLength) > mostBytes)
            {
                break;
            }

            end += rune.Utf16SequenceLength;
        }

        return text[..end] + Cut;
    }

    private static bool IsHarmless(Rune rune) => Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control or UnicodeCategory.Format
        or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator or UnicodeCategory.PrivateUse
        or UnicodeCategory.OtherNotAssigned);
}
