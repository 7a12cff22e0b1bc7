namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// A base class for collectors that read a dynamic device list from one file in /proc. Data from /sys determines which devices are
/// included. That data is refreshed every minute, because names can be reused and devices can be stacked.
/// </summary>
internal abstract class DeviceCollector(string name, string path, int countersPerDevice) : ICollector
{
    private const int CacheResetIntervalTicks = 60;

    private readonly KernelFile _file = new(path) { IsOptional = true };
    private readonly DeviceTable _devices = new(countersPerDevice);

    public string Name => name;

    public DeviceTable Devices => _devices;

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public void Read(in CollectorTick tick)
    {
        if (tick.Number % CacheResetIntervalTicks == 0)
        {
            ClearDeviceCache();
        }

        if (Parse(_file.Read(), _devices))
        {
            Descriptors = _devices.CreateDescriptors(CreateDescriptors);
        }
    }

    public void Write(Span<long> values) => _devices.CopyTo(values);

    public void Dispose() => _file.Dispose();

    protected abstract void ClearDeviceCache();

    /// <summary>Parses one row per included device and returns true if the device list changed.</summary>
    protected abstract bool Parse(ReadOnlySpan<byte> text, DeviceTable devices);

    protected abstract IEnumerable<MetricDescriptor> CreateDescriptors(string device);
}
