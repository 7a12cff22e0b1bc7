using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Dtos;

/// <summary>The status of all nodes, checks and alerts.</summary>
internal readonly struct StatusDto(FleetState fleet, StatusSummary status)
{
    public DateTimeOffset? Time => Json.ToTimestamp(fleet.TimeMs);
    public string Severity => status.Severity == Messages.Severity.Unspecified ? "ok" : status.Severity.ToName();
    public string Summary => status.Text;
    public string Detail => status.Detail;
    public int ProblemCount => status.ProblemCount;
    public IEnumerable<ProblemDto> Problems => status.Problems.Select(problem => new ProblemDto(problem));
    public IEnumerable<NotificationWarningDto> Warnings => status.Warnings.Select(warning => new NotificationWarningDto(warning));

    /// <summary>Gets the names of the nodes that need attention, most urgent first.</summary>
    public IEnumerable<string> UrgentNodes => GetUrgentNodes(fleet);

    private static IEnumerable<string> GetUrgentNodes(FleetState fleet) =>
        fleet.GetRowsByUrgency().TakeWhile(row => fleet.GetUrgency(row).Rank > 0).Select(row => row.Name);
}

internal readonly struct ProblemDto(StatusProblem problem)
{
    public string Kind => problem.Kind switch { ProblemKind.Node => "node", ProblemKind.Check => "check", _ => "alert" };
    public string Severity => problem.Severity.ToName();
    public string Cause => problem.Cause;
    public IEnumerable<string> Names => problem.Names;
    public int Count => problem.Count;
    public DateTimeOffset? Since => Json.ToTimestamp(problem.SinceMs);
    public string Text => problem.Text;
    public string? AcknowledgedBy => Json.NullIfEmpty(problem.AcknowledgedBy);
    public bool Silenced => problem.Muted;
    public string? Alert => Json.NullIfEmpty(problem.AlertId);
}

internal readonly struct NotificationWarningDto(NotificationWarning warning)
{
    public string Kind => warning.Kind switch
    {
        NotificationWarningKind.NoReceivers => "no-receivers",
        NotificationWarningKind.ReceiversPaused => "receivers-paused",
        NotificationWarningKind.RoutePaused => "route-paused",
        NotificationWarningKind.NoRoute => "no-route",
        NotificationWarningKind.Muted => "silenced",
        NotificationWarningKind.EscalationIgnored => "escalation-ignored",
        NotificationWarningKind.OnCallGap => "on-call-gap",
        NotificationWarningKind.RulePaused => "rule-paused",
        _ => "other",
    };

    public string Text => warning.Text;
}
