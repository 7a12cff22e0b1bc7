namespace ClusterMonitor.Client;

/// <summary>Alerts of now and of the last hour, with what else an operator must know.</summary>
internal readonly struct AlertsDto(AlertsFrame frame)
{
    public DateTimeOffset? Time => Json.Time(frame.TimeMs);
    public int Firing => frame.Counts is { } counts ? AlertFormatter.Firing(counts) : 0;
    public IEnumerable<AlertDto> Alerts => frame.Alerts.Select(a => new AlertDto(a));
    public IEnumerable<SilenceDto> Silences => frame.Silences.Select(s => new SilenceDto(s));
    public IEnumerable<string> Troubles => AlertFormatter.Troubles(frame.Troubles, frame.RulesProblem);
}

internal readonly struct AlertDto(AlertInfo alert)
{
    public string Id => alert.Id;
    public string State => alert.State.Word();
    public string Severity => alert.Severity.Word();
    public string Rule => alert.Rule;
    public string Node => alert.Node;
    public string NodeId => alert.NodeId;

    /// <summary>The node that the service runs on.</summary>
    public string? MachineId => Json.Known(alert.MachineId);

    public string Text => alert.Text;
    public string Metric => alert.Metric;
    public double? Value => Json.Number(alert.Value);
    public string Unit => alert.Unit;
    public DateTimeOffset? Since => Json.Time(alert.SinceMs);
    public DateTimeOffset? Fired => Json.Time(alert.FiredMs);
    public DateTimeOffset? Resolved => Json.Time(alert.ResolvedMs);
    public string Ended => alert.Ended;
    public OperatorNoteDto? Acknowledged => alert.Acknowledged is { } word ? new OperatorNoteDto(word) : null;
    public DateTimeOffset? SilencedUntil => Json.Time(alert.SilencedUntilMs);
    public string Silence => alert.SilenceId;
    public bool Maintenance => alert.Held;
    public string Cause => alert.Cause;
    public string Incident => alert.Incident;
    public bool Flapping => alert.Flapping;
    public IEnumerable<string> Told => alert.Told;
    public SortedList<string, string> Attributes => Json.Map(alert.Attributes);
    public SortedList<string, string> Labels => Json.Map(alert.Labels);
    public IEnumerable<ActionDto> Actions => alert.Actions.Select(a => new ActionDto(a));
}

internal readonly struct OperatorNoteDto(AlertWord word)
{
    public string Who => word.Who;
    public DateTimeOffset? Time => Json.Time(word.TimeMs);
    public string Why => word.Why;
}

internal readonly struct SilenceDto(SilenceInfo silence)
{
    public string Id => silence.Id;
    public string Rule => silence.Rule;
    public string Node => silence.Node;
    public string Alert => silence.AlertId;
    public SortedList<string, string> Labels => Json.Map(silence.Labels);
    public DateTimeOffset? Until => Json.Time(silence.UntilMs);
    public string? Who => silence.Set?.Who;
    public string? Why => silence.Set?.Why;
}
