using ClusterMonitor.Load;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// Simulates a host with 40 containers of which one is replaced every 16 minutes, with 2,000 application series of which one gets a new
/// label every 15 seconds, or with 2,100 Kubernetes Deployments of which 50 are replaced every 30 seconds.
/// </summary>
/// <param name="workload">"containers", "labels" or "deployments".</param>
/// <param name="isChurning">False for the same load without replacements.</param>
internal sealed class ChurnSource(string workload, bool isChurning) : IDisposable
{
    private const int ContainerCount = 40;
    private const int ApplicationSeriesCount = 2000;
    private const int DeploymentCount = 2100;
    private const int DeploymentsPerGeneration = 50;

    private readonly SyntheticSampleSource _host = new(1, metrics: 68);
    private MetricSchema _schema = MetricSchema.Empty;
    private long _generation = -1;

    private long GenerationMs => workload switch
    {
        "containers" => 960_000,
        "deployments" => 30_000,
        _ => 15_000,
    };

    public (MetricSchema Schema, Sample Sample) Collect(long timeMs)
    {
        var host = _host.Collect();
        var generation = isChurning ? timeMs / GenerationMs : 0;
        if (generation != _generation)
        {
            _generation = generation;
            _schema = new MetricSchema(host.Schema.Descriptors.Concat(GetSeries()));
        }

        var values = new long[_schema.Count];
        host.Values.CopyTo(values, 0);
        var reading = timeMs / 15_000;
        for (var column = host.Values.Length; column < values.Length; column++)
        {
            values[column] = _schema.Descriptors[column].Kind == MetricKind.Counter ? reading : reading % 7;
        }

        return (_schema, new Sample(timeMs, values, []));
    }

    public void Dispose() => _host.Dispose();

    private static string GetName(long id) => FormattableString.Invariant($"{unchecked((ulong)id * 0x9E3779B97F4A7C15) >> 16:x12}");

    private IEnumerable<MetricDescriptor> GetSeries() => workload switch
    {
        "containers" => GetContainers(),
        "deployments" => GetDeployments(),
        _ => GetApplication(),
    };

    private IEnumerable<MetricDescriptor> GetDeployments()
    {
        var first = _generation * DeploymentsPerGeneration;
        for (var id = first; id < first + DeploymentCount; id++)
        {
            (string, string)[] labels =
                [("application", "cluster"), ("kind", "Deployment"), ("namespace", GetName(id % 50)), ("workload", GetName(id))];
            yield return MetricDescriptor.Of("kubernetes.workload.desired", "1", MetricKind.Gauge, 0, labels);
            yield return MetricDescriptor.Of("kubernetes.workload.available", "1", MetricKind.Gauge, 0, labels);
        }
    }

    private IEnumerable<MetricDescriptor> GetContainers()
    {
        var series = Enumerable.Range(0, ContainerCount).Select(i => GetName(_generation + i)).Order(StringComparer.Ordinal)
            .SelectMany(name => CgroupCollector.CreateDescriptors(name))
            .ToList();
        return series.Concat(series.Where(s => s is { Kind: MetricKind.Counter, Unit: "s" or "By" }).Select(RateColumns.Describe));
    }

    private IEnumerable<MetricDescriptor> GetApplication() => Enumerable.Range(1, ApplicationSeriesCount - 1)
        .Select(i => MetricDescriptor.Of("queue_length", "", MetricKind.Gauge, 0, ("queue", GetName(i))))
        .Append(MetricDescriptor.Of("worker_rss_bytes", "By", MetricKind.Gauge, 0, ("pid", GetName(_generation))));
}
