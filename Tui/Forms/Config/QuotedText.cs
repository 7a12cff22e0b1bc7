using System.Text.RegularExpressions;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>
/// Quotes the values that would not survive editing on a single line: those with control characters, outer spaces or a separator. Quotes
/// around any other value are part of that value, as in an ETag.
/// </summary>
internal static partial class QuotedText
{
    private const string StringPattern = """
        "(?:[^"\\\p{Cc}]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*"
        """;

    public static string Quote(string value, Regex? separator = null) =>
        RequiresQuotes(value, separator) ? FieldText.Quote(value).ToHocon() : value;

    public static string Unquote(string text, Regex? separator = null) =>
        StringRegex().IsMatch(text) && HoconReader.Read($"value = {text}", "field").Fields[0].Value is HoconScalar { Text: var value }
            && RequiresQuotes(value, separator) ? value : text;

    /// <summary>Joins names and <c>KEY=VALUE</c> terms.</summary>
    public static string JoinTerms(IEnumerable<string> terms, Regex separator) =>
        string.Join(", ", terms.Select(term => ConvertValue(term, value => Quote(value, separator))));

    public static string[] SplitTerms(string text, Regex separator) =>
        [.. Split(text, separator).Select(term => ConvertValue(term, value => Unquote(value, separator)))];

    /// <summary>Splits text at the separators outside quotes. Returns the trimmed parts that are not empty, with their quotes.</summary>
    /// <param name="isLiteral">Returns true if the separator at an index is part of a value.</param>
    public static string[] Split(string text, Regex separator, Func<int, bool>? isLiteral = null)
    {
        var strings = ValueRegex().Matches(text);
        var parts = new List<string>();
        var start = 0;
        foreach (var match in separator.Matches(text).Where(m => !strings.Any(s => m.Index > s.Index && m.Index < s.Index + s.Length)))
        {
            if (isLiteral?.Invoke(match.Index) is true)
            {
                continue;
            }

            parts.Add(text[start..match.Index]);
            start = match.Index + match.Length;
        }

        return [.. parts.Append(text[start..]).Select(part => part.Trim()).Where(part => part.Length > 0)];
    }

    private static bool RequiresQuotes(string value, Regex? separator) =>
        value != value.Trim() || value.Any(char.IsControl) || separator?.IsMatch(value) == true || Unquote(value, separator) != value;

    private static string ConvertValue(string term, Func<string, string> convert)
    {
        var start = term.IndexOf('=', StringComparison.Ordinal) + 1;
        return term[..start] + convert(term[start..]);
    }

    [GeneratedRegex($@"\A{StringPattern}\z")]
    private static partial Regex StringRegex();

    [GeneratedRegex($@"(?<=^|[=,\s]){StringPattern}(?=$|[,\s])")]
    private static partial Regex ValueRegex();
}
