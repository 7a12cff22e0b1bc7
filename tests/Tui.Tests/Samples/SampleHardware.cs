namespace ClusterMonitor.Tui.Tests.Samples;

/// <summary>Sample data for a node with hardware health metrics, pending updates and custom metrics.</summary>
internal static class SampleHardware
{
    private static readonly (string Name, string Unit, double Value, string Attributes)[] Metrics =
    [
        ("hw.status", "1", 1, "type=raid device=md0 state=degraded"), ("hw.status", "1", 0, "type=raid device=md0 state=failed"),
        ("hw.status", "1", 0, "type=pool device=tank state=degraded"), ("hw.status", "1", 0, "type=pool device=tank state=failed"),
        ("hw.fan.speed", "rpm", 0, "type=fan device=cpu"), ("hw.status", "1", 1, "type=fan device=cpu state=failed"),
        ("hw.battery.charge", "1", 0.81, "type=ups device=rack"), ("hw.battery.time_left", "s", 1450, "type=ups device=rack"),
        ("hw.status", "1", 1, "type=ups device=rack state=discharging"), ("hw.status", "1", 0, "type=ups device=rack state=failed"),
        ("hw.gpu.utilization", "1", 0.63, "device=A4000"), ("hw.gpu.memory.usage", "By", 5e9, "device=A4000"),
        ("hw.gpu.memory.limit", "By", 16e9, "device=A4000"), ("hw.power", "W", 61.5, "type=gpu device=A4000"),
        ("hw.gpu.utilization", "1", double.NaN, "device=Intel"), ("hw.gpu.memory.usage", "By", double.NaN, "device=Intel"),
        ("hw.status", "1", 0, "type=disk device=nvme0 state=failed"),
        ("hw.physical_disk.endurance_utilization", "1", 0.91, "device=nvme0 state=remaining"),
        ("system.reboot.required", "1", 1, ""), ("system.updates.age", "s", 777_600, ""),
        ("system.updates.waiting", "{update}", 12, ""), ("system.updates.security", "{update}", 3, ""),
        ("backup_size_bytes", "By", 1.5e9, "db=shop"), ("queue_jobs", "", 17, ""),
    ];

    public static void Open(AppState state)
    {
        SampleFleet.OpenNode(state, 2);
        var detail = SampleFleet.CreateDetail(2);

        // Remove the standard metrics, which would push the hardware metrics off the screen.
        detail.Metrics.Clear();
        detail.Current.Clear();
        detail.Processes.Clear();
        foreach (var (name, unit, value, attributes) in Metrics)
        {
            var metric = new MetricDescriptorProto { Name = name, Unit = unit };
            metric.Attributes.Add(attributes.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(a => a.Split('='))
                .Select(a => new MetricAttribute { Key = a[0], Value = a[1] }));
            detail.Metrics.Add(metric);
            detail.Current.Add(value);
        }

        state.Node.ApplyDetail(detail);
    }
}
