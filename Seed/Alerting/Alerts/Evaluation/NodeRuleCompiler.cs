using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Creates the condition states of a node from the rules that match its name, labels and schema.</summary>
/// <param name="getOpenAlertState">
/// Looks up the open alert for a key. Returns true if its state is known, false if unknown, and null if no alert is open.
/// </param>
internal sealed class NodeRuleCompiler(TransitionLog transitions, Func<AlertKey, bool?> getOpenAlertState)
{
    private readonly ConditionalWeakTable<MetricSchema, CompiledSchema> _schemaCache = [];
    private readonly BackfillQueue _backfillQueue = new();

    public RuleSet Rules { get; private set; } = RuleSet.Empty;

    /// <summary>The caller must pass the result to <see cref="Update"/> for each node.</summary>
    public RuleChanges SetRules(RuleSet rules, RuleHealth health)
    {
        var changes = new RuleChanges(Rules, rules, health);
        Rules = rules;
        if (changes.Names.Count > 0)
        {
            _schemaCache.Clear();
        }

        return changes;
    }

    /// <summary>Returns the next backfill request, or null if there is none.</summary>
    public BackfillRequest? DequeueBackfill() => _backfillQueue.Dequeue();

    /// <summary>Compiles all rules for a node whose name or labels have changed.</summary>
    public void Recompile(NodeEvaluationState node, ClockReading now)
    {
        foreach (var source in (NodeSampleEvaluator[])[node.AgentMetricsEvaluator, node.DerivedMetricsEvaluator])
        {
            if (source.CompiledSchema is { } compiled)
            {
                Compile(node, source, compiled.Schema, now);
            }
        }

        if (node.HasIdentity)
        {
            node.LogRules = LogRuleHealth.Create(Rules, node.Subject);
            CompileStateRules(node, now);
        }
    }

    /// <summary>Compiles only the changed rules for a node, unless the same change has renamed it.</summary>
    public void Update(NodeEvaluationState node, RuleChanges changes, bool isRenamed, ClockReading now)
    {
        if (isRenamed)
        {
            Recompile(node, now);
            return;
        }

        if (changes.Names.Count == 0 || !node.HasIdentity)
        {
            return;
        }

        ReplaceRules(node, node.AgentMetricsEvaluator, changes, now);
        ReplaceRules(node, node.DerivedMetricsEvaluator, changes, now);
        if (changes.HasLogRules)
        {
            node.LogRules = LogRuleHealth.Create(Rules, node.Subject);
        }

        if (changes.HasStateRules)
        {
            CompileStateRules(node, now);
        }
    }

    public void Compile(NodeEvaluationState node, NodeSampleEvaluator source, MetricSchema schema, ClockReading now)
    {
        // Nodes share schema instances. The cache is weak, because the schema of a node can change with every sample.
        var compiled = _schemaCache.GetValue(schema, s => CompiledSchema.Compile(s, Rules.Rules, includeAbsenceRules: !source.IsDerived));
        source.SetSchema(
            compiled.ForSubject(node.Subject),
            (rule, instance) => CreateConditionState(node, rule, instance, now),
            ruleInstance => _backfillQueue.Enqueue(node.Subject.Id, compiled.Schema, ruleInstance),
            now.MonotonicMs);
        UpdateMissingInstances(node, source, now);
    }

    private void ReplaceRules(NodeEvaluationState node, NodeSampleEvaluator source, RuleChanges changes, ClockReading now)
    {
        if (source.CompiledSchema?.Schema is not { } schema)
        {
            return;
        }

        source.ReplaceRules(
            changes.Names,
            changes.Compile(schema, source.IsDerived).ForSubject(node.Subject),
            (rule, instance) => CreateConditionState(node, rule, instance, now),
            ruleInstance => _backfillQueue.Enqueue(node.Subject.Id, schema, ruleInstance),
            now.MonotonicMs);
        UpdateMissingInstances(node, source, now);
    }

    private void UpdateMissingInstances(NodeEvaluationState node, NodeSampleEvaluator source, ClockReading now)
    {
        foreach (var ruleInstance in source.MissingInstances.ToList())
        {
            // A pending condition must not fire after its series has disappeared.
            transitions.Record(node, ruleInstance, ruleInstance.State, ruleInstance.State.MarkUnknown(now.MonotonicMs));
            if (Rules.Find(ruleInstance.State.Key.Rule)?.ResolveFor(node.Subject.Name, node.Subject.Labels) is null
                or { Condition: QueryCondition })
            {
                // The alert is resolved when its rule stops applying. Discard the state so that the rule starts over if it is added again.
                source.Remove(ruleInstance.State.Key);
            }
        }
    }

    private void CompileStateRules(NodeEvaluationState node, ClockReading now)
    {
        var previousStates = node.StateConditions.ToDictionary(w => w.Key);
        node.StateConditions = [];
        foreach (var rule in Rules.Rules
            .Where(r => r.Condition is StateCondition state
                && state.AppliesTo(node.Subject.IsCheck, DeviceNode.IsDeviceId(node.Subject.Id)))
            .Select(r => r.ResolveFor(node.Subject.Name, node.Subject.Labels))
            .OfType<Rule>())
        {
            var conditionState = previousStates.Remove(new AlertKey(rule.Name, node.Subject.Id, ""), out var existing)
                ? existing
                : CreateConditionState(node, rule, "", now);
            conditionState.Rule = rule;
            node.StateConditions.Add(conditionState);
        }

        foreach (var removed in previousStates.Values)
        {
            transitions.Unschedule(removed.Key);
        }
    }

    private ConditionState CreateConditionState(NodeEvaluationState node, Rule rule, string instance, ClockReading now)
    {
        var conditionState = new ConditionState(rule, new AlertKey(rule.Name, node.Subject.Id, instance), transitions.RestoredTimers);
        if (getOpenAlertState(conditionState.Key) is { } isKnown)
        {
            conditionState.RestoreFiring(isUnknown: !isKnown, now.MonotonicMs);
        }

        return conditionState;
    }
}
