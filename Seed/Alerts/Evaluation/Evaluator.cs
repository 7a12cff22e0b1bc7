using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Rules;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Alerts.Evaluation;

/// <summary>
/// All rules against all nodes, as samples and states come in. Says what changed; keeps no alerts, sends nothing, and takes time as it is
/// handed in. Conditions are compiled once per schema, so a sample costs a comparison for each column that a rule looks at.
/// </summary>
/// <param name="recall">Whether an alert of this key is open: true = its state is known, false = it is not, null = there is none.</param>
internal sealed class Evaluator(Func<AlertKey, bool?> recall)
{
    /// <summary>A column must be missing for this long before its subject counts as removed.</summary>
    public const long GoneAfterMs = 60_000;

    /// <summary>Time for agents to reconnect after the seed's start: a node that is recorded as left may have been back for long.</summary>
    private const long ReconnectGraceMs = 60_000;

    private const int MostCompiled = 512;

    private readonly Dictionary<string, NodeConditions> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<(ulong Hash, bool IsFacts), CompiledSchema> _compiled = [];
    private readonly Dictionary<AlertKey, (NodeConditions Node, RuleInstance? NodeCheck, ConditionState Progress)> _waiting = [];
    private List<ConditionResult> _findings = [];
    private readonly BackfillQueue _pasts = new();

    public RuleSet Rules { get; private set; } = RuleSet.Empty;

    public IEnumerable<ConditionResult> Pending => _waiting.Values
        .Where(w => w.Progress.Phase == ConditionPhase.Pending)
        .Select(w => Describe(w.Node, w.NodeCheck, w.Progress, ConditionStep.Began, ""));

    /// <summary>
    /// Whether an alert's condition is still evaluated; null: unknown, as its node has not reported since the seed's start.
    /// </summary>
    public bool? IsEvaluated(AlertKey key)
    {
        if (!_nodes.TryGetValue(key.NodeId, out var node) || !node.IsNamed)
        {
            return null;
        }

        return node.States.Any(w => w.Key == key) || node.Measured.Has(key) || node.Facts.Has(key) ? true
            : node.Measured.Compiled is null && node.Facts.Compiled is null ? null
            : false;
    }

    /// <summary>Whether an alert's rule applies to its node, by the node's current labels if they are known.</summary>
    public bool Covers(AlertInfo alert) => _nodes.GetValueOrDefault(alert.NodeId) is { IsNamed: true, Face: var face }
        ? Rules.Find(alert.Rule)?.For(face.Name, face.Labels) is not null
        : Rules.Find(alert.Rule)?.For(alert.Node, alert.Labels) is not null;

    /// <summary>All known nodes and services.</summary>
    public IEnumerable<AlertSubject> Subjects => _nodes.Values.Where(n => n.IsNamed && n.Face.Id != AlertKey.SeedNode).Select(n => n.Face);

    /// <summary>Changes whenever <see cref="Subjects"/> or <see cref="Rules"/> do.</summary>
    public long Revision { get; private set; }

    public IEnumerable<string> Services => _nodes.Values.Where(n => n.Face.IsService).Select(n => n.Face.Id);

    /// <summary>The name of a node that has reported; null: there is none.</summary>
    public string? NameOf(string nodeId) => _nodes.GetValueOrDefault(nodeId) is { IsNamed: true, Face: var face } ? face.Name : null;

    /// <summary>Whether any node is in a maintenance that time alone may end.</summary>
    public bool AnyHeld { get; private set; }

    /// <summary>Whether an operator expects a node to be away.</summary>
    public bool IsHeld(string nodeId, ClockReading now) => _nodes.GetValueOrDefault(nodeId) is { } node
        && (node.State is AvailabilityExpectedOff || node.MaintenanceUntilMs > now.WallMs);

    public IReadOnlyList<ConditionResult> Take()
    {
        var taken = _findings;
        _findings = [];
        return taken;
    }

    /// <summary>Other rules: what goes on under the same name keeps how far it has got.</summary>
    public void Use(RuleSet rules, ClockReading now)
    {
        Rules = rules;
        Revision++;
        _compiled.Clear();
        foreach (var node in _nodes.Values)
        {
            Recompile(node, now);
            TestState(node, now); // samples come each second, but a state may last for ever
        }
    }

    public void Identity(string nodeId, NodeIdentity identity, ClockReading now) =>
        Introduce(new AlertSubject(nodeId, identity.Name, identity.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal)), now);

    /// <summary>A service's state has changed. True as with <see cref="Standing"/>.</summary>
    public bool Service(ServiceStatusChanged service, ClockReading now)
    {
        var id = AlertSubject.ServicePrefix + service.Name;
        var labels = service.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal);
        Introduce(new AlertSubject(id, service.Name, labels) { MachineId = service.MachineId }, now);
        NodeOf(id).Warning = service.Warning;
        return Standing(id, service.Standing, now);
    }

    /// <summary>Takes a node's state from the ledger. True when its alerts were held and are no longer, or the other way round.</summary>
    public bool Standing(string nodeId, NodeStanding standing, ClockReading now, bool leftBeforeUpgrade = false)
    {
        var node = NodeOf(nodeId);
        var wasHeld = IsHeld(nodeId, now);
        node.State = standing.State;
        node.Reason = standing.Reason;
        node.LeftBeforeUpgrade = leftBeforeUpgrade;
        node.WatchedSinceMs ??= now.MonoMs;
        node.MaintenanceUntilMs = standing.MaintenanceUntilMs;
        AnyHeld |= standing.MaintenanceUntilMs > 0;
        node.StateSinceMs = now.MonoMs - Math.Max(0, now.WallMs - standing.SinceMs);
        TestState(node, now);
        if (standing.State is AvailabilityUnreachable or AvailabilityDown or AvailabilityLeft or AvailabilityExpectedOff
            or AvailabilityUnknown)
        {
            foreach (var check in node.Checks)
            {
                Note(node, check, check.Progress, check.Progress.LoseSight(now.MonoMs));
            }
        }

        return wasHeld != IsHeld(nodeId, now);
    }

    public void Sample(NodeSampled taken, ClockReading now)
    {
        var node = NodeOf(taken.NodeId);
        if (!node.IsNamed)
        {
            // Which rules are about it depends on its name.
            return;
        }

        node.Collectors = taken.FailedCollectors;
        Feed(node, node.Measured, taken.Schema, taken.Sample, now);
        var facts = SeedMetrics.Node(taken.Sample.TimeMs, taken.SkewMs, node.Collectors.Count);
        Feed(node, node.Facts, SeedMetrics.OfNode, facts, now);
    }

    public void Seed(Sample sample, ClockReading now)
    {
        var node = NodeOf(AlertKey.SeedNode);
        node.Face = AlertSubject.Seed;
        node.IsNamed = true;
        Feed(node, node.Facts, SeedMetrics.OfSeed, sample, now);
    }

    public void Forget(string nodeId)
    {
        if (_nodes.Remove(nodeId, out var node))
        {
            Revision++;
            foreach (var progress in node.Checks.Select(s => s.Progress).Concat(node.States))
            {
                _waiting.Remove(progress.Key);
            }
        }
    }

    public void Tick(ClockReading now)
    {
        if (_waiting.Count == 0)
        {
            return;
        }

        foreach (var (node, check, progress) in _waiting.Values.Where(w => w.Progress.DueMs <= now.MonoMs).ToList())
        {
            Note(node, check, progress, progress.Due(now.MonoMs));
        }
    }

    /// <summary>Every few seconds, looks for removed subjects.</summary>
    public void Sweep(ClockReading now)
    {
        AnyHeld = _nodes.Values.Any(n => n.MaintenanceUntilMs > now.WallMs);
        foreach (var node in _nodes.Values.Where(n => n.Measured.HasMissing || n.Facts.HasMissing))
        {
            foreach (var source in (NodeSampleEvaluator[])[node.Measured, node.Facts])
            {
                foreach (var check in source.Missing.Where(s => now.MonoMs - s.MissingSinceMs >= GoneAfterMs).ToList())
                {
                    source.Remove(check.Progress.Key);
                    var named = check.Progress.Key.Instance.Length > 0 ? check.Progress.Key.Instance : check.Progress.Rule.Metric;
                    _waiting.Remove(check.Progress.Key);
                    _findings.Add(Describe(node, check, check.Progress, ConditionStep.Gone, $"{named} is no longer there"));
                }
            }
        }
    }

    /// <summary>The next node whose trends lack a past, and the part to read; null: none.</summary>
    public BackfillRequest? NextPast() => _pasts.Next();

    public void Recall(string nodeId, MetricDescriptor column, IReadOnlyList<(long TimeMs, double Value)> past)
    {
        foreach (var check in _nodes.GetValueOrDefault(nodeId)?.Measured.Checks ?? [])
        {
            if (check is { Trend: { } trend, Target.Columns: [var only] } && check.MissingSinceMs is null
                && _nodes[nodeId].Measured.Compiled!.Schema.Descriptors[only].Equals(column))
            {
                trend.Precede(past);
            }
        }
    }

    private void TestState(NodeConditions node, ClockReading now)
    {
        if (node is not { StateSinceMs: { } stateSinceMs, WatchedSinceMs: { } watchedSinceMs })
        {
            return;
        }

        foreach (var progress in node.States)
        {
            if (progress.Rule.Condition is ServiceWarningCondition warning)
            {
                Note(node, null, progress, progress.Observe(warning.Test(node.Warning), now.MonoMs));
                continue;
            }

            var isTrue = ((StateCondition)progress.Rule.Condition).Test(node.State, progress.IsFiring);
            var sinceMs = stateSinceMs;
            if (node.State is AvailabilityLeft && !progress.IsFiring)
            {
                isTrue &= !node.LeftBeforeUpgrade;
                sinceMs = Math.Max(sinceMs, watchedSinceMs - Math.Max(0, progress.Rule.ForMs - ReconnectGraceMs));
            }

            Note(node, null, progress, progress.Observe(isTrue, now.MonoMs, sinceMs));
        }
    }

    private void Introduce(AlertSubject face, ClockReading now)
    {
        var node = NodeOf(face.Id);
        var known = node.Face;
        if (!node.IsNamed || (face.Name, face.MachineId) != (known.Name, known.MachineId) || !face.Labels.SequenceEqual(known.Labels))
        {
            node.Face = face;
            node.IsNamed = true;
            Revision++;
            Recompile(node, now);
        }
    }

    private void Feed(NodeConditions node, NodeSampleEvaluator source, MetricSchema schema, Sample sample, ClockReading now)
    {
        if (source.Compiled is null || source.Compiled.Schema.Hash != schema.Hash)
        {
            Compile(node, source, schema, now);
        }

        source.Take(sample, now.MonoMs, (check, step) => Note(node, check, check.Progress, step));
    }

    private void Recompile(NodeConditions node, ClockReading now)
    {
        foreach (var source in (NodeSampleEvaluator[])[node.Measured, node.Facts])
        {
            if (source.Compiled is { } compiled)
            {
                Compile(node, source, compiled.Schema, now);
            }
        }

        if (!node.IsNamed)
        {
            return;
        }

        var before = node.States.ToDictionary(w => w.Key);
        node.States = [];
        foreach (var rule in Rules.Rules
            .Where(r => r.Condition is StateCondition state && state.IsAboutServices == node.Face.IsService)
            .Select(r => r.For(node.Face.Name, node.Face.Labels))
            .OfType<Rule>())
        {
            var progress = before.Remove(new AlertKey(rule.Name, node.Face.Id, ""), out var known) ? known : Make(node, rule, "", now);
            progress.Rule = rule;
            node.States.Add(progress);
        }

        foreach (var gone in before.Values)
        {
            _waiting.Remove(gone.Key);
        }
    }

    private void Compile(NodeConditions node, NodeSampleEvaluator source, MetricSchema schema, ClockReading now)
    {
        if (!_compiled.TryGetValue((schema.Hash, source.IsFacts), out var compiled))
        {
            if (_compiled.Count >= MostCompiled)
            {
                _compiled.Clear();
            }

            _compiled.Add((schema.Hash, source.IsFacts), compiled = CompiledSchema.Of(schema, Rules.Rules, absences: !source.IsFacts));
        }

        source.Use(
            compiled.For(node.Face),
            (rule, instance) => Make(node, rule, instance, now),
            check => _pasts.Want(node.Face.Id, compiled.Schema, check),
            now.MonoMs);
        foreach (var check in source.Missing.ToList())
        {
            // A condition that can no longer be observed must not fire by time alone.
            Note(node, check, check.Progress, check.Progress.LoseSight(now.MonoMs));
            if (Rules.Find(check.Progress.Key.Rule)?.For(node.Face.Name, node.Face.Labels) is null)
            {
                // Its alert ends with the rule. If the rule comes back, the condition has to start over to fire again.
                source.Remove(check.Progress.Key);
            }
        }
    }

    private ConditionState Make(NodeConditions node, Rule rule, string instance, ClockReading now)
    {
        var progress = new ConditionState(rule, new AlertKey(rule.Name, node.Face.Id, instance));
        if (recall(progress.Key) is { } known)
        {
            progress.Recall(unknown: !known, now.MonoMs);
        }

        return progress;
    }

    private void Note(NodeConditions node, RuleInstance? check, ConditionState progress, ConditionStep step)
    {
        if (progress.Waits != progress.IsListed)
        {
            progress.IsListed = progress.Waits;
            if (progress.IsListed)
            {
                _waiting[progress.Key] = (node, check, progress);
            }
            else
            {
                _waiting.Remove(progress.Key);
            }
        }

        if (step != ConditionStep.None)
        {
            _findings.Add(Describe(node, check, progress, step, step == ConditionStep.Cleared ? "cleared" : ""));
        }
    }

    private static ConditionResult Describe(NodeConditions node, RuleInstance? check, ConditionState progress, ConditionStep step, string why)
    {
        var attributes = check?.Target.Attributes ?? [];
        var unit = check?.Target.Unit ?? "";
        var template = step switch
        {
            ConditionStep.Began or ConditionStep.Fired or ConditionStep.Confirmed => progress.Rule.Text,
            ConditionStep.Cleared => progress.Rule.ClearText,
            _ => TextTemplate.Empty,
        };
        var text = template.Fill(name => AlertTemplateValues.Of(name, node, check, progress));
        return new ConditionResult(progress, step, node.Face, attributes, unit, text, progress.SinceMs, why);
    }

    private NodeConditions NodeOf(string nodeId)
    {
        if (!_nodes.TryGetValue(nodeId, out var node))
        {
            _nodes.Add(nodeId, node = new NodeConditions(nodeId));
        }

        return node;
    }
}
