using System.Text.RegularExpressions;
using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Removes credentials from the output of programs, which ends up in logs, alerts and pages that viewers can read.</summary>
internal static partial class Credentials
{
    /// <summary>More than is reported, so that truncation does not split a password from what identifies it.</summary>
    public const int MaxLength = 8192;

    /// <summary>Hides logins in URLs and values such as <c>password=...</c>. Call it before truncating the text.</summary>
    public static string Redact(string text) =>
        Credential().Replace(HiddenLogin.In(text[..Math.Min(text.Length, MaxLength)]), "${key}***");

    [GeneratedRegex(
        """(?<key>(password|passwd|pwd|secret|token|api[_-]?key)(=|"\s*:\s*)|Authorization:\s*\w+\s+)("[^"]*"?|'[^']*'?|[^\s&;]+)""",
        RegexOptions.IgnoreCase)]
    private static partial Regex Credential();
}
