using System.Text.Json.Nodes;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Own;

namespace ClusterMonitor.NodeAgent;

/// <summary><c>NodeAgent sample</c>: what this machine would report, without a seed.</summary>
internal static class SampleCommand
{
    /// <summary>Samples once a second, and writes each as a table or as one line of JSON.</summary>
    /// <param name="sources">This machine's collectors, owned from now on.</param>
    public static async Task Run(ProgramContext context, IReadOnlyList<ICollector> sources, int count, bool json, CancellationToken stop)
    {
        using var collectors = new CollectorSet(sources, context.Time, context.Complain);
        var loading = Task.WhenAll(sources.OfType<CustomMetricsCollector>().Select(own => own.LoadAsync()));
        await loading.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Shares and rates need two looks; the first is not shown.
        var before = collectors.Collect();
        for (var n = 0; n < count && !stop.IsCancellationRequested; n++)
        {
            var timestamp = context.Time.GetTimestamp();
            await Task.Delay(TimeSpan.FromSeconds(1), context.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested)
            {
                return;
            }

            var now = collectors.Collect();
            var time = context.Time.GetUtcNow();
            var seconds = context.Time.GetElapsedTime(timestamp).TotalSeconds;
            await context.Out.WriteAsync(json ? Json(time, now) + "\n" : Table(time, before, now, seconds)).ConfigureAwait(false);
            await context.Out.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            before = now;
        }
    }

    /// <summary>One line per metric: name, attributes, value with its unit; of counters the total and the rate.</summary>
    public static string Table(DateTimeOffset time, in CollectedValues before, in CollectedValues now, double seconds)
    {
        var text = new StringBuilder();
        var columns = MetricColumns(now.Schema);
        Line($"{time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}  {columns.Count} metrics, schema {now.Schema.Hash:x16}");
        foreach (var c in columns)
        {
            var metric = now.Schema.Descriptors[c];
            var attributes = string.Join(" ", metric.Attributes.Select(a => $"{a.Key}={a.Value}"));
            var rate = metric.Kind == MetricKind.Counter ? Rate(c, before, now, seconds) : "";
            Line($"  {metric.Name,-34} {attributes,-52} {Value(metric, now.Values[c]),20} {metric.Unit,-12}{rate}");
        }

        foreach (var p in now.Processes)
        {
            var cpu = p.CpuPermyriad / 100.0;
            var mebibytes = p.ResidentBytes / 1048576.0;
            Line($"  process {p.Pid,8} {p.Name,-16} cpu {cpu,7:F2} %  resident {mebibytes,9:F1} MiB  threads {p.Threads}");
        }

        return text.ToString();

        void Line(FormattableString line) => text.Append(line.ToString(CultureInfo.InvariantCulture).TrimEnd()).Append('\n');
    }

    /// <summary>One JSON object on one line; values that were not measured are null.</summary>
    public static string Json(DateTimeOffset time, in CollectedValues now)
    {
        var values = now.Values;
        var descriptors = now.Schema.Descriptors;
        var metrics = MetricColumns(now.Schema).Select(column => MetricJson(descriptors[column], values[column]));
        var processes = now.Processes.Select(p => (JsonNode)new JsonObject
        {
            ["pid"] = p.Pid,
            ["name"] = p.Name,
            ["cpu"] = p.CpuPermyriad / 10_000.0,
            ["resident_bytes"] = p.ResidentBytes,
            ["threads"] = p.Threads,
        });
        return new JsonObject
        {
            ["time"] = time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
            ["metrics"] = new JsonArray([.. metrics]),
            ["processes"] = new JsonArray([.. processes]),
        }.ToJsonString();
    }

    private static string Value(MetricDescriptor metric, long value) =>
        value == MetricValue.Missing
            ? "-"
            : metric.ToDouble(value).ToString($"F{Math.Max(0, -metric.Scale)}", CultureInfo.InvariantCulture);

    private static List<int> MetricColumns(MetricSchema schema) =>
        [.. Enumerable.Range(0, schema.Count).Where(c => !schema.Rates.IsRate(c))];

    private static JsonNode MetricJson(MetricDescriptor metric, long value) => new JsonObject
    {
        ["name"] = metric.Name,
        ["attributes"] = new JsonObject(metric.Attributes.Select(a => KeyValuePair.Create(a.Key, (JsonNode?)a.Value))),
        ["unit"] = metric.Unit,
        ["kind"] = metric.Kind == MetricKind.Counter ? "counter" : "gauge",
        ["value"] = value == MetricValue.Missing ? null : metric.ToDouble(value),
    };

    private static string Rate(int column, in CollectedValues before, in CollectedValues now, double seconds)
    {
        var metric = now.Schema.Descriptors[column];
        var value = now.Values[column];
        var earlier = before.Schema.IndexOf(metric) is >= 0 and var index ? before.Values[index] : MetricValue.Missing;
        var rate = now.Schema.Rates.Of(column) is >= 0 and var held ? now.Schema.Descriptors[held].ToDouble(now.Values[held])
            : earlier == MetricValue.Missing || value < earlier || seconds <= 0 ? double.NaN
            : metric.ToDouble(value - earlier) / seconds;
        return double.IsNaN(rate) ? "" : string.Create(CultureInfo.InvariantCulture, $"{rate,16:F2} /s");
    }
}
