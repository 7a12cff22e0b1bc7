using System.Text.Json.Serialization;

namespace ClusterMonitor.Client;

/// <summary>One series of history, or a part of it.</summary>
internal readonly struct SeriesDto(HistoryAnswer answer, HistorySeries series)
{
    public string Node => answer.Node;
    public string Metric => series.Selector?.Metric ?? "";
    public SortedList<string, string> Attributes => Json.Map(series.Selector?.Attributes);
    public string Unit => series.Unit;
    public double StepS => answer.StepMs / 1000.0;

    /// <summary>Each has its time in Unix milliseconds, min, mean and max.</summary>
    public IEnumerable<double?[]> Points
    {
        get
        {
            for (var i = 0; i < series.TimeMs.Count; i++)
            {
                yield return [series.TimeMs[i], Json.Number(series.MinOf(i)), Json.Number(series.Avg[i]), Json.Number(series.MaxOf(i))];
            }
        }
    }
}

internal readonly struct TopDto(TopQuery query, TopAnswer answer)
{
    public string Metric => query.Selector.Metric;
    public SortedList<string, string> Attributes => Json.Map(query.Selector.Attributes);
    public string Unit => answer.Unit;
    public DateTimeOffset? From => Json.Time(answer.FromMs);
    public DateTimeOffset? To => Json.Time(answer.ToMs);
    public double StepS => answer.StepMs / 1000.0;
    public string By => TopAggregations.Name(query.By);
    public bool Lowest => query.Lowest;
    public int Nodes => answer.Nodes;
    public int NodesWithout => answer.NodesWithout;
    public int NodesFailed => answer.NodesFailed;
    public IEnumerable<TopEntryDto> Entries => answer.Entries.Select(e => new TopEntryDto(e));
}

internal readonly struct TopEntryDto(TopEntry entry)
{
    public string Node => entry.Node;
    public string Id => entry.NodeId;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SortedList<string, string>? Attributes => entry.Attributes.Count > 0 ? Json.Map(entry.Attributes) : null;

    public double? Mean => Json.Number(entry.Mean);
    public double? Min => Json.Number(entry.Min);
    public double? Max => Json.Number(entry.Max);
    public DateTimeOffset? MaxTime => Json.Time(entry.MaxMs);
    public double? Last => Json.Number(entry.Last);
}

internal readonly struct EventDto(EventLine line)
{
    public DateTimeOffset? Time => Json.Time(line.TimeMs);
    public string Node => line.Name;
    public string? From => line.IsChange ? EventLine.Before(line.From) : null;
    public string To => line.ToWord;
    public string Reason => line.Reason;
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool Service => line.IsService;
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ActionDto? Action => ActionDto.Of(line.Action);
}

internal readonly struct AuditEntryDto(AlertDeed deed)
{
    public DateTimeOffset? Time => Json.Time(deed.Word.TimeMs);
    public string Who => deed.Word.Who;
    public string What => deed.What;
    public string Why => deed.Word.Why;
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ActionDto? Action => ActionDto.Of(deed.Action);
}
