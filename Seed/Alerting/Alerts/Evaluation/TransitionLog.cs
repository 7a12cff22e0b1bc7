using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Fleet.Changes;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Collects the transitions of all conditions, and advances the conditions that are waiting for a deadline.</summary>
/// <param name="nodes">A live view of all nodes and checks, by ID.</param>
internal sealed class TransitionLog(IReadOnlyDictionary<string, NodeEvaluationState> nodes, RuleHealth health)
{
    private readonly Dictionary<AlertKey, (NodeEvaluationState Node, RuleInstance? Instance, ConditionState State)> _scheduled = [];
    private List<ConditionResult> _results = [];

    public IEnumerable<ConditionResult> PendingResults => _scheduled.Values
        .Where(w => w.State.Phase == ConditionPhase.Pending)
        .Select(w => CreateResult(w.Node, w.Instance, w.State, ConditionTransition.BecamePending, ""));

    public RestoredTimers RestoredTimers { get; } = new();

    /// <param name="metric">Empty for a rule without a metric, such as a query rule.</param>
    public static string DescribeEndedSeries(string metric, IEnumerable<KeyValuePair<string, string>> attributes)
    {
        // A restarted Kubernetes reader has no series for an object that recovered in the meantime.
        var failure = metric switch
        {
            "kubernetes.workload.unavailable" => "unavailable",
            "kubernetes.workload.rollout_stuck" => "stuck",
            "kubernetes.workload.pods_pending" => "pending",
            "kubernetes.workload.stalled" => "stalled",
            "kubernetes.node.degraded" => "degraded",
            "kubernetes.job.failed" => "failed",
            "kubernetes.node.not_ready" => "not ready",
            _ => null,
        };
        if (failure is not null)
        {
            var values = attributes.DistinctBy(attribute => attribute.Key).ToDictionary();
            if (KubernetesObjects.GetObjectName(values) is { } name)
            {
                var kind = values.ContainsKey("kubernetes_node") ? "Kubernetes node" : values.GetValueOrDefault("kind", "workload");
                return $"{kind} {name} is no longer reported as {failure}";
            }
        }

        if (metric == "application.up" && attributes.FirstOrDefault(attribute => attribute.Key == "application").Value is { } application)
        {
            return $"application {application} is no longer monitored";
        }

        if (ProgramSubject.Find(metric, attributes) is { } program)
        {
            return DescribeUnmeasuredProgram(program);
        }

        if (metric == CollectorErrorSeries.Metric && attributes.ToList() is [var source])
        {
            return $"collector errors in {source.Value} are no longer reported";
        }

        return $"{SeriesLabel.Format(metric.Length > 0 ? metric : "the series", attributes)} is no longer reported";
    }

    /// <summary>Returns how long each condition has been pending. Availability is omitted, because its start time is persisted.</summary>
    public IEnumerable<KeyValuePair<AlertKey, long>> GetPendingTimers(ClockReading now) => _scheduled.Values
        .Where(w => w.State is { Phase: ConditionPhase.Pending, Rule.Condition: CheckWarningCondition or not StateCondition })
        .Select(w => KeyValuePair.Create(w.State.Key, now.MonotonicMs - w.State.PhaseStartMs))
        .Concat(RestoredTimers.ElapsedMs);

    public IReadOnlyList<ConditionResult> DrainResults()
    {
        var results = _results;
        _results = [];
        return results;
    }

    public void Tick(ClockReading now)
    {
        RestoredTimers.RemoveExpired(now);
        if (_scheduled.Count == 0)
        {
            return;
        }

        // As in Prometheus, a query rule changes its phase only when an evaluation confirms the condition.
        var due = _scheduled.Values.Where(w => w.State.DueMs <= now.MonotonicMs && w.State.Rule.Condition is not QueryCondition);
        foreach (var (node, instance, state) in due.ToList())
        {
            Record(node, instance, state, state.Advance(now.MonotonicMs));
        }
    }

    public void Unschedule(AlertKey key) => _scheduled.Remove(key);

    public AlertTextRenderer CreateRenderer(NodeEvaluationState node, RuleInstance? instance, ConditionState state) =>
        new(nodes, health, node, instance, state);

    public void Record(NodeEvaluationState node, RuleInstance? instance, ConditionState state, ConditionTransition step)
    {
        if (state.HasDeadline != state.IsScheduled)
        {
            state.IsScheduled = state.HasDeadline;
            if (state.IsScheduled)
            {
                _scheduled[state.Key] = (node, instance, state);
            }
            else
            {
                _scheduled.Remove(state.Key);
            }
        }

        if (step != ConditionTransition.None)
        {
            _results.Add(CreateResult(node, instance, state, step, GetReason(instance, state, step)));
        }
    }

    /// <summary>
    /// Describes a program whose series has ended. It may still be running, because an agent before version 0.8.0 can stop measuring a
    /// running program.
    /// </summary>
    private static string DescribeUnmeasuredProgram(ProgramSubject program) => $"{program} is no longer measured, so its state is unknown";

    private static string GetReason(RuleInstance? instance, ConditionState state, ConditionTransition step) => step switch
    {
        ConditionTransition.Cleared => "cleared",
        ConditionTransition.Removed when state.Rule.Condition is QueryCondition && instance?.Program is { } program =>
            DescribeUnmeasuredProgram(program),
        ConditionTransition.Removed when instance is { MissingSinceMs: null, Workload: { } workload } => $"{workload} is no longer running",
        ConditionTransition.Removed => DescribeEndedSeries(state.Rule.Metric, instance?.Target.Attributes ?? []),
        _ => "",
    };

    private ConditionResult CreateResult(
        NodeEvaluationState node, RuleInstance? instance, ConditionState state, ConditionTransition step, string reason)
    {
        var renderer = CreateRenderer(node, instance, state);
        var text = step switch
        {
            // Keep the previous text, because a recovered condition no longer has the reason or value of the problem.
            ConditionTransition.Confirmed when state.Phase == ConditionPhase.Clearing || renderer.IsVictimUnknown => "",
            ConditionTransition.BecamePending or ConditionTransition.Fired or ConditionTransition.Confirmed => renderer.RenderFiring(),
            ConditionTransition.Cleared => renderer.RenderResolved(),
            _ => "",
        };

        // A seed restart postpones the alert for a shutdown, but not the start of the problem.
        var sinceMs = step == ConditionTransition.Fired && state.Rule.Condition is StateCondition
            && node is { State: AvailabilityState.AvailabilityLeft, StateSinceMs: { } leftMs }
            ? Math.Min(state.PhaseStartMs, leftMs + state.Rule.ForMs)
            : state.PhaseStartMs;
        return new ConditionResult(
            state, step, node.Subject, instance?.Target.Attributes ?? [], instance?.Target.Unit ?? "", text, sinceMs, reason)
        {
            SeedImpairment = node.Check?.SeedImpairment ?? node.SeedImpairment,
            IsReportedFailure = node.Check is { IsFailureReported: true },
            CheckTitle = renderer.Check?.Title ?? "",
            FailingSinceMs = step == ConditionTransition.Fired && state.Rule.Condition is StateCondition
                ? node.Check?.FailingSinceMs
                : null,
        };
    }
}
