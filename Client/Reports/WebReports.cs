using System.Text.Json.Serialization;

namespace ClusterMonitor.Client;

internal sealed record CurrentUserDto(string Name, string Role, DateTimeOffset Until, bool PublicPage);

/// <summary>An incident or a maintenance on the page for the public.</summary>
internal sealed record IncidentDto(
    int Id,
    string Title,
    string Kind,
    string State,
    IEnumerable<string> Services,
    DateTimeOffset From,
    DateTimeOffset? To,
    IEnumerable<IncidentUpdateDto> Updates);

internal sealed record IncidentUpdateDto(DateTimeOffset Time, string Text);

internal sealed record PublicDto(
    string Title, DateTimeOffset Time, string Answer, IEnumerable<PublicGroupDto> Groups, IEnumerable<IncidentDto> Incidents);

internal sealed record PublicGroupDto(string Name, IEnumerable<PublicServiceDto> Services);

internal sealed record PublicServiceDto(
    string Name,
    string State,
    [property: JsonPropertyName("availability_90d")] double? Availability,
    IEnumerable<PublicOutageDto> Outages);

internal sealed record PublicOutageDto(string State, DateTimeOffset? From, DateTimeOffset? To);

internal sealed record CommandResultDto(string Done);

internal sealed record ErrorDto(string Error);

internal sealed record EmptyRequest;

internal sealed record ReasonRequest(string? Why);

/// <param name="For">A length of time: <c>2h</c>.</param>
internal sealed record DurationRequest(string? For, string? Why);

/// <summary>A run of a job.</summary>
/// <param name="Node">Null: the seed's own machine.</param>
/// <param name="Started">True: it runs now; else it has ended.</param>
/// <param name="Duration">Null: since its start was reported.</param>
internal sealed record JobRequest(string? Node, bool? Started, int? ExitCode, string? Duration, string? Output);

internal sealed record TextRequest(string? Text);

/// <summary>Maintenance that comes back.</summary>
/// <param name="Nodes">Patterns of names, such as <c>web-*</c>.</param>
/// <param name="Every">Days, such as <c>first sunday</c>.</param>
/// <param name="At">Its start on them: <c>02:00</c>.</param>
/// <param name="Zone">Absent: the seed's.</param>
internal sealed record MaintenanceRequest(
    string? Name, string? Nodes, string? Every, string? At, string? For, string? Zone, string? Why, string? Public);

/// <param name="From">Of the current or the next one; null: there is none.</param>
internal sealed record MaintenanceDto(
    string Name, string Nodes, string When, string Why, string Public, DateTimeOffset? From, DateTimeOffset? To)
{
    public MaintenanceDto(PlannedMaintenance plan)
        : this(plan.Name, plan.Nodes, plan.When, plan.Why, plan.Announcement, Json.Time(plan.FromMs), Json.Time(plan.ToMs))
    {
    }
}

/// <summary>A new incident. With <c>from</c> and <c>for</c> it is a maintenance.</summary>
internal sealed record IncidentRequest(
    string? Title, string? Text, IReadOnlyList<string?>? Services, string? Alert, string? From, string? For);
