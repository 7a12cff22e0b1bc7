using ClusterMonitor.Seed.Alerting.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Suppresses the alerts of other rules while an alert of this rule is pending or firing.</summary>
/// <param name="Rules">The name patterns of the inhibited rules.</param>
/// <param name="EqualKeys">
/// The keys that must be equal in both alerts: <c>node</c>, <c>node_id</c>, <c>zfs_pool</c>, a label or an attribute.
/// </param>
internal sealed record Inhibition(Patterns Rules, ImmutableArray<string> EqualKeys);

/// <summary>Defines an alert rule, including its condition, node selector and alert text.</summary>
internal sealed record Rule(string Name, Condition Condition, HoconOrigin Origin)
{
    /// <summary>The name of the built-in rule for failing receivers. This rule is not defined in any rules file.</summary>
    public const string ReceiverFailureRuleName = "receiver-broken";

    /// <summary>The default rule that reports a check that is down.</summary>
    public const string CheckDownRuleName = "service-down";

    /// <summary>The rule block as self-contained HOCON, from which another process can parse the same rule.</summary>
    public string Definition { get; init; } = "";

    public NodeSelector Nodes { get; init; } = NodeSelector.All;
    public long ForMs { get; init; }
    public long ClearForMs { get; init; }
    public Recurrence? Recurrence { get; init; }
    public Severity Severity { get; init; } = Severity.Warning;

    /// <summary>The labels added to alerts. These take precedence over node labels.</summary>
    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    public TextTemplate Text { get; init; } = TextTemplate.Empty;
    public TextTemplate ResolvedText { get; init; } = TextTemplate.Empty;
    public ImmutableArray<Inhibition> Inhibitions { get; init; } = [];
    public RemediationConfig? Remediation { get; init; }

    /// <summary>The per-node overrides. If several matching overrides set the same key, the last one wins.</summary>
    public ImmutableArray<RuleOverride> Overrides { get; init; } = [];

    /// <summary>The command line of the processes that agents must count, or null if this is not a process rule.</summary>
    public string? ProcessCommand => (Condition as ProcessCondition)?.Command;

    public string Metric => (Condition as SeriesCondition)?.Metric ?? "";

    /// <summary>The length of the trend window in milliseconds, or null if the condition uses only the current value.</summary>
    public long? TrendWindowMs => (Condition as SeriesCondition)?.TrendWindowMs;

    /// <summary>The comparison with <c>above</c> or <c>below</c>, or null if the condition has none.</summary>
    public ThresholdCondition? Comparison => Condition as ThresholdCondition ?? (Condition as QueryCondition)?.Threshold;

    /// <summary>The window of the moving average in milliseconds, or 0 if the rule tests single samples.</summary>
    public long AverageMs => (Condition as ThresholdCondition)?.AverageMs ?? 0;

    public bool RequiresTrend => TrendWindowMs is not null || Text.RequiresTrend;

    /// <summary>
    /// Returns the rule with the overrides for a node or check applied, or null if the rule does not apply to that target.
    /// </summary>
    public Rule? ResolveFor(string name, IReadOnlyDictionary<string, string> labels)
    {
        if (!Nodes.Matches(name, labels))
        {
            return null;
        }

        var rule = this;
        var isEnabled = true;
        foreach (var match in Overrides)
        {
            if (!match.Nodes.Matches(name, labels))
            {
                continue;
            }

            isEnabled = match.Enabled ?? isEnabled;
            var condition = match.Threshold is { } threshold ? Condition.WithThreshold(threshold, match.ClearThreshold) : rule.Condition;
            var averageMs = match.AverageMs ?? rule.AverageMs;
            rule = rule with
            {
                Condition = condition is ThresholdCondition comparison ? comparison with { AverageMs = averageMs } : condition,
                ForMs = match.ForMs ?? rule.ForMs,
                ClearForMs = match.ClearForMs ?? rule.ClearForMs,
                Severity = match.Severity ?? rule.Severity,
            };
        }

        return isEnabled ? rule : null;
    }
}
