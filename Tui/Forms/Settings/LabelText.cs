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
}
