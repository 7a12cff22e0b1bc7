using System.Text.Json.Serialization;

namespace ClusterMonitor.Client;

/// <param name="firing">Number of alerts for the menu of a page; null: it is not known.</param>
internal readonly struct NodeDetailDto(NodeDetail detail, int? firing = null)
{
    private readonly FleetRow _row = FleetRow.Of(detail.Node);

    public DateTimeOffset? Time => Json.Time(detail.TimeMs);

    /// <summary>The node as in a list. Fields here that it has too are older, some in another form.</summary>
    public NodeDto Node => new(_row);
    public string Name => _row.Name;
    public string Address => Json.HostPort(_row.Identity.Address);
    public string Os => _row.Identity.Os;
    public string Kernel => _row.Identity.Kernel;
    public int Cores => _row.Identity.Cores;
    public long MemoryBytes => _row.Identity.MemoryBytes;
    public DateTimeOffset? Booted => Json.Time(_row.Identity.BootedMs);
    public string AgentVersion => _row.Identity.AgentVersion;
    public string Labels => MetricSelectors.Pairs(_row.Identity.Labels);
    public string State => _row.State.Word();
    public DateTimeOffset? Since => Json.Time(_row.Standing.SinceMs);
    public string Reason => _row.Standing.Reason;
    public DateTimeOffset? FirstSeen => Json.Time(detail.FirstSeenMs);
    public DateTimeOffset? MaintenanceUntil => Json.Time(_row.Standing.MaintenanceUntilMs);
    [JsonPropertyName("availability_24h")] public double? AvailabilityOfDay => Json.Number(_row.Standing.Availability24H);
    [JsonPropertyName("availability_30d")] public double? AvailabilityOfMonth => Json.Number(_row.Standing.Availability30D);
    public IEnumerable<OutageDto> Outages => detail.Outages.Select(o => new OutageDto(o));
    public IEnumerable<ProcessDto> Processes => detail.Processes.Select(p => new ProcessDto(p));
    public IEnumerable<MetricDto> Metrics => detail.Metrics
        .Zip(detail.Current, detail.Totals.Concat(detail.Current.Select(_ => double.NaN)))
        .Select(m => new MetricDto(m.First, m.Second, m.Third));
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? Firing => firing;
}

internal readonly struct OutageDto(OutageSpan outage)
{
    public DateTimeOffset? From => Json.Time(outage.FromMs);
    public DateTimeOffset? To => Json.Time(outage.ToMs);
    public string Reason => outage.Reason;
}

internal readonly struct ProcessDto(ProcessEntry process)
{
    public int Pid => process.Pid;
    public string Name => process.Name;

    /// <summary>1 is a whole processor.</summary>
    public double Cpu => process.CpuPermyriad / 10_000.0;
    public long MemoryBytes => process.ResidentBytes;
}

/// <summary>A metric with its newest value: of a counter its rate and its total.</summary>
internal readonly struct MetricDto(MetricDescriptorProto metric, double value, double total)
{
    public string Name => metric.Name;
    public Dictionary<string, string> Attributes => metric.Attributes.DistinctBy(a => a.Key).ToDictionary(a => a.Key, a => a.Value);
    public string Unit => metric.Unit;
    public double? Value => Json.Number(value);
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public double? Total => Json.Number(total);
}
