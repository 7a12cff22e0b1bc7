using System.Text.RegularExpressions;
using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Redacts credentials from program output, which can appear in logs, alerts and the web UI.</summary>
internal static partial class CredentialRedactor
{
    /// <summary>
    /// The maximum input length. It is larger than the length of the reported text, so truncating the input cannot separate a password from
    /// the text that identifies it.
    /// </summary>
    public const int MaxLength = 8192;

    /// <summary>Redacts URL credentials and values such as <c>password=...</c>. Call this method before truncating the text.</summary>
    public static string Redact(string text) =>
        CredentialRegex().Replace(HiddenLogin.In(text[..Math.Min(text.Length, MaxLength)]), "${key}***");

    [GeneratedRegex(
        """(?<key>(password|passwd|pwd|secret|token|api[_-]?key)(=|"\s*:\s*)|Authorization:\s*\w+\s+)("[^"]*"?|'[^']*'?|[^\s&;]+)""",
        RegexOptions.IgnoreCase)]
    private static partial Regex CredentialRegex();
}
