using System.Text.Json;

namespace ClusterMonitor.Seed.Web.Live;

/// <summary>A node's highest-priority firing alert and its total number of firing alerts.</summary>
internal sealed record NodeAlertSummary(string Id, string Rule, Severity Severity, AlertCategory Category, int Count)
{
    public static Dictionary<string, NodeAlertSummary> GetByNodeId(AlertListState? alerts) => alerts is null ? [] : alerts.Alerts
        .Where(alert => alert.State == AlertState.Firing)
        .GroupBy(alert => alert.NodeId, StringComparer.Ordinal)
        .ToDictionary(g => g.Key, g => Create(g, alerts.OmittedFiringByNode.GetValueOrDefault(g.Key)), StringComparer.Ordinal);

    public static void Write(Utf8JsonWriter writer, NodeAlertSummary? summary)
    {
        if (summary is null)
        {
            writer.WriteNullValue();
            return;
        }

        writer.WriteStartObject();
        writer.WriteString("id", summary.Id);
        writer.WriteString("rule", summary.Rule);
        writer.WriteString("severity", summary.Severity.Word());
        writer.WriteString("status", summary.Category switch
        {
            AlertCategory.Acknowledged => "acknowledged",
            AlertCategory.Silenced => "silenced",
            _ => "firing",
        });
        writer.WriteNumber("count", summary.Count);
        writer.WriteEndObject();
    }

    private static NodeAlertSummary Create(IEnumerable<AlertInfo> alerts, int omittedCount)
    {
        var sorted = alerts.OrderBy(AlertListState.GetCategory).ThenByDescending(a => a.Severity).ThenBy(a => a.FiredMs).ToList();
        var first = sorted[0];
        return new NodeAlertSummary(first.Id, first.Rule, first.Severity, AlertListState.GetCategory(first), sorted.Count + omittedCount);
    }
}
