using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Sampling;

/// <summary>
/// Limits the number of new series per hour. Beyond the limit, it drops the new series of the responsible metrics, and adds a gauge that
/// names the metric and its changing label. Existing series are not affected. It must be called once per second.
/// </summary>
internal sealed class ChurnGuard
{
    public const int MaxNewSeries = 20_000;

    /// <summary>The separate hourly limit of each failure metric. It covers every object of the largest supported cluster.</summary>
    public const int MaxNewSeriesPerFailureMetric = 10_000;

    private const int WindowSeconds = 3600;

    // A reserve for metrics with few new series, so that one application cannot hide a new disk or network interface.
    private const int ReservedSeries = 1000;
    private const int MaxReservedSeriesPerMetric = 100;

    private readonly Dictionary<string, int> _newSeriesByMetric = new(StringComparer.Ordinal);
    private MetricSchema? _input;
    private MetricSchema _output = MetricSchema.Empty;

    /// <summary>The input column for each output column, or null if the schemas are the same.</summary>
    private int[]? _sourceColumns;
    private MetricDescriptor? _gauge;
    private long _seconds;
    private int _newSeries;
    private int _reserveUsed;
    private int[] _droppedColumns = [];

    public static MetricDescriptor DescribeGauge(string metric, string label) =>
        MetricDescriptor.Of("monitor.series.dropped", "{series}", MetricKind.Gauge, 0, ("metric_name", metric), ("label_name", label));

    public CollectedValues Apply(CollectedValues collected)
    {
        var isNewWindow = ++_seconds % WindowSeconds == 0;
        if (isNewWindow)
        {
            StartWindow();
        }

        if (_input is null)
        {
            _input = _output = collected.Schema;
        }
        else if (collected.Schema.Hash != _input.Hash || isNewWindow)
        {
            UpdateSchema(collected.Schema);
        }

        return _sourceColumns is null ? collected : collected with { Schema = _output, Values = Project(collected.Values, _sourceColumns) };
    }

    /// <summary>Dropping a new series of these metrics would suppress a default alert or its reason.</summary>
    private static bool IsFailureMetric(string name) => name is "application.up" or "systemd.unit.failed" or "systemd.unit.crashes"
        or "container.oom_kills" or "container.restarts" or "container.crashed" or "container.unhealthy"
        or "systemd.unit.oom_killed" or ReasonMetrics.HostMetric or ReasonMetrics.ContainerMetric or ReasonMetrics.UnitMetric
        or "kubernetes.workload.unavailable" or "kubernetes.workload.pods_pending" or "kubernetes.workload.rollout_stuck"
        or "kubernetes.job.failed" or "kubernetes.node.not_ready" or "kubernetes.reason"
        or "kubernetes.workload.stalled" or "kubernetes.node.degraded";

    private bool TryUseReserve(string metric, int newSeriesCount)
    {
        if (IsFailureMetric(metric))
        {
            return newSeriesCount < MaxNewSeriesPerFailureMetric;
        }

        if (newSeriesCount >= MaxReservedSeriesPerMetric || _reserveUsed >= ReservedSeries)
        {
            return false;
        }

        _reserveUsed++;
        return true;
    }

    private long[] Project(long[] input, int[] columns)
    {
        var values = new long[columns.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = columns[i] < 0 ? HistogramFallback.GetDefaultValue(_output.Descriptors[i]) : input[columns[i]];
        }

        if (_gauge is not null && _output.IndexOf(_gauge) is >= 0 and var gaugeColumn)
        {
            // Collectors keep the columns of ended series for a while.
            values[gaugeColumn] = _droppedColumns.Count(column => input[column] != MetricValue.Missing);
        }

        return values;
    }

    private void StartWindow()
    {
        // The gauge stays until an hour passes within the limit, so that its alert does not resolve and fire again every hour.
        if (_newSeries < MaxNewSeries)
        {
            _gauge = null;
        }

        _newSeries = 0;
        _reserveUsed = 0;
        _newSeriesByMetric.Clear();
    }

    private void UpdateSchema(MetricSchema input)
    {
        var output = Admit(input);
        _input = input;
        _output = output;
        _sourceColumns = output.Hash == input.Hash ? null : [.. output.Descriptors.Select(input.IndexOf)];
    }

    private MetricSchema Admit(MetricSchema input)
    {
        // A change that crosses the limit is admitted whole, so that a large deployment is never stored in part.
        var isOverLimit = _newSeries >= MaxNewSeries;
        var dropped = new List<MetricDescriptor>();
        foreach (var series in input.Descriptors.Where((series, column) => _output.IndexOf(series) < 0 && !input.Rates.IsRate(column)))
        {
            var metricCount = _newSeriesByMetric.GetValueOrDefault(series.Name);
            if (isOverLimit && !TryUseReserve(series.Name, metricCount))
            {
                dropped.Add(series);
                continue;
            }

            _newSeries++;
            _newSeriesByMetric[series.Name] = metricCount + 1;
        }

        _droppedColumns = [.. dropped.Select(input.IndexOf)];
        if (dropped.Count > 0)
        {
            _gauge ??= DescribeCause(dropped);
        }

        if (_gauge is null)
        {
            return input;
        }

        // A histogram that has no labeled columns yet gets all of them or none.
        var incomplete = dropped.Where(HistogramColumns.IsLabeled).Select(HistogramFallback.GetKey).ToHashSet();
        incomplete.ExceptWith(_output.Descriptors.Where(HistogramColumns.IsLabeled).Select(HistogramFallback.GetKey));
        var admitted = HistogramFallback.Apply(input.Descriptors, labeled => incomplete.Contains(HistogramFallback.GetKey(labeled)))
            .Except([.. dropped, .. dropped.Select(RateColumns.Describe), _gauge]);
        return new MetricSchema(admitted.Take(MetricSchema.MaxColumns - 1).Append(_gauge));
    }

    /// <summary>Finds the metric with the most new series, and its label with the most values that no current series has.</summary>
    private MetricDescriptor DescribeCause(List<MetricDescriptor> dropped)
    {
        var metric = dropped.MaxBy(series => _newSeriesByMetric.GetValueOrDefault(series.Name))!.Name;
        var known = _output.Descriptors.Where(series => series.Name == metric).SelectMany(series => series.Attributes)
            .Select(label => (label.Key, label.Value)).ToHashSet();
        var changing = dropped.Where(series => series.Name == metric).SelectMany(series => series.Attributes)
            .GroupBy(label => label.Key, label => (label.Key, label.Value))
            .MaxBy(labels => (labels.Count(label => !known.Contains(label)), labels.Distinct().Count()));
        return DescribeGauge(metric, changing is not null && _newSeriesByMetric.ContainsKey(metric) ? changing.Key : "__name__");
    }
}
