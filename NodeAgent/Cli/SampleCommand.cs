using System.Text.Json.Nodes;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.NodeAgent.Collectors.Custom;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>Implements <c>agent sample</c>, which prints the node's metrics without connecting to a seed.</summary>
internal static class SampleCommand
{
    /// <summary>Collects one sample per second and writes each as a table or a line of JSON.</summary>
    /// <param name="sources">The collectors. This method takes ownership and disposes them.</param>
    public static async Task RunAsync(
        CommandOutput output, IReadOnlyList<ICollector> sources, int count, bool json, CancellationToken cancellationToken)
    {
        var context = output.Context;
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
            if (json)
            {
                await context.Out.WriteAsync(FormatJson(time, current) + "\n").ConfigureAwait(false);
            }
            else
            {
                WriteTables(output, time, previous, current, elapsedSeconds);
            }

            await context.Out.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            previous = current;
        }
    }

    /// <summary>Writes one row per metric with its name, attributes, value and unit, and then the top processes.</summary>
    public static void WriteTables(
        CommandOutput output, DateTimeOffset time, in CollectedValues previous, in CollectedValues current, double elapsedSeconds)
    {
        var metrics = new List<string[]>();
        foreach (var column in GetMetricColumns(current.Schema))
        {
            var metric = current.Schema.Descriptors[column];
            var attributes = string.Join(" ", metric.Attributes.Select(a => $"{a.Key}={a.Value}"));
            var rate = metric.Kind == MetricKind.Counter ? FormatRate(column, previous, current, elapsedSeconds) : "";
            metrics.Add([metric.Name, attributes, FormatValue(metric, current.Values[column]), metric.Unit, rate]);
        }

        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}  {metrics.Count} metrics, schema {current.Schema.Hash:x16}"));
        OutputColumn[] metricColumns =
            [Value("METRIC"), Text("ATTRIBUTES") with { MinTextWidth = 12 }, Number("VALUE"), Value("UNIT", 2), Number("RATE", 1)];
        output.WriteTable(new OutputTable(metricColumns, metrics) { HasHeadings = output.IsTerminal, Indent = 2 });

        var processes = current.Processes.Select(p => new[]
        {
            p.Count > 1 ? "processes" : string.Create(CultureInfo.InvariantCulture, $"process {p.Pid}"),
            ProcessSample.FormatName(p.Name, p.Script, p.Count),
            string.Create(CultureInfo.InvariantCulture, $"cpu {p.CpuPermyriad / 100.0:F2} %"),
            string.Create(CultureInfo.InvariantCulture, $"resident {(p.IsMemoryEstimated ? "~" : "")}{p.ResidentBytes / 1048576.0:F1} MiB"),
            string.Create(CultureInfo.InvariantCulture, $"threads {p.Threads}"),
        });
        OutputColumn[] processColumns = [Value("PID"), Value("NAME"), Value("CPU"), Value("MEM", 1), Value("THREADS", 2)];
        output.WriteTable(new OutputTable(processColumns, processes) { HasHeadings = false, Indent = 2 });
    }

    /// <summary>Formats a sample as a single-line JSON object. Missing values are written as null.</summary>
    public static string FormatJson(DateTimeOffset time, in CollectedValues current)
    {
        var values = current.Values;
        var descriptors = current.Schema.Descriptors;
        var metrics = GetMetricColumns(current.Schema).Select(column => CreateMetricJson(descriptors[column], values[column]));
        var processes = current.Processes.Select(p => (JsonNode)new JsonObject
        {
            ["pid"] = p.Count > 1 ? null : p.Pid,
            ["name"] = p.Name,
            ["script"] = p.Script,
            ["user"] = p.User,
            ["cpu"] = p.CpuPermyriad / 10_000.0,
            ["resident_bytes"] = p.ResidentBytes,
            ["memory_estimated"] = p.IsMemoryEstimated,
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
        return double.IsNaN(rate) ? "" : string.Create(CultureInfo.InvariantCulture, $"{rate:F2} /s");
    }
}
