using System.Text.RegularExpressions;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Expands Gatus variables. The syntax follows Go's os.Expand, and <c>$$</c> escapes a dollar sign.</summary>
internal static partial class GatusVariables
{
    public static IEnumerable<string> FindNames(string text) =>
        ReferenceRegex().Matches(text).Select(match => match.Groups["name"].Value).Where(name => name.Length > 0);

    /// <summary>Replaces the variables that have a value. Other variables are kept, and dollar signs remain escaped.</summary>
    public static string Expand(string text, Func<string, string?> getValue) => ReferenceRegex().Replace(text, match =>
    {
        // Special shell parameters, such as $1, are never set in the environment.
        if (match.Groups["special"].Success)
        {
            return "";
        }

        var value = match.Groups["name"] is { Success: true } name ? getValue(name.Value) : null;
        return value?.Replace("$", "$$", StringComparison.Ordinal) ?? match.Value;
    });

    public static string Unescape(string text) => text.Replace("$$", "$", StringComparison.Ordinal);

    [GeneratedRegex(@"\$(\$|(?<special>[-*#@!?0-9]|\{\})|(?<name>[A-Za-z_][A-Za-z0-9_]*)|\{(?<name>[^{}]+)\}|(?<name>\{))")]
    private static partial Regex ReferenceRegex();
}
