using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Formats a change as one line, such as <c>disk write sda: 180 MB/s, usually 0 to 4.00 MB/s</c>.</summary>
internal static class MetricChangeFormatter
{
    public static string Format(MetricDescriptor metric, ChangeScore score, bool hasBaseline)
    {
        if (KnownMetric.All.GetValueOrDefault(metric.Name) is { IsFlag: true })
        {
            return FormatFlag(metric, score.IsIncrease);
        }

        // An integer with the unit 1 is a flag or a count rather than a ratio.
        var unit = metric is { Unit: "1", Scale: 0, Kind: MetricKind.Gauge } or { Unit: ['{', ..], Kind: MetricKind.Gauge }
            ? ""
            : SelectorResolver.GetDisplayUnit(metric);
        var low = FormatValue(metric, score.Low, unit);
        var high = FormatValue(metric, score.High, unit);
        var usual = !hasBaseline ? "not measured before" : low == high ? $"usually {low}" : $"usually {low} to {high}";
        return $"{SeriesLabel.Format(metric.Name, metric.Attributes)}: {FormatValue(metric, score.Value, unit)}, {usual}";
    }

    public static string FormatCpuUsage(double cores) =>
        cores > 1 ? string.Create(CultureInfo.InvariantCulture, $"{cores:0.0} cores") : Quantity.Format(cores, "1");

    private static string FormatFlag(MetricDescriptor metric, bool isSet)
    {
        var state = metric.Attribute("state")?.Replace('_', ' ');
        var filesystem = $"file system {metric.Attribute("mountpoint")}";
        return metric.Name switch
        {
            "application.up" => $"application {metric.Attribute("application")} {(isSet ? "came up" : "went down")}",
            "hw.status" => $"{metric.Attribute("type")?.Replace('_', ' ')} {metric.Attribute("device")} changed to {state}",
            "hw.printer.status" => $"printer changed to {state}",
            "system.filesystem.missing" => $"{filesystem} {(isSet ? "went missing" : "is mounted or no longer expected")}",
            "system.filesystem.error" or "system.filesystem.denied" => $"{filesystem} became {(isSet ? "inaccessible" : "accessible")}",
            "system.filesystem.hung" => $"{filesystem} {(isSet ? "stopped" : "started")} responding",
            "system.filesystem.read_only" or "system.filesystem.forced_read_only" =>
                $"{filesystem} became {(isSet ? "read-only" : "writable")}",
            _ => $"{SeriesLabel.Format(metric.Name, metric.Attributes)}: {(isSet ? "yes, usually no" : "no, usually yes")}",
        };
    }

    private static string FormatValue(MetricDescriptor metric, double value, string unit)
    {
        // The kernel updates the busy time of a disk in bursts, so its rate can briefly exceed 100%.
        if (metric.Name == "system.disk.io_time")
        {
            value = Math.Min(value, 1);
        }

        // The time of parallel operations is summed, so it is not a share of the elapsed time.
        if (metric is { Kind: MetricKind.Counter, Unit: "s" } && value > 1)
        {
            return metric.Name.Contains(".cpu.", StringComparison.Ordinal)
                ? FormatCpuUsage(value)
                : string.Create(CultureInfo.InvariantCulture, $"{value:0.0} s per second");
        }

        return value == 0 ? "0" : (value < 0 ? "-" : "") + Quantity.Format(Math.Abs(value), unit);
    }
}
