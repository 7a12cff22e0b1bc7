using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Finds the selectors of query rules for which no node has data. An instance serves one request.</summary>
internal sealed class QueryCoverage(IReadOnlyCollection<NodeEvaluationState> nodes)
{
    /// <summary>A spelling suggestion compares all metric names, which is too slow for hundreds of imported rules.</summary>
    private const int MaxSuggestions = 20;

    private readonly Dictionary<NodeSelector, (List<SeriesTarget> Targets, List<SeriesMap> Maps)> _inputs = [];
    private int _suggestionCount;

    private HashSet<string> Names => field ??=
        [.. GetInputs(NodeSelector.All).Maps.SelectMany(map => map.Names), .. NodeExporterAliases.Names];

    public static RuleStatus GetStatus(Rule rule, QueryResultEvaluator query, FieldWarning? warning)
    {
        var (isWaiting, inputCount, resultCount, _, queryWarning) = query.Status ?? (true, 0, 0, null, null);
        if (inputCount > 0 && resultCount == 0 && rule.Comparison is not null)
        {
            warning ??= CreateWarning(rule, "returns no series to compare; check that all operands have data and matching labels");
        }

        var needsData = ((QueryCondition)rule.Condition).GetMissingMetrics(_ => "").Count > 0;
        var state = isWaiting ? "waiting" : warning is null && (inputCount > 0 || !needsData) ? "ok" : "no-data";
        if (queryWarning is not null)
        {
            warning ??= CreateWarning(rule, queryWarning);
        }

        var status = new RuleStatus { State = state, Series = inputCount };
        status.SetWarning(isWaiting ? null : warning);
        return status;
    }

    public FieldWarning? GetWarning(Rule rule)
    {
        if (GetMissingMetrics(rule) is not [var first, ..] missing)
        {
            return GetDroppedLabelWarning(rule);
        }

        var name = first.Replace('.', '_');
        var hint = _suggestionCount++ >= MaxSuggestions || Names.Contains(first) ? "" : SpellingSuggester.FormatHint(name, Names);
        var subject = rule.Nodes == NodeSelector.All ? "no node" : "none of the nodes that the rule applies to";
        return CreateWarning(rule, $"{subject} reports {string.Join(", ", missing)}{hint}");
    }

    public List<string> GetMissingMetrics(Rule rule) =>
        (rule.Condition as QueryCondition)?.GetMissingMetrics(matchers => FindMissing(rule, matchers)) ?? [];

    private static MetricSchema GetSchema(NodeEvaluationState node) =>
        node.AgentMetricsEvaluator.CompiledSchema?.Schema ?? MetricSchema.Empty;

    private static FieldWarning CreateWarning(Rule rule, string detail) => RuleWarning.ForRule(rule.Name, "query", detail);

    private FieldWarning? GetDroppedLabelWarning(Rule rule)
    {
        var markers =
            from node in nodes
            where node.IsQueryTarget && rule.Nodes.Matches(node.Subject.Name, node.Subject.Labels)
            from series in SeriesMap.ForSchema(GetSchema(node)).Find(SummedHistograms.MarkerName)
            select node.Target.GetLabels(series);
        foreach (var selector in ((QueryCondition)rule.Condition).Selectors.Where(SummedHistograms.MayAffect))
        {
            if (SummedHistograms.GetWarning(selector, markers) is { } warning)
            {
                return CreateWarning(rule, warning);
            }
        }

        return null;
    }

    /// <summary>Only the labels of targets are checked. Other labels, such as a status code, can appear at any time.</summary>
    private string? FindMissing(Rule rule, ImmutableArray<LabelMatcher> matchers)
    {
        if (matchers.FirstOrDefault(m => m is { Name: LabelSet.NameLabel, Operator: MatchOperator.Equal })?.Value is not { } name)
        {
            return null;
        }

        var (targets, maps) = GetInputs(rule.Nodes);
        var series = maps.SelectMany(map => map.Find(name));
        var unmatched = matchers.Where(m => m.Name == SeriesNames.JobLabel
            ? !series.Any(s => m.Matches(s.Labels[m.Name]))
            : SeriesNames.IsTargetLabel(m.Name) && !targets.Exists(target => target.MayMatch([m])));
        return !series.Any() ? name : unmatched.FirstOrDefault() is { } matcher ? $"{name}{{{matcher}}}" : null;
    }

    private (List<SeriesTarget> Targets, List<SeriesMap> Maps) GetInputs(NodeSelector selector)
    {
        if (!_inputs.TryGetValue(selector, out var inputs))
        {
            var matching = nodes.Where(node => node.IsQueryTarget && selector.Matches(node.Subject.Name, node.Subject.Labels)).ToList();
            var schemas = matching.Select(GetSchema);
            inputs = (matching.ConvertAll(node => node.Target), [.. schemas.DistinctBy(s => s.Hash).Select(SeriesMap.ForSchema)]);
            _inputs.Add(selector, inputs);
        }

        return inputs;
    }
}
