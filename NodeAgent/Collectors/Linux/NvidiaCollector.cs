namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// NVIDIA's GPUs, on a thread of their own: the driver may not answer for seconds when one of them has failed. Without its driver
/// (/proc/driver/nvidia) nothing is loaded.
/// </summary>
internal sealed class NvidiaCollector(string proc, string sys, HardwareInventory inventory) : LowFrequencyCollector("nvidia", 5)
{
    private readonly GpuPresence _presence = new(sys, inventory, "nvidia");
    private BackgroundRead<IReadOnlyList<GpuReading>>? _gpus;

    protected override void Look(Readings into, long tick, TimeSpan elapsed)
    {
        if (_gpus is null && Directory.Exists($"{proc}/driver/nvidia/gpus"))
        {
            var source = new NvidiaGpus(proc, sys, () => Nvml.Open(), _presence.Expected);
            _gpus = new BackgroundRead<IReadOnlyList<GpuReading>>("nvml", source.Look, readEvery: 5, goodFor: 30);
        }

        // While the driver hangs there are no readings, so all known GPUs are missing.
        var gpus = _gpus?.Newest(tick) ?? [];
        into.MeasuredAt = _gpus?.MeasuredAt ?? tick;
        foreach (var gpu in gpus)
        {
            gpu.AddTo(into);
        }

        _presence.AddMissing(into, gpus.Where(g => g.State is not null), tick);
    }
}
