using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Queries;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>
/// Evaluates all rules against incoming samples and node states, and reports the transitions. Conditions are compiled once per schema, so a
/// sample costs one comparison per evaluated series.
/// </summary>
/// <param name="getOpenAlertState">
/// Looks up the open alert for a key. Returns true if its state is known, false if unknown, and null if no alert is open.
/// </param>
internal sealed class RuleEvaluator(Func<AlertKey, bool?> getOpenAlertState, FailureLog failureLog)
{
    /// <summary>How long a series must be missing before its instance is considered removed.</summary>
    public const long StaleTimeoutMs = 60_000;

    /// <summary>
    /// The time allowed for agents to reconnect after the seed starts. A node whose last recorded state is <c>left</c> may have restarted
    /// while the seed was down.
    /// </summary>
    public const long ReconnectGraceMs = 60_000;

    private readonly Dictionary<string, NodeEvaluationState> _nodes = new(StringComparer.Ordinal);
    private List<AlertSubject> _pausedChecks = [];

    private TransitionLog Transitions => field ??= new TransitionLog(_nodes, Health);

    private NodeRuleCompiler Compiler => field ??= new NodeRuleCompiler(Transitions, getOpenAlertState);

    private LogRuleCoverage LogRuleCoverage => field ??= new LogRuleCoverage(_nodes.Values);

    public QueryRuleStates QueryRules => field ??= new QueryRuleStates(_nodes, Transitions, Health);

    public QueryNodeTable QueryNodes { get; } = new();

    /// <summary>The previous name of each node whose name has changed, keyed by node ID. The consumer removes the entries.</summary>
    public Dictionary<string, string> PreviousNames { get; } = new(StringComparer.Ordinal);

    public RuleHealth Health => field ??= new RuleHealth(failureLog);

    public PoolLossSeries Pools { get; } = new();

    public SeedCondition SeedCondition { get; set; } = SeedCondition.Normal;

    public RuleSet Rules => Compiler.Rules;

    public IEnumerable<ConditionResult> PendingResults => Transitions.PendingResults;

    public IReadOnlyCollection<NodeEvaluationState> Nodes => _nodes.Values;

    public RestoredTimers RestoredTimers => Transitions.RestoredTimers;

    public IEnumerable<KeyValuePair<AlertKey, long>> GetPendingTimers(ClockReading now) => Transitions.GetPendingTimers(now);

    /// <summary>
    /// Returns whether an alert's condition is still evaluated, or null if there is no data to determine that.
    /// </summary>
    public bool? IsEvaluated(AlertKey key, string? mountpoint)
    {
        if (!_nodes.TryGetValue(key.NodeId, out var node) || !node.HasIdentity || QueryRules.Find(key.Rule) is not null
            || Health.Find(key.Rule) is not null)
        {
            return null;
        }

        if (node.StateConditions.Any(w => w.Key == key) || node.AgentMetricsEvaluator.Contains(key)
            || node.DerivedMetricsEvaluator.Contains(key))
        {
            return true;
        }

        if (node.AgentMetricsEvaluator.CompiledSchema is null && node.DerivedMetricsEvaluator.CompiledSchema is null)
        {
            return null;
        }

        if (MissingSeries.IsUnavailable(node, Rules.Find(key.Rule)?.Metric) || MissingSeries.IsOnMissingMount(node, mountpoint))
        {
            return null;
        }

        return false;
    }

    /// <summary>Returns whether an alert's rule applies to its node, using the node's current labels if available.</summary>
    public bool RuleAppliesTo(AlertInfo alert) =>
        (alert.NodeId == AlertKey.SeedNode && QueryRules.Find(alert.Rule) is not null)
        || (_nodes.GetValueOrDefault(alert.NodeId) is { HasIdentity: true, Subject: var subject }
            ? Rules.Find(alert.Rule)?.ResolveFor(subject.Name, subject.Labels)
            : Rules.Find(alert.Rule)?.ResolveFor(Rules.NodeNames.ApplyPendingRename(alert.NodeId, alert.Node), alert.Labels)) is not null;

    /// <summary>Returns the severity with which an alert would fire now, or null if its rule or subject is unknown.</summary>
    public Severity? FindSeverity(AlertInfo alert)
    {
        if (alert.NodeId == AlertKey.SeedNode && QueryRules.Find(alert.Rule) is not null)
        {
            return Rules.Find(alert.Rule)?.Severity;
        }

        return _nodes.GetValueOrDefault(alert.NodeId) is { HasIdentity: true, Subject: var subject }
            ? Rules.Find(alert.Rule)?.ResolveFor(subject.Name, subject.Labels)?.Severity
            : null;
    }

    /// <summary>All known nodes and checks, including paused checks.</summary>
    public IEnumerable<AlertSubject> Subjects =>
        _nodes.Values.Where(n => n.HasIdentity && n.Subject.Id != AlertKey.SeedNode).Select(n => n.Subject).Concat(_pausedChecks);

    /// <summary>Incremented whenever <see cref="Subjects"/> or <see cref="Rules"/> changes.</summary>
    public long Revision { get; private set; }

    public IEnumerable<string> CheckIds => _nodes.Values.Where(n => n.Subject.IsCheck).Select(n => n.Subject.Id);

    public void SetPausedChecks(IEnumerable<PausedCheck> checks)
    {
        _pausedChecks = [.. checks.Select(AlertSubject.ForPausedCheck)];
        Revision++;
    }

    /// <summary>Returns null if the condition of the alert is not being evaluated.</summary>
    public AlertTextRenderer? GetRenderer(AlertKey key)
    {
        if (QueryRules.Find(key.Rule) is { } query)
        {
            return query.GetRenderer(key);
        }

        if (!_nodes.TryGetValue(key.NodeId, out var node))
        {
            return null;
        }

        var instance = node.AgentMetricsEvaluator.Find(key) ?? node.DerivedMetricsEvaluator.Find(key);
        var state = node.StateConditions.Find(condition => condition.Key == key) ?? instance?.State;
        return state is null ? null : Transitions.CreateRenderer(node, instance, state);
    }

    /// <summary>Returns the name of a node, or null if its identity is unknown.</summary>
    public string? GetNodeName(string nodeId) =>
        _nodes.GetValueOrDefault(nodeId) is { HasIdentity: true, Subject: var subject } ? subject.Name : null;

    /// <summary>Whether any node is in a maintenance window with an end time.</summary>
    public bool HasActiveMaintenance { get; private set; }

    public bool IsInMaintenance(string nodeId, ClockReading now) => _nodes.GetValueOrDefault(nodeId)?.IsInMaintenance(now) ?? false;

    /// <summary>Returns the end of the maintenance, 0 if the subject is expected to be off without a window, or null otherwise.</summary>
    public long? GetMaintenanceEndMs(string nodeId, ClockReading now)
    {
        if (_nodes.GetValueOrDefault(nodeId) is not { } node || !node.IsInMaintenance(now))
        {
            return null;
        }

        return node.MaintenanceUntilMs > now.WallMs ? node.MaintenanceUntilMs : 0;
    }

    /// <summary>Lists the schedules with the windows that their nodes and checks are in, or else with their next windows.</summary>
    public PlannedMaintenances ListMaintenance(long nowMs)
    {
        var subjects = _nodes.Values.Where(node => node.HasIdentity && node.Subject.Id != AlertKey.SeedNode);
        return new() { Plans = { Rules.MaintenanceSchedules.Select(schedule => schedule.ToProto(nowMs, GetStates(schedule.Nodes))) } };

        IEnumerable<(long, long)> GetStates(NodeSelector selector) => subjects
            .Where(node => selector.Matches(node.Subject.Name, node.Subject.Labels))
            .Select(node => (node.MaintenanceUntilMs, node.MaintenanceOverriddenMs));
    }

    public IReadOnlyList<ConditionResult> DrainResults() => Transitions.DrainResults();

    /// <summary>Replaces the rules. Rules that keep their name also keep their condition state.</summary>
    public void SetRules(RuleSet rules, ClockReading now)
    {
        var changes = Compiler.SetRules(rules, Health);
        Revision++;
        Health.SetRules(rules, now);
        QueryRules.SetRules(rules, now);
        QueryNodes.SetNames(rules.NodeNames);
        foreach (var node in _nodes.Values)
        {
            var previous = node.Subject;
            SetSubject(node, previous with { Name = rules.NodeNames.ApplyPendingRename(previous.Id, previous.Name) });
            Compiler.Update(node, changes, isRenamed: node.Subject.Name != previous.Name, now);
            EvaluateStateRules(node, now); // Re-evaluate the state rules now, because node states are sent only when they change.
        }
    }

    public void UpdateIdentity(string nodeId, NodeIdentity identity, ClockReading now)
    {
        var name = Rules.NodeNames.ApplyPendingRename(nodeId, identity.Name);
        UpdateSubject(new AlertSubject(nodeId, name, identity.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal)), now);
    }

    /// <summary>Applies a check status change. The return value is the same as for <see cref="UpdateStatus"/>.</summary>
    public bool UpdateCheckStatus(CheckStatusChanged change, ClockReading now)
    {
        if (change.IsDevice)
        {
            // The identity and state of a device arrive as a node status.
            var device = GetOrAddNode(DeviceNode.GetId(change.Name));
            device.Check = change;
            if (change.IsUnassigned)
            {
                device.Reason = change.Status.Reason;
            }

            EvaluateStateRules(device, now);
            return false;
        }

        var id = AlertSubject.CheckPrefix + change.Name;
        var labels = change.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal);
        UpdateSubject(new AlertSubject(id, change.Name, labels) { HostNodeId = change.HostNodeId }, now);
        GetOrAddNode(id).Check = change;
        return UpdateStatus(id, change.Status, now);
    }

    public void UpdateOutageDetails(NodeStatusChanged change)
    {
        var node = GetOrAddNode(change.NodeId);
        node.SeedImpairment = change.SeedImpairment;
        node.UncleanReboot = change.UncleanReboot;
    }

    /// <summary>Applies a node status change. Returns true if the node entered or left maintenance.</summary>
    public bool UpdateStatus(string nodeId, NodeStatus status, ClockReading now, bool leftBeforeUpgrade = false)
    {
        var node = GetOrAddNode(nodeId);
        var wasInMaintenance = IsInMaintenance(nodeId, now);
        node.State = status.State;
        node.Reason = status.Reason;
        node.IsEphemeral = status.Ephemeral;
        node.LeftBeforeUpgrade = leftBeforeUpgrade;
        node.FirstStatusAtMs ??= now.MonotonicMs;
        node.MaintenanceUntilMs = status.MaintenanceUntilMs;
        node.MaintenanceOverriddenMs = status.MaintenanceOverriddenMs;
        HasActiveMaintenance |= status.MaintenanceUntilMs > 0;
        node.StateSinceMs = now.MonotonicMs - Math.Max(0, now.WallMs - status.SinceMs);
        node.ConnectedSinceMs = status.State is AvailabilityJoining or AvailabilityUp or AvailabilitySuspect
            ? node.ConnectedSinceMs ?? node.StateSinceMs
            : null;
        EvaluateStateRules(node, now);
        if (status.State is AvailabilityUnreachable or AvailabilityDown or AvailabilityLeft or AvailabilityExpectedOff
            or AvailabilityUnknown)
        {
            foreach (var ruleInstance in node.RuleInstances)
            {
                Transitions.Record(node, ruleInstance, ruleInstance.State, ruleInstance.State.MarkUnknown(now.MonotonicMs));
            }
        }

        return wasInMaintenance != IsInMaintenance(nodeId, now);
    }

    public void EvaluateSample(NodeSampleReceived sampled, ClockReading now)
    {
        var node = GetOrAddNode(sampled.NodeId);
        if (!node.HasIdentity)
        {
            // Rules cannot be matched until the node's name is known.
            return;
        }

        if (node.LatestSample is { } previous && sampled.FollowsGap(previous)
            && sampled.Sample.TimeMs - previous.Sample.TimeMs > CounterRate.MaxGapMs)
        {
            // The condition may not have held in the dropped samples, so its timer starts again.
            foreach (var instance in node.RuleInstances.Where(i => i.State.Phase is ConditionPhase.Pending or ConditionPhase.Clearing))
            {
                Transitions.Record(node, instance, instance.State, instance.State.MarkUnknown(now.MonotonicMs));
            }
        }

        node.LatestSample = sampled;
        node.LatestSampleAtMs = now.MonotonicMs;
        node.FailedCollectors = LogRuleHealth.ExcludeLogRuleErrors(sampled.CollectorErrors);
        try
        {
            var derivedSample = SeedMetrics.CreateNodeSample(node, sampled, now.WallMs);
            derivedSample = node.LogRules?.Update(sampled, derivedSample, LogRuleCoverage, now) ?? derivedSample;
            EvaluateSource(node, node.AgentMetricsEvaluator, sampled.Schema, sampled.Sample, now);
            EvaluateDerivedMetrics(node, node.LogRules?.Schema ?? SeedMetrics.NodeSchema, derivedSample, now);
        }
        catch (Exception e)
        {
            ReportNodeFailure(node, sampled, e, now);
        }
    }

    public void EvaluateSeedSample(Sample sample, IReadOnlyList<SeedProblem> problems, IEnumerable<AlertInfo> openAlerts, ClockReading now)
    {
        var node = GetOrAddNode(AlertKey.SeedNode);
        if (!node.HasIdentity)
        {
            node.Subject = AlertSubject.Seed;
            node.HasIdentity = true;
            Revision++;
        }

        node.QueryRules = QueryRules;
        node.Backlog = SeedCondition.DescribeBacklog();
        var hasNewText = (node.SeedProblems ??= new SeedProblemSeries()).Update(problems, openAlerts);
        var (schema, extended) = node.SeedProblems.Extend(QueryRules.SeedSchema, QueryRules.AddHealth(sample));
        (schema, extended) = Pools.Extend(schema, extended, openAlerts);
        (schema, extended) = Health.Extend(schema, extended);
        EvaluateSource(node, node.DerivedMetricsEvaluator, schema, extended, now);
        if (!hasNewText)
        {
            return;
        }

        foreach (var instance in node.DerivedMetricsEvaluator.ActiveInstances)
        {
            if (instance.State is { Phase: ConditionPhase.Firing, Value: > 0 }
                && SeedProblemSeries.IsProblemMetric(instance.State.Rule.Metric))
            {
                Transitions.Record(node, instance, instance.State, ConditionTransition.Confirmed);
            }
        }
    }

    public void RemoveNode(string nodeId)
    {
        if (_nodes.Remove(nodeId, out var node))
        {
            Revision++;
            QueryRules.RemoveNode(nodeId);
            foreach (var conditionState in node.RuleInstances.Select(s => s.State).Concat(node.StateConditions))
            {
                Transitions.Unschedule(conditionState.Key);
            }
        }
    }

    public void Tick(ClockReading now)
    {
        Health.Tick(now);
        Transitions.Tick(now);
    }

    /// <summary>Reports stalled query rules, and retries failed state rules, which otherwise run only when a state changes.</summary>
    public void CheckRuleHealth(ClockReading now)
    {
        QueryRules.DetectStalledRules(now);
        foreach (var node in _nodes.Values.Where(node => node.HasFailedStateRule))
        {
            node.HasFailedStateRule = false;
            EvaluateStateRules(node, now);
        }
    }

    /// <summary>Removes instances whose series have gone stale. Must be called periodically.</summary>
    public void RemoveStaleInstances(ClockReading now)
    {
        HasActiveMaintenance = _nodes.Values.Any(n => n.MaintenanceUntilMs > now.WallMs);
        foreach (var node in _nodes.Values.Where(
            n => n.AgentMetricsEvaluator.HasMissingInstances || n.DerivedMetricsEvaluator.HasMissingInstances))
        {
            foreach (var source in (NodeSampleEvaluator[])[node.AgentMetricsEvaluator, node.DerivedMetricsEvaluator])
            {
                foreach (var ruleInstance in source.MissingInstances.Where(s => now.MonotonicMs - s.MissingSinceMs >= StaleTimeoutMs)
                    .Where(s => !s.State.IsFiring || !MissingSeries.IsUnavailable(node, s.State.Rule.Metric))
                    .Where(s => !s.State.IsFiring || !MissingSeries.IsOnMissingMount(node, s.Target.Mountpoint))
                    .Where(s => !s.State.IsFiring || Health.Find(s.State.Key.Rule) is null)
                    .ToList())
                {
                    source.Remove(ruleInstance.State.Key);
                    Transitions.Record(node, ruleInstance, ruleInstance.State, ruleInstance.State.Remove(now.MonotonicMs));
                }
            }
        }
    }

    /// <summary>Returns the next backfill request, or null if there is none.</summary>
    public BackfillRequest? DequeueBackfill() => Compiler.DequeueBackfill();

    public void ApplyBackfill(string nodeId, MetricDescriptor metric, IReadOnlyList<(long TimeMs, double Value)> points)
    {
        foreach (var ruleInstance in _nodes.GetValueOrDefault(nodeId)?.AgentMetricsEvaluator.Instances ?? [])
        {
            if (ruleInstance is { Trend: { } trend, Target.Columns: [var columnIndex] } && ruleInstance.MissingSinceMs is null
                && _nodes[nodeId].AgentMetricsEvaluator.CompiledSchema!.Schema.Descriptors[columnIndex].Equals(metric))
            {
                trend.Backfill(points);
            }
        }
    }

    private void EvaluateStateRules(NodeEvaluationState node, ClockReading now)
    {
        if (node is not { StateSinceMs: { } stateSinceMs, FirstStatusAtMs: { } firstStatusAtMs })
        {
            return;
        }

        foreach (var conditionState in node.StateConditions)
        {
            try
            {
                Transitions.Record(node, null, conditionState, ObserveState(node, conditionState, stateSinceMs, firstStatusAtMs, now));
            }
            catch (Exception e)
            {
                node.HasFailedStateRule = true;
                Health.Report(conditionState.Rule, e);
                Transitions.Record(node, null, conditionState, conditionState.MarkUnknown(now.MonotonicMs));
            }
        }
    }

    private ConditionTransition ObserveState(
        NodeEvaluationState node, ConditionState conditionState, long stateSinceMs, long firstStatusAtMs, ClockReading now)
    {
        if (conditionState.Rule.Condition is CheckWarningCondition warning)
        {
            var hasWarning = warning.EvaluateWarning(node.Check, node.State, conditionState.IsFiring);
            return conditionState.Observe(hasWarning, now.MonotonicMs);
        }

        var isTrue = ((StateCondition)conditionState.Rule.Condition).Evaluate(node.State, conditionState.IsFiring);
        if (node is { IsEphemeral: true, State: AvailabilitySuspect or AvailabilityUnreachable })
        {
            isTrue = false;
        }

        var sinceMs = stateSinceMs;
        if (node.State is AvailabilityLeft && !conditionState.IsFiring)
        {
            isTrue &= !node.LeftBeforeUpgrade;
            sinceMs = Math.Max(sinceMs, firstStatusAtMs - Math.Max(0, conditionState.Rule.ForMs - ReconnectGraceMs));
        }

        var isExpected = node.IsInMaintenance(now) || SeedCondition.IsolatedSinceMs is not null;
        var transition = conditionState.Observe(isTrue, now.MonotonicMs, sinceMs, isExpected);

        // A reported failure is an event, so a success must not cancel it before it is sent. Other rules keep their delay, which may be
        // meant to detect a longer outage.
        if (node.Check is { IsFailureReported: true }
            && conditionState is { Phase: ConditionPhase.Pending, Rule.Name: Rule.CheckDownRuleName })
        {
            var grouping = Rules.Grouping;
            return conditionState.FireEarly(now.MonotonicMs + grouping.WaitMs + grouping.MaxPendingWaitMs + grouping.IntervalMs);
        }

        return transition;
    }

    /// <summary>Reports a sample that cannot be evaluated as a collector error, because the node's metrics are not monitored.</summary>
    private void ReportNodeFailure(NodeEvaluationState node, NodeSampleReceived sampled, Exception exception, ClockReading now)
    {
        var error = failureLog.Report($"the rules of node {node.Subject.Name}", exception);
        node.FailedCollectors = [new("rule evaluation on the seed", error), .. node.FailedCollectors];
        node.AgentMetricsEvaluator.DiscardLatestSample();
        foreach (var instance in node.AgentMetricsEvaluator.Instances)
        {
            Transitions.Record(node, instance, instance.State, instance.State.MarkUnknown(now.MonotonicMs));
        }

        EvaluateDerivedMetrics(node, SeedMetrics.NodeSchema, SeedMetrics.CreateNodeSample(node, sampled, now.WallMs), now);
    }

    private void EvaluateDerivedMetrics(NodeEvaluationState node, MetricSchema schema, Sample sample, ClockReading now)
    {
        (schema, sample) = node.CollectorErrorSeries.Extend(schema, sample, node.FailedCollectors, node.DerivedMetricsEvaluator);
        EvaluateSource(node, node.DerivedMetricsEvaluator, schema, sample, now);
    }

    private void UpdateSubject(AlertSubject subject, ClockReading now)
    {
        var node = GetOrAddNode(subject.Id);
        var previous = node.Subject;
        if (!node.HasIdentity || (subject.Name, subject.HostNodeId) != (previous.Name, previous.HostNodeId)
            || !subject.Labels.SequenceEqual(previous.Labels))
        {
            SetSubject(node, subject);
            node.HasIdentity = true;
            Revision++;
            Compiler.Recompile(node, now);
        }
    }

    private void SetSubject(NodeEvaluationState node, AlertSubject subject)
    {
        if (node.HasIdentity && node.Subject.Name != subject.Name)
        {
            PreviousNames.TryAdd(subject.Id, node.Subject.Name);
        }

        if (node.Subject != subject)
        {
            node.Subject = subject;
        }
    }

    private void EvaluateSource(NodeEvaluationState node, NodeSampleEvaluator source, MetricSchema schema, Sample sample, ClockReading now)
    {
        if (source.CompiledSchema is null || source.CompiledSchema.Schema.Hash != schema.Hash)
        {
            Compiler.Compile(node, source, schema, now);
        }

        source.Evaluate(sample, node, Health, now, (instance, step) => Transitions.Record(node, instance, instance.State, step));
    }

    private NodeEvaluationState GetOrAddNode(string nodeId)
    {
        if (!_nodes.TryGetValue(nodeId, out var node))
        {
            _nodes.Add(nodeId, node = new NodeEvaluationState(nodeId));
        }

        return node;
    }
}
