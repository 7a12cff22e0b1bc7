using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Projection;

/// <summary>Computes the status that the dashboard, the web UI, the commands and the HTTP API display.</summary>
internal static class StatusCalculator
{
    public const int MaxProblems = 20;

    /// <summary>The states in ascending order of urgency.</summary>
    private static readonly AvailabilityState[] StatesByUrgency =
    [
        AvailabilityUp, AvailabilityLeft, AvailabilityExpectedOff, AvailabilityJoining, AvailabilityUnknown, AvailabilitySuspect,
        AvailabilityUnreachable, AvailabilityDown,
    ];

    /// <summary>The reasons for which a node needs attention, in ascending order of urgency.</summary>
    private enum Urgency
    {
        None,
        AcknowledgedAlert,
        InfoAlert,
        Unknown,
        WarningAlert,
        Suspect,
        CriticalAlert,
        Unreachable,
        Down,
    }

    /// <param name="maxUrgencyBytes">The size limit of the ranked node IDs. The least urgent nodes are omitted first.</param>
    public static StatusSummary Calculate(StatusInput input, int maxUrgencyBytes = int.MaxValue)
    {
        var retiringIds = FindRetiringNodes(input);
        if (retiringIds.Count > 0)
        {
            input = input with { Nodes = [.. input.Nodes.Where(node => !retiringIds.Contains(node.Id))] };
        }

        var problems = ProblemGrouper.Group(input);
        var checkCounts = input.Checks.CountBy(check => check.State).OrderBy(c => c.Key);
        var status = new StatusSummary
        {
            Problems = { problems.Take(MaxProblems) },
            ProblemCount = problems.Count,
            Urgency = { RankNodes(input, maxUrgencyBytes) },
            Warnings = { input.Warnings },
            Checks = { checkCounts.Select(c => new StateCount { State = c.Key, Count = c.Value }) },
            NodesInMaintenance = input.Nodes.Count(node => node.Status.MaintenanceUntilMs > 0),
        };
        var remainingBytes = maxUrgencyBytes - status.Urgency.Sum(group => group.CalculateSize());
        status.RetiringNodeIds.Add(retiringIds.TakeWhile(id => (remainingBytes -= CodedOutputStream.ComputeStringSize(id) + 1) >= 0));
        Summarize(status, input, problems);
        status.Detail = Join(status.Detail, Count(retiringIds.Count, "node", " retiring"));
        return status;
    }

    /// <summary>Returns the stopped nodes of pools that are still reporting. A pool that stopped entirely may be an outage.</summary>
    private static HashSet<string> FindRetiringNodes(StatusInput input)
    {
        var ids = new HashSet<string>(StringComparer.Ordinal);
        foreach (var pool in input.Nodes.Where(node => node.Status.Ephemeral).GroupBy(node => node.Status.Pool))
        {
            if (pool.Any(node => node.Status.State is AvailabilityUp or AvailabilitySuspect))
            {
                ids.UnionWith(pool.Where(node => node.IsUnavailable || node.Status.State == AvailabilityLeft).Select(node => node.Id));
            }
        }

        return ids;
    }

    private static void Summarize(StatusSummary status, StatusInput input, List<StatusProblem> problems)
    {
        var counts = AlertFormatter.Count(input.Alerts ?? []);
        var outages = Join(DescribeOutages(input, problems));
        var mismatchCount = input.Nodes.Count(node => Release.Differs(node.Identity.AgentVersion, input.SeedVersion));
        var unknownCount = input.Nodes.Count(node => node.Status.State == AvailabilityUnknown);
        var staleCount = input.Nodes.Count(node => node.Status.IsStale);
        var firingCount = AlertFormatter.CountFiring(counts);
        var mutedCount = counts.Acknowledged + counts.Muted + counts.Unknown;
        var incompleteCount = input.Nodes.Count(node => node.Status.HasCollectorErrors);
        var isHealthy = input is { Alerts: not null, IsHistorical: false } && mutedCount + incompleteCount == 0;

        // A muted outage must not hide the alerts that still notify someone.
        var leadsWithOutages = outages.Length > 0 && (firingCount == 0 || problems.Exists(p => p.Kind != ProblemKind.Alert && !p.Muted));
        status.Text = leadsWithOutages ? outages
            : firingCount > 0 ? Join(Count(counts.Critical, "critical alert"), Count(counts.Warning, "warning"), outages)
            : input.Nodes.Count == 0 ? "no nodes reporting yet"
            : unknownCount > 0 ? $"{unknownCount} of {input.Nodes.Count} nodes {(unknownCount == 1 ? "has" : "have")} not reported yet"
            : staleCount > 0 ? $"{staleCount} of {input.Nodes.Count} nodes {(staleCount == 1 ? "has" : "have")} no current data"
            : DescribeAvailability(input, isHealthy);
        status.Detail = Join(
            leadsWithOutages ? Join(counts.Critical > 0 ? $"{counts.Critical} critical" : "", Count(counts.Warning, "warning")) : "",
            Count(counts.Acknowledged, "alert", " acknowledged"),
            Count(counts.Muted, "alert", " muted"),
            Count(counts.Unknown, "alert", " without data"),
            firingCount + mutedCount == 0 ? Count(incompleteCount, "node", " with collector errors") : "",
            Count(status.NodesInMaintenance, "node", " in maintenance"),
            mismatchCount switch { 0 => "", 1 => "1 agent version mismatch", _ => $"{mismatchCount} agent version mismatches" });
        var isInDoubt = input.Nodes.Any(node => node.Status.State == AvailabilitySuspect);
        status.Severity = counts.Critical > 0 || problems.Exists(p => p is { Kind: not ProblemKind.Alert, Severity: Severity.Critical })
            ? Severity.Critical
            : problems.Count + firingCount + unknownCount + staleCount > 0 || isInDoubt ? Severity.Warning
            : Severity.Unspecified;
    }

    private static string[] DescribeOutages(StatusInput input, List<StatusProblem> problems)
    {
        var checks = input.Checks.Where(check => check is { State: AvailabilityDown, IsDevice: false }).ToList();
        return
        [
            DescribeNodes(AvailabilityDown, "down"),
            DescribeNodes(AvailabilityUnreachable, "unreachable"),
            Describe(checks.Count, $"check {checks.FirstOrDefault()?.Name}", "check", "down"),
            DescribeNodes(AvailabilityLeft, "left"),
        ];

        string DescribeNodes(AvailabilityState state, string adjective)
        {
            var matches = problems.FindAll(problem => problem.Kind == ProblemKind.Node && problem.Cause == state.ToName());
            var count = matches.Sum(problem => problem.Count);
            if (state == AvailabilityLeft)
            {
                var (singular, plural) = input.IsHistorical ? ("had", "had") : ("has", "have");
                return count == 1 ? $"{matches[0].Names[0]} {singular} {adjective}" : Count(count, "node", $" {plural} {adjective}");
            }

            return Describe(count, matches.FirstOrDefault()?.Names[0], "node", adjective);
        }

        string Describe(int count, string? name, string noun, string adjective) =>
            count == 1 ? $"{name} {(input.IsHistorical ? "was" : "is")} {adjective}" : Count(count, noun, $" {adjective}");
    }

    private static string DescribeAvailability(StatusInput input, bool isHealthy)
    {
        var total = input.Nodes.Count;
        var upCount = input.Nodes.Count(node => node.Status.State == AvailabilityUp);
        var (singular, plural) = input.IsHistorical ? ("was", "were") : ("is", "are");
        var adjective = isHealthy ? "healthy" : "up";
        return upCount < total ? $"{upCount} of {total} nodes {plural} up"
            : total == 1 ? $"1 node {singular} {adjective}"
            : $"all {total} nodes {plural} {adjective}";
    }

    private static string Count(int count, string noun, string suffix = "") => count == 0 ? "" : Quantity.FormatCount(count, noun) + suffix;

    private static string Join(params string[] clauses) => string.Join(", ", clauses.Where(clause => clause.Length > 0));

    private static List<UrgencyGroup> RankNodes(StatusInput input, int maxBytes)
    {
        var alerts = (input.Alerts ?? []).Where(alert => AlertListState.IsOpen(alert.State)).ToLookup(alert => alert.NodeId);
        var ranks =
            from node in input.Nodes
            where node.Status.State != AvailabilityUp || alerts.Contains(node.Id)
            group node.Id by GetRank(node.Status.State, alerts[node.Id]) into rank
            where rank.Key != default
            orderby rank.Key descending
            select rank;
        var groups = new List<UrgencyGroup>();
        foreach (var rank in ranks)
        {
            var ids = rank.TakeWhile(id => (maxBytes -= CodedOutputStream.ComputeStringSize(id) + 1) >= 0);
            groups.Add(new UrgencyGroup { AlertSeverity = rank.Key.Severity, NodeIds = { ids } });
        }

        return groups;
    }

    private static (Urgency Urgency, Severity Severity, int State) GetRank(AvailabilityState state, IEnumerable<AlertInfo> alerts)
    {
        var severity = alerts.Where(alert => AlertListState.GetCategory(alert) == AlertCategory.Firing)
            .Select(alert => alert.Severity).DefaultIfEmpty().Max();
        var urgency = (state, severity) switch
        {
            (AvailabilityDown, _) => Urgency.Down,
            (AvailabilityUnreachable, _) => Urgency.Unreachable,
            (_, Severity.Critical) => Urgency.CriticalAlert,
            (AvailabilitySuspect, _) => Urgency.Suspect,
            (_, Severity.Warning) => Urgency.WarningAlert,
            (AvailabilityUnknown, _) => Urgency.Unknown,
            (_, Severity.Info) => Urgency.InfoAlert,
            _ => alerts.Any(alert => alert.Acknowledged is not null) ? Urgency.AcknowledgedAlert : Urgency.None,
        };
        return (urgency, severity, Math.Max(0, Array.IndexOf(StatesByUrgency, state)));
    }
}
