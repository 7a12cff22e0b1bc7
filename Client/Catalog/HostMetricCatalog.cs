using ClusterMonitor.Messages.Metrics;
using static ClusterMonitor.Client.Catalog.KnownMetric;

namespace ClusterMonitor.Client.Catalog;

/// <summary>The metrics of hosts, hardware, containers, units and jobs.</summary>
internal static class HostMetricCatalog
{
    public static KnownMetric[] Create() =>
    [
        CreateRatio("system.cpu.utilization", "CPU time, which is busy time unless a state is chosen", "cpu", "state") with
        {
            Label = "CPU {state=usage} [on core {cpu}]",
            Sentence = "CPU {state=usage} [of core {cpu}] is {value}",
        },
        new("system.cpu.load_average.1m", "Load average over 1 minute", "{thread}")
        {
            Label = "load average",
            Sentence = "the load average is {value}",
        },
        new("system.cpu.load_average.5m", "Load average over 5 minutes", "{thread}")
        {
            Label = "5-minute load average",
            Sentence = "the 5-minute load average is {value}",
        },
        new("system.cpu.load_average.15m", "Load average over 15 minutes", "{thread}")
        {
            Label = "15-minute load average",
            Sentence = "the 15-minute load average is {value}",
        },
        new("system.linux.context_switches", "Context switches", "{switch}/s"),
        new("system.linux.threads", "Threads", "{thread}"),
        new("system.linux.threads.runnable", "Threads that are ready to run", "{thread}") { Label = "runnable threads" },
        new("system.linux.threads.blocked", "Threads that wait for I/O", "{thread}") { Label = "blocked threads" },
        new("system.processes.created", "Processes and threads created", "{process}/s") { Label = "new processes" },
        new("system.processes.count", "Processes", "{process}"),
        new("process.watched.count", "Processes that match a process rule", "{process}", "command"),
        new(ProgramMetrics.Cpu, "CPU usage of a program, where 100% is one core", "1", ProgramMetrics.Attribute, UserMetrics.Attribute)
        {
            Label = "program {program} [of {user}] CPU",
            Sentence = "the CPU usage of a program is {value}",
        },
        new(ProgramMetrics.Memory, "Resident memory of a program", "By", ProgramMetrics.Attribute, UserMetrics.Attribute)
        {
            Label = "program {program} [of {user}] memory",
        },
        CreateFlag(ProgramMetrics.MemoryEstimated, "a program's memory is an estimate", ProgramMetrics.Attribute, UserMetrics.Attribute),
        new(UserMetrics.Cpu, "CPU usage of a user, where 100% is one core", "1", UserMetrics.Attribute)
        {
            Label = "user {user} CPU",
            Sentence = "the CPU usage of a user is {value}",
        },
        new(UserMetrics.Memory, "Resident memory of a user", "By", UserMetrics.Attribute) { Label = "user {user} memory" },

        // The label omits the pattern, which would match again if a receiver writes the notification to the monitored log.
        new(LogRuleMetrics.Matches, "Log lines that match a log rule within its window", "{line}", "pattern", "rule", "source", "window")
        {
            Label = "matches of log rule {rule}",
        },
        new("system.memory.limit", "Total memory", "By") { Label = "total memory" },
        new("system.memory.usage", "Memory by state", "By", "state")
        {
            Label = "memory {state=used}",
            Sentence = "{state=used} memory is {value}",
        },
        CreateRatio("system.memory.utilization", "Share of memory by state", "state") with
        {
            Label = "memory {state=used}",
            Sentence = "{state=used} memory is {value}",
        },
        new("system.linux.memory.available", "Memory available without swapping", "By") { Label = "memory available" },
        new("system.linux.memory.dirty", "Memory waiting to be written to disk", "By") { Label = "dirty memory" },
        new("system.linux.memory.page_cache", "Memory in the page cache", "By"),
        new("system.linux.memory.shared", "Shared memory and tmpfs", "By") { Label = "shared memory" },
        new("system.linux.memory.slab.usage", "Memory in kernel caches", "By", "state"),
        new("system.linux.memory.oom_kills", "Processes killed for lack of memory", "{process}/s", "cause")
        {
            Label = "OOM kills",
            WhenPositive = "a node is out of memory and kills processes",
        },
        CreateFlag(ReasonMetrics.HostMetric, "a node's fault has the given reason", "cause", "fault", "reason"),
        new("system.paging.usage", "Swap space by state", "By", "state")
        {
            Label = "swap {state=used}",
            Sentence = "{state=used} swap space is {value}",
        },
        CreateRatio("system.paging.utilization", "Share of swap space by state", "state") with
        {
            Label = "swap {state=used}",
            Sentence = "{state=used} swap space is {value}",
        },
        new("system.paging.operations", "Pages swapped in and out", "{operation}/s", "direction", "swap")
        {
            Label = "pages swapped {direction}",
            Sentence = "the rate of pages swapped {direction=in or out} is {value}",
        },
        new("system.paging.faults", "Page faults", "{fault}/s", "type") { Label = "{type} page faults" },
        new("system.filesystem.usage", "File system space by state", "By", "device", "mountpoint", "namespace", "state", "type")
        {
            Label = "space {state=used} [on {mountpoint}]",
            Sentence = "the {state=used} space of a file system is {value}",
        },
        new("system.filesystem.limit", "File system size", "By", "device", "mountpoint", "namespace", "type")
        {
            Label = "total space [on {mountpoint}]",
        },
        CreateRatio("system.filesystem.utilization", "Space in use on each file system", "device", "mountpoint", "namespace", "type") with
        {
            Label = "space used [on {mountpoint}]",
            Sentence = "a file system is {value} full",
        },
        new("system.filesystem.inodes.usage", "Inodes by state", "{inode}", "device", "mountpoint", "namespace", "state", "type")
        {
            Label = "inodes {state=used} [on {mountpoint}]",
            Sentence = "the number of {state=used} inodes of a file system is {value}",
        },
        CreateRatio("system.filesystem.inodes.utilization", "Share of inodes in use", "device", "mountpoint", "namespace", "type") with
        {
            Label = "inodes used [on {mountpoint}]",
        },
        CreateRatio(
            "system.filesystem.metadata.utilization", "Share of the btrfs metadata space in use", "device", "mountpoint", "type") with
        {
            Label = "metadata used [on {mountpoint}]",
            Sentence = "the metadata space of a btrfs file system is {value} full",
        },
        new("system.filesystem.recorded_errors", "Errors since the last repair of ext4", "{error}", "device", "mountpoint", "type")
        {
            Label = "file system error count [on {mountpoint}]",
            WhenPositive = "an ext4 file system has recorded errors",
        },
        CreateFlag("system.filesystem.missing", "an expected file system is not mounted", "mountpoint") with
        {
            Label = "expected mount {mountpoint}",
        },
        CreateFlag("system.filesystem.denied", "the agent is not permitted to measure a file system", "device", "mountpoint", "type") with
        {
            Label = "file system {mountpoint}",
        },
        CreateFlag("system.filesystem.unmeasured", "the usage of a mounted file system is unknown", "device", "mountpoint", "type") with
        {
            Label = "file system {mountpoint}",
        },
        CreateFlag("system.filesystem.error", "a file system cannot be read", "device", "mountpoint", "type") with
        {
            Label = "file system {mountpoint}",
        },
        CreateFlag("system.filesystem.hung", "a file system does not respond", "device", "mountpoint", "type") with
        {
            Label = "file system {mountpoint}",
        },
        CreateFlag("system.filesystem.read_only", "a file system is read-only", "device", "mountpoint", "type"),
        CreateFlag("system.filesystem.forced_read_only", "an error has made a file system read-only", "device", "mountpoint", "type") with
        {
            Label = "file system {mountpoint}",
        },
        new("system.disk.io", "Data read and written by each disk", "By/s", "device", "direction")
        {
            Label = "disk {direction=I/O} {device}",
            Sentence = "the {direction=transfer} rate of a disk is {value}",
        },
        new("system.disk.operations", "Disk reads and writes", "{operation}/s", "device", "direction")
        {
            Label = "disk {direction} operations {device}",
        },
        new("system.disk.operation_time", "Time spent on disk operations, summed over parallel ones", "1", "device", "direction")
        {
            Label = "disk {direction} time {device}",
        },
        new("system.disk.io_time", "Time during which a disk is busy", "1", "device") { Label = "disk busy {device}" },
        new("system.disk.weighted_io_time", "Average length of the request queue of a disk", "1", "device")
        {
            Label = "disk queue {device}",
        },
        new(RecentWritesMetric.Name, "Data written by a unit or container in the last 10 minutes", "By", "container", "device", "unit"),
        new("system.network.io", "Traffic of each network interface", "By/s", "device", "direction")
        {
            Label = "network {direction=traffic} {device}",
            Sentence = "the {direction=transfer} rate of a network interface is {value}",
        },
        new("system.network.packets", "Network packets", "{packet}/s", "device", "direction")
        {
            Label = "network {direction} packets {device}",
        },
        new("system.network.errors", "Network errors", "{error}/s", "device", "direction")
        {
            Label = "network {direction} errors {device}",
        },
        new("system.network.dropped", "Dropped network packets", "{packet}/s", "device", "direction")
        {
            Label = "network {direction} drops {device}",
        },
        CreateRatio("system.linux.psi.time", "Time during which tasks wait for CPU, memory or I/O", "resource", "type") with
        {
            Label = "{resource} pressure ({type=total})",
            Sentence = "{resource=resource} pressure is {value}",
            States = new Dictionary<string, string> { ["cpu"] = "CPU", ["io"] = "I/O" },
        },
        CreateFlag("system.linux.link.up", "a network interface is up", "device") with { WhenZero = "a network interface is down" },
        CreateFlag("system.linux.link.carrier", "a network interface has a carrier", "device") with
        {
            WhenZero = "a network interface has no carrier",
        },
        new("system.linux.link.speed", "Speed of a network link", "By/s", "device"),
        new("system.linux.file_handles.usage", "Open file handles", "{handle}"),
        new("system.linux.file_handles.limit", "Maximum number of file handles", "{handle}"),
        CreateRatio("system.linux.limit.utilization", "Share of a kernel limit in use", "resource", "sysctl") with
        {
            Label = "usage of the limit for {resource}",
        },
        new("system.linux.sockets", "Sockets of all protocols", "{socket}"),
        new("system.linux.tcp.established", "Established TCP connections", "{connection}"),
        new("system.linux.tcp.opens", "Opened TCP connections", "{connection}/s", "type"),
        new("system.linux.tcp.segments", "TCP segments", "{segment}/s", "direction"),
        new("system.linux.tcp.retransmits", "Retransmitted TCP segments", "{segment}/s"),
        new("system.linux.tcp.syn_retransmits", "Retransmitted SYN segments", "{segment}/s"),
        new("system.linux.tcp.errors", "Invalid TCP segments received", "{segment}/s"),
        new("system.linux.tcp.resets", "TCP resets sent", "{segment}/s"),
        new("system.linux.tcp.listen_drops", "Segments dropped by listening sockets", "{segment}/s"),
        new("system.linux.tcp.listen_overflows", "Segments dropped because an accept queue was full", "{segment}/s"),
        new("system.linux.tcp.sockets", "IPv4 TCP sockets in use", "{socket}"),
        new("system.linux.tcp.orphaned", "Orphaned TCP sockets", "{socket}"),
        new("system.linux.tcp.time_wait", "TCP sockets in the TIME_WAIT state", "{socket}"),
        new("system.linux.tcp.allocated", "Allocated TCP sockets", "{socket}"),
        new("system.linux.tcp.memory_pages", "Memory used by TCP buffers", "{page}"),
        new("system.linux.udp.datagrams", "IPv4 UDP datagrams", "{datagram}/s", "direction"),
        new("system.linux.udp.errors", "Undeliverable IPv4 UDP datagrams", "{datagram}/s", "type"),
        new("system.linux.udp.buffer_errors", "IPv4 UDP datagrams dropped because a buffer was full", "{datagram}/s", "direction"),
        new("system.linux.udp.sockets", "IPv4 UDP sockets in use", "{socket}"),
        new("system.linux.conntrack.usage", "Tracked connections", "{entry}"),
        new("system.linux.conntrack.limit", "Maximum number of tracked connections", "{entry}"),
        new("system.linux.edac.errors", "Memory errors detected by ECC", "{error}/s", "controller", "type")
        {
            Sentence = "the rate of {type} ECC memory errors is {value}",
        },
        CreateFlag("system.linux.clock.synchronized", "the clock is synchronized") with { WhenZero = "the clock is not synchronized" },
        new("system.linux.clock.offset", "Offset of the clock from its time source", "s")
        {
            MinValue = double.NegativeInfinity,
            Label = "clock offset",
        },
        new("system.linux.clock.max_error", "Maximum error of the clock", "s"),
        new("system.linux.clock.estimated_error", "Estimated error of the clock", "s"),
        new("system.linux.boot_time", "Unix time of the last boot", "s"),
        new("system.uptime", "Time since the last boot", "s") { Label = "uptime" },
        CreateFlag("system.reboot.required", "a reboot is required"),
        new("system.updates.waiting", "Package updates that are waiting", "{update}")
        {
            Label = "pending updates",
            WhenPositive = "package updates are pending",
        },
        new("system.updates.security", "Security updates that are waiting", "{update}")
        {
            Label = "pending security updates",
            WhenPositive = "security updates are pending",
        },
        new("system.updates.age", "Age of the package lists", "s"),
        new("hw.temperature.overheated", "Temperature of a sensor at its critical limit", "Cel", "device", "sensor"),
        new("hw.temperature", "Temperature of each sensor", "Cel", "sensor")
        {
            MinValue = -273.15,
            Label = "temperature {sensor} {device}",
            Sentence = "the temperature of a sensor is {value}",
        },
        .. CreateWorkloadMetrics("container", "container").Select(m => m with { Attributes = [.. m.Attributes, "namespace"] }),
        new("container.network.io", "Network traffic of a container", "By/s", "container", "direction", "namespace")
        {
            Label = "container {container} network {direction=traffic}",
        },
        new("system.containers.omitted", "Running containers that exceed the limit", "{container}"),
        CreateFlag("container.crashed", "a container has crashed", "container", "namespace"),
        CreateFlag(ReasonMetrics.ContainerMetric, "a container's fault has the given reason", "container", "fault", "namespace", "reason"),
        CreateFlag("container.unhealthy", "the health check of a container fails", "container", "namespace"),
        .. CreateWorkloadMetrics("systemd.unit", "unit"),
        CreateFlag("hw.status", "a hardware component is in the given state", "device", "serial", "state", "type") with
        {
            Label = "{type=hardware} {device}",
            WhenPositive = "{type=a hardware component} {state}",
            States = HardwareStates.Phrases,
        },
        CreateFlag("hw.member.faulty", "a disk of a RAID array or a path of a multipath device is faulty", "device", "member", "type") with
        {
            Label = "member {member} of {device}",
        },
        new("hw.errors", "Hardware errors", "{error}/s", "device", "serial", "type") { WhenPositive = "hardware reports new errors" },
        CreateRatio("hw.physical_disk.endurance_utilization", "Wear of a solid-state disk", "device", "serial", "state") with
        {
            Sentence = "the {state=remaining} endurance of an SSD is {value}",
        },
        CreateRatio("hw.pool.utilization", "Used and reserved space of a ZFS pool", "device", "type") with
        {
            Label = "space used in ZFS pool {device}",
            Sentence = "a ZFS pool is {value} full",
        },
        CreateRatio("hw.thin_pool.utilization", "Used data or metadata space of an LVM thin pool", "device", "resource", "type") with
        {
            Label = "{resource} space used in thin pool {device}",
            Sentence = "an LVM thin pool is {value} full",
        },
        new("hw.fan.speed", "Fan speed", "rpm", "device", "type"),
        CreateFlag("hw.network.up", "a port is up", "device") with { WhenZero = "a port is down" },
        new("hw.network.bandwidth.limit", "Speed of a port", "By/s", "device"),
        new("hw.power", "Power draw", "W", "device", "type"),
        CreateRatio("hw.battery.charge", "Battery charge", "device", "type"),
        new("hw.battery.time_left", "Remaining time on battery", "s", "device", "type"),

        // An overloaded UPS reports up to 200% (upsOutputPercentLoad in RFC 1628).
        new("hw.ups.utilization", "Load on a UPS", "1", "device", "type") { MaxValue = 2 },
        CreateFlag("hw.printer.status", "a printer is in the given state", "device", "state") with
        {
            WhenPositive = "a printer {state}",
            States = HardwareStates.Phrases,
        },
        CreateRatio("hw.printer.supply.level", "Remaining toner, ink or other supply", "device"),
        CreateRatio("hw.gpu.utilization", "Busy GPU time", "device"),
        new("hw.gpu.memory.usage", "GPU memory in use", "By", "device"),
        new("hw.gpu.memory.limit", "Total GPU memory", "By", "device"),
        new("systemd.units.failed", "Failed units", "{unit}") { WhenPositive = "a node has failed units" },
        CreateFlag("systemd.unit.failed", "a unit has failed", "unit"),
        CreateFlag("systemd.unit.oom_killed", "a unit has reached its memory limit", "unit"),
        CreateFlag(ReasonMetrics.UnitMetric, "a unit's fault has the given reason", "fault", "reason", "unit"),
        new("systemd.unit.crashes", "Recent automatic restarts of a unit", "{restart}", "unit")
        {
            Sentence = "the number of recent crashes of a unit is {value}",
        },
        CreateFlag("systemd.unit.active", "a unit is running", "unit") with { WhenZero = "a unit is not running" },
        new("job.exit_code", "Exit code of the last run of a job", "", "job") { WhenPositive = "a job has failed" },
        new("job.duration", "Duration of the last run of a job", "s", "job") { Label = "duration [of job {job}]" },
        new("job.overdue", "Time by which a job is late", "s", "job") { WhenPositive = "a job is late" },
        new("job.share_of_usual", "Duration of a job relative to its usual duration", "1", "job")
        {
            Sentence = "the duration of a job is {value} of its usual duration",
        },
    ];

    private static IEnumerable<KnownMetric> CreateWorkloadMetrics(string prefix, string attribute)
    {
        var label = $"{attribute} {{{attribute}}}";
        return
        [
            new($"{prefix}.cpu.time", $"CPU time of a {attribute}, where 100% is one core", "1", attribute)
            {
                Label = $"{label} CPU",
                Sentence = $"the CPU usage of a {attribute} is {{value}} of one core",
            },
            new($"{prefix}.cpu.throttled_time", $"Time during which a {attribute} is throttled", "1", attribute)
            {
                Label = $"{label} CPU throttling",
            },
            new($"{prefix}.memory.working_set", $"Memory in use by a {attribute}", "By", attribute) { Label = $"{label} memory" },
            new($"{prefix}.memory.limit", $"Memory limit of a {attribute}", "By", attribute),
            new(
                $"{prefix}.disk.io", $"Data read and written by a {attribute}", "By/s",
                [.. new[] { attribute, "direction" }.Order(StringComparer.Ordinal)])
            {
                Label = $"{label} disk {{direction=I/O}}",
            },
            new($"{prefix}.restarts", $"Restarts of a {attribute}", "{restart}/s", attribute) { WhenPositive = $"a {attribute} restarts" },
            new($"{prefix}.oom_kills", $"Processes of a {attribute} killed for lack of memory", "{process}/s", attribute)
            {
                WhenPositive = $"a {attribute} runs out of memory",
            },
        ];
    }
}
