namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>The health of a hardware component.</summary>
internal enum HardwareState
{
    Good,

    /// <summary>The component is operational but has a fault.</summary>
    Degraded,
    Failed,
}

/// <summary>Accumulates the series and values collected during one poll.</summary>
internal sealed class ReadingsBuilder
{
    private readonly List<MetricDescriptor> _metrics = [];
    private readonly List<long> _values = [];
    private readonly List<long> _measuredAtTicks = [];
    private readonly HashSet<MetricDescriptor> _addedMetrics = [];

    public IReadOnlyList<MetricDescriptor> Metrics => _metrics;

    public long[] Values => [.. _values];

    /// <summary>
    /// Gets or sets the tick at which subsequently added values were measured. For cached responses, this is earlier than the current tick.
    /// </summary>
    public long MeasuredAtTick { get; set; }

    /// <summary>Gets the <see cref="MeasuredAtTick"/> value of each series.</summary>
    public long[] MeasuredAtTicks => [.. _measuredAtTicks];

    public void AddGauge(string name, string unit, int scale, long value, params ReadOnlySpan<(string Key, string Value)> attributes) =>
        Add(MetricDescriptor.Of(name, unit, MetricKind.Gauge, scale, attributes), value);

    public void AddCounter(string name, string unit, int scale, long value, params ReadOnlySpan<(string Key, string Value)> attributes) =>
        Add(MetricDescriptor.Of(name, unit, MetricKind.Counter, scale, attributes), value);

    /// <summary>Adds the degraded and failed status series for a hardware component. Both are 0 when the component is healthy.</summary>
    /// <param name="type">The component type, such as raid, pool or fan.</param>
    /// <param name="state">The component state, or null if unknown.</param>
    public void AddHealth(string type, string device, HardwareState? state, params ReadOnlySpan<(string Key, string Value)> extraAttributes)
    {
        AddStatus(type, device, "degraded", state is { } s ? s == HardwareState.Degraded : null, extraAttributes);
        AddStatus(type, device, "failed", state is { } f ? f == HardwareState.Failed : null, extraAttributes);
    }

    /// <summary>Adds the status series for a component that has disappeared. See <see cref="HardwareInventory.Track"/>.</summary>
    public void AddMissing(
        string type, string device, HardwareState? state, params ReadOnlySpan<(string Key, string Value)> extraAttributes)
    {
        AddHealth(type, device, state, extraAttributes);
        if (state == HardwareState.Failed)
        {
            AddStatus(type, device, "missing", true, extraAttributes);
        }
    }

    /// <summary>
    /// Adds a status series that is 1 if the component is in the given state, 0 if not, and missing if the state is unknown.
    /// </summary>
    public void AddStatus(
        string type, string device, string state, bool? isInState, params ReadOnlySpan<(string Key, string Value)> extraAttributes)
    {
        var value = isInState is { } flag ? flag ? 1 : 0 : MetricValue.Missing;
        AddGauge("hw.status", "1", 0, value, [("type", type), ("device", device), ("state", state), .. extraAttributes]);
    }

    /// <summary>Names a disk or path that has failed. The series exists only while the member is faulty.</summary>
    public void AddFaultyMember(string type, string device, string member) =>
        AddGauge("hw.member.faulty", "1", 0, 1, ("type", type), ("device", device), ("member", member));

    /// <summary>Returns a name that is unique among the devices of the given type.</summary>
    public string GetUniqueDeviceName(string type, string device) => NameSanitizer.MakeUnique(
        device, [.. _metrics.Where(m => m.Attribute("type") == type).Select(m => m.Attribute("device")).OfType<string>()]);

    // Device names are not guaranteed to be unique, so only the first occurrence of a series is kept.
    private void Add(MetricDescriptor metric, long value)
    {
        if (_addedMetrics.Add(metric))
        {
            _metrics.Add(metric);
            _values.Add(value);
            _measuredAtTicks.Add(MeasuredAtTick);
        }
    }
}
