namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>One reading of a GPU. Values are missing if they are unsupported or the GPU is suspended.</summary>
/// <param name="Name">The GPU name, which is unique on the host.</param>
internal sealed record GpuReading(string Name)
{
    /// <summary>Gets the PCI address, such as 0000:65:00.0.</summary>
    public string PciAddress { get; init; } = "";

    /// <summary>Gets the fraction of time that the GPU was busy, in units of 1/10000.</summary>
    public long Utilization { get; init; } = MetricValue.Missing;

    /// <summary>Gets the used and total memory, in bytes.</summary>
    public (long Used, long Limit) Memory { get; init; } = (MetricValue.Missing, MetricValue.Missing);

    public long PowerMicrowatts { get; init; } = MetricValue.Missing;

    /// <summary>Gets the temperature in whole degrees Celsius. Set only if the kernel does not expose a sensor for the GPU.</summary>
    public long? TemperatureCelsius { get; init; }

    /// <summary>Gets the number of uncorrectable memory errors since the driver was loaded, or null if errors are not tracked.</summary>
    public long? MemoryErrorCount { get; init; }

    /// <summary>Gets the health state, or null if it is unknown.</summary>
    public HardwareState? State { get; init; }

    /// <summary>Returns a copy that has the same series, with all measurements marked as missing.</summary>
    public GpuReading WithoutValues() => new(Name)
    {
        PciAddress = PciAddress,
        TemperatureCelsius = TemperatureCelsius is null ? null : MetricValue.Missing,
        MemoryErrorCount = MemoryErrorCount is null ? null : MetricValue.Missing,
        State = State,
    };

    public void AddTo(ReadingsBuilder readings)
    {
        (string, string) device = ("device", Name);
        readings.AddGauge("hw.gpu.utilization", "1", -4, Utilization, device);
        readings.AddGauge("hw.gpu.memory.usage", "By", 0, Memory.Used, device);
        readings.AddGauge("hw.gpu.memory.limit", "By", 0, Memory.Limit, device);
        readings.AddGauge("hw.power", "W", -6, PowerMicrowatts, ("type", "gpu"), device);
        if (TemperatureCelsius is { } celsius)
        {
            readings.AddGauge("hw.temperature", "Cel", 0, celsius, ("sensor", Name));
        }

        if (MemoryErrorCount is { } errors)
        {
            readings.AddCounter("hw.errors", "{error}", 0, errors, ("type", "gpu"), device);
        }

        if (State is { } state)
        {
            readings.AddHealth("gpu", Name, state);
        }
    }
}
