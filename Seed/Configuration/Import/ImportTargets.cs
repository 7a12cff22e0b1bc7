using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Compares what checks monitor and where receivers deliver, which tells a changed entry from a different one.</summary>
internal static class ImportTargets
{
    /// <summary>Includes credentials, because services such as PagerDuty and Gotify select the recipient by them.</summary>
    private static readonly string[] ReceiverKeys =
        ["type", "url", "urls", "server", "to", "topic", "chat", "room", "device", "user", "token", "key"];

    private static readonly string[] CheckKeys = [.. CheckCatalog.Types.Select(type => type.Key), "server"];

    /// <summary>Returns the keys of the target or destination that differ. Other kinds have no such keys.</summary>
    public static List<string> GetDifferences(string kind, HoconObject imported, HoconObject stored)
    {
        var keys = kind switch
        {
            RulesDocument.ReceiversKey => ReceiverKeys,
            ChecksFile.Kind => CheckKeys,
            _ => [],
        };
        return [.. GetDifferingKeys(stored, imported).Union(GetDifferingKeys(imported, stored)).Intersect(keys)];
    }

    /// <summary>Returns the keys of <paramref name="body"/> whose values are missing or different in <paramref name="other"/>.</summary>
    public static IEnumerable<string> GetDifferingKeys(HoconObject body, HoconObject other) => body.GetDescendants()
        .Where(field => field.Path[0] != "restricted" && field.Value is HoconScalar { Text: var text }
            && (other.FindAt(field.Path) as HoconScalar)?.Text != text)
        .Select(field => field.Path is ["labels", var label] ? $"labels.{label}" : field.Path[0])
        .Distinct();
}
