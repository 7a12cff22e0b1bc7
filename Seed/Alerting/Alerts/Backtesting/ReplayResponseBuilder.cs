using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts.Backtesting;

/// <summary>The backtest result for one instance, such as a mount, on one node.</summary>
/// <param name="Metrics">The series whose sum was evaluated.</param>
/// <param name="MinMargin">See <see cref="RuleReplayer.MinMargin"/>.</param>
internal sealed record InstanceResult(
    string Instance, string Unit, MetricDescriptor[] Metrics, IReadOnlyList<FiringInterval> Firings, double MinMargin);

internal static class ReplayResponseBuilder
{
    /// <summary>The maximum number of firings returned. Additional firings are only counted.</summary>
    private const int MaxFirings = 10_000;

    private const int MaxSeries = 20;
    private const int MaxFiringsPerSeries = MaxFirings / MaxSeries;

    /// <param name="nodes">The nodes that the rule applies to, sorted by name.</param>
    /// <param name="resultsByNode">The results, keyed by node ID. Nodes whose history could not be read are omitted.</param>
    public static ReplayResponse Build(
        Rule rule, ReplayQuery query, long fromMs, List<FleetNode> nodes, IReadOnlyDictionary<string, List<InstanceResult>> resultsByNode)
    {
        var results = nodes.SelectMany(n => resultsByNode.GetValueOrDefault(n.NodeId, []).Select(r => (Node: n, Result: r))).ToList();
        var response = new ReplayResponse
        {
            FromMs = fromMs,
            ToMs = query.ToMs,
            Nodes = nodes.Count,
            NodesFailed = nodes.Count(n => !resultsByNode.ContainsKey(n.NodeId)),
            NodesFired = results.Where(r => r.Result.Firings.Count > 0).DistinctBy(r => r.Node.NodeId).Count(),
            SeriesTotal = results.Count,
            Total = results.Sum(r => r.Result.Firings.Count),
        };
        response.Firings.AddRange(results.SelectMany(r => ConvertFirings(r.Node, r.Result)).Take(MaxFirings));
        if (query.MaxSeries <= 0)
        {
            return response;
        }

        var ranked = results.OrderByDescending(r => r.Result.Firings.Count).ThenBy(r => r.Result.MinMargin).ToList();
        var preferred = ranked.Where(r => r.Node.Identity.Name.Equals(query.PreferredNode, StringComparison.OrdinalIgnoreCase)).Take(1);
        response.Series.AddRange(
            preferred.Union(ranked).Take(Math.Min(query.MaxSeries, MaxSeries)).Select(r => CreateSeries(rule, r.Node, r.Result)));
        return response;
    }

    private static ReplayedSeries CreateSeries(Rule rule, FleetNode node, InstanceResult result)
    {
        var (name, labels) = (node.Identity.Name, node.Identity.Labels);
        var resolved = node.NodeId == AlertKey.SeedNode ? rule : rule.ResolveFor(name, labels)!;
        return new ReplayedSeries
        {
            Node = name,
            Instance = result.Instance,
            Unit = result.Unit,
            Selectors =
            {
                result.Metrics.Select(m => new MetricSelector { Metric = m.Name, Attributes = { m.Attributes.ToDictionary() } }),
            },
            Threshold = resolved.Condition.ThresholdValue ?? double.NaN,
            ClearThreshold = resolved.Comparison?.ClearThreshold ?? double.NaN,
            HasOverride = node.NodeId != AlertKey.SeedNode && rule.Overrides.Any(o => o.Nodes.Matches(name, labels)),
            Total = result.Firings.Count,
            Firings = { ConvertFirings(node, result).TakeLast(MaxFiringsPerSeries) },
        };
    }

    private static IEnumerable<ReplayedFiring> ConvertFirings(FleetNode node, InstanceResult result) =>
        result.Firings.Select(f => new ReplayedFiring
        {
            NodeId = node.NodeId,
            Node = node.Identity.Name,
            Instance = result.Instance,
            FromMs = f.FromMs,
            ToMs = f.ToMs ?? 0,
            Value = f.Value,
            Unit = KnownMetric.GetFormatUnit(result.Metrics.FirstOrDefault()?.Name, result.Unit),
        });
}
