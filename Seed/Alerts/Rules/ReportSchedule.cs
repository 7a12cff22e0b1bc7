namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>The reports that a receiver wants.</summary>
/// <param name="Zone">In which weeks and months start.</param>
/// <param name="DecimalComma">Numbers in its sheets are written as 99,95.</param>
internal sealed record ReportSchedule(ReportLength Length, TimeZoneInfo Zone, bool DecimalComma);

/// <summary>How much traffic a node may have in a month.</summary>
internal sealed record TrafficQuota(string Nodes, double Bytes, bool CountsReceived, bool CountsSent)
{
    public const string Hint = "a size such as 20TB, or \"20TB sent\" if only that counts, or \"20TB received\"";

    public static TrafficQuota? TryParse(string nodes, string text)
    {
        var end = text.LastIndexOf(' ');
        var counts = end < 0 ? "" : text[(end + 1)..];
        var isBoth = counts is not ("sent" or "received");
        return HoconUnits.TrySize(isBoth ? text : text[..end], out var bytes) && bytes > 0
            ? new TrafficQuota(nodes, bytes, isBoth || counts == "received", isBoth || counts == "sent")
            : null;
    }
}
