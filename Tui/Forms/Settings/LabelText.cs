using System.Text.RegularExpressions;
using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Forms.Settings;

internal static partial class LabelText
{
    /// <summary>Splits text into <c>KEY=VALUE</c> terms. A value can contain commas and spaces.</summary>
    public static string[] Split(string text) => QuotedText.SplitTerms(text.Trim(' ', ','), Separator());

    public static string Join(IEnumerable<string> terms) => QuotedText.JoinTerms(terms, Separator());

    [GeneratedRegex(@"[, ]+(?=[^, =]+ *=)", RegexOptions.CultureInvariant)]
    private static partial Regex Separator();

    /// <summary>Parses valid <c>KEY=VALUE</c> terms. The last value of a repeated key applies.</summary>
    public static Dictionary<string, string> ToDictionary(IEnumerable<string> terms) => terms
        .Select(term => term.Split('=', 2, StringSplitOptions.TrimEntries))
        .GroupBy(parts => parts[0], StringComparer.Ordinal)
        .ToDictionary(label => label.Key, label => label.Last()[1]);
}
