using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>Collects the result of one poll. The <c>application</c> attribute is added to every series. NaN is a missing value.</summary>
internal sealed class ApplicationReading(string application)
{
    public const string ApplicationAttribute = "application";

    /// <summary>The scale for fractional values. A fixed scale avoids a schema change on the first non-integer value.</summary>
    public const int FractionScale = -6;

    private readonly List<CustomMetricValue> _values = [];

    public IReadOnlyList<CustomMetricValue> Values => _values;

    /// <summary>Gets or sets the status. Unlike throwing, setting it preserves the values and does not trigger backoff.</summary>
    public ApplicationStatus Status { get; set; } = ApplicationStatus.Ok;

    /// <summary>Gets or sets the address in use. Set it before connecting so that it is also reported if the poll fails.</summary>
    public string? Address { get; set; }

    /// <summary>Gets or sets whether the port may use another protocol, in which case a timeout does not imply a hang.</summary>
    public bool IsPortGuessed { get; set; }

    public string? Version { get; set; }

    /// <summary>Gets or sets the workloads and nodes of a Kubernetes cluster, or null if they were not read.</summary>
    public IReadOnlyList<WorkloadLine>? KubernetesObjects { get; set; }

    /// <summary>Gets or sets the server's uptime in seconds, which is used to detect counter resets.</summary>
    public double UptimeSeconds { get; set; } = double.NaN;

    /// <summary>Gets or sets a minimum delay before the next poll, for expensive reads.</summary>
    public TimeSpan MinInterval { get; set; }

    public void AddGauge(string name, string unit, double value, params ReadOnlySpan<(string Key, string Value)> attributes) =>
        Add(name, unit, MetricKind.Gauge, unit == "s" ? FractionScale : 0, value, attributes);

    /// <summary>Adds a cumulative total. Its rate is computed between consecutive polls.</summary>
    public void AddCounter(string name, string unit, double value, params ReadOnlySpan<(string Key, string Value)> attributes) =>
        Add(name, unit, MetricKind.Counter, unit == "s" ? FractionScale : 0, value, attributes);

    /// <summary>Adds a ratio, which is missing if <paramref name="whole"/> is not positive.</summary>
    public void AddRatio(string name, double part, double whole, params ReadOnlySpan<(string Key, string Value)> attributes) =>
        Add(name, "1", MetricKind.Gauge, FractionScale, whole > 0 ? Math.Round(part / whole, 4) : double.NaN, attributes);

    /// <summary>Adds a series that is 1 for true, 0 for false and missing for null.</summary>
    public void AddFlag(string name, bool? value, params ReadOnlySpan<(string Key, string Value)> attributes) =>
        Add(name, "1", MetricKind.Gauge, 0, value switch { true => 1, false => 0, null => double.NaN }, attributes);

    /// <summary>Reports how many series are not collected because of a limit. Call this method even if there are none.</summary>
    public void AddOmittedSeries(int count) => AddGauge("application.series.omitted", "{series}", count);

    /// <param name="metric">
    /// A descriptor that already has the <c>application</c> attribute. Its scale is <see cref="FractionScale"/>, or 0 to derive the scale
    /// from the value.
    /// </param>
    /// <param name="readAt">The time of the value, or the default to use the time of the poll.</param>
    public void Add(MetricDescriptor metric, double value, ReadingTime readAt = default) =>
        _values.Add(new CustomMetricValue(metric, metric.Scale == FractionScale ? Math.Round(value, -FractionScale) : value, readAt));

    private void Add(
        string name, string unit, MetricKind kind, int scale, double value, ReadOnlySpan<(string Key, string Value)> attributes) =>
        Add(MetricDescriptor.Of(name, unit, kind, scale, [(ApplicationAttribute, application), .. attributes]), value);
}

/// <summary>Tracks the increase of a counter between polls, for values such as the hit ratio of the last interval.</summary>
internal sealed class CounterDelta
{
    private double _previous = double.NaN;

    /// <summary>Returns the increase since the previous call, or NaN for the first call and after a reset.</summary>
    public double Update(double total)
    {
        var increase = total >= _previous ? total - _previous : double.NaN;
        _previous = total;
        return increase;
    }
}
