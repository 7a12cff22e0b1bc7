using System.Globalization;
using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Benchmarks;

/// <summary>Exports the samples of a <see cref="SeriesSource"/> in the text formats that other time series databases import.</summary>
internal static class SeriesExporter
{
    /// <summary>Writes all recorded values for every node.</summary>
    /// <param name="source">The recording to export.</param>
    /// <param name="format">
    /// Either <c>influx</c> (one line per node and second, in time order) or <c>openmetrics</c> (grouped by series, as promtool requires).
    /// </param>
    public static void Write(SeriesSource source, int nodes, int seconds, string format, TextWriter writer)
    {
        var start = source.Times[0] / 1000;
        var series = Enumerable.Range(0, nodes).Select(n => GetColumns(source, source.CreateNodeSeries(n, seconds))).ToArray();
        if (format == "influx")
        {
            for (var t = 0; t < seconds; t++)
            {
                for (var n = 0; n < nodes; n++)
                {
                    writer.Write(string.Create(CultureInfo.InvariantCulture, $"m,node=n{n:000} "));
                    writer.Write(string.Join(
                        ',', series[n].Select(s => string.Create(CultureInfo.InvariantCulture, $"{s.Name}={FormatValue(s, t)}"))));
                    writer.Write(string.Create(CultureInfo.InvariantCulture, $" {start + t}000000000\n"));
                }
            }

            return;
        }

        for (var c = 0; c < series[0].Length; c++)
        {
            var name = series[0][c].Name;
            writer.Write($"# TYPE {name} gauge\n");
            for (var n = 0; n < nodes; n++)
            {
                for (var t = 0; t < seconds; t++)
                {
                    writer.Write(string.Create(
                        CultureInfo.InvariantCulture, $"{name}{{node=\"n{n:000}\"}} {FormatValue(series[n][c], t)} {start + t}\n"));
                }
            }
        }

        writer.Write("# EOF\n");
    }

    private static Column[] GetColumns(SeriesSource source, NodeSeries node) =>
    [
        .. source.Schema.Descriptors.Select((d, c) => new Column(d.Name, d.Scale, node.Metrics[c])),
        .. node.Pids.Select((v, rank) => new Column($"top{rank}_pid", 0, v)),
        .. node.Ticks.Select((v, rank) => new Column($"top{rank}_cpu_ticks", 0, v)),
        .. node.Resident.Select((v, rank) => new Column($"top{rank}_rss", 0, v)),
        .. node.Threads.Select((v, rank) => new Column($"top{rank}_threads", 0, v)),
    ];

    private static string FormatValue(Column column, int t) =>
        column.Scale == 0
            ? column.Values[t].ToString(CultureInfo.InvariantCulture)
            : MetricValue.ToDouble(column.Values[t], column.Scale).ToString(CultureInfo.InvariantCulture);

    private sealed record Column(string Name, int Scale, long[] Values);
}
