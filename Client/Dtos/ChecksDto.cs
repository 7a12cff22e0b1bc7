using System.Text.Json.Serialization;
using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Dtos;

internal readonly struct ChecksDto(ChecksFrame frame)
{
    public DateTimeOffset? Time => Json.ToTimestamp(frame.TimeMs);
    public string? Problem => Json.NullIfEmpty(frame.Problem);
    public IEnumerable<CheckDto> Services => frame.Checks.Select(s => new CheckDto(s));
}

/// <param name="includeHistory">Whether to include outages and state transitions.</param>
internal readonly struct CheckDto(CheckInfo check, bool includeHistory = false, bool isPaused = false)
{
    public const string PausedState = "paused";

    private readonly NodeStatus _status = (isPaused ? null : check.Status) ?? new NodeStatus();

    public string Name => check.Name;
    public string Kind => check.Kind.ToName();
    public string Target => check.Target;
    public string State => isPaused ? PausedState : _status.State.ToName();
    public DateTimeOffset? Since => Json.ToTimestamp(_status.SinceMs);
    public DateTimeOffset? StateStart => Json.ToTimestamp(_status.GetStartMs());
    public string Reason => _status.Reason;
    public bool HasWarning => check.HasWarning;
    public DateTimeOffset? MaintenanceUntil => Json.ToTimestamp(_status.MaintenanceUntilMs);
    public string? Machine => Json.NullIfEmpty(check.HostNode);
    public double IntervalS => check.IntervalMs / 1000.0;
    public int Quorum => check.Quorum;
    public AvailabilityDto Availability => new(_status);
    public UnobservedDto Unobserved => new(_status);
    public string? Title => Json.NullIfEmpty(check.Title);
    public string? Description => Json.NullIfEmpty(check.Description);
    public string? Group => Json.NullIfEmpty(check.Group);
    public IReadOnlyDictionary<string, string> Labels => check.Labels;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TlsInsecure => check.TlsInsecure;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PushStatusDto? Push => check.Push is { } push ? new PushStatusDto(push) : null;

    /// <summary>Gets the secret URL of a push check. It is set only for a single check, and only for operators.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PushUrl { get; init; }

    /// <summary>Gets the argument for <c>curl --pinnedpubkey</c> if <see cref="PushUrl"/> leads to a self-signed certificate.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PushPublicKeyPin { get; init; }

    public IEnumerable<LocationResultDto> Places => check.Locations.Select(p => new LocationResultDto(p));

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IEnumerable<OutageDto>? Outages => includeHistory ? check.Outages.Select(o => new OutageDto(o)) : null;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IEnumerable<TransitionDto>? Events => includeHistory ? check.Transitions.Select(t => new TransitionDto(t)) : null;
}

internal readonly struct PushStatusDto(PushStatus push)
{
    public DateTimeOffset? Last => Json.ToTimestamp(push.LastMs);
    public DateTimeOffset? Deadline => Json.ToTimestamp(push.DeadlineMs);
    public double? DurationS => push.DurationMs > 0 ? push.DurationMs / 1000.0 : null;
}

internal sealed record PushUrlDto(string PushUrl);

internal readonly struct CheckTimelineDto(CheckTimeline timeline)
{
    public string Name => timeline.Check;
    public IEnumerable<CheckPeriodDto> Periods => timeline.Periods.Select(p => new CheckPeriodDto(p));
    public double? Availability => Json.FiniteOrNull(timeline.Availability);
    public double Unobserved => timeline.Unobserved;
    public double DowntimeS => timeline.DownMs / 1000.0;
    public int OutageCount => timeline.OutageCount;
    public IEnumerable<OutageDto> Outages => timeline.Outages.Select(o => new OutageDto(o));
}

internal readonly struct CheckPeriodDto(CheckPeriod period)
{
    public string State => period.State.ToName();
    public DateTimeOffset? From => Json.ToTimestamp(period.FromMs);
    public DateTimeOffset? To => Json.ToTimestamp(period.ToMs);
    public string Reason => period.Reason;
}

/// <summary>The result of a check from a single location.</summary>
internal readonly struct LocationResultDto(LocationStatus location)
{
    private readonly CheckResult? _lastResult = location.Last;

    public string Node => location.Node;
    public string Says => location.Result.ToName();
    public DateTimeOffset? Since => Json.ToTimestamp(location.SinceMs);
    public DateTimeOffset? Time => Json.ToTimestamp(_lastResult?.TimeMs ?? 0);
    public string? Reason => _lastResult?.Reason;
    public int? Status => _lastResult is { Status: > 0 and var status } ? status : null;
    public DateTimeOffset? CertificateUntil => Json.ToTimestamp(_lastResult?.CertificateUntilMs ?? 0);
    public string? Warning => _lastResult?.Warning?.Text;
    public int RecentProbes => location.RecentProbes;
    public int RecentFailures => location.RecentFailures;
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Coverage => _lastResult is { Coverage: { Length: > 0 } coverage } ? coverage : null;
    public PhasesDto Ms => new(_lastResult?.Phases ?? new CheckPhases());
}

/// <summary>The duration of each probe phase, in milliseconds.</summary>
internal readonly struct PhasesDto(CheckPhases phases)
{
    public double? Dns => Json.ToMilliseconds(phases.DnsUs);
    public double? Connect => Json.ToMilliseconds(phases.ConnectUs);
    public double? Tls => Json.ToMilliseconds(phases.TlsUs);
    public double? FirstByte => Json.ToMilliseconds(phases.FirstByteUs);
    public double? All => Json.ToMilliseconds(phases.TotalUs);
}

internal readonly struct TransitionDto(StateChanged change)
{
    public DateTimeOffset? Time => Json.ToTimestamp(change.TimeMs);
    public string From => EventLine.FormatPreviousState(change.From);
    public string To => change.To.ToName();
    public string Reason => change.Reason;
    public string? Evidence => change.Evidence?.Detail;
    public IEnumerable<CorrectionDto> Corrections => change.Corrections.Select(c => new CorrectionDto(c, c.NodeId, isCheck: true));
}

/// <summary>The round-trip time between two agents, or between an agent and the seed.</summary>
internal readonly struct LatencyDto(MeshPair pair)
{
    public string From => pair.From;
    public string To => pair.To;
    public string By => pair.IsSeed ? "link" : "ping";
    public double? Ms => Json.ToMilliseconds(pair.RoundTripUs);
    public DateTimeOffset? Since => Json.ToTimestamp(pair.SinceMs);
    public double? BeforeMs => Json.ToMilliseconds(pair.BeforeUs);
    public string? Reason => Json.NullIfEmpty(pair.Reason);
}
