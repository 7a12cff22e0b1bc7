using System.Text.Json;

namespace ClusterMonitor.Client.Formatting;

internal enum ChangesLineStyle
{
    Normal,
    Heading,
    Note,
}

/// <param name="Prefix">A time or chart that precedes the text, including its padding.</param>
internal sealed record ChangesLine(string Prefix, string Text, ChangesLineStyle Style = ChangesLineStyle.Normal);

/// <summary>Lays out <see cref="NodeChanges"/> for the dashboard and the command line.</summary>
internal static class ChangesFormatter
{
    /// <summary>The <see cref="BusyWorkload.Kind"/> of a file system that is filling up.</summary>
    public const string FilesystemKind = "filesystem";

    public static string FormatPeriod(NodeChanges changes, Clock clock) =>
        $"{FormatTime(changes.FromMs, clock)} to {FormatTime(changes.ToMs, clock)}";

    public static string FormatComparison(NodeComparison nodes) => nodes.Compared < nodes.Total
        ? $"same change on {Quantity.FormatCount(nodes.Changed, "other node")} ({nodes.Compared:N0} of {nodes.Total:N0} compared)"
        : $"same change on {nodes.Changed} of {Quantity.FormatCount(nodes.Total, "other node")}";

    public static string FormatKind(ChangeEventKind kind) => JsonNamingPolicy.KebabCaseLower.ConvertName(kind.ToString());

    public static string FormatNodes(NodeEvent item) => item.Nodes switch
    {
        [] => "all nodes",
        [var name] => name,
        _ => Quantity.FormatCount(item.NodeCount, "node"),
    };

    public static bool IsPackage(ChangeEvent change) => change.Kind == ChangeEventKind.Package;

    /// <param name="glyphs">The chart characters, from lowest to highest.</param>
    /// <param name="collapsePackages">Whether to replace several package events with one line.</param>
    public static List<ChangesLine> GetLines(NodeChanges changes, Clock clock, string glyphs, int chartWidth, bool collapsePackages = false)
    {
        List<ChangesLine> lines =
        [
            .. changes.Summary.Select(text => new ChangesLine("", FormatSummary(text))),
            .. changes.Notes.Select(text => new ChangesLine("", text, ChangesLineStyle.Note)),
        ];
        var events = collapsePackages ? CollapsePackages(changes.Events) : changes.Events;
        var slowdowns = changes.Metrics.Where(metric => metric.SinceMs > 0);
        var growing = changes.Workloads.Where(workload => workload.SinceMs > 0).ToLookup(workload => workload.Kind == FilesystemKind);
        AddSection("Growing memory", [.. growing[false].Select(FormatWorkload)]);
        AddSection("Filling disks", [.. growing[true].Select(FormatWorkload)]);
        AddSection("Other slowdowns", [.. slowdowns.Skip(1).SelectMany(FormatSlowdown)]);
        AddSection("Events", [.. events.Select(e => new ChangesLine($"{FormatTime(e.TimeMs, clock)}  ", e.Text))]);
        AddSection("Processes and containers", [.. changes.Workloads.Where(workload => workload.SinceMs == 0).Select(FormatWorkload)]);
        AddSection(
            changes.BaselineMs == 0 ? "Metrics" : $"Metrics, compared with the previous {Durations.Format(changes.BaselineMs)}",
            [.. changes.Metrics.SelectMany(FormatMetric)]);
        AddSection("Top consumers", [.. changes.Consumers.Except(changes.Summary).Select(text => new ChangesLine("", text))]);
        return lines;

        string FormatSummary(string text) => changes.Metrics.FirstOrDefault(m => m.Text == text) is { } metric ? AddPeriod(metric) : text;

        // The seed does not know the time zone of the client.
        string AddPeriod(MetricChange metric)
        {
            if (metric.SinceMs == 0)
            {
                return metric.Text;
            }

            var start = FormatTime(metric.SinceMs, clock) + (metric.SinceMs < changes.FromMs ? " (before this window)" : "");
            return metric.UntilMs == 0
                ? $"{metric.Text}, since {start}"
                : $"{metric.Text}, from {start} until {FormatTime(metric.UntilMs, clock)}";
        }

        IEnumerable<ChangesLine> FormatSlowdown(MetricChange slowdown) =>
            [new("", AddPeriod(slowdown)), .. slowdown.PrecededBy.Select(text => new ChangesLine("  ", text))];

        void AddSection(string heading, ChangesLine[] items)
        {
            if (items.Length > 0)
            {
                lines.AddRange([new("", ""), new("", heading, ChangesLineStyle.Heading), .. items]);
            }
        }

        ChangesLine FormatWorkload(BusyWorkload workload) =>
            new(workload.SinceMs > 0 ? $"since {FormatTime(workload.SinceMs, clock)}  " : "", workload.Text);

        IEnumerable<ChangesLine> FormatMetric(MetricChange metric)
        {
            yield return new ChangesLine($"{FormatChart(metric, glyphs, chartWidth)}  ", AddPeriod(metric));
            if (metric.OtherNodes is { } nodes)
            {
                yield return new ChangesLine(new string(' ', chartWidth + 2), FormatComparison(nodes), ChangesLineStyle.Note);
            }
        }
    }

    private static IEnumerable<ChangeEvent> CollapsePackages(IEnumerable<ChangeEvent> events)
    {
        var packages = events.Where(IsPackage).ToList();
        if (packages.Count < 2)
        {
            return events;
        }

        var summary = new ChangeEvent { TimeMs = packages[0].TimeMs, Text = $"{packages.Count} package changes (e to expand)" };
        return events.Select(e => ReferenceEquals(e, packages[0]) ? summary : e).Where(e => !IsPackage(e));
    }

    private static string FormatTime(long timeMs, Clock clock) =>
        clock.FormatTimestamp(timeMs, stackalloc char[Quantity.BufferSize]).ToString();

    private static string FormatChart(MetricChange metric, string glyphs, int width)
    {
        var points = metric.Chart;
        var min = points.Aggregate(metric.UsualLow, double.MinNumber);
        var max = points.Aggregate(metric.UsualHigh, double.MaxNumber);
        Func<double, double, double> combine = metric.Value > metric.UsualHigh ? double.MaxNumber : double.MinNumber;
        return string.Concat(Enumerable.Range(0, width).Select(cell =>
        {
            var first = cell * points.Count / width;
            var value = points.Take(first..Math.Max(first + 1, (cell + 1) * points.Count / width)).Aggregate(double.NaN, combine);
            return double.IsNaN(value) ? ' ' : glyphs[Math.Clamp((int)((value - min) / (max - min) * glyphs.Length), 0, glyphs.Length - 1)];
        }));
    }
}
