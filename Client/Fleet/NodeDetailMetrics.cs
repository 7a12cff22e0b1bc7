using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Client.Fleet;

/// <summary>Lazily builds the node detail tables from current metric values. Unknown metrics are ignored.</summary>
internal sealed class NodeDetailMetrics(NodeDetail detail)
{
    private static readonly (string Metric, string Label)[] FilesystemFaults =
    [
        ("system.filesystem.missing", "unmounted"),
        ("system.filesystem.error", "failing"),
        ("system.filesystem.forced_read_only", "read-only"),
        ("system.filesystem.recorded_errors", "has errors"),
        ("system.filesystem.denied", "no access"),
    ];

    private readonly NodeSeriesIndex _index = new(detail);
    private readonly IReadOnlyList<FilesystemForecast> _forecasts = detail.Forecasts;

    public bool ReadsKubernetes => GetAttributeValues("application.up", "type").Contains("kubernetes");

    public IReadOnlyList<CoreUsage> Cores => field ??=
    [
        .. GetAttributeValues(MetricStates.CpuMetric, "cpu")
            .Order(NaturalOrder.Comparer)
            .Select(cpu => new CoreUsage(cpu, GetCoreUtilization(cpu))),
    ];

    /// <summary>
    /// Gets the file systems, sorted by fault status and then by descending utilization in whole percent for a stable order.
    /// </summary>
    public IReadOnlyList<FilesystemUsage> Filesystems => field ??=
    [
        .. _index.FindAll("system.filesystem.utilization")
            .Concat(_index.FindAll("system.filesystem.missing").Where(missing => GetFilesystemFault(GetMount(missing)).Length > 0))
            .DistinctBy(GetMount)
            .Select(GetFilesystemUsage)
            .OrderByDescending(f => f.Fault.Length > 0)
            .ThenByDescending(f => Math.Round(f.Utilization * 100))
            .ThenBy(f => f.Mount, NaturalOrder.Comparer),
    ];

    public IReadOnlyList<DiskActivity> Disks => field ??=
        [.. GetAttributeValues("system.disk.io", "device").Select(GetDiskActivity).OrderByDescending(d => d.Utilization)];

    public IReadOnlyList<InterfaceActivity> Interfaces => field ??=
    [
        .. GetAttributeValues("system.network.io", "device").Select(GetInterfaceActivity)
            .OrderByDescending(i => i.ReceiveRate + i.TransmitRate),
    ];

    public IReadOnlyList<TemperatureReading> Temperatures => field ??=
    [
        .. _index.FindAll("hw.temperature").Where(sensor => !double.IsNaN(sensor.Value))
            .Select(sensor => new TemperatureReading(string.Join(' ', sensor.Metric.Attributes.Select(a => a.Value)), sensor.Value)),
    ];

    public IReadOnlyList<WorkloadUsage> Containers => field ??= GetWorkloads("container", "container");

    /// <summary>Gets the resource usage of the systemd units that are referenced by rules.</summary>
    public IReadOnlyList<WorkloadUsage> Units => field ??= GetWorkloads("systemd.unit", "unit");

    public IReadOnlyList<HardwareComponent> Hardware => field ??=
        HardwareComponent.FromMetrics(_index.All.Select(s => (s.Metric, s.Value)));

    /// <summary>Gets the ports of an SNMP device. Ports that are down come first.</summary>
    public IReadOnlyList<DevicePort> Ports => field ??=
    [
        .. GetAttributeValues("hw.network.up", "device")
            .Select(name => new DevicePort(
                GetInterfaceActivity(name), Find("hw.network.up", ("device", name)), Find("hw.network.bandwidth.limit", ("device", name))))
            .OrderBy(p => p.Link != 0)
            .ThenBy(p => p.Activity.Device, NaturalOrder.Comparer),
    ];

    /// <summary>Gets the monitored applications. Those that are down come first.</summary>
    public IReadOnlyList<ApplicationHealth> Applications => field ??=
    [
        .. GetAttributeValues("application.up", "application")
            .Select(name => new ApplicationHealth(
                name, Find("application.up", ("application", name)), Find(ApplicationErrorMetric.Name, ("application", name))))
            .OrderBy(a => a.Up != 0)
            .ThenBy(a => a.Name, NaturalOrder.Comparer),
    ];

    /// <summary>Gets the metrics without a dot in their name, except for those that were scraped from an application.</summary>
    public IReadOnlyList<CustomMetric> CustomMetrics => field ??=
    [
        .. _index.All.Where(series => !series.Metric.Name.Contains('.', StringComparison.Ordinal))
            .Where(series => !_index.FindAll("application.up", ("application", series.GetAttribute("application") ?? "")).Any())
            .Select(CreateCustomMetric),
    ];

    /// <summary>Gets a summary of pending updates and required reboots, or an empty string if there are none.</summary>
    public string UpdateStatus => field ??= FormatUpdateStatus();

    /// <inheritdoc cref="NodeSeriesIndex.Find"/>
    public double Find(string name, params (string Key, string Value)[] attributes) => _index.Find(name, attributes);

    /// <summary>Returns the local file system that will be full first, or else the fullest one. Returns null if none is measured.</summary>
    public FilesystemUsage? FindFilesystemToScan() => Filesystems
        .Where(f => !double.IsNaN(f.Utilization))
        .Where(f => f.Series.Attributes.All(a => a.Key != "type" || SummaryColumn.IsLocalFilesystem(a.Value)))
        .OrderBy(f => f.Forecast is { FullMs: > 0 } forecast ? forecast.FullMs : long.MaxValue)
        .ThenByDescending(f => f.Utilization)
        .FirstOrDefault();

    private static string GetMount(NodeSeries series) => series.GetAttribute("mountpoint") ?? "";

    private static CustomMetric CreateCustomMetric(NodeSeries entry)
    {
        var (metric, value) = entry;
        var labels = string.Join(' ', metric.Attributes.Select(a => $"{a.Key}={a.Value}"));
        var rateSuffix = metric.Kind == MetricKindProto.MetricKindCounter ? "/s" : "";
        return new CustomMetric(
            $"{metric.Name} {labels}".TrimEnd(), double.IsNaN(value) ? "-" : Quantity.Format(value, metric.Unit + rateSuffix));
    }

    private string FormatUpdateStatus()
    {
        var pending = Find("system.updates.waiting");
        var security = Find("system.updates.security");
        var parts = new List<string>();
        if (pending > 0)
        {
            parts.Add(Quantity.Format(pending, "{update}") + " pending");
        }

        if (security > 0)
        {
            parts.Add(Quantity.Format(security, "") + " security");
        }

        if (Find("system.updates.age") is > 7 * 86_400 and var age)
        {
            parts.Add($"index {Durations.Format((long)(age * 1000))} old");
        }

        if (Find("system.reboot.required") > 0)
        {
            parts.Add("reboot required");
        }

        return string.Join(", ", parts);
    }

    private IEnumerable<string> GetAttributeValues(string name, string key) => _index.GetAttributeValues(name, key);

    private double GetCoreUtilization(string cpu) => NodeSeriesIndex.Sum(_index.FindAll(MetricStates.CpuMetric, ("cpu", cpu))
        .Where(series => MetricStates.IsDefault(MetricStates.CpuMetric, series.GetAttribute(MetricStates.Attribute))));

    private FilesystemUsage GetFilesystemUsage(NodeSeries series)
    {
        var mount = GetMount(series);
        var used = Find("system.filesystem.usage", ("mountpoint", mount), ("state", "used"));
        var limit = Find("system.filesystem.limit", ("mountpoint", mount));
        if (double.IsNaN(limit))
        {
            limit = _index.Sum("system.filesystem.usage", ("mountpoint", mount));
        }

        var usage = new FilesystemUsage(mount, Find("system.filesystem.utilization", ("mountpoint", mount)), used, limit)
        {
            Series = series.Metric,
            Forecast = _forecasts.FirstOrDefault(forecast => forecast.Mountpoint == mount),
            FreeBytes = Find("system.filesystem.usage", ("mountpoint", mount), ("state", "free")),
            Fault = GetFilesystemFault(mount),
            IsUnmeasured = Find("system.filesystem.unmeasured", ("mountpoint", mount)) > 0,
        };
        foreach (var resource in DiskResource.All)
        {
            var utilization = Find(resource.Metric, ("mountpoint", mount));
            if (resource.IsFuller(utilization, usage.Utilization))
            {
                usage = usage with { Utilization = utilization, LimitedBy = resource.Name };
            }
        }

        return usage;
    }

    private string GetFilesystemFault(string mount) =>
        FilesystemFaults.FirstOrDefault(fault => Find(fault.Metric, ("mountpoint", mount)) > 0).Label ?? "";

    // The kernel updates the busy time of a disk in bursts, so its rate can briefly exceed 100%.
    private DiskActivity GetDiskActivity(string device) => new(
        device,
        Find("system.disk.io", ("device", device), ("direction", "read")),
        Find("system.disk.io", ("device", device), ("direction", "write")),
        Math.Min(Find("system.disk.io_time", ("device", device)), 1));

    private InterfaceActivity GetInterfaceActivity(string device) => new(
        device,
        Find("system.network.io", ("device", device), ("direction", "receive")),
        Find("system.network.io", ("device", device), ("direction", "transmit")),
        _index.Sum("system.network.errors", ("device", device)),
        _index.Sum("system.network.dropped", ("device", device)));

    /// <summary>Returns the running workloads in descending order of CPU usage.</summary>
    /// <param name="metricPrefix">The prefix of the workload metric names.</param>
    private List<WorkloadUsage> GetWorkloads(string metricPrefix, string attribute) =>
    [
        .. GetAttributeValues($"{metricPrefix}.cpu.time", attribute)
            .Select(name => new WorkloadUsage(
                name,
                Find($"{metricPrefix}.cpu.time", (attribute, name)),
                Find($"{metricPrefix}.memory.working_set", (attribute, name)),
                Find($"{metricPrefix}.memory.limit", (attribute, name))))
            .Where(w => !double.IsNaN(w.CpuCores))
            .OrderByDescending(w => w.CpuCores),
    ];
}

internal sealed record FilesystemUsage(string Mount, double SpaceUtilization, double UsedBytes, double LimitBytes)
{
    /// <summary>The series that provides the file system's attributes.</summary>
    public required MetricDescriptorProto Series { get; init; }

    public required double FreeBytes { get; init; }

    /// <summary>The forecast, or null if there is not enough history.</summary>
    public FilesystemForecast? Forecast { get; init; }

    /// <summary>The highest utilization among the file system's resources.</summary>
    public double Utilization { get; init; } = SpaceUtilization;

    /// <summary>The resource that <see cref="Utilization"/> measures, such as "inodes", or an empty string for disk space.</summary>
    public string LimitedBy { get; init; } = "";

    /// <summary>A short description of a fault, or an empty string if there is none.</summary>
    public string Fault { get; init; } = "";

    /// <summary>Whether the agent cannot determine the usage. This is not a fault by itself.</summary>
    public bool IsUnmeasured { get; init; }

    /// <summary>The fault or the reason why there are no values, or an empty string if there is neither.</summary>
    public string Remark => Fault.Length == 0 && IsUnmeasured ? "unmeasured" : Fault;
}

/// <summary>Disk throughput in bytes per second and the fraction of time for which the disk was busy.</summary>
internal sealed record DiskActivity(string Device, double ReadRate, double WriteRate, double Utilization);

/// <summary>Network throughput in bytes per second, and errors and drops per second.</summary>
internal sealed record InterfaceActivity(string Device, double ReceiveRate, double TransmitRate, double ErrorRate, double DropRate);

/// <param name="Link">1 if the link is up, 0 if it was lost, or NaN if the port is disabled or unused.</param>
/// <param name="Speed">The speed of the link in bytes per second.</param>
internal sealed record DevicePort(InterfaceActivity Activity, double Link, double Speed);

internal readonly record struct CoreUsage(string Name, double Utilization);

/// <summary>CPU usage in cores and memory usage in bytes. The limit is NaN if none is set.</summary>
internal sealed record WorkloadUsage(string Name, double CpuCores, double MemoryBytes, double MemoryLimitBytes);

internal readonly record struct TemperatureReading(string Name, double Celsius);

/// <param name="Name">The metric name, including its labels.</param>
internal sealed record CustomMetric(string Name, string Value);

/// <param name="Up">1 if the application responds, 0 if it does not, or NaN if it is unknown.</param>
internal sealed record ApplicationHealth(string Name, double Up, double ErrorCode);
