using System.Text.Json.Serialization;

namespace ClusterMonitor.Client.Dtos;

internal sealed record CurrentUserDto(
    string Name, string Role, DateTimeOffset Until, bool PublicPage, IReadOnlyList<string> Permissions, ScopeDto? Scope);

/// <summary>An incident or maintenance announcement on the status page.</summary>
internal sealed record IncidentDto(
    int Id,
    string Title,
    string Kind,
    string State,
    IEnumerable<string> Services,
    DateTimeOffset From,
    DateTimeOffset? To,
    IEnumerable<IncidentUpdateDto> Updates)
{
    /// <summary>Gets the status pages that show the incident, or null if all of them do.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Pages { get; init; }

    public static IncidentDto Create(StatusIncident incident, DateTimeOffset now)
    {
        var start = DateTimeOffset.FromUnixTimeMilliseconds(incident.FromMs);
        DateTimeOffset? plannedEnd = incident.HasUntilMs ? DateTimeOffset.FromUnixTimeMilliseconds(incident.UntilMs) : null;
        var isCanceled = incident.HasEndedMs && incident.EndedMs < incident.FromMs;
        var end = incident.HasEndedMs && !isCanceled ? DateTimeOffset.FromUnixTimeMilliseconds(incident.EndedMs) : plannedEnd;
        return new IncidentDto(
            incident.Id,
            incident.Title,
            incident.HasUntilMs ? "maintenance" : "incident",
            IncidentTimes.GetPhase(start, end, now) switch
            {
                _ when isCanceled => "canceled",
                IncidentPhase.Scheduled => "announced",
                IncidentPhase.Open => "open",
                _ => "over",
            },
            incident.Components,
            start,
            end,
            incident.Updates.Select(u => new IncidentUpdateDto(DateTimeOffset.FromUnixTimeMilliseconds(u.TimeMs), u.Text)))
        {
            Pages = incident.IsLimitedToPages ? incident.Pages : null,
        };
    }
}

internal sealed record IncidentUpdateDto(DateTimeOffset Time, string Text);

internal sealed record StatusPageDto(
    string Title, DateTimeOffset Time, string Answer, IEnumerable<StatusPageGroupDto> Groups, IEnumerable<IncidentDto> Incidents);

internal sealed record StatusPageGroupDto(string Name, IEnumerable<StatusPageComponentDto> Services);

internal sealed record StatusPageComponentDto(
    string Name,
    string State,
    [property: JsonPropertyName("availability_90d")] double? Availability,
    [property: JsonPropertyName("unobserved_90d")] double Unobserved,
    IEnumerable<StatusPageOutageDto> Outages);

internal sealed record StatusPageOutageDto(string State, DateTimeOffset? From, DateTimeOffset? To);

/// <param name="Warnings">Configuration warnings, such as a reference to a missing check. Not shown on the public page.</param>
internal sealed record StatusPageSummaryDto(string Name, string State, string Summary, IEnumerable<string> Warnings);

/// <param name="Warning">The reason the selector has no matches, or null if there is a match.</param>
internal sealed record ComponentPreviewDto(string State, string? Warning);

internal sealed record CommandResultDto(string Done);

/// <param name="Field">The path of the invalid value in the request body, if the error refers to one.</param>
/// <param name="Detail">The error without its subject, for display after a field label.</param>
internal sealed record ErrorDto(
    string Error,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Field = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Detail = null);

internal sealed record EmptyRequest;

internal sealed record ReasonRequest(string? Why);

/// <param name="For">A duration such as <c>2h</c>.</param>
internal sealed record DurationRequest(string? For, string? Why);

internal sealed record MuteRequest(string? Rule, string? Node, Dictionary<string, string?>? Labels, string? For, string? Why);

/// <summary>A request to report a job run.</summary>
/// <param name="Node">The node name, or null for the seed's own node.</param>
/// <param name="Started">True to report that the job started; otherwise, the job is reported as finished.</param>
/// <param name="Duration">The run time, or null to calculate it from the reported start time.</param>
internal sealed record JobRequest(string? Node, bool? Started, int? ExitCode, string? Duration, string? Output);

/// <param name="Names">A pattern for the names that are allowed to join, or null to allow any name.</param>
/// <param name="Kubernetes">The name of a Kubernetes cluster. Implies a fleet token for the nodes of that cluster.</param>
/// <param name="Pool">The name of the pool that the nodes belong to. Implies an ephemeral token.</param>
internal sealed record JoinTokenRequest(
    string? Role, string? For, string? Names, bool? Fleet, bool? Ephemeral, string? Kubernetes, string? Pool);

/// <param name="Command">The command to run on the joining host. It contains the secret.</param>
/// <param name="Loopback">Set only if the seed listens only on loopback and is therefore unreachable from other hosts.</param>
/// <param name="Kubernetes">Set only if the request names a Kubernetes cluster.</param>
/// <param name="InstallCommand">Installs the agent on a Linux host and joins. Null for other roles and for a local-only seed.</param>
/// <param name="ShellCommand">The <c>clustermonitor</c> form of the join command, quoted for a shell.</param>
internal sealed record JoinTokenDto(
    string Command,
    IEnumerable<string> Warnings,
    LoopbackJoinDto? Loopback,
    KubernetesSetupDto? Kubernetes,
    string? InstallCommand,
    string ShellCommand);

/// <param name="Prerequisite">The step to complete before running the commands.</param>
/// <param name="Commands">The commands that install the agents. They contain the token secret.</param>
internal sealed record KubernetesSetupDto(string Prerequisite, IEnumerable<string> Commands);

/// <param name="Command">The join command to run on the seed host. Contains the token secret.</param>
/// <param name="Warning">The warning about the loopback address. Also included in the response's list of warnings.</param>
internal sealed record LoopbackJoinDto(string Command, string Warning);

internal sealed record TextRequest(string? Text);

/// <summary>A request to create a recurring maintenance window.</summary>
/// <param name="Nodes">Node name patterns, such as <c>web-*</c>.</param>
/// <param name="Every">The days on which the window recurs, such as <c>first sunday</c>.</param>
/// <param name="At">The start time, such as <c>02:00</c>.</param>
/// <param name="Zone">The time zone. Defaults to the seed's time zone.</param>
internal sealed record MaintenanceRequest(
    string? Name,
    string? Nodes,
    string? Every,
    string? At,
    string? For,
    string? Zone,
    string? Why,
    string? Public,
    IReadOnlyList<string?>? Pages);

/// <param name="From">The start of the current or next window, or null if there is none.</param>
internal sealed record MaintenanceDto(
    string Name, string Nodes, string When, string Why, string Public, DateTimeOffset? From, DateTimeOffset? To)
{
    public MaintenanceDto(PlannedMaintenance maintenance)
        : this(maintenance.Name, maintenance.Nodes, maintenance.When, maintenance.Reason, maintenance.Announcement, Json.ToTimestamp(
            maintenance.FromMs), Json.ToTimestamp(maintenance.ToMs))
    {
    }
}

/// <summary>
/// A request to create an incident. If <c>from</c> and <c>for</c> are set, a maintenance announcement is created instead.
/// </summary>
internal sealed record IncidentRequest(
    string? Title,
    string? Text,
    IReadOnlyList<string?>? Services,
    IReadOnlyList<string?>? Pages,
    IReadOnlyList<PageComponentRequest?>? Components,
    string? Alert,
    string? From,
    string? For);

/// <summary>A component of one status page.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record PageComponentRequest(string? Page, string? Name);
