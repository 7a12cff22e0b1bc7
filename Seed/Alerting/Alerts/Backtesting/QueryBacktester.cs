using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Queries;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.History.Selection;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerting.Alerts.Backtesting;

/// <summary>Replays a query rule by evaluating its expression as a range query.</summary>
internal static class QueryBacktester
{
    private const int MaxSteps = 1_500;
    private const int NodesPerOutageQuery = 10;

    private static readonly PromQLQuery OutageQuery = PromQLQuery.Parse("up == 0");
    private static readonly long[] StepsMs = [QueryRound.IntervalMs, 20_000, 60_000, 120_000, 300_000, 600_000, 1_800_000];

    /// <param name="listRetired">Reads the nodes that existed in a time range, newest first. Blocks on the database.</param>
    /// <exception cref="QueryRefusedException">The query exceeds a limit or cannot be evaluated.</exception>
    public static async Task<ReplayResponse> ReplayAsync(
        INodeHistory history,
        Rule rule,
        ReplayQuery query,
        FleetStatus status,
        Func<long, long, IEnumerable<RetiredNode>> listRetired,
        CancellationToken cancellationToken)
    {
        var retired = listRetired(query.FromMs - RuleInput.GetLookbackMs(rule), query.ToMs);
        var selected = await QueryThreads.Run(() => SelectNodes(rule, query, status, retired)).ConfigureAwait(false);
        var nodes = selected.ConvertAll(entry => entry.Node);
        var targets = selected.ConvertAll(entry => entry.Target);
        var querier = new HistoryQuerier(history, targets, query.Scope, cache: null);
        var range = GetRange(query.FromMs, query.ToMs);
        var context = new QueryContext(PromQLLimits.ForMemory(SeedMemory.HeapBytes), cancellationToken);
        var expression = ((QueryCondition)rule.Condition).Query;
        var (inputs, results) = await ExecuteAsync(expression, range, querier, context).ConfigureAwait(false);
        var outages = await ReadOutagesAsync(history, FindNodesToCheck(rule, targets, inputs, results, range), range, context)
            .ConfigureAwait(false);
        var inputOutages = new Lazy<List<InputOutage>>(() => [.. InputOutage.Find(expression.GetSelectors(range), inputs, outages, range)]);
        var restarts = new RestartingInputs(targets, inputs);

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
                var replay = node == fleet
                    ? ReplayFleet(resolved, series, range, inputOutages.Value, restarts)
                    : ReplayNode(resolved, series, range, target, outages[target.Name], restarts);
                var unit = ((QueryCondition)rule.Condition).Unit;
                resultsByNode[node.NodeId].Add(new InstanceResult(instance, unit, [], replay.Firings, replay.MinMargin));
                values[(node.Identity.Name, instance)] = series;
            }
        }

        var answer = ReplayResponseBuilder.Build(rule, query, range.StartMs, [.. nodes, fleet], resultsByNode);
        answer.Nodes = nodes.Count;
        answer.NodesFailed = querier.UnreadNodeIds.Count;
        answer.Warnings.AddRange(context.Warnings);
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

    /// <summary>Returns the nodes that the rule reads and that the caller may see, sorted by name.</summary>
    private static List<(FleetNode Node, SeriesTarget Target)> SelectNodes(
        Rule rule, ReplayQuery query, FleetStatus status, IEnumerable<RetiredNode> retired)
    {
        var scope = new ScopeMatcher(query.Scope);
        var nodes = scope.Filter(status.Nodes)
            .Select(node => (Node: node, Target: SeriesTarget.ForNode(node, status.Shutdowns.GetValueOrDefault(node.NodeId, []))))
            .ToList();
        var active = nodes.ConvertAll(entry => entry.Target);
        foreach (var (node, target) in SeriesTarget.ForRetiredNodes(retired.Where(node => scope.ContainsNode(node.NodeId)), active))
        {
            var identity = new NodeIdentity { Name = target.Name, Labels = { node.Labels } };
            nodes.Add((new FleetNode { NodeId = node.NodeId, Identity = identity }, target));
        }

        // An override that disables a query rule suppresses the node's alerts, but the query still reads the node.
        return [.. nodes.Where(entry => rule.Nodes.Matches(entry.Target.Name, entry.Node.Identity.Labels))
            .OrderBy(entry => entry.Target.Name, StringComparer.Ordinal)];
    }

    /// <summary>Each step is the time of a round. The last one is the latest round, so that the newest samples are included.</summary>
    private static QueryRange GetRange(long fromMs, long toMs)
    {
        var minStepMs = (toMs - fromMs) / MaxSteps;
        var hourlyStepMs = ArchiveIntervals.Floor(minStepMs, ArchiveIntervals.HourMs) + ArchiveIntervals.HourMs;
        var stepMs = StepsMs.FirstOrDefault(step => step >= minStepMs, hourlyStepMs);
        var endMs = ArchiveIntervals.Floor(toMs, QueryRound.IntervalMs);
        return new QueryRange(endMs - (Math.Max(0, endMs - fromMs) / stepMs * stepMs), endMs, stepMs);
    }

    /// <summary>Returns the nodes whose outages matter: those with a gap in a result, and all inputs if a fleet alert ends.</summary>
    private static List<SeriesTarget> FindNodesToCheck(
        Rule rule, List<SeriesTarget> targets, IReadOnlyList<SeriesSet> inputs, IReadOnlyList<Series> results, QueryRange range)
    {
        var names = results.Where(series => series.TimesMs.Span[0] + (series.TimesMs.Length * range.StepMs) <= range.EndMs)
            .Select(series => QuerySubject.GetNodeName(series.Labels)).ToHashSet(StringComparer.Ordinal);
        var allNames = targets.Select(target => target.Name).ToHashSet(StringComparer.Ordinal);
        var fleetResults = results.Where(series => !allNames.Contains(QuerySubject.GetNodeName(series.Labels)));
        var noRestarts = new RestartingInputs([], []);
        if (fleetResults.Any(series => ReplayFleet(rule, series, range, [], noRestarts).Firings.Any(firing => firing.ToMs is not null)))
        {
            names.UnionWith(inputs.SelectMany(set => set.Series).Select(series => series.Labels[SeriesNames.NodeLabel]));
        }

        return targets.FindAll(target => names.Contains(target.Name));
    }

    /// <summary>Returns the steps at which a node or application was down, by node name.</summary>
    private static async Task<ILookup<string, Series>> ReadOutagesAsync(
        INodeHistory history, IEnumerable<SeriesTarget> targets, QueryRange range, QueryContext context)
    {
        List<Series> outages = [];
        foreach (var batch in targets.Chunk(NodesPerOutageQuery))
        {
            var querier = new HistoryQuerier(history, batch, scope: null, cache: null);
            var batchContext = new QueryContext(context.Limits, context.CancellationToken);
            outages.AddRange((await ExecuteAsync(OutageQuery, range, querier, batchContext).ConfigureAwait(false)).Results);
        }

        return outages.ToLookup(series => series.Labels[SeriesNames.NodeLabel], StringComparer.Ordinal);
    }

    private static async Task<(IReadOnlyList<SeriesSet> Inputs, IReadOnlyList<Series> Results)> ExecuteAsync(
        PromQLQuery query, QueryRange range, ISeriesQuerier querier, QueryContext context)
    {
        try
        {
            var data = await querier.SelectAsync(query.GetSelectors(range), context).ConfigureAwait(false);
            return (data, await QueryThreads.Run(() => query.Evaluate(range, data, context).Series).ConfigureAwait(false));
        }
        catch (PromQLException e)
        {
            throw QueryRefusedException.Create(QueryRefusal.Unspecified, $"cannot replay the query: {e.Message}");
        }
    }

    /// <summary>Like a live rule, keeps a fleet alert open while a series that it was computed from is down.</summary>
    private static RuleReplayer ReplayFleet(
        Rule rule, Series series, QueryRange range, List<InputOutage> allOutages, RestartingInputs restarts)
    {
        var attributes = QuerySubject.GetAttributes(series.Labels, node: null);
        var outages = allOutages.Where(o => QuerySubject.MayContribute(o.Labels, attributes)).DistinctBy(o => (o.FromMs, o.ToMs)).ToList();
        var condition = (QueryCondition)rule.Condition;
        var graceMs = QueryResultEvaluator.GetMissingResultGraceMs(condition, isFleet: true);
        var replay = new RuleReplayer(rule);
        var times = series.TimesMs.Span;
        var lastTrueMs = 0L;
        var next = 0;
        for (var timeMs = times[0]; timeMs <= range.EndMs; timeMs += range.StepMs)
        {
            var value = double.NaN;
            bool? isTrue = !replay.IsClear && timeMs - lastTrueMs < graceMs ? null : false;
            if (next < times.Length && times[next] == timeMs)
            {
                value = series.Values.Span[next++];
                isTrue = replay.Evaluate(value);
            }

            if (isTrue is true)
            {
                lastTrueMs = timeMs;
            }
            else if (replay.IsFiring && HasMissingInput(timeMs))
            {
                isTrue = null;
            }

            replay.AddResult(timeMs, value, isTrue, QueryResultEvaluator.GetMinPendingMs(condition, restarts.Find(timeMs), attributes));
        }

        return replay;

        bool HasMissingInput(long timeMs)
        {
            var sinceMs = QueryResultEvaluator.GetContributionCutoffMs(condition, lastTrueMs, isFleet: true, timeMs);
            return outages.Exists(o => o.FromMs <= timeMs && timeMs < o.ToMs && o.FromMs - QueryRound.IntervalMs >= sinceMs);
        }
    }

    /// <summary>Like a live rule, treats a missing result as false unless its node or application is down.</summary>
    /// <param name="outages">The outages on the node of the series.</param>
    private static RuleReplayer ReplayNode(
        Rule rule, Series series, QueryRange range, SeriesTarget target, IEnumerable<Series> outages, RestartingInputs restarts)
    {
        var attributes = QuerySubject.GetAttributes(series.Labels, target);
        string[] jobs = [SeriesNames.HostJob, series.Labels[SeriesNames.JobLabel]];
        var downMs = outages.Where(up => jobs.Contains(up.Labels[SeriesNames.JobLabel]))
            .Where(up => QuerySubject.MayContribute(up.Labels, attributes.RemoveAll(a => a.Key != SeriesNames.ApplicationLabel)))
            .SelectMany(up => up.TimesMs.ToArray()).ToHashSet();
        var condition = (QueryCondition)rule.Condition;
        var graceMs = QueryResultEvaluator.GetMissingResultGraceMs(condition, isFleet: false);

        // After an outage, a rate has no result until the second reading.
        var recoveryMs = Math.Min(condition.Selectors.Select(LiveInput.GetSpanMs).DefaultIfEmpty().Max(), RuleEvaluator.StaleTimeoutMs);
        var recoveredAtMs = long.MinValue;
        var hasEnded = false;
        var replay = new RuleReplayer(rule);
        var times = series.TimesMs.Span;
        var next = 0;
        for (var timeMs = times[0]; timeMs <= range.EndMs; timeMs += range.StepMs)
        {
            var isShutDown = target.IsShutDown(timeMs);
            var isDown = isShutDown || downMs.Contains(timeMs);
            if (isDown)
            {
                recoveredAtMs = timeMs + recoveryMs;
            }

            var hasValue = next < times.Length && times[next] == timeMs;
            var value = hasValue ? series.Values.Span[next++] : double.NaN;
            if (isShutDown && (target.IsEphemeral || target.IsRetired))
            {
                replay.Remove(timeMs);
            }
            else if (hasValue && !isShutDown)
            {
                var isTrue = replay.Evaluate(value);
                var minPendingMs = QueryResultEvaluator.GetMinPendingMs(condition, restarts.Find(target, timeMs), attributes);
                replay.AddResult(timeMs, value, isTrue is false && isDown ? null : isTrue, minPendingMs);
                hasEnded = false;
            }
            else if (!replay.IsClear)
            {
                hasEnded |= timeMs > recoveredAtMs;
                replay.AddResult(timeMs, double.NaN, hasEnded && timeMs - times[next - 1] >= graceMs ? false : null);
            }
        }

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
