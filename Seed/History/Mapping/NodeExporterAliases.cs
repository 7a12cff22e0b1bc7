using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Mapping;

/// <summary>
/// Provides host metrics under the names and labels of node_exporter, so that existing rules and dashboards find them. See
/// docs/reference/node-exporter.md.
/// </summary>
internal static class NodeExporterAliases
{
    private static readonly (string, string) Read = ("direction", "read");
    private static readonly (string, string) Write = ("direction", "write");
    private static readonly (string, string) Receive = ("direction", "receive");
    private static readonly (string, string) Transmit = ("direction", "transmit");

    private static readonly Dictionary<string, AliasFactory> Aliases = new(StringComparer.Ordinal)
    {
        ["node_cpu_seconds_total"] = CreateCpuSeconds,
        ["node_load1"] = Rename("system.cpu.load_average.1m"),
        ["node_load5"] = Rename("system.cpu.load_average.5m"),
        ["node_load15"] = Rename("system.cpu.load_average.15m"),
        ["node_context_switches_total"] = Rename("system.linux.context_switches"),
        ["node_forks_total"] = Rename("system.processes.created"),
        ["node_procs_running"] = Rename("system.linux.threads.runnable"),
        ["node_procs_blocked"] = Rename("system.linux.threads.blocked"),
        ["node_processes_pids"] = Rename("system.processes.count"),
        ["node_processes_threads"] = Rename("system.linux.threads"),

        ["node_pressure_cpu_waiting_seconds_total"] = Pressure("cpu", "some"),
        ["node_pressure_io_waiting_seconds_total"] = Pressure("io", "some"),
        ["node_pressure_io_stalled_seconds_total"] = Pressure("io", "full"),
        ["node_pressure_memory_waiting_seconds_total"] = Pressure("memory", "some"),
        ["node_pressure_memory_stalled_seconds_total"] = Pressure("memory", "full"),
        ["node_pressure_irq_stalled_seconds_total"] = Pressure("irq", "full"),

        ["node_memory_MemTotal_bytes"] = Rename("system.memory.limit"),
        ["node_memory_MemAvailable_bytes"] = Rename("system.linux.memory.available"),
        ["node_memory_MemFree_bytes"] = Rename("system.memory.usage", ("state", "free")),
        ["node_memory_Buffers_bytes"] = Rename("system.memory.usage", ("state", "buffers")),
        ["node_memory_Cached_bytes"] = Rename("system.linux.memory.page_cache"),
        ["node_memory_Dirty_bytes"] = Rename("system.linux.memory.dirty"),
        ["node_memory_Shmem_bytes"] = Rename("system.linux.memory.shared"),
        ["node_memory_Slab_bytes"] = Sum("system.linux.memory.slab.usage", "state", "reclaimable", "unreclaimable"),
        ["node_memory_SReclaimable_bytes"] = Rename("system.linux.memory.slab.usage", ("state", "reclaimable")),
        ["node_memory_SUnreclaim_bytes"] = Rename("system.linux.memory.slab.usage", ("state", "unreclaimable")),
        ["node_memory_SwapTotal_bytes"] = Swap("used", "free"),
        ["node_memory_SwapFree_bytes"] = Swap("free"),
        ["node_vmstat_oom_kill"] = Rename("system.linux.memory.oom_kills"),
        ["node_vmstat_pgfault"] = Sum("system.paging.faults", "type", "major", "minor"),
        ["node_vmstat_pgmajfault"] = Rename("system.paging.faults", ("type", "major")),
        ["node_vmstat_pswpin"] = Rename("system.paging.operations", ("direction", "in")),
        ["node_vmstat_pswpout"] = Rename("system.paging.operations", ("direction", "out")),

        ["node_disk_read_bytes_total"] = Rename("system.disk.io", Read),
        ["node_disk_written_bytes_total"] = Rename("system.disk.io", Write),
        ["node_disk_reads_completed_total"] = Rename("system.disk.operations", Read),
        ["node_disk_writes_completed_total"] = Rename("system.disk.operations", Write),
        ["node_disk_read_time_seconds_total"] = Rename("system.disk.operation_time", Read),
        ["node_disk_write_time_seconds_total"] = Rename("system.disk.operation_time", Write),
        ["node_disk_io_time_seconds_total"] = Rename("system.disk.io_time"),
        ["node_disk_io_time_weighted_seconds_total"] = Rename("system.disk.weighted_io_time"),

        ["node_filesystem_size_bytes"] = Rename("system.filesystem.limit"),
        ["node_filesystem_avail_bytes"] = Rename("system.filesystem.usage", ("state", "free")),
        ["node_filesystem_free_bytes"] = Sum("system.filesystem.usage", "state", "free", "reserved"),
        ["node_filesystem_files"] = Sum("system.filesystem.inodes.usage", "state", "used", "free"),
        ["node_filesystem_files_free"] = Rename("system.filesystem.inodes.usage", ("state", "free")),
        ["node_filesystem_readonly"] = Rename("system.filesystem.read_only"),
        ["node_filesystem_device_error"] = Rename("system.filesystem.error"),

        ["node_network_receive_bytes_total"] = Rename("system.network.io", Receive),
        ["node_network_transmit_bytes_total"] = Rename("system.network.io", Transmit),
        ["node_network_receive_packets_total"] = Rename("system.network.packets", Receive),
        ["node_network_transmit_packets_total"] = Rename("system.network.packets", Transmit),
        ["node_network_receive_errs_total"] = Rename("system.network.errors", Receive),
        ["node_network_transmit_errs_total"] = Rename("system.network.errors", Transmit),
        ["node_network_receive_drop_total"] = Rename("system.network.dropped", Receive),
        ["node_network_transmit_drop_total"] = Rename("system.network.dropped", Transmit),
        ["node_network_up"] = Rename("system.linux.link.up"),
        ["node_network_carrier"] = Rename("system.linux.link.carrier"),
        ["node_network_speed_bytes"] = Rename("system.linux.link.speed"),
        ["node_nf_conntrack_entries"] = Rename("system.linux.conntrack.usage"),
        ["node_nf_conntrack_entries_limit"] = Rename("system.linux.conntrack.limit"),
        ["node_filefd_allocated"] = Rename("system.linux.file_handles.usage"),
        ["node_filefd_maximum"] = Rename("system.linux.file_handles.limit"),

        ["node_netstat_Tcp_CurrEstab"] = Rename("system.linux.tcp.established"),
        ["node_netstat_Tcp_ActiveOpens"] = Rename("system.linux.tcp.opens", ("type", "active")),
        ["node_netstat_Tcp_PassiveOpens"] = Rename("system.linux.tcp.opens", ("type", "passive")),
        ["node_netstat_Tcp_InSegs"] = Rename("system.linux.tcp.segments", Receive),
        ["node_netstat_Tcp_OutSegs"] = Rename("system.linux.tcp.segments", Transmit),
        ["node_netstat_Tcp_RetransSegs"] = Rename("system.linux.tcp.retransmits"),
        ["node_netstat_Tcp_InErrs"] = Rename("system.linux.tcp.errors"),
        ["node_netstat_Tcp_OutRsts"] = Rename("system.linux.tcp.resets"),
        ["node_netstat_TcpExt_ListenDrops"] = Rename("system.linux.tcp.listen_drops"),
        ["node_netstat_TcpExt_ListenOverflows"] = Rename("system.linux.tcp.listen_overflows"),
        ["node_netstat_TcpExt_TCPSynRetrans"] = Rename("system.linux.tcp.syn_retransmits"),
        ["node_netstat_Udp_InDatagrams"] = Rename("system.linux.udp.datagrams", Receive),
        ["node_netstat_Udp_OutDatagrams"] = Rename("system.linux.udp.datagrams", Transmit),
        ["node_netstat_Udp_InErrors"] = Rename("system.linux.udp.errors", ("type", "receive")),
        ["node_netstat_Udp_NoPorts"] = Rename("system.linux.udp.errors", ("type", "no_port")),
        ["node_netstat_Udp_RcvbufErrors"] = Rename("system.linux.udp.buffer_errors", Receive),
        ["node_netstat_Udp_SndbufErrors"] = Rename("system.linux.udp.buffer_errors", Transmit),
        ["node_sockstat_sockets_used"] = Rename("system.linux.sockets"),
        ["node_sockstat_TCP_inuse"] = Rename("system.linux.tcp.sockets"),
        ["node_sockstat_TCP_orphan"] = Rename("system.linux.tcp.orphaned"),
        ["node_sockstat_TCP_tw"] = Rename("system.linux.tcp.time_wait"),
        ["node_sockstat_TCP_alloc"] = Rename("system.linux.tcp.allocated"),
        ["node_sockstat_TCP_mem"] = Rename("system.linux.tcp.memory_pages"),
        ["node_sockstat_UDP_inuse"] = Rename("system.linux.udp.sockets"),

        ["node_time_seconds"] = CreateTime,
        ["node_boot_time_seconds"] = Rename("system.linux.boot_time"),
        ["node_timex_sync_status"] = Rename("system.linux.clock.synchronized"),
        ["node_timex_offset_seconds"] = Rename("system.linux.clock.offset"),
        ["node_timex_maxerror_seconds"] = Rename("system.linux.clock.max_error"),
        ["node_timex_estimated_error_seconds"] = Rename("system.linux.clock.estimated_error"),

        ["node_edac_correctable_errors_total"] = Rename("system.linux.edac.errors", ("type", "correctable")),
        ["node_edac_uncorrectable_errors_total"] = Rename("system.linux.edac.errors", ("type", "uncorrectable")),
        ["node_hwmon_temp_celsius"] = Sensor("hw.temperature", "sensor"),
        ["node_hwmon_fan_rpm"] = Sensor("hw.fan.speed", "device"),
        ["node_hwmon_chip_names"] = CreateChipNames,
        ["node_systemd_unit_state"] = CreateUnitStates,
        ["node_uname_info"] = CreateUnameInfo,
        ["node_exporter_build_info"] = CreateBuildInfo,
    };

    private delegate IEnumerable<MappedSeries> AliasFactory(string name, MetricSchema schema);

    public static IEnumerable<string> Names => Aliases.Keys;

    public static bool Contains(string name) => Aliases.ContainsKey(name);

    public static IEnumerable<MappedSeries> CreateSeries(string name, MetricSchema schema) =>
        Aliases.TryGetValue(name, out var create) ? create(name, schema) : [];

    /// <param name="filters">Attributes that the columns must have. They are not included in the labels.</param>
    private static AliasFactory Rename(string metric, params (string Key, string Value)[] filters) => (name, schema) =>
        from column in FindColumns(schema, metric)
        where filters.All(filter => column.Item.Attribute(filter.Key) == filter.Value)
        select MappedSeries.FromColumn(CreateLabels(name, column.Item, [.. filters.Select(f => f.Key)]), schema, column.Index);

    private static AliasFactory Pressure(string resource, string type) =>
        Rename("system.linux.psi.time", ("resource", resource), ("type", type));

    /// <summary>Adds up the columns that differ only in one attribute. A sum that lacks one of the values is omitted.</summary>
    private static AliasFactory Sum(string metric, string key, params string[] values) => (name, schema) =>
        from column in FindColumns(schema, metric)
        where values.Contains(column.Item.Attribute(key))
        group column.Index by CreateLabels(name, column.Item, key) into columns
        where columns.Count() == values.Length
        let source = schema.Descriptors[columns.First()]
        select new MappedSeries(
            columns.Key,
            new ColumnFormula([.. columns.Select(c => ColumnTerm.Value(schema, c))]),
            source.Kind == MetricKind.Counter ? new ColumnFormula([.. columns.Select(c => ColumnTerm.Rate(schema, c))]) : null)
        {
            Source = source,
        };

    /// <summary>A host without swap has no values, whereas node_exporter reports 0. The memory size term provides that 0.</summary>
    private static AliasFactory Swap(params string[] states) => (name, schema) =>
        from series in Sum("system.paging.usage", "state", states)(name, schema)
        from memory in FindColumns(schema, "system.memory.limit")
        let terms = series.Value.Terms.Add(ColumnTerm.Value(schema, memory.Index, weight: 0))
        select series with { Value = new ColumnFormula(terms) { Aggregation = TermAggregation.SumOfKnown } };

    /// <summary>The agent names a sensor "CHIP LABEL". The name of an hwmon chip cannot contain a space.</summary>
    private static AliasFactory Sensor(string metric, string key) => (name, schema) =>
        from column in FindColumns(schema, metric)
        let parts = (column.Item.Attribute(key) ?? "").Split(' ', 2)
        let labels = SeriesNames.CreateLabels(name, [new("chip", parts[0]), new("sensor", parts[^1])])
        select MappedSeries.FromColumn(labels, schema, column.Index);

    /// <summary>Dashboards join sensors with this series to get a readable chip name.</summary>
    private static IEnumerable<MappedSeries> CreateChipNames(string name, MetricSchema schema) =>
        from sensor in CreateSeries("node_hwmon_temp_celsius", schema).Concat(CreateSeries("node_hwmon_fan_rpm", schema))
        let chip = sensor.Labels["chip"]
        let driver = chip.StartsWith("nvme", StringComparison.Ordinal) ? "nvme" : chip
        select new MappedSeries(
            SeriesNames.CreateLabels(name, [new("chip", chip), new("chip_name", driver)]), new ColumnFormula([]) { Constant = 1 });

    /// <summary>CPU time is not stored, but its rate is the utilization.</summary>
    private static IEnumerable<MappedSeries> CreateCpuSeconds(string name, MetricSchema schema) =>
        from column in FindColumns(schema, "system.cpu.utilization")
        let cpu = column.Item.Attribute("cpu")
        where cpu is not null
        select new MappedSeries(
            SeriesNames.CreateLabels(name, [new("cpu", cpu), new("mode", column.Item.Attribute("state") ?? "")]),
            new ColumnFormula([ColumnTerm.Value(schema, column.Index, weight: 0)]),
            new ColumnFormula([ColumnTerm.Value(schema, column.Index)]))
        {
            HasTotal = false,
        };

    private static IEnumerable<MappedSeries> CreateTime(string name, MetricSchema schema) =>
        from column in FindColumns(schema, "system.uptime")
        select new MappedSeries(
            SeriesNames.CreateLabels(name, []), new ColumnFormula([ColumnTerm.Value(schema, column.Index, weight: 0)]) { TimeWeight = 1 });

    private static IEnumerable<MappedSeries> CreateUnitStates(string name, MetricSchema schema) =>
        from state in (string[])["active", "failed"]
        from column in FindColumns(schema, $"systemd.unit.{state}")
        let labels = SeriesNames.CreateLabels(name, [new("name", column.Item.Attribute("unit") ?? ""), new("state", state)])
        select MappedSeries.FromColumn(labels, schema, column.Index);

    /// <summary>Dashboards list hosts by the <c>nodename</c> label of this series.</summary>
    private static IEnumerable<MappedSeries> CreateUnameInfo(string name, MetricSchema schema) =>
        from column in FindColumns(schema, "system.linux.threads")
        select new MappedSeries(SeriesNames.CreateLabels(name, [new("sysname", "Linux")]), new ColumnFormula([]) { Constant = 1 })
        {
            NodeNameLabel = "nodename",
        };

    /// <summary>The dashboards of the node mixin list hosts by this series.</summary>
    private static IEnumerable<MappedSeries> CreateBuildInfo(string name, MetricSchema schema) =>
        from column in FindColumns(schema, "system.linux.threads")
        select new MappedSeries(SeriesNames.CreateLabels(name, []), new ColumnFormula([]) { Constant = 1 });

    private static LabelSet CreateLabels(string name, MetricDescriptor metric, params string[] omittedKeys) => SeriesNames.CreateLabels(
        name,
        from attribute in metric.Attributes
        where !omittedKeys.Contains(attribute.Key)
        let isFilesystemType = attribute.Key == "type" && metric.Name.StartsWith("system.filesystem.", StringComparison.Ordinal)
        select isFilesystemType ? KeyValuePair.Create("fstype", attribute.Value) : attribute);

    /// <summary>Listings try every alias on few columns. LINQ operators do no work on an empty array.</summary>
    private static (int Index, MetricDescriptor Item)[] FindColumns(MetricSchema schema, string metric)
    {
        List<(int, MetricDescriptor)>? columns = null;
        for (var i = 0; i < schema.Count; i++)
        {
            if (schema.Descriptors[i].Name == metric)
            {
                (columns ??= []).Add((i, schema.Descriptors[i]));
            }
        }

        return columns?.ToArray() ?? [];
    }
}
