using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Metrics.Archive;
using ClusterMonitor.Seed.Metrics.Query;

namespace ClusterMonitor.Seed.Alerts.Backtesting;

/// <summary>Determines when a rule would have fired, based on the metric history or availability history of the nodes.</summary>
internal sealed class RuleBacktester(INodeHistory history)
{
    /// <exception cref="QueryRefusedException">The rule is invalid, disabled, or depends on data that is not stored.</exception>
    public static Rule ParseRule(ReplayQuery query)
    {
        try
        {
            var block = HoconReader.Read(query.Rule, query.Name);
            var rule = (query.IsConfigEntry ? ReadConfigEntry(query.Name, block) : RuleReader.Read(query.Name, block))
                ?? throw CreateRejection($"rule {query.Name} is disabled");
            return rule.Metric.StartsWith("monitor.", StringComparison.Ordinal)
                ? throw CreateRejection($"cannot replay {rule.Metric}: the metric is not stored in the history")
                : rule.Condition is ServiceWarningCondition
                    ? throw CreateRejection("cannot replay check warnings because they are not stored in the history")
                : query.Scope is not null && ScopeMatcher.GetReferenceAttribute(rule.Metric) is not null
                    ? throw CreateRejection($"cannot replay {rule.Metric} with a scope: the metric refers to other nodes and checks")
                : rule;
        }
        catch (HoconException e)
        {
            throw CreateRejection(e.Message);
        }
    }

    public async Task<ReplayAnswer> ReplaySamplesAsync(
        Rule rule, ReplayQuery query, IReadOnlyList<FleetNode> nodes, CancellationToken cancellationToken)
    {
        var matchingNodes = GetMatchingNodes(rule, query, nodes);
        var rules = matchingNodes.ToDictionary(n => n.NodeId, n => ResolveRule(rule, n)!, StringComparer.Ordinal);

        // Align the start to an hour boundary because full hours of data are the fastest to read.
        var fromMs = ArchiveIntervals.Floor(query.FromMs, ArchiveIntervals.HourMs);
        var resultsByNode = await history.ReadManyAsync(
            [.. matchingNodes.Select(n => n.NodeId)],
            fromMs,
            query.ToMs,
            nodeHistory => ReplayNode(rules[nodeHistory.NodeId], nodeHistory, fromMs, query.ToMs, cancellationToken),
            cancellationToken).ConfigureAwait(false);
        return ReplayAnswerBuilder.Build(rule, query, fromMs, matchingNodes, resultsByNode);
    }

    /// <param name="nodes">All known nodes, or all checks for a check rule. The rule's selector is applied to this list.</param>
    /// <param name="initialNodes">The nodes and their states at the start of the time range.</param>
    public static ReplayAnswer ReplayStates(
        Rule rule, ReplayQuery query, IReadOnlyList<FleetNode> nodes, IReadOnlyList<FleetNode> initialNodes, EventsAnswer events)
    {
        var matchingNodes = GetMatchingNodes(rule, query, nodes);
        var states = initialNodes.ToDictionary(n => n.NodeId, n => n.Standing.State, StringComparer.Ordinal);
        var changes = events.Transitions.Concat(events.Services).ToLookup(t => t.NodeId, StringComparer.Ordinal);
        var resultsByNode = new Dictionary<string, List<InstanceResult>>(StringComparer.Ordinal);
        foreach (var node in matchingNodes)
        {
            var replay = new RuleReplayer(ResolveRule(rule, node)!);
            replay.Add(query.FromMs, GetReplayState(node, states.GetValueOrDefault(node.NodeId, AvailabilityState.AvailabilityUnknown)));
            foreach (var change in changes[node.NodeId])
            {
                replay.Add(change.TimeMs, GetReplayState(node, change.To));
            }

            replay.AdvanceTo(query.ToMs);
            resultsByNode.Add(node.NodeId, [new InstanceResult("", "", [], replay.Firings, replay.MinMargin)]);
        }

        return ReplayAnswerBuilder.Build(rule, query, query.FromMs, matchingNodes, resultsByNode);
    }

    /// <summary>Pausing or removing the check of a device resolves its alerts instead of raising one.</summary>
    private static AvailabilityState GetReplayState(FleetNode node, AvailabilityState state) =>
        node.Identity.IsDevice && state == AvailabilityState.AvailabilityLeft ? AvailabilityState.AvailabilityUp : state;

    private static Rule? ResolveRule(Rule rule, FleetNode node) => rule.ResolveFor(node.Identity.Name, node.Identity.Labels);

    private static Rule? ReadConfigEntry(string name, HoconObject body)
    {
        var enabledBody = new HoconObject([.. body.Fields.Where(field => field.Key != "enabled")], body.Origin);
        return StoredRuleReader.ReadRule(name, LegacyKeyMap.RulesFile.Upgrade(enabledBody, [RulesDocument.RulesKey, name])).Rule;
    }

    private static List<FleetNode> GetMatchingNodes(Rule rule, ReplayQuery query, IReadOnlyList<FleetNode> nodes)
    {
        var scope = new ScopeMatcher(query.Scope);
        var visibleNodes = rule.Condition is StateCondition { AppliesToChecks: true }
            ? nodes.Where(n => scope.ContainsCheck(n.Identity.Name))
            : scope.Filter(nodes);
        return [.. visibleNodes.Where(n => ResolveRule(rule, n) is not null).OrderBy(n => n.Identity.Name, StringComparer.Ordinal)];
    }

    private static List<InstanceResult> ReplayNode(
        Rule rule, NodeHistoryReader nodeHistory, long fromMs, long toMs, CancellationToken cancellationToken)
    {
        // Instances can appear and disappear as the schema changes, so each instance is replayed once across all schemas.
        var compiled = nodeHistory.Schemas.ToDictionary(
            s => s.Hash, s => CompiledSchema.Compile(s, [rule], includeAbsenceRules: true).Targets);
        var targets = nodeHistory.Schemas
            .SelectMany(s => compiled[s.Hash].Select(c => (Target: c, Schema: s)))
            .DistinctBy(c => c.Target.Instance)
            .ToList();
        var unarchivedHours = nodeHistory.GetUnarchivedHours(fromMs, toMs);
        var series = targets.ConvertAll(c => new SeriesSelection(
            CreateColumnSelector(c.Target), c.Target.Columns is [var first, ..] ? c.Schema.Descriptors[first] : c.Schema.Descriptors[0]));
        var batchCache = new Dictionary<(long, long, long), IReadOnlyList<IReadOnlyList<HistoryPoint>>>();
        var results = new List<InstanceResult>();
        for (var i = 0; i < targets.Count; i++)
        {
            var index = i;
            var (target, schema) = targets[i];
            var replay = new TimeRangeReplayer(
                rule,
                target.Condition.DetectsAbsence
                    ? AbsenceHistoryReader.CreateReader(nodeHistory, series[index].Columns, cancellationToken)
                    : (from, to, step) => Read(index, from, to, step));
            foreach (var (from, to, isUnarchived) in GetHourRanges(unarchivedHours, fromMs, toMs))
            {
                if (isUnarchived)
                {
                    replay.ReplaySeconds(from, to);
                }
                else
                {
                    replay.ReplayAdaptively(from, to);
                }
            }

            replay.Replayer.AdvanceTo(toMs);
            MetricDescriptor[] metrics = [.. target.Columns.Select(column => schema.Descriptors[column])];
            results.Add(new InstanceResult(target.Instance, target.Unit, metrics, replay.Replayer.Firings, replay.Replayer.MinMargin));
        }

        return results;

        Func<MetricSchema, int[]> CreateColumnSelector(RuleTarget target) =>
            schema => compiled.TryGetValue(schema.Hash, out var all)
                ? all.FirstOrDefault(c => c.Instance == target.Instance)?.Columns ?? []
                : [];

        // Every target needs the hourly and unarchived data, so read that data once for all targets.
        IReadOnlyList<HistoryPoint> Read(int index, long from, long to, long step)
        {
            if (step != ArchiveIntervals.HourMs && !unarchivedHours.Contains(from))
            {
                return nodeHistory.Read([series[index]], from, to, step, cancellationToken)[0];
            }

            if (!batchCache.TryGetValue((from, to, step), out var all))
            {
                batchCache.Add((from, to, step), all = nodeHistory.Read(series, from, to, step, cancellationToken));
            }

            return all[index];
        }
    }

    /// <summary>Splits a time range into runs of consecutive hours that are either all archived or all unarchived.</summary>
    private static IEnumerable<(long FromMs, long ToMs, bool IsOpen)> GetHourRanges(
        IReadOnlySet<long> unarchivedHours, long fromMs, long toMs)
    {
        var startMs = fromMs;
        for (var hour = fromMs; hour < toMs; hour += ArchiveIntervals.HourMs)
        {
            var next = hour + ArchiveIntervals.HourMs;
            if (next >= toMs || unarchivedHours.Contains(next) != unarchivedHours.Contains(hour))
            {
                yield return (startMs, next, unarchivedHours.Contains(hour));
                startMs = next;
            }
        }
    }

    private static QueryRefusedException CreateRejection(string text) => QueryRefusedException.Create(QueryRefusal.Unspecified, text);
}
