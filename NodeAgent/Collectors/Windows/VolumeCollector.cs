namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Collects space usage for local volumes that have a drive letter or are mounted in a directory.</summary>
internal sealed class VolumeCollector(IWindowsApi windows) : ICollector
{
    // Disk usage changes slowly, and each volume requires several system calls.
    private const int PollIntervalTicks = 5;

    private IReadOnlyList<Volume> _volumes = [];

    public string Name => "volumes";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public void Read(in CollectorTick tick)
    {
        if (tick.Number % PollIntervalTicks != 0 && _volumes.Count > 0)
        {
            return;
        }

        var previous = _volumes;
        _volumes = [.. windows.GetVolumes().OrderBy(v => v.Mountpoint, StringComparer.OrdinalIgnoreCase)];
        if (!_volumes.Select(GetKey).SequenceEqual(previous.Select(GetKey)))
        {
            Descriptors = [.. _volumes.SelectMany(CreateDescriptors)];
        }

        static (string, string, string) GetKey(Volume volume) => (volume.Mountpoint, volume.Label, volume.Type);
    }

    public void Write(Span<long> values)
    {
        var index = 0;
        foreach (var volume in _volumes)
        {
            var used = volume.TotalBytes - volume.TotalFreeBytes;
            values[index++] = used;
            values[index++] = volume.AvailableBytes;
            values[index++] = volume.TotalBytes;
            values[index++] = PermyriadMath.FromRatio(used, used + volume.AvailableBytes);
        }
    }

    private static IEnumerable<MetricDescriptor> CreateDescriptors(Volume volume)
    {
        yield return CreateGauge("system.filesystem.usage", "By", 0, ("state", "used"));
        yield return CreateGauge("system.filesystem.usage", "By", 0, ("state", "free"));
        yield return CreateGauge("system.filesystem.limit", "By", 0);
        yield return CreateGauge("system.filesystem.utilization", "1", -4);

        MetricDescriptor CreateGauge(
            string name, string unit, int scale, params ReadOnlySpan<(string Key, string Value)> extraAttributes) =>
                MetricDescriptor.Of(
                    name,
                    unit,
                    MetricKind.Gauge,
                    scale,
                    [
                        // Use the same default label as File Explorer.
                        ("device", volume.Label.Length > 0 ? NameSanitizer.Sanitize(volume.Label) : "Local Disk"),
                        ("mountpoint", NameSanitizer.Sanitize(volume.Mountpoint)),
                        ("type", volume.Type.ToLowerInvariant()),
                        .. extraAttributes,
                    ]);
    }
}
