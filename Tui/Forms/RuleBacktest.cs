using System.Text.RegularExpressions;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Describes how often a rule would have fired in the last 24 hours.</summary>
internal static partial class RuleBacktest
{
    private const int NoisyFiringCount = 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <param name="isConfigEntry">Whether the rule inherits from the built-in rule with the same name.</param>
    public static SeedRequest CreateRequest(string name, string rule, bool isConfigEntry, long nowMs, Action<object> onResponse) => new(
        $"replay {rule}",
        new ReplayQuery
        {
            Name = name,
            Rule = rule,
            IsConfigEntry = isConfigEntry,
            FromMs = nowMs - TimeSpan.MillisecondsPerDay,
            ToMs = nowMs,
            MaxSeries = 1,
        },
        onResponse)
    { Timeout = Timeout, QueueName = "replay" };

    /// <param name="noun">What the rule applies to: <c>node</c> or <c>check</c>.</param>
    public static FormMessage Describe(object response, string noun) => new(response switch
    {
        ReplayResponse replay => Summarize(replay, noun) + string.Concat(replay.Warnings.Select(warning => $" Warning: {warning}.")),
        QueryRefused refused => $"No backtest: {PositionRegex().Replace(refused.Text, "")}",
        _ => "No backtest: the request timed out",
    });

    private static string Summarize(ReplayResponse replay, string noun)
    {
        if (replay is { Total: 0, SeriesTotal: 0, Nodes: > 0 })
        {
            return "No stored data matches this rule.";
        }

        var count = Quantity.FormatCount(replay.Nodes, noun);
        if (replay.Total == 0)
        {
            return $"Would not have fired in the last 24 hours. The rule applies to {count}.";
        }

        var firingsByNode = replay.Firings.GroupBy(f => f.Node).OrderByDescending(g => g.Count()).ToList();
        var topNodes = string.Join(", ", firingsByNode.Take(3).Select(g => $"{g.Key} ({FormatTimes(g.Count())})"))
            + (firingsByNode.Count > 3 ? " and more" : "");
        var targets = replay.Firings.All(f => f.NodeId == "seed") ? "for the fleet" : $"on {firingsByNode.Count} of {count}: {topNodes}";
        return $"Would have fired {FormatTimes(replay.Total)} in the last 24 hours {targets}."
            + (replay.Total > NoisyFiringCount ? " This rule may be too noisy." : "");
    }

    private static string FormatTimes(long count) => count == 1 ? "once" : $"{count} times";

    /// <summary>Matches the source position and the path of the rule at the start of an error message.</summary>
    [GeneratedRegex(@"^\S+:\d+:\d+: (rules\.(""[^""]*""|[^.\s]+)\.)?")]
    private static partial Regex PositionRegex();
}
