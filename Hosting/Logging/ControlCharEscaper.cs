namespace ClusterMonitor.Hosting.Logging;

/// <summary>Sanitizes untrusted text for terminals and logs so that it cannot contain line breaks or escape sequences.</summary>
public static class ControlCharEscaper
{
    /// <summary>
    /// Replaces control characters, format characters, line separators and unpaired surrogates with escapes such as <c>\n</c> or
    /// <c>\u001b</c>. Backslashes are not escaped.
    /// </summary>
    public static string Escape(string text)
    {
        var builder = (StringBuilder?)null;
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsSurrogatePair(text, i))
            {
                builder?.Append(text, i, 2);
                i++;
            }
            else if (!IsPrintable(text[i]))
            {
                builder ??= new StringBuilder(text, 0, i, text.Length + 16);
                builder.Append(text[i] switch
                {
                    '\n' => "\\n",
                    '\r' => "\\r",
                    '\t' => "\\t",
                    var c => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}"),
                });
            }
            else
            {
                builder?.Append(text[i]);
            }
        }

        return builder?.ToString() ?? text;
    }

    private static bool IsPrintable(char c) => c is >= ' ' and < '\u007f'
        || CharUnicodeInfo.GetUnicodeCategory(c) is not (UnicodeCategory.Control or UnicodeCategory.Format
            or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator or UnicodeCategory.Surrogate);
}
