using System.Text.Json.Serialization;

namespace ClusterMonitor.Client;

internal readonly struct ServicesDto(ChecksFrame frame)
{
    public DateTimeOffset? Time => Json.Time(frame.TimeMs);
    public string? Problem => Json.Known(frame.Problem);
    public IEnumerable<ServiceDto> Services => frame.Services.Select(s => new ServiceDto(s));
}

/// <param name="withPast">Also its outages and changes of state.</param>
internal readonly struct ServiceDto(ServiceInfo service, bool withPast = false)
{
    private readonly NodeStanding _standing = service.Standing ?? new NodeStanding();

    public string Name => service.Name;
    public string Kind => service.Kind.Word();
    public string Target => service.Target;
    public string State => _standing.State.Word();
    public DateTimeOffset? Since => Json.Time(_standing.SinceMs);
    public string Reason => _standing.Reason;
    public DateTimeOffset? MaintenanceUntil => Json.Time(_standing.MaintenanceUntilMs);
    public string? Machine => Json.Known(service.Machine);
    public AvailabilityDto Availability => new(_standing);
    public IEnumerable<LocationResultDto> Places => service.Places.Select(p => new LocationResultDto(p));

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IEnumerable<OutageDto>? Outages => withPast ? service.Outages.Select(o => new OutageDto(o)) : null;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IEnumerable<TransitionDto>? Events => withPast ? service.Transitions.Select(t => new TransitionDto(t)) : null;
}

/// <summary>The result of one of the places that check a service.</summary>
internal readonly struct LocationResultDto(PlaceSeen place)
{
    private readonly CheckResult? _last = place.Last;

    public string Node => place.Node;
    public string Says => place.Says.Word();
    public DateTimeOffset? Since => Json.Time(place.SinceMs);
    public DateTimeOffset? Time => Json.Time(_last?.TimeMs ?? 0);
    public string? Reason => _last?.Reason;
    public int? Status => _last is { Status: > 0 and var status } ? status : null;
    public DateTimeOffset? CertificateUntil => Json.Time(_last?.CertificateUntilMs ?? 0);
    public PhasesDto Ms => new(_last?.Phases ?? new CheckPhases());
}

/// <summary>Milliseconds.</summary>
internal readonly struct PhasesDto(CheckPhases phases)
{
    public double? Dns => Json.Milliseconds(phases.DnsUs);
    public double? Connect => Json.Milliseconds(phases.ConnectUs);
    public double? Tls => Json.Milliseconds(phases.TlsUs);
    public double? FirstByte => Json.Milliseconds(phases.FirstByteUs);
    public double? All => Json.Milliseconds(phases.AllUs);
}

internal readonly struct TransitionDto(StateChanged change)
{
    public DateTimeOffset? Time => Json.Time(change.TimeMs);
    public string From => EventLine.Before(change.From);
    public string To => change.To.Word();
    public string Reason => change.Reason;
    public string? Evidence => change.Evidence?.Detail;
}

/// <summary>The distance between two agents, or of one to the seed.</summary>
internal readonly struct DistanceDto(MeshPair pair)
{
    public string From => pair.From;
    public string To => pair.To;
    public string By => pair.IsSeed ? "link" : "ping";
    public double? Ms => Json.Milliseconds(pair.RoundTripUs);
    public DateTimeOffset? Since => Json.Time(pair.SinceMs);
    public double? BeforeMs => Json.Milliseconds(pair.BeforeUs);
    public string? Reason => Json.Known(pair.Reason);
}
