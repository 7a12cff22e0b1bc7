using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting.Output;

/// <summary>Fits text into the width of a terminal. The text must not contain control characters.</summary>
public static partial class LineFitter
{
    private const int ContinuationIndent = 2;

    /// <summary>Ends the text with an ellipsis if it is too wide. A number is never cut, because the rest would be a wrong value.</summary>
    public static string Shorten(string text, int width, string ellipsis)
    {
        if (DisplayWidth.GetTextWidth(text) <= width)
        {
            return text;
        }

        var length = 0;
        for (var used = ellipsis.Length; ;)
        {
            var graphemeLength = StringInfo.GetNextTextElementLength(text, length);
            used += DisplayWidth.GetTextWidth(text.AsSpan(length, graphemeLength));
            if (used > width)
            {
                break;
            }

            length += graphemeLength;
        }

        while (length > 0 && IsPartOfNumber(text, length) && IsPartOfNumber(text, length - 1))
        {
            length--;
        }

        return text[..length].TrimEnd(' ', ',', ';', ':') + ellipsis;
    }

    /// <summary>
    /// Wraps text at spaces, and indents the continuation lines. A word, a date with its time, and a command in backticks are never split,
    /// even if they are wider than a line, so that they can be copied.
    /// </summary>
    /// <param name="indent">The indentation of the continuation lines. The default is slightly more than that of the text.</param>
    public static List<string> Wrap(string text, int width, int? indent = null)
    {
        var continuation = new string(' ', indent ?? (text.Length - text.TrimStart(' ').Length + ContinuationIndent));
        var lines = new List<string>();
        var line = new StringBuilder();
        var lineWidth = 0;
        foreach (var match in WordRegex().EnumerateMatches(text))
        {
            var word = text.AsSpan(match.Index, match.Length);
            if (lineWidth > continuation.Length && lineWidth + DisplayWidth.GetTextWidth(word) > width)
            {
                lines.Add(line.ToString());
                line.Clear().Append(continuation);
                lineWidth = continuation.Length;
                word = word.TrimStart(' ');
            }

            line.Append(word);
            lineWidth += DisplayWidth.GetTextWidth(word);
        }

        lines.Add(line.ToString());
        return lines;
    }

    /// <summary>Aligns values behind their labels. Fields without a value are omitted.</summary>
    /// <param name="width">The width at which values are wrapped, or null to keep each on one line.</param>
    public static List<string> FormatFields(IEnumerable<(string Label, string Value)> fields, int? width)
    {
        var shown = fields.Where(field => field.Value.Length > 0).ToList();
        var indent = shown.Select(field => field.Label.Length).DefaultIfEmpty().Max() + 2;
        return
        [
            .. shown.Select(field => ControlCharEscaper.Escape(field.Label.PadRight(indent) + field.Value))
                .SelectMany(line => width is null ? [line] : Wrap(line, width.Value, indent)),
        ];
    }

    private static bool IsPartOfNumber(string text, int index) => char.IsAsciiDigit(text[index])
        || (text[index] is '.' or ',' or ':' && index + 1 < text.Length && char.IsAsciiDigit(text[index + 1]));

    /// <summary>Matches a word with the spaces before it.</summary>
    [GeneratedRegex(@" *(?:`[^`]*`|(?:[A-Z][a-z]{2} \d\d|\d{4}-\d\d-\d\d) \d\d:\d\d(?::\d\d)?(?: UTC)?|[^ ])+")]
    private static partial Regex WordRegex();
}
