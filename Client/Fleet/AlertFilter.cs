using System.Text.RegularExpressions;

namespace ClusterMonitor.Client.Fleet;

/// <summary>Selects alerts by node and by search words. An empty value matches all alerts.</summary>
/// <param name="node">The name or ID of a node or check.</param>
/// <param name="search">Space-separated words that each alert must contain.</param>
internal sealed partial class AlertFilter(string node, string search)
{
    private readonly string[] _words = [.. search.Split(' ', StringSplitOptions.RemoveEmptyEntries).Distinct()];

    /// <summary>Explains an empty result if a word is written like a field of the node filter. Returns null otherwise.</summary>
    public static string? FindError(string search) => FieldRegex().Match(search) is { Success: true } match
        ? $"unknown field \"{match.Groups["field"].Value}\"; alerts are filtered by plain words, such as critical or web-1"
        : null;

    /// <param name="redact">Removes the parts of the alert text that the user is not allowed to search.</param>
    public bool Matches(AlertInfo alert, Func<string, string>? redact = null)
    {
        if (node.Length > 0 && alert.NodeId != node && !alert.Node.Equals(node, StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }

        if (_words.Length == 0)
        {
            return true;
        }

        var labels = string.Join(' ', alert.Labels.Concat(alert.Attributes).Select(label => $"{label.Key}={label.Value}"));
        var text = redact?.Invoke(alert.Text) ?? alert.Text;
        if (alert.State == AlertState.Resolved)
        {
            text += $" {redact?.Invoke(alert.FiredText) ?? alert.FiredText}";
        }

        var ids = $"{alert.Id} {alert.GroupId} {string.Join(' ', alert.GroupIds.Concat(alert.MergedIds))}";
        var fields = $"{ids} {alert.Node} {alert.Rule} {text} {alert.Severity.ToName()} {alert.State.ToName()} {labels}";
        return _words.All(word => fields.Contains(word, StringComparison.OrdinalIgnoreCase));
    }

    [GeneratedRegex(@"(?<!\S)(?:(?<field>[A-Za-z_]+)[:<>](?!//)|(?<field>id|severity|state|node|rule)=)\S")]
    private static partial Regex FieldRegex();
}
