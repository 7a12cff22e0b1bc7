using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>Quotes arguments for shell commands that are suggested to the user. The result is valid in sh, bash, zsh and fish.</summary>
public static partial class ShellQuoting
{
    /// <summary>Returns the text as a single shell argument, quoting it only if it contains whitespace or special characters.</summary>
    /// <remarks>At the start of a word, zsh expands <c>=NAME</c> and fish expands <c>%self</c>.</remarks>
    public static string QuoteIfNeeded(string text) =>
        text is [not ('=' or '%'), ..] && text.All(c => char.IsLetterOrDigit(c) || "/._-+:@%,=".Contains(c, StringComparison.Ordinal))
            ? text
            : Quote(text);

    /// <summary>Quotes a path on this host. On Windows, the result is valid in PowerShell and cmd.</summary>
    public static string QuoteLocalPath(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            return QuoteIfNeeded(path);
        }

        return path.All(c => char.IsLetterOrDigit(c) || @"\/._-+:".Contains(c, StringComparison.Ordinal)) ? path : $"\"{path}\"";
    }

    public static string Quote(string text) => $"'{SpecialInQuotesRegex().Replace(text, @"'\$0'")}'";

    // Within single quotes, fish treats a backslash as an escape character if it precedes a quote or another backslash.
    [GeneratedRegex(@"'|\\(?=['\\]|\z)")]
    private static partial Regex SpecialInQuotesRegex();
}
