using ClusterMonitor.Seed.Outputs.Kinds.Otlp;
using static ClusterMonitor.Seed.Outputs.Kinds.Otlp.AggregationTemporality;

namespace ClusterMonitor.Seed.Outputs.Kinds;

/// <summary>Samples as OpenTelemetry's protocol has them: a resource for each node. Pure.</summary>
internal static class OtlpMetrics
{
    /// <summary>Some 2 MB, a tenth of what receivers must take.</summary>
    private const int MostPoints = 20_000;

    /// <summary>The requests for a round.</summary>
    public static IEnumerable<ExportMetricsServiceRequest> Requests(IEnumerable<OutputSample> round)
    {
        var request = new ExportMetricsServiceRequest();
        var points = 0;
        foreach (var sample in round)
        {
            if (points > 0 && points + sample.Newest.Schema.Count > MostPoints)
            {
                yield return request;
                request = new ExportMetricsServiceRequest();
                points = 0;
            }

            request.ResourceMetrics.Add(Of(sample));
            points += sample.Newest.Schema.Count;
        }

        if (points > 0)
        {
            yield return request;
        }
    }

    private static ResourceMetrics Of(OutputSample sample)
    {
        var node = sample.Node;
        var scope = new ScopeMetrics { Scope = new InstrumentationScope { Name = "clustermonitor", Version = node.AgentVersion } };
        scope.Metrics.Add(MetricsOf(sample));
        return new ResourceMetrics
        {
            Resource = new Resource
            {
                Attributes =
                {
                    Text("service.name", "clustermonitor"),
                    Text("service.instance.id", node.Name),
                    Text("host.name", node.Name),
                    Text("host.id", sample.Newest.NodeId),
                    Text("os.description", node.Os),
                    node.Labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => Text("clustermonitor.label." + l.Key, l.Value)),
                },
            },
            ScopeMetrics = { scope },
        };
    }

    private static IEnumerable<Metric> MetricsOf(OutputSample sample)
    {
        var columns = sample.Newest.Schema.Descriptors;
        var values = sample.Newest.Sample.Values;

        // The average of all cores would count twice in sums over the cores.
        var hasCores = columns.Any(IsCore);
        var rates = sample.Newest.Schema.Rates;
        var metrics = new Dictionary<string, Metric>(StringComparer.Ordinal);
        for (var i = 0; i < columns.Length; i++)
        {
            var column = columns[i];
            if (values[i] == MetricValue.Missing || rates.IsRate(i) || (hasCores && column.Name == Cpu && !IsCore(column)))
            {
                continue;
            }

            if (!metrics.TryGetValue(column.Name, out var metric))
            {
                metrics.Add(column.Name, metric = Empty(column));
            }

            var points = metric.Sum?.DataPoints ?? metric.Gauge.DataPoints;
            points.Add(Point(sample, column, values[i], hasStart: metric.Sum is not null));
            if (OtlpNames.LegacyGaugeOf(column.Name) is { } legacy)
            {
                metrics.TryAdd(legacy, new Metric { Name = legacy, Unit = column.Unit, Gauge = new Gauge() });
                metrics[legacy].Gauge.DataPoints.Add(Point(sample, column, values[i], hasStart: false));
            }
        }

        return metrics.Values;
    }

    private const string Cpu = "system.cpu.utilization";

    private static bool IsCore(MetricDescriptor column) => column.Name == Cpu && column.Attribute("cpu") is not null;

    private static Metric Empty(MetricDescriptor column)
    {
        var metric = new Metric { Name = OtlpNames.OfMetric(column.Name), Unit = column.Unit };
        var isCounter = column.Kind == MetricKind.Counter;
        if (isCounter || OtlpNames.IsUpDownCounter(metric.Name))
        {
            metric.Sum = new Sum { AggregationTemporality = Cumulative, IsMonotonic = isCounter };
        }
        else
        {
            metric.Gauge = new Gauge();
        }

        return metric;
    }

    private static NumberDataPoint Point(OutputSample sample, MetricDescriptor column, long value, bool hasStart)
    {
        var node = sample.Node;

        // The agent's own counters began with its process, all others with the machine or later.
        var isOwn = column.Name.StartsWith("actor.", StringComparison.Ordinal) || node.BootedMs == 0;
        var startMs = isOwn ? node.StartedMs : node.BootedMs;
        var point = new NumberDataPoint
        {
            StartTimeUnixNano = hasStart ? Nanoseconds(Math.Min(startMs, sample.Newest.Sample.TimeMs)) : 0,
            TimeUnixNano = Nanoseconds(sample.Newest.Sample.TimeMs),
            AsDouble = column.ToDouble(value),
        };
        foreach (var (key, text) in column.Attributes)
        {
            var name = OtlpNames.OfAttribute(column.Name, key);
            point.Attributes.Add(name == "cpu.logical_number" && long.TryParse(text, CultureInfo.InvariantCulture, out var number)
                ? new KeyValue { Key = name, Value = new AnyValue { IntValue = number } }
                : Text(name, OtlpNames.OfValue(name, text)));
            if (OtlpNames.AliasOfAttribute(column.Name, key) is { } alias && column.Attribute(alias) is null)
            {
                point.Attributes.Add(Text(alias, text));
            }
        }

        return point;
    }

    private static KeyValue Text(string key, string value) => new() { Key = key, Value = new AnyValue { StringValue = value } };

    private static ulong Nanoseconds(long ms) => (ulong)Math.Max(0, ms) * 1_000_000;
}
