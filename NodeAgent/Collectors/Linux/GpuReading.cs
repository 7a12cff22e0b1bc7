namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>One look at a GPU. Values that it doesn't have, or not while it sleeps, are missing.</summary>
/// <param name="Name">Unlike that of any other GPU of the machine.</param>
internal sealed record GpuReading(string Name)
{
    /// <summary>Its PCI address, such as 0000:65:00.0.</summary>
    public string Address { get; init; } = "";

    /// <summary>Share of time that it worked, in 1/10000.</summary>
    public long Utilization { get; init; } = MetricValue.Missing;

    /// <summary>Bytes of its memory in use, and all.</summary>
    public (long Used, long Limit) Memory { get; init; } = (MetricValue.Missing, MetricValue.Missing);

    public long Microwatts { get; init; } = MetricValue.Missing;

    /// <summary>Whole degrees Celsius, where the kernel has no sensor for it.</summary>
    public long? Celsius { get; init; }

    /// <summary>Errors in its memory that could not be corrected, since its driver was loaded; null where nobody counts.</summary>
    public long? Errors { get; init; }

    /// <summary>Null: unknown.</summary>
    public PartState? State { get; init; }

    /// <summary>The same columns without values.</summary>
    public GpuReading WithoutValues() => new(Name)
    {
        Address = Address,
        Celsius = Celsius is null ? null : MetricValue.Missing,
        Errors = Errors is null ? null : MetricValue.Missing,
        State = State,
    };

    public void AddTo(Readings into)
    {
        (string, string) device = ("device", Name);
        into.Gauge("hw.gpu.utilization", "1", -4, Utilization, device);
        into.Gauge("hw.gpu.memory.usage", "By", 0, Memory.Used, device);
        into.Gauge("hw.gpu.memory.limit", "By", 0, Memory.Limit, device);
        into.Gauge("hw.power", "W", -6, Microwatts, ("type", "gpu"), device);
        if (Celsius is { } celsius)
        {
            into.Gauge("hw.temperature", "Cel", 0, celsius, ("sensor", Name));
        }

        if (Errors is { } errors)
        {
            into.Counter("hw.errors", "{error}", 0, errors, ("type", "gpu"), device);
        }

        if (State is { } state)
        {
            into.Part("gpu", Name, state);
        }
    }
}
