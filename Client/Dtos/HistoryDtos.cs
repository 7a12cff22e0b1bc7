using System.Text.Json.Serialization;
using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Dtos;

/// <summary>A historical time series, or one part of a streamed series.</summary>
internal readonly struct SeriesDto(HistoryResponse response, HistorySeries series)
{
    public string Node => response.Node;
    public string Metric => series.Selector?.Metric ?? "";
    public SortedList<string, string> Attributes => Json.ToSortedMap(series.Selector?.Attributes);
    public string Unit => series.Unit;
    public double StepS => response.StepMs / 1000.0;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IEnumerable<string>? Warnings => response.Warnings.Count > 0 ? response.Warnings : null;

    public SeriesPointsDto Points => new(series);
}

internal readonly struct TopDto(TopQuery query, TopResponse response)
{
    public string Metric => query.Selector.Metric;
    public SortedList<string, string> Attributes => Json.ToSortedMap(query.Selector.Attributes);
    public string Unit => response.Unit;
    public DateTimeOffset? From => Json.ToTimestamp(response.FromMs);
    public DateTimeOffset? To => Json.ToTimestamp(response.ToMs);
    public double StepS => response.StepMs / 1000.0;
    public string By => TopAggregations.GetName(query.By);
    public bool Lowest => query.Lowest;
    public int Nodes => response.Nodes;
    public int NodesWithout => response.NodesWithout;
    public int NodesFailed => response.NodesFailed;
    public IEnumerable<TopEntryDto> Entries => response.Entries.Select(e => new TopEntryDto(e));
}

internal readonly struct TopEntryDto(TopEntry entry)
{
    public string Node => entry.Node;
    public string Id => entry.NodeId;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SortedList<string, string>? Attributes => entry.Attributes.Count > 0 ? Json.ToSortedMap(entry.Attributes) : null;

    public double? Mean => Json.FiniteOrNull(entry.Mean);
    public double? Min => Json.FiniteOrNull(entry.Min);
    public double? Max => Json.FiniteOrNull(entry.Max);
    public DateTimeOffset? MaxTime => Json.ToTimestamp(entry.MaxMs);
    public double? Last => Json.FiniteOrNull(entry.Last);
}

internal readonly struct EventDto(EventLine line)
{
    public DateTimeOffset? Time => Json.ToTimestamp(line.TimeMs);
    public string Node => line.IsCommand ? "" : line.Name;
    public string? From => line.IsStateChange ? EventLine.FormatPreviousState(line.From) : null;
    public string To => line.ToStateName;
    public string Reason => line.Reason;
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? User => line.IsCommand ? line.Name : null;
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool Service => line.IsCheck;
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ActionDto? Action => ActionDto.From(line.Action);
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public DateTimeOffset? ScaledIn => Json.ToTimestamp(line.ScaledInMs);

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CorrectionDto? Correction => line.Correction is { } correction ? new CorrectionDto(correction, line.Name, line.IsCheck) : null;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NodeEventDto? Event => line.NodeEvent is { } item ? new NodeEventDto(item) : null;
}

/// <summary>A correction that overrides the recorded state for a period.</summary>
internal readonly struct CorrectionDto(AvailabilityCorrection correction, string name, bool isCheck)
{
    /// <summary>Gets the time at which the correction was made.</summary>
    public DateTimeOffset? Time => Json.ToTimestamp(correction.TimeMs);
    public string Node => name;
    public bool Service => isCheck;
    public DateTimeOffset? From => Json.ToTimestamp(correction.FromMs);

    /// <summary>Gets the end of the period, or null if it lasts until the next state change.</summary>
    public DateTimeOffset? To => correction.ToMs == long.MaxValue ? null : Json.ToTimestamp(correction.ToMs);
    public string State => correction.State.ToName();
    public string Reason => correction.Reason;
}

internal readonly struct AuditEntryDto(AuditEntry entry)
{
    public string Id => entry.Id;
    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(entry.TimeMs);
    public string User => entry.User;
    public string Credential => entry.Credential;
    public string? Remark => Json.NullIfEmpty(entry.Remark);
    public string Action => entry.Action;
    public string Target => entry.Target;
    public string Detail => entry.Detail;
    public string? Node => Json.NullIfEmpty(entry.Node);
    public string? Check => Json.NullIfEmpty(entry.Check);
    public string Outcome => entry.Outcome.ToString().ToLowerInvariant();
    public string? Error => Json.NullIfEmpty(entry.Error);
}

internal readonly struct OperatorEventDto(OperatorEvent entry)
{
    public DateTimeOffset? Time => Json.ToTimestamp(entry.Attribution.TimeMs);
    public string Who => entry.Attribution.User;
    public string What => entry.Description;
    public string Why => entry.Attribution.Reason;
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ActionDto? Action => ActionDto.From(entry.Action);
}
