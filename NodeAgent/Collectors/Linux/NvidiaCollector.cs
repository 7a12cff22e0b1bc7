namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects NVIDIA GPU metrics on a dedicated thread, because the driver can block for seconds after a GPU failure. NVML is loaded only if
/// /proc/driver/nvidia exists.
/// </summary>
internal sealed class NvidiaCollector(string procPath, string sysPath, HardwareInventory inventory) : LowFrequencyCollector("nvidia", 5)
{
    private readonly GpuPresenceTracker _presenceTracker = new(sysPath, inventory, "nvidia");
    private BackgroundReader<IReadOnlyList<GpuReading>>? _backgroundReader;

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        if (_backgroundReader is null && Directory.Exists($"{procPath}/driver/nvidia/gpus"))
        {
            var source = new NvidiaGpuReader(procPath, sysPath, () => Nvml.Open(), _presenceTracker.ExpectedGpus);
            _backgroundReader = new BackgroundReader<IReadOnlyList<GpuReading>>("nvml", source.Poll, intervalTicks: 5, maxAgeTicks: 30);
        }

        // A hung driver produces no readings, so all known GPUs are reported as missing.
        var gpus = _backgroundReader?.GetLatest(tick) ?? [];
        readings.MeasuredAtTick = _backgroundReader?.MeasuredAtTick ?? tick;
        foreach (var gpu in gpus)
        {
            gpu.AddTo(readings);
        }

        _presenceTracker.AddMissingGpus(readings, gpus.Where(g => g.State is not null), tick);
    }
}
