namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>
/// Collects the system uptime. With Fast Startup, the kernel session is preserved and a shutdown does not reset the uptime.
/// </summary>
internal sealed class WindowsUptimeCollector(IWindowsApi windows) : ICollector
{
    private long _uptimeCentiseconds;

    public string Name => "uptime";

    public ImmutableArray<MetricDescriptor> Descriptors { get; } = [SystemMetrics.Uptime];

    public void Read(in CollectorTick tick) => _uptimeCentiseconds = (long)(windows.Uptime.TotalSeconds * 100);

    public void Write(Span<long> values) => values[0] = _uptimeCentiseconds;
}
