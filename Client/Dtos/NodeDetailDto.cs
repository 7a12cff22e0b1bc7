using System.Text.Json.Serialization;
using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Client.Formatting;
using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Client.Dtos;

/// <param name="firingCount">The number of firing alerts shown in the web UI menu, or null if unknown.</param>
/// <param name="includeMetrics">False to leave <see cref="Metrics"/> empty.</param>
internal readonly struct NodeDetailDto(NodeDetail detail, int? firingCount = null, bool includeMetrics = true)
{
    private readonly FleetRow _row = FleetRow.From(detail.Node);
    private readonly NodeDetailMetrics _tables = new(detail);

    public DateTimeOffset? Time => Json.ToTimestamp(detail.TimeMs);

    /// <summary>
    /// Gets the node in the format used by node lists. The overlapping top-level fields are retained for backward compatibility.
    /// </summary>
    public NodeDto Node => new(_row);
    public string Name => _row.Name;
    public string Address => Json.GetHostAndPort(_row.Identity.Address);
    public string Os => _row.Identity.Os;
    public string Kernel => _row.Identity.Kernel;
    public int Cores => _row.Identity.Cores;
    public long MemoryBytes => _row.Identity.MemoryBytes;
    public DateTimeOffset? Booted => Json.ToTimestamp(_row.Identity.BootedMs);
    public string AgentVersion => _row.Identity.AgentVersion;
    public string Labels => MetricSelectors.FormatPairs(_row.Identity.Labels);
    public string State => _row.State.ToName();
    public DateTimeOffset? Since => Json.ToTimestamp(_row.Status.SinceMs);
    public DateTimeOffset? StateStart => Json.ToTimestamp(_row.Status.GetStartMs());
    public string Reason => _row.Status.Reason;

    /// <summary>Gets the reason without the durations that were measured at the state change.</summary>
    public string CurrentReason => ReasonFormatter.FormatCurrent(Reason);

    public string? MemberStatus => detail.Evidence is { } evidence ? ReasonFormatter.FormatMemberStatus(evidence.MemberStatus) : null;
    public DateTimeOffset? FirstSeen => Json.ToTimestamp(detail.FirstSeenMs);
    public DateTimeOffset? MaintenanceUntil => Json.ToTimestamp(_row.Status.MaintenanceUntilMs);
    [JsonPropertyName("availability_24h")] public double? Availability24H => Json.FiniteOrNull(_row.Status.Availability24H);
    [JsonPropertyName("availability_30d")] public double? Availability30D => Json.FiniteOrNull(_row.Status.Availability30D);
    [JsonPropertyName("unobserved_24h")] public double Unobserved24H => _row.Status.Unobserved24H;
    [JsonPropertyName("unobserved_30d")] public double Unobserved30D => _row.Status.Unobserved30D;
    public IEnumerable<string> CollectorErrors => detail.CollectorErrors;
    public IEnumerable<string> CollectorWarnings => detail.CollectorWarnings;
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Coverage => detail.Coverage is "" ? null : detail.Coverage;
    public IEnumerable<OutageDto> Outages => detail.Outages.Select(o => new OutageDto(o));
    public IEnumerable<ProcessDto> Processes => detail.Processes.Select(p => new ProcessDto(p));
    public IEnumerable<MetricDto> Metrics => includeMetrics ? MetricDto.From(detail) : [];
    public IEnumerable<HardwareComponentDto> Hardware => _tables.Hardware.Select(HardwareComponentDto.From);
    public IEnumerable<FilesystemDto> Filesystems => _tables.Filesystems.Select(FilesystemDto.From);
    public IEnumerable<PortDto> Ports => _tables.Ports.Select(PortDto.From);
    public IEnumerable<CoreDto> CoreUsage => _tables.Cores.Select(CoreDto.From);
    public string? Updates => Json.NullIfEmpty(_tables.UpdateStatus);
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? Firing => firingCount;
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Seed { get; init; }
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? NodesDown { get; init; }
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? ChecksDown { get; init; }
}

internal readonly struct OutageDto(OutageSpan outage)
{
    public DateTimeOffset? From => Json.ToTimestamp(outage.FromMs);
    public DateTimeOffset? To => Json.ToTimestamp(outage.ToMs);
    public string Reason => outage.Reason;

    /// <summary>Gets the reason without the durations that were measured at the start of the outage.</summary>
    public string ShortReason => ReasonFormatter.FormatCurrent(Reason);
}

internal readonly struct ProcessDto(ProcessEntry process)
{
    public int? Pid => ProcessFormatter.GetPid(process.Pid, process.Count);
    public string Name => process.Name;
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Script => Json.NullIfEmpty(process.Script);

    /// <summary>Gets the number of processes that the values are summed over, or null for a single process.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? Count => process.Count > 1 ? process.Count : null;
    public string? User => Json.NullIfEmpty(process.User);

    /// <summary>Gets the CPU usage, in cores.</summary>
    public double Cpu => process.CpuPermyriad / 10_000.0;
    public long MemoryBytes => process.ResidentBytes;
    public bool MemoryEstimated => process.IsMemoryEstimated;
    public string ExplorerMetric => ProcessFormatter.GetExplorerMetric(process.Name, process.Script, process.User, isPerson: false);
}

/// <summary>A metric and its latest value. For a counter, the value is the rate and the total is reported separately.</summary>
internal readonly struct MetricDto(MetricDescriptorProto metric, double value, double total)
{
    public string Name => metric.Name;
    public Dictionary<string, string> Attributes => GetAttributes(metric);
    public string Unit => metric.Unit;
    public double? Value => Json.FiniteOrNull(value);
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public double? Total => Json.FiniteOrNull(total);

    /// <summary>Gets whether the series is left out unless its state is specified, as idle CPU time and free memory are.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RequiresState =>
        !MetricStates.IsDefault(metric.Name, metric.Attributes.FirstOrDefault(a => a.Key == MetricStates.Attribute)?.Value);

    public static Dictionary<string, string> GetAttributes(MetricDescriptorProto metric) =>
        metric.Attributes.DistinctBy(a => a.Key).ToDictionary(a => a.Key, a => a.Value);

    public static IEnumerable<MetricDto> From(NodeDetail detail) => detail.Metrics
        .Zip(detail.Current, detail.Totals.Concat(detail.Current.Select(_ => double.NaN)))
        .Select(m => new MetricDto(m.First, m.Second, m.Third));
}
