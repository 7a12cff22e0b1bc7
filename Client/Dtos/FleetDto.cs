using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Dtos;

internal readonly struct FleetDto(FleetState fleet, NodeFilter? filter = null)
{
    public DateTimeOffset? Time => Json.ToTimestamp(fleet.TimeMs);
    public SeedDto Seed => new(fleet.Seed);
    public IEnumerable<NodeDto> Nodes =>
        fleet.Rows.Where((filter ?? NodeFilter.None).Matches).OrderBy(r => r.Name, NaturalOrder.Comparer).Select(r => new NodeDto(r));

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IEnumerable<MemberDto>? Members => fleet.Members.Count > 0 ? fleet.Members.Select(m => new MemberDto(m)) : null;
}

internal readonly struct SeedDto(SeedInfo seed)
{
    public string Name => seed.Name;
    public string Address => Json.GetHostAndPort(seed.Address);
    public string Version => seed.Version;
}

internal readonly struct NodeDto(FleetRow row)
{
    public string Name => row.Name;
    public string Id => row.Id;
    public string Address => Json.GetHostAndPort(row.Identity.Address);
    public string State => row.State.ToName();
    public DateTimeOffset? Since => Json.ToTimestamp(row.Status.SinceMs);
    public DateTimeOffset? StateStart => Json.ToTimestamp(row.Status.GetStartMs());
    public string Reason => row.Status.Reason;
    public DateTimeOffset? MaintenanceUntil => Json.ToTimestamp(row.Status.MaintenanceUntilMs);
    public DateTimeOffset? LastSample => Json.ToTimestamp(row.Metrics.TimeMs);

    /// <summary>Gets the incarnation as a hex string, because some JSON parsers lose precision on 64-bit integers.</summary>
    public string Incarnation => row.Identity.Incarnation.ToString("x16", CultureInfo.InvariantCulture);
    public SortedList<string, string> Labels => Json.ToSortedMap(row.Identity.Labels);
    public string AgentVersion => row.Identity.AgentVersion;
    public string Os => row.Identity.Os;
    public string Kernel => row.Identity.Kernel;
    public int? Cores => row.Identity.Cores > 0 ? row.Identity.Cores : null;
    public long? MemoryBytes => row.Identity.MemoryBytes > 0 ? row.Identity.MemoryBytes : null;
    public bool? RebootRequired => row.IsRebootRequired;

    /// <summary>Gets the time until the first file system is forecast to be full, if that is within 30 days.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? DiskFullInSeconds => Json.FiniteOrNull(Math.Round(row.SecondsToDiskFull));

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? FillingMountpoint => DiskFullInSeconds is null ? null : row.Metrics.FillingMountpoint;

    public bool Ephemeral => row.Status.Ephemeral;

    public string Pool => row.Status.Pool;
    public SummaryDto Metrics => new(row);
    public AvailabilityDto Availability => new(row.Status);
    public UnobservedDto Unobserved => new(row.Status);
}

/// <summary>The latest value of each summary column.</summary>
[JsonConverter(typeof(SummaryConverter))]
internal readonly record struct SummaryDto(FleetRow Row);

internal sealed class SummaryConverter : JsonConverter<SummaryDto>
{
    public override SummaryDto Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
        throw new NotSupportedException();

    public override void Write(Utf8JsonWriter writer, SummaryDto value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        foreach (var column in SummaryColumn.All)
        {
            writer.WritePropertyName(column.JsonName);
            var number = value.Row.GetMetricValue(column);
            if (!double.IsFinite(number))
            {
                writer.WriteNullValue();
            }
            else if (column.Unit == "By/s")
            {
                writer.WriteNumberValue(Math.Round(number, 3));
            }
            else
            {
                // The source value is a float. Writing it as a double would add spurious digits to values such as 0.1.
                writer.WriteNumberValue((float)number);
            }
        }

        writer.WriteEndObject();
    }
}

/// <summary>The uptime ratio of a node or check for each time window, from 0 to 1.</summary>
internal readonly struct AvailabilityDto(NodeStatus status)
{
    [JsonPropertyName("1h")] public double? Hour => Json.FiniteOrNull(status.Availability1H);
    [JsonPropertyName("24h")] public double? Day => Json.FiniteOrNull(status.Availability24H);
    [JsonPropertyName("7d")] public double? Week => Json.FiniteOrNull(status.Availability7D);
    [JsonPropertyName("30d")] public double? Month => Json.FiniteOrNull(status.Availability30D);
}

/// <summary>The fraction of each time window that was not observed, from 0 to 1.</summary>
internal readonly struct UnobservedDto(NodeStatus status)
{
    [JsonPropertyName("1h")] public double Hour => status.Unobserved1H;
    [JsonPropertyName("24h")] public double Day => status.Unobserved24H;
    [JsonPropertyName("7d")] public double Week => status.Unobserved7D;
    [JsonPropertyName("30d")] public double Month => status.Unobserved30D;
}

/// <summary>A member of the seed's Akka cluster.</summary>
internal readonly struct MemberDto(ClusterMember member)
{
    public string Address => Json.GetHostAndPort(member.Address);
    public string Status => member.Status;
    public IEnumerable<string> Roles => member.Roles;
    public bool Reachable => !member.Unreachable;
}
