using System.Text.RegularExpressions;

namespace ClusterMonitor.Client.Catalog;

/// <summary>
/// Expands the texts of the catalog. <c>{key}</c> is replaced with an attribute, and <c>{key=text}</c> has a default. A group such as
/// <c>[on {key}]</c> is omitted if its attribute is missing.
/// </summary>
internal static partial class MetricTemplate
{
    /// <param name="find">Returns the text for an attribute, or null if it is missing.</param>
    public static string Expand(string template, Func<string, string?> find)
    {
        var text = Placeholder().Replace(template, match => find(match.Groups["key"].Value) is { } value
            ? match.Groups["prefix"].Value + value
            : match.Groups["default"].Value);
        return string.Join(' ', text.Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }

    public static IEnumerable<string> GetKeys(string template) =>
        Placeholder().Matches(template).Select(match => match.Groups["key"].Value);

    [GeneratedRegex(@"\[(?<prefix>[^{]*)\{(?<key>\w+)\}\]|\{(?<key>\w+)(=(?<default>[^}]*))?\}", RegexOptions.ExplicitCapture)]
    private static partial Regex Placeholder();
}
