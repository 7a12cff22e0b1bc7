using System.Collections.Frozen;
using ClusterMonitor.Seed.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>Describes a built-in agent or seed metric, so that rules can be validated without a connected agent.</summary>
/// <param name="Unit">The unit of the value that rules evaluate. Counters are evaluated as rates.</param>
internal sealed record KnownMetric(string Name, string Unit, params string[] Attributes)
{
    public double MinValue { get; private init; }
    public double MaxValue { get; private init; } = double.PositiveInfinity;

    public static FrozenDictionary<string, KnownMetric> All { get; } = ((KnownMetric[])
    [
        CreateRatio("system.cpu.utilization", "cpu", "state"),
        new("system.cpu.load_average.1m", "{thread}"),
        new("system.cpu.load_average.5m", "{thread}"),
        new("system.cpu.load_average.15m", "{thread}"),
        new("system.linux.context_switches", "{switch}/s"),
        new("system.linux.threads", "{thread}"),
        new("system.linux.threads.runnable", "{thread}"),
        new("system.linux.threads.blocked", "{thread}"),
        new("system.processes.created", "{process}/s"),
        new("system.processes.count", "{process}"),
        new(ProcessCondition.CountMetric, "{process}", ProcessCondition.CommandAttribute),
        new("system.memory.limit", "By"),
        new("system.memory.usage", "By", "state"),
        CreateRatio("system.memory.utilization", "state"),
        new("system.linux.memory.available", "By"),
        new("system.linux.memory.dirty", "By"),
        new("system.linux.memory.shared", "By"),
        new("system.linux.memory.slab.usage", "By", "state"),
        new("system.linux.memory.oom_kills", "{process}/s"),
        new("system.paging.usage", "By", "state"),
        CreateRatio("system.paging.utilization", "state"),
        new("system.paging.operations", "{operation}/s", "direction"),
        new("system.paging.faults", "{fault}/s", "type"),
        new("system.filesystem.usage", "By", "device", "mountpoint", "state", "type"),
        new("system.filesystem.limit", "By", "device", "mountpoint", "type"),
        CreateRatio("system.filesystem.utilization", "device", "mountpoint", "type"),
        new("system.filesystem.inodes.usage", "{inode}", "device", "mountpoint", "state", "type"),
        new("system.disk.io", "By/s", "device", "direction"),
        new("system.disk.operations", "{operation}/s", "device", "direction"),
        new("system.disk.operation_time", "1", "device", "direction"),
        new("system.disk.io_time", "1", "device"),
        new("system.network.io", "By/s", "device", "direction"),
        new("system.network.packets", "{packet}/s", "device", "direction"),
        new("system.network.errors", "{error}/s", "device", "direction"),
        new("system.network.dropped", "{packet}/s", "device", "direction"),
        CreateRatio("system.linux.psi.time", "resource", "type"),
        new("system.uptime", "s"),
        CreateRatio("system.reboot.required"),
        new("system.updates.waiting", "{update}"),
        new("system.updates.security", "{update}"),
        new("system.updates.age", "s"),
        new("hw.temperature", "Cel", "sensor") { MinValue = -273.15 },
        .. CreateWorkloadMetrics("container", "container"),
        CreateRatio("container.crashed", "container"),
        CreateRatio("container.unhealthy", "container"),
        .. CreateWorkloadMetrics("systemd.unit", "unit"),
        CreateRatio("hw.status", "device", "serial", "state", "type"),
        new("hw.errors", "{error}/s", "device", "serial", "type"),
        CreateRatio("hw.physical_disk.endurance_utilization", "device", "serial", "state"),
        new("hw.fan.speed", "rpm", "device", "type"),
        new("hw.power", "W", "device", "type"),
        CreateRatio("hw.battery.charge", "device", "type"),
        new("hw.battery.time_left", "s", "device", "type"),
        new("hw.ups.utilization", "1", "device", "type"),
        CreateRatio("hw.gpu.utilization", "device"),
        new("hw.gpu.memory.usage", "By", "device"),
        new("hw.gpu.memory.limit", "By", "device"),
        new("systemd.units.failed", "{unit}"),
        CreateRatio("systemd.unit.failed", "unit"),
        new("systemd.unit.crashes", "{restart}", "unit"),
        CreateRatio(UnitCondition.ActiveMetric, UnitCondition.UnitAttribute),
        new("job.exit_code", "", "job"),
        new("job.duration", "s", "job"),
        new("job.overdue", "s", "job"),
        new("job.share_of_usual", "1", "job"),
        CreateRatio("application.up", "application", "type"),
        CreateRatio("check.good", "check"),
        new("check.duration", "s", "check", "phase"),
        new("actor.remote.links", "{link}"),
        new("actor.remote.round_trip", "s", "seed"),
        new("ping.round_trip", "s", "peer"),
        new("actor.remote.frames", "{frame}/s", "direction"),
        new("actor.remote.io", "By/s", "direction"),
        new("monitor.clock.skew", "s"),
        new("monitor.collectors.failed", "{collector}"),
        CreateRatio("monitor.seed.disk.utilization"),
        new("monitor.seed.lag", "s"),
        new("monitor.seed.database.up", "{database}"),
        new("monitor.seed.config.failing", "{seed}"),
    ]).ToFrozenDictionary(m => m.Name, StringComparer.Ordinal);

    private static KnownMetric CreateRatio(string name, params string[] attributes) => new(name, "1", attributes) { MaxValue = 1 };

    private static IEnumerable<KnownMetric> CreateWorkloadMetrics(string prefix, string attribute) =>
    [
        new($"{prefix}.cpu.time", "1", attribute),
        new($"{prefix}.cpu.throttled_time", "1", attribute),
        new($"{prefix}.memory.working_set", "By", attribute),
        new($"{prefix}.memory.limit", "By", attribute),
        new($"{prefix}.disk.io", "By/s", [.. new[] { attribute, "direction" }.Order(StringComparer.Ordinal)]),
        new($"{prefix}.restarts", "{restart}/s", attribute),
        new($"{prefix}.oom_kills", "{process}/s", attribute),
    ];
}
