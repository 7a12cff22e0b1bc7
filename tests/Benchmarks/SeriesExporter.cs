using System.Globalization;
using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Benchmarks;

/// <summary>Exports the samples of a <see cref="SeriesSource"/> in the protocols that other time series databases accept.</summary>
internal sealed class SeriesExporter(SeriesSource source, int nodes, int seconds, long startSeconds, string nodePrefix)
{
    /// <summary>The duration of a remote write request, which matches that of an agent's block.</summary>
    private const int SecondsPerRequest = 10;

    private readonly Column[][] _series =
        [.. Enumerable.Range(0, nodes).Select(n => GetColumns(source, source.CreateNodeSeries(n, seconds)))];

    /// <summary>Writes the Influx line protocol, with one line per node and second.</summary>
    public void WriteInflux(Stream output)
    {
        using var writer = new StreamWriter(output, bufferSize: 1 << 20);
        for (var t = 0; t < seconds; t++)
        {
            for (var n = 0; n < nodes; n++)
            {
                writer.Write(string.Create(CultureInfo.InvariantCulture, $"m,node={nodePrefix}{n:000} "));
                writer.Write(string.Join(',', _series[n].Select(s => $"{s.Name}={FormatValue(s, t)}")));
                writer.Write(string.Create(CultureInfo.InvariantCulture, $" {startSeconds + t}000000000\n"));
            }
        }
    }

    /// <summary>Writes remote write requests that each cover all nodes. Each one is prefixed with its length as an int32.</summary>
    public void WriteRemoteWrite(Stream output)
    {
        foreach (var range in Enumerable.Range(0, seconds).Chunk(SecondsPerRequest))
        {
            var request = RemoteWriteEncoder.EncodeRequest([.. _series.SelectMany((columns, n) => columns.Select(column =>
                RemoteWriteEncoder.EncodeSeries(
                    column.Name,
                    string.Create(CultureInfo.InvariantCulture, $"{nodePrefix}{n:000}"),
                    range.Select(t => ((startSeconds + t) * 1000, MetricValue.ToDouble(column.Values[t], column.Scale))))))]);
            output.Write(BitConverter.GetBytes(request.Length));
            output.Write(request);
        }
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
