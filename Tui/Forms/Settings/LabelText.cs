using System.Text.RegularExpressions;

namespace ClusterMonitor.Tui.Forms.Settings;

internal static partial class LabelText
{
    /// <summary>Splits text into <c>KEY=VALUE</c> terms. A value can contain commas and spaces.</summary>
    public static string[] Split(string text) => [.. Separator().Split(text.Trim(' ', ',')).Where(term => term.Length > 0)];

    [GeneratedRegex(@"[, ]+(?=[^, =]+ *=)", RegexOptions.CultureInvariant)]
    private static partial Regex Separator();
}
