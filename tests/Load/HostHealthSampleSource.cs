using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.Load;

/// <summary>Adds the series that the rules for host faults evaluate on a healthy server with two file systems and two links.</summary>
/// <param name="inner">A source whose schema does not change.</param>
internal sealed class HostHealthSampleSource(ISampleSource inner) : ISampleSource
{
    // The share of a limit drifts, and the other series are constant.
    private const int DriftPeriodSamples = 30;

    private static readonly MetricDescriptor[] Descriptors = [.. CreateDescriptors()];

    private MetricSchema? _schema;
    private long _sampleCount;

    public IReadOnlyList<CollectorError> Failures => inner.Failures;

    public CollectedValues Collect()
    {
        var collected = inner.Collect();
        _schema ??= new MetricSchema(collected.Schema.Descriptors.Concat(Descriptors));
        var share = 1_000 + (_sampleCount++ / DriftPeriodSamples % 100);
        return collected with { Schema = _schema, Values = [.. collected.Values, .. Descriptors.Select(d => d.Scale == 0 ? 0 : share)] };
    }

    public void Dispose() => inner.Dispose();

    private static IEnumerable<MetricDescriptor> CreateDescriptors()
    {
        foreach (var mountpoint in new[] { "/", "/var" })
        {
            (string, string)[] attributes = [("device", "/dev/sda" + mountpoint.Length), ("mountpoint", mountpoint), ("type", "ext4")];
            yield return MetricDescriptor.Of("system.filesystem.inodes.utilization", "1", MetricKind.Gauge, -4, attributes);
            yield return MetricDescriptor.Of("system.filesystem.error", "1", MetricKind.Gauge, 0, attributes);
            yield return MetricDescriptor.Of("system.filesystem.recorded_errors", "{error}", MetricKind.Gauge, 0, attributes);
        }

        yield return MetricDescriptor.Of("system.filesystem.missing", "1", MetricKind.Gauge, 0, ("mountpoint", "/var"));
        yield return MetricDescriptor.Of("system.linux.edac.errors", "{error}", MetricKind.Counter, 0, ("type", "correctable"));
        string[] limits =
        [
            "file handles", "tracked connections", "process IDs", "threads", "TCP memory", "orphaned sockets", "semaphores",
            "semaphore sets",
        ];
        foreach (var resource in limits)
        {
            yield return MetricDescriptor.Of("system.linux.limit.utilization", "1", MetricKind.Gauge, -4, ("resource", resource));
        }

        (string Type, string Device, string State)[] parts =
        [
            ("link", "eth0", "down"), ("link", "eth0", "slow"), ("link", "eth1", "down"), ("link", "eth1", "slow"),
            ("memory", "mc0", "uncorrectable"), ("temperature", "coretemp", "overheated"), ("temperature", "nvme", "overheated"),
        ];
        foreach (var (type, device, state) in parts)
        {
            yield return MetricDescriptor.Of("hw.status", "1", MetricKind.Gauge, 0, ("type", type), ("device", device), ("state", state));
        }
    }
}
