namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>State of a part of the machine.</summary>
internal enum PartState
{
    Good,

    /// <summary>It works, and something about it is broken.</summary>
    Degraded,
    Failed,
}

/// <summary>Columns with their values, as one look at a source finds them.</summary>
internal sealed class Readings
{
    private readonly List<MetricDescriptor> _metrics = [];
    private readonly List<long> _values = [];
    private readonly List<long> _readTicks = [];
    private readonly HashSet<MetricDescriptor> _taken = [];

    public IReadOnlyList<MetricDescriptor> Metrics => _metrics;

    public long[] Values => [.. _values];

    /// <summary>The tick at which the values that are added next were measured. It is earlier than now for a cached answer.</summary>
    public long MeasuredAt { get; set; }

    /// <summary><see cref="MeasuredAt"/> of each column.</summary>
    public long[] ReadTicks => [.. _readTicks];

    public void Gauge(string name, string unit, int scale, long value, params ReadOnlySpan<(string Key, string Value)> attributes) =>
        Add(MetricDescriptor.Of(name, unit, MetricKind.Gauge, scale, attributes), value);

    public void Counter(string name, string unit, int scale, long value, params ReadOnlySpan<(string Key, string Value)> attributes) =>
        Add(MetricDescriptor.Of(name, unit, MetricKind.Counter, scale, attributes), value);

    /// <summary>A part of the machine that can break. Its columns are 1 while it is in their state; both are 0 while it is good.</summary>
    /// <param name="type">The kind of part: raid, pool, fan.</param>
    /// <param name="state">Null: unknown.</param>
    /// <param name="more">Further attributes.</param>
    public void Part(string type, string device, PartState? state, params ReadOnlySpan<(string Key, string Value)> more)
    {
        Is(type, device, "degraded", state is { } s ? s == PartState.Degraded : null, more);
        Is(type, device, "failed", state is { } f ? f == PartState.Failed : null, more);
    }

    /// <summary>Whether a part of the machine is in one state; null: unknown.</summary>
    public void Is(string type, string device, string state, bool? isSo, params ReadOnlySpan<(string Key, string Value)> more)
    {
        var value = isSo is { } so ? so ? 1 : 0 : MetricValue.Missing;
        Gauge("hw.status", "1", 0, value, [("type", type), ("device", device), ("state", state), .. more]);
    }

    /// <summary>A name that no other device of this type has here.</summary>
    public string Unlike(string type, string device) => SafeName.Unlike(
        device, [.. _metrics.Where(m => m.Attribute("type") == type).Select(m => m.Attribute("device")).OfType<string>()]);

    // Two devices may have the same name; the first has the column.
    private void Add(MetricDescriptor metric, long value)
    {
        if (_taken.Add(metric))
        {
            _metrics.Add(metric);
            _values.Add(value);
            _readTicks.Add(MeasuredAt);
        }
    }
}
