using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Alerting.Alerts.Backtesting;

/// <summary>Determines when a rule would have fired, based on the metric history or availability history of the nodes.</summary>
internal sealed class RuleBacktester(INodeHistory history)
{
    /// <exception cref="QueryRefusedException">The rule is invalid, disabled, or depends on data that is not stored.</exception>
    public static Rule ParseRule(ReplayQuery query)
    {
        try
        {
            var block = HoconReader.Read(query.Rule, query.Name);
            FormerKeys.Reject(block, [RulesDocument.RulesKey, query.Name]);
            var rule = (query.IsConfigEntry ? ReadConfigEntry(query.Name, block) : RuleReader.Read(query.Name, block))
                ?? throw CreateRejection($"rule {query.Name} is disabled");
            if (rule.Metric.StartsWith("monitor.", StringComparison.Ordinal))
            {
                throw CreateRejection($"cannot replay {rule.Metric}: the metric is not stored in the history");
            }

            if (rule.Condition is CheckWarningCondition)
            {
                throw CreateRejection("cannot replay check warnings because they are not stored in the history");
            }

            if (query.Scope is not null && ScopeMatcher.GetReferenceAttribute(rule.Metric) is not null)
            {
                throw CreateRejection($"cannot replay {rule.Metric} with a scope: the metric refers to other nodes and checks");
            }

            return rule;
        }
        catch (HoconException e)
        {
            throw CreateRejection(e.Message);
        }
    }

    public async Task<ReplayResponse> ReplaySamplesAsync(
        Rule rule, ReplayQuery query, IReadOnlyList<FleetNode> nodes, CancellationToken cancellationToken)
    {
        var matchingNodes = GetMatchingNodes(rule, query, nodes);
        var rules = matchingNodes.ToDictionary(n => n.NodeId, n => ResolveRule(rule, n)!, StringComparer.Ordinal);

        // Align the start to an hour boundary because full hours of data are the fastest to read.
        var fromMs = ArchiveIntervals.Floor(query.FromMs, ArchiveIntervals.HourMs);

        // The last hour is read from memory only with all journal runs.
        var resultsByNode = await history.ReadManyAsync(
            rules.Keys, long.MinValue, long.MaxValue, node => CreateBacktest(node).Run(), cancellationToken).ConfigureAwait(false);
        var answer = ReplayResponseBuilder.Build(rule, query, fromMs, matchingNodes, resultsByNode);
        if (answer is { SeriesTotal: 0, Nodes: > 0, NodesFailed: 0 } && rule.Condition is SeriesCondition)
        {
            answer.Warnings.Add(DescribeMissingData(rule.Metric));
        }

        // Only the few series in the answer are drawn, so their values are read in a second pass.
        var nodeIds = matchingNodes.DistinctBy(n => n.Identity.Name).ToDictionary(n => n.Identity.Name, n => n.NodeId);
        var drawn = answer.Series.Where(series => !double.IsNaN(series.Threshold)).ToLookup(series => nodeIds[series.Node]);
        await history.ReadManyAsync(
            [.. drawn.Select(node => node.Key)],
            long.MinValue,
            long.MaxValue,
            node => CreateBacktest(node).AddValues([.. drawn[node.NodeId]]),
            cancellationToken).ConfigureAwait(false);
        return answer;

        NodeBacktest CreateBacktest(NodeHistoryReader node) => new(rules[node.NodeId], node, fromMs, query.ToMs, cancellationToken);
    }

    /// <param name="nodes">All known nodes, or all checks for a check rule. The rule's selector is applied to this list.</param>
    /// <param name="initialNodes">The nodes and their states at the start of the time range.</param>
    public static ReplayResponse ReplayStates(
        Rule rule, ReplayQuery query, IReadOnlyList<FleetNode> nodes, IReadOnlyList<FleetNode> initialNodes, EventsResponse events)
    {
        var matchingNodes = GetMatchingNodes(rule, query, nodes);
        var states = initialNodes.ToDictionary(n => n.NodeId, n => n.Status.State, StringComparer.Ordinal);
        var changes = events.Transitions.Concat(events.Checks).ToLookup(t => t.NodeId, StringComparer.Ordinal);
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

        return ReplayResponseBuilder.Build(rule, query, query.FromMs, matchingNodes, resultsByNode);
    }

    private static string DescribeMissingData(string metric)
    {
        if (KnownMetric.All.ContainsKey(metric))
        {
            return "no stored data matches the rule";
        }

        var hint = SummaryColumn.Find(metric) is { } column
            ? $"; did you mean {column.Metric}?"
            : SpellingSuggester.FormatHint(metric, KnownMetric.All.Keys);
        return $"no stored data matches the rule's metric \"{metric}\"{hint}";
    }

    /// <summary>An absent ephemeral node raises no alert, and neither does pausing or removing the check of a device.</summary>
    private static AvailabilityState GetReplayState(FleetNode node, AvailabilityState state) =>
        node.Status is { Ephemeral: true } || (node.Identity.IsDevice && state == AvailabilityState.AvailabilityLeft)
            ? AvailabilityState.AvailabilityUp
            : state;

    private static Rule? ResolveRule(Rule rule, FleetNode node) => rule.ResolveFor(node.Identity.Name, node.Identity.Labels);

    private static Rule? ReadConfigEntry(string name, HoconObject body)
    {
        var enabledBody = new HoconObject([.. body.Fields.Where(field => field.Key != "enabled")], body.Origin);
        var (rule, warnings) = StoredRuleReader.ReadRule(name, enabledBody);
        return warnings.FirstOrDefault(warning => warning.IsError) is { } error ? throw CreateRejection(error.Text) : rule;
    }

    private static List<FleetNode> GetMatchingNodes(Rule rule, ReplayQuery query, IReadOnlyList<FleetNode> nodes)
    {
        var scope = new ScopeMatcher(query.Scope);
        var visibleNodes = rule.Condition is StateCondition { AppliesToChecks: true }
            ? nodes.Where(n => scope.ContainsCheck(n.Identity.Name))
            : scope.Filter(nodes);
        return [.. visibleNodes.Where(n => ResolveRule(rule, n) is not null).OrderBy(n => n.Identity.Name, StringComparer.Ordinal)];
    }

    private static QueryRefusedException CreateRejection(string text) => QueryRefusedException.Create(QueryRefusal.Unspecified, text);
}
