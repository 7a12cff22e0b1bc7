using System.Text.Json;

namespace ClusterMonitor.Seed.Web.Live;

/// <summary>A node's highest-priority open alert and its total number of open alerts.</summary>
/// <param name="Id">Empty if the alert is omitted from the alert list.</param>
internal sealed record NodeAlertSummary(string Id, string Rule, Severity Severity, AlertCategory Category, int Count)
{
    public static Dictionary<string, NodeAlertSummary> GetByNodeId(AlertListState? alerts)
    {
        if (alerts is null)
        {
            return [];
        }

        var open = AlertListState.WithoutSymptoms(alerts.Alerts.Where(alert => AlertListState.IsOpen(alert.State)));
        var listed = AlertListState.OrderByUrgency(open)
            .Select(alert => (alert.NodeId, Summary: From(alert)));
        var omitted = alerts.OmittedFiringByNode.Select(node => (NodeId: node.Key, Summary: From(node.Value)));
        return listed.Concat(omitted)
            .GroupBy(item => item.NodeId, item => item.Summary, StringComparer.Ordinal)
            .ToDictionary(node => node.Key, node => node.Aggregate(Merge), StringComparer.Ordinal);
    }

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
        writer.WriteString("severity", summary.Severity.ToName());
        writer.WriteString("status", summary.Category switch
        {
            AlertCategory.Acknowledged => "acknowledged",
            AlertCategory.Muted => "silenced",
            _ => "firing",
        });
        writer.WriteNumber("count", summary.Count);
        writer.WriteEndObject();
    }

    private static NodeAlertSummary From(AlertInfo alert) =>
        new(alert.Id, alert.Rule, alert.Severity, AlertListState.GetCategory(alert), Count: 1);

    private static NodeAlertSummary From(OmittedAlerts group) =>
        new(Id: "", group.Rule, group.Severity, AlertListState.GetGroupCategory(group), group.Count);

    private static NodeAlertSummary Merge(NodeAlertSummary first, NodeAlertSummary second)
    {
        var isSecondMoreUrgent = second.Category == first.Category ? second.Severity > first.Severity : second.Category < first.Category;
        var mostUrgent = isSecondMoreUrgent ? second : first;
        return mostUrgent with { Count = first.Count + second.Count };
    }
}
