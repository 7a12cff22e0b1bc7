using System.Text.RegularExpressions;
using ClusterMonitor.Seed.ControlPlane.Audit;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Projection;

/// <summary>Groups failing nodes, checks and alerts by cause, so that each outage is reported once.</summary>
internal static partial class ProblemGrouper
{
    private const int MaxNames = 5;
    private const int MaxAlertIds = 200;

    /// <summary>Returns all problems, most urgent first.</summary>
    public static List<StatusProblem> Group(StatusInput input)
    {
        var nodes = input.Nodes.ToDictionary(node => node.Id, StringComparer.Ordinal);
        var alerts = (input.Alerts ?? []).Where(alert => AlertListState.IsOpen(alert.State) && alert.Cause.Length == 0).ToList();
        var alertsByTarget = alerts.Where(alert => alert.State == AlertState.Firing).ToLookup(AlertTargets.GetCheckOrNodeId);
        var failures = new List<Failure>();
        foreach (var node in input.Nodes.Where(
            node => !node.Status.Ephemeral && (node.IsUnavailable || node.Status.State == AvailabilityLeft)))
        {
            var status = node.Status;
            var alert = FindOutageAlert(alertsByTarget[("", node.Id)], status.SinceMs);
            if (node.IsUnavailable || (alert is not null && !IsMuted(alert)))
            {
                var severity = node.IsUnavailable ? Severity.Critical : alert!.Severity;
                var cause = new Cause(ProblemKind.Node, severity, status.State.ToName(), Reason: "");
                var sinceMs = node.IsUnavailable ? GetOutageStart(status.GetStartMs(), alert) : status.SinceMs;
                failures.Add(new Failure(cause, node.Identity.Name, sinceMs, status.Reason, node.Id, alert));
            }
        }

        // A failing node explains the outages of the checks that it hosts.
        var hostedCheckCounts = failures.ToDictionary(failure => failure.NodeId, _ => 0, StringComparer.Ordinal);
        var reportedAlerts = failures.Select(failure => failure.Alert?.Id).ToHashSet();
        foreach (var check in input.Checks.Where(check => check is { State: AvailabilityDown, IsDevice: false }))
        {
            var alert = FindOutageAlert(alertsByTarget[(check.Name, "")], check.SinceMs);
            reportedAlerts.Add(alert?.Id);
            if (hostedCheckCounts.TryGetValue(check.HostNodeId, out var count))
            {
                hostedCheckCounts[check.HostNodeId] = count + 1;
                continue;
            }

            var cause = new Cause(ProblemKind.Check, Severity.Critical, check.State.ToName(), LocationsRegex().Replace(check.Reason, ""));
            var sinceMs = GetOutageStart(check.SinceMs, alert);
            failures.Add(new Failure(cause, check.Name, sinceMs, check.Reason, check.HostNodeId, alert)
            {
                Title = check.Title,
                Target = check.Target,
            });
        }

        failures.AddRange(
            from alert in alerts
            let nodeId = ChangesQueries.GetNodeId(alert)
            where alert.Severity >= Severity.Warning && !IsMuted(alert) && !reportedAlerts.Contains(alert.Id)
                && !(nodes.TryGetValue(nodeId, out var node) && node.IsUnavailable)
                && (alert.State == AlertState.Firing || IsDataExpected(alert, nodes))
            let cause = new Cause(ProblemKind.Alert, alert.Severity, alert.Rule, Reason: "", LacksData: alert.State == AlertState.Unknown)
            select new Failure(cause, KubernetesObjects.GetName(alert) ?? alert.Node, alert.SinceMs, alert.Text, nodeId, alert));
        return
        [
            .. failures.GroupBy(failure => (failure.Cause, failure.Category))
                .Select(group => (Problem: CreateProblem([.. group], nodes, hostedCheckCounts), group.Key.Cause.LacksData))
                .OrderBy(item => item.Problem.Muted || item.Problem.AcknowledgedBy.Length > 0)
                .ThenByDescending(item => item.Problem.Severity)
                .ThenBy(item => item.LacksData)
                .ThenBy(item => item.Problem.Kind)
                .ThenByDescending(item => item.Problem.SinceMs)
                .ThenBy(item => item.Problem.Names[0], NaturalOrder.Comparer)
                .ThenBy(item => item.Problem.Cause, StringComparer.Ordinal)
                .Select(item => item.Problem),
        ];
    }

    /// <summary>An alert without data remains a problem, unless the data is missing because its node is not running.</summary>
    private static bool IsDataExpected(AlertInfo alert, Dictionary<string, StatusInputNode> nodes) =>
        AlertTargets.GetNames(alert).Node.Length == 0
        || (nodes.TryGetValue(alert.NodeId, out var node) && node.Status.State is AvailabilityUp or AvailabilitySuspect);

    private static bool IsMuted(AlertInfo alert) => alert.MutedUntilMs > 0 || alert.Held;

    /// <summary>
    /// Returns the alert that reports an outage. A critical alert may predate the current state, which changes from unreachable to down.
    /// </summary>
    private static AlertInfo? FindOutageAlert(IEnumerable<AlertInfo> alerts, long sinceMs) => alerts
        .Where(alert => AlertListState.IsAboutState(alert) && (alert.Severity == Severity.Critical || alert.FiredMs >= sinceMs))
        .MaxBy(alert => (alert.Severity, alert.FiredMs));

    /// <summary>A long monitoring gap resets the state, but not the alert. A flapping alert also stays open between outages.</summary>
    private static long GetOutageStart(long sinceMs, AlertInfo? alert) =>
        alert is { Flapping: false } ? Math.Min(sinceMs, alert.FiredMs) : sinceMs;

    private static StatusProblem CreateProblem(
        List<Failure> failures, Dictionary<string, StatusInputNode> nodes, Dictionary<string, int> hostedCheckCounts)
    {
        // The node of a Kubernetes alert is the reader, which identifies the cluster but is not the subject of the problem.
        var isKubernetes = KubernetesObjects.IsMetric(failures[0].Alert?.Metric);
        var targets = failures
            .OrderBy(failure => failure.SinceMs)
            .DistinctBy(failure => (failure.Name, Cluster: isKubernetes ? failure.NodeId : ""))
            .ToList();
        var named = targets.OrderBy(failure => failure.Name, NaturalOrder.Comparer).Take(MaxNames).ToList();
        var first = named[0];
        var text = ReasonFormatter.FormatCurrent(first.Text);
        if (first.Cause.Kind == ProblemKind.Node)
        {
            var checkCount = failures.Sum(failure => hostedCheckCounts[failure.NodeId]);
            string[] parts =
            [
                targets.Count > 1 ? FindCommonLabel(targets.ConvertAll(failure => nodes[failure.NodeId]), nodes.Values) : "",
                text,
                checkCount > 0 ? $"{Quantity.FormatCount(checkCount, "check")} down" : "",
            ];
            text = string.Join("; ", parts.Where(part => part.Length > 0));
        }
        else if (first.Cause.Kind == ProblemKind.Check && targets.Exists(failure => failure.Text != first.Text))
        {
            text = first.Cause.Reason; // The checks fail from different locations.
        }
        else if (KubernetesObjects.GetSummary(first.Alert) is { } summary)
        {
            text = targets.Count == 1 ? summary : $"{first.Name} {summary}";
        }
        else if (targets.Count == 1)
        {
            string[] prefixes = [$"{first.Name}: ", $"{first.Name} is "];
            if (Array.Find(prefixes, candidate => text.StartsWith(candidate, StringComparison.Ordinal)) is { } prefix)
            {
                text = text[prefix.Length..];
            }

            // Omit a title that only repeats the name, to leave room for the reason.
            if (first.Title.Length > 0 && !first.Title.Replace(' ', '-').Equals(first.Name, StringComparison.OrdinalIgnoreCase))
            {
                text = $"{first.Title}: {text}";
            }

            if (first.Target.Contains("://", StringComparison.Ordinal))
            {
                text += $" ({FreeTextTruncator.Truncate(first.Target)})";
            }

            text += failures.Count > 1 ? $" (+{failures.Count - 1} more)" : "";
        }

        var alerts = failures.Select(failure => failure.Alert).OfType<AlertInfo>().DistinctBy(alert => alert.Id).ToList();
        var listed = alerts.Take(MaxAlertIds).ToList();
        return new StatusProblem
        {
            Kind = first.Cause.Kind,
            Severity = first.Cause.Severity,
            Cause = first.Cause.Name,
            Names = { named.Select(failure => failure.Name) },
            Count = targets.Count,
            SinceMs = targets[0].SinceMs,
            Text = first.Cause.LacksData ? $"{AlertFormatter.NoData}: {text}" : text,
            AcknowledgedBy = first.Alert?.Acknowledged?.User ?? "",
            Muted = first.Category == AlertCategory.Muted,
            AlertId = first.Alert?.Id ?? "",
            AlertIds = { listed.Select(alert => alert.Id) },
            OmittedAlertCount = alerts.Count - listed.Count,
            GroupIdsByAlert = { listed.Where(alert => alert.GroupId.Length > 0).ToDictionary(alert => alert.Id, alert => alert.GroupId) },
            NodeId = !isKubernetes && nodes.ContainsKey(first.NodeId) ? first.NodeId : "",
        };
    }

    /// <summary>Describes the most specific label that all affected nodes have and that some other node lacks.</summary>
    private static string FindCommonLabel(List<StatusInputNode> affected, IReadOnlyCollection<StatusInputNode> all)
    {
        var labels =
            from label in affected[0].Identity.Labels
            where affected.TrueForAll(node => HasLabel(node, label))
            let count = all.Count(node => HasLabel(node, label))
            where count < all.Count
            orderby count
            select $"all in {label.Key} {label.Value}";
        return labels.FirstOrDefault("");

        static bool HasLabel(StatusInputNode node, KeyValuePair<string, string> label) =>
            node.Identity.Labels.TryGetValue(label.Key, out var value) && value == label.Value;
    }

    [GeneratedRegex(@" \(from [^)]*\)")]
    private static partial Regex LocationsRegex();

    /// <param name="Name">The state or the rule.</param>
    /// <param name="Reason">The failure reason of a check, without its locations.</param>
    private readonly record struct Cause(ProblemKind Kind, Severity Severity, string Name, string Reason, bool LacksData = false);

    private sealed record Failure(Cause Cause, string Name, long SinceMs, string Text, string NodeId, AlertInfo? Alert)
    {
        public string Title { get; init; } = "";
        public string Target { get; init; } = "";

        public AlertCategory Category => Alert is null ? AlertCategory.Firing : AlertListState.GetCategory(Alert);
    }
}
