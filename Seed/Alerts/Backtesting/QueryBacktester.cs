using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Queries;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Metrics.Mapping;
using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.Metrics.Selection;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerts.Backtesting;

/// <summary>Replays a query rule by evaluating its expression as a range query.</summary>
internal static class QueryBacktester
{
    private const int MaxSteps = 1_500;

    private static readonly long[] StepsMs = [10_000, 15_000, 60_000, 120_000, 300_000, 600_000, 1_800_000];

    /// <param name="nodes">The nodes that the rule applies to and that the caller may see, sorted by name.</param>
    /// <exception cref="QueryRefusedException">The query exceeds a limit or cannot be evaluated.</exception>
    public static async Task<ReplayAnswer> ReplayAsync(
        INodeHistory history, Rule rule, ReplayQuery query, List<FleetNode> nodes, CancellationToken cancellationToken)
    {
        var targets = nodes.ConvertAll(node => new SeriesTarget(node.NodeId, node.Identity.Name, node.Identity.Labels));
        var querier = new HistoryQuerier(history, targets, query.Scope, cache: null);
        var range = GetRange(query.FromMs, query.ToMs);
        var context = new QueryContext(PromQLLimits.ForMemory(SeedMemory.HeapBytes), cancellationToken);
        var results = await ExecuteAsync((QueryCondition)rule.Condition, range, querier, context).ConfigureAwait(false);

        var fleet = new FleetNode { NodeId = AlertKey.SeedNode, Identity = new NodeIdentity { Name = QuerySubject.FleetName } };
        var nodesByName = nodes.Zip(targets).DistinctBy(n => n.Second.Name).ToDictionary(n => n.Second.Name, StringComparer.Ordinal);
        var resultsByNode = nodes.Append(fleet).ToDictionary(node => node.NodeId, _ => new List<InstanceResult>(), StringComparer.Ordinal);
        var values = new Dictionary<(string Node, string Instance), Series>();
        foreach (var series in results)
        {
            var (node, target) = nodesByName.GetValueOrDefault(QuerySubject.GetNodeName(series.Labels), (fleet, null!));
            if ((node == fleet ? rule : rule.ResolveFor(node.Identity.Name, node.Identity.Labels)) is { } resolved)
            {
                var instance = QuerySubject.GetInstance(QuerySubject.GetAttributes(series.Labels, target));
                var replay = Replay(resolved, series, range);
                var unit = ((QueryCondition)rule.Condition).Unit;
                resultsByNode[node.NodeId].Add(new InstanceResult(instance, unit, [], replay.Firings, replay.MinMargin));
                values[(node.Identity.Name, instance)] = series;
            }
        }

        var answer = ReplayAnswerBuilder.Build(rule, query, range.StartMs, [.. nodes, fleet], resultsByNode);
        answer.Nodes = nodes.Count;
        answer.NodesFailed = querier.UnreadNodeIds.Count;
        answer.NodesFired -= resultsByNode[fleet.NodeId].Exists(result => result.Firings.Count > 0) ? 1 : 0;

        // An expression without a threshold returns nothing while all is well, which is not a lack of data.
        answer.SeriesTotal = Math.Max(answer.SeriesTotal, rule.Condition.ThresholdValue is null ? context.SeriesCount : 0);
        foreach (var drawn in answer.Series.Where(series => !double.IsNaN(series.Threshold)))
        {
            drawn.StepMs = range.StepMs;
            drawn.Values = ToHistory(values[(drawn.Node, drawn.Instance)]);
        }

        return answer;
    }

    /// <summary>Ends the steps at the current time, so that the newest samples are included.</summary>
    private static QueryRange GetRange(long fromMs, long toMs)
    {
        var minStepMs = (toMs - fromMs) / MaxSteps;
        var stepMs = StepsMs.FirstOrDefault(step => step >= minStepMs, ((minStepMs / 3_600_000) + 1) * 3_600_000);
        return new QueryRange(toMs - (Math.Max(0, toMs - fromMs) / stepMs * stepMs), toMs, stepMs);
    }

    private static async Task<IReadOnlyList<Series>> ExecuteAsync(
        QueryCondition condition, QueryRange range, ISeriesQuerier querier, QueryContext context)
    {
        try
        {
            var data = await querier.SelectAsync(condition.Query.GetSelectors(range), context).ConfigureAwait(false);
            return await QueryThreads.Run(() => condition.Query.Evaluate(range, data, context).Series).ConfigureAwait(false);
        }
        catch (PromQLException e)
        {
            throw QueryRefusedException.Create(QueryRefusal.Unspecified, $"cannot replay the query: {e.Message}");
        }
    }

    private static RuleReplayer Replay(Rule rule, Series series, QueryRange range)
    {
        var replay = new RuleReplayer(rule);
        for (var i = 0; i < series.Values.Length; i++)
        {
            var timeMs = series.TimesMs.Span[i];
            replay.Add(timeMs, series.Values.Span[i]);
            var nextMs = timeMs + range.StepMs;
            if (nextMs <= range.EndMs && (i + 1 == series.Values.Length || series.TimesMs.Span[i + 1] > nextMs))
            {
                (rule.Condition.ThresholdValue is null ? replay.MarkFalse : (Action<long>)replay.MarkDataGap)(nextMs);
            }
        }

        replay.AdvanceTo(range.EndMs);
        return replay;
    }

    private static HistorySeries ToHistory(Series series)
    {
        var history = new HistorySeries();
        for (var i = 0; i < series.Values.Length; i++)
        {
            if (series.Values.Span[i] is var value && double.IsFinite(value))
            {
                history.Add(series.TimesMs.Span[i], value, value, value);
            }
        }

        return history;
    }
}
