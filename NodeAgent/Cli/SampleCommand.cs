using System.Text.Json.Nodes;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>Implements <c>NodeAgent sample</c>, which prints the node's metrics without connecting to a seed.</summary>
internal static class SampleCommand
{
    /// <summary>Collects one sample per second and writes each as a table or a line of JSON.</summary>
    /// <param name="sources">The collectors. This method takes ownership and disposes them.</param>
    public static async Task RunAsync(
        ProgramContext context, IReadOnlyList<ICollector> sources, int count, bool json, CancellationToken cancellationToken)
    {
        using var collectors = new CollectorSet(sources, context.Time, context.WriteError);
        var loadTask = Task.WhenAll(
        [
            .. sources.OfType<CustomMetricsCollector>().Select(collector => collector.LoadAsync()),
            .. sources.OfType<ApplicationCollector>().Select(collector => collector.LoadAsync()),
        ]);
        await loadTask.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Utilization and rates need two readings, so the first one is not printed.
        var previous = collectors.Collect();
        for (var n = 0; n < count && !cancellationToken.IsCancellationRequested; n++)
        {
            var timestamp = context.Time.GetTimestamp();
            await Task.Delay(TimeSpan.FromSeconds(1), context.Time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cancellationToken.IsCancellationRequested)
            {
                return;
            }

            var current = collectors.Collect();
            var time = context.Time.GetUtcNow();
            var elapsedSeconds = context.Time.GetElapsedTime(timestamp).TotalSeconds;
            await context.Out.WriteAsync(json ? FormatJson(time, current) + "\n" : FormatTable(time, previous, current, elapsedSeconds))
                .ConfigureAwait(false);
            await context.Out.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            previous = current;
        }
    }

    /// <summary>Formats one line per metric with its name, attributes, value and unit. Counters also include their rate.</summary>
    public static string FormatTable(DateTimeOffset time, in CollectedValues previous, in CollectedValues current, double elapsedSeconds)
    {
        var text = new StringBuilder();
        var columns = GetMetricColumns(current.Schema);
        AppendLine($"{time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}  {columns.Count} metrics, schema {current.Schema.Hash:x16}");
        foreach (var c in columns)
        {
            var metric = current.Schema.Descriptors[c];
            var attributes = string.Join(" ", metric.Attributes.Select(a => $"{a.Key}={a.Value}"));
            var rate = metric.Kind == MetricKind.Counter ? FormatRate(c, previous, current, elapsedSeconds) : "";
            AppendLine($"  {metric.Name,-34} {attributes,-52} {FormatValue(metric, current.Values[c]),20} {metric.Unit,-12}{rate}");
        }

        foreach (var p in current.Processes)
        {
            var cpu = p.CpuPermyriad / 100.0;
            var mebibytes = p.ResidentBytes / 1048576.0;
            var name = ProcessSample.FormatName(p.Name, "", p.Count);
            AppendLine($"  process {p.Pid,8} {name,-16} cpu {cpu,7:F2} %  resident {mebibytes,9:F1} MiB  threads {p.Threads}");
        }

        return text.ToString();

        void AppendLine(FormattableString line) => text.Append(line.ToString(CultureInfo.InvariantCulture).TrimEnd()).Append('\n');
    }

    /// <summary>Formats a sample as a single-line JSON object. Missing values are written as null.</summary>
    public static string FormatJson(DateTimeOffset time, in CollectedValues current)
    {
        var values = current.Values;
        var descriptors = current.Schema.Descriptors;
        var metrics = GetMetricColumns(current.Schema).Select(column => CreateMetricJson(descriptors[column], values[column]));
        var processes = current.Processes.Select(p => (JsonNode)new JsonObject
        {
            ["pid"] = p.Pid,
            ["name"] = p.Name,
            ["cpu"] = p.CpuPermyriad / 10_000.0,
            ["resident_bytes"] = p.ResidentBytes,
            ["threads"] = p.Threads,
            ["count"] = p.Count,
        });
        return new JsonObject
        {
            ["time"] = time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
            ["metrics"] = new JsonArray([.. metrics]),
            ["processes"] = new JsonArray([.. processes]),
        }.ToJsonString();
    }

    private static string FormatValue(MetricDescriptor metric, long value) =>
        value == MetricValue.Missing
            ? "-"
            : metric.ToDouble(value).ToString($"F{Math.Max(0, -metric.Scale)}", CultureInfo.InvariantCulture);

    private static List<int> GetMetricColumns(MetricSchema schema) =>
        [.. Enumerable.Range(0, schema.Count).Where(c => !schema.IsHidden(c))];

    private static JsonNode CreateMetricJson(MetricDescriptor metric, long value) => new JsonObject
    {
        ["name"] = metric.Name,
        ["attributes"] = new JsonObject(metric.Attributes.Select(a => KeyValuePair.Create(a.Key, (JsonNode?)a.Value))),
        ["unit"] = metric.Unit,
        ["kind"] = metric.Kind == MetricKind.Counter ? "counter" : "gauge",
        ["value"] = value == MetricValue.Missing ? null : metric.ToDouble(value),
    };

    private static string FormatRate(int column, in CollectedValues previous, in CollectedValues current, double elapsedSeconds)
    {
        var metric = current.Schema.Descriptors[column];
        var value = current.Values[column];
        var previousValue = previous.Schema.IndexOf(metric) is >= 0 and var index ? previous.Values[index] : MetricValue.Missing;
        var rate = current.Schema.Rates.Of(column) is >= 0 and var rateColumn
            ? current.Schema.Descriptors[rateColumn].ToDouble(current.Values[rateColumn])
            : previousValue == MetricValue.Missing || value < previousValue || elapsedSeconds <= 0 ? double.NaN
            : metric.ToDouble(value - previousValue) / elapsedSeconds;
        return double.IsNaN(rate) ? "" : string.Create(CultureInfo.InvariantCulture, $"{rate,16:F2} /s");
    }
}
