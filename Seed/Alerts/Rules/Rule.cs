using ClusterMonitor.Seed.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>While an alert of the rule lasts (or is pending), others are its consequences.</summary>
/// <param name="Rules">The names of the rules whose alerts are consequences.</param>
/// <param name="Same">What they must have in common: <c>node</c>, a label or an attribute.</param>
internal sealed record Inhibition(Patterns Rules, ImmutableArray<string> Same);

/// <summary>A rule: its condition, its nodes, and the text of its alerts.</summary>
internal sealed record Rule(string Name, Condition Condition, HoconOrigin Origin)
{
    /// <summary>The rule of alerts about receivers that do not work; not in any file.</summary>
    public const string ReceiverBroken = "receiver-broken";

    /// <summary>Its block as plain HOCON: from it, another program reads the same rule.</summary>
    public string Definition { get; init; } = "";

    public NodeSelector Nodes { get; init; } = NodeSelector.All;
    public long ForMs { get; init; }
    public long ClearForMs { get; init; }
    public Severity Severity { get; init; } = Severity.Warning;

    /// <summary>Put on its alerts, over the node's labels.</summary>
    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    public TextTemplate Text { get; init; } = TextTemplate.Empty;
    public TextTemplate ClearText { get; init; } = TextTemplate.Empty;
    public ImmutableArray<Inhibition> Inhibits { get; init; } = [];
    public RemediationConfig? Repair { get; init; }

    /// <summary>Where several match a node and set the same key, the later one wins.</summary>
    public ImmutableArray<RuleOverride> Overrides { get; init; } = [];

    /// <summary>A command line whose processes agents have to count; null: none.</summary>
    public string? Process => (Condition as ProcessCondition)?.Command;

    public string Metric => (Condition as ColumnCondition)?.Metric ?? "";

    /// <summary>How far back its condition looks, in milliseconds; null: only at what is.</summary>
    public long? TrendOverMs => (Condition as ColumnCondition)?.TrendOverMs;

    public bool WantsTrend => TrendOverMs is not null || Text.WantsTrend;

    /// <summary>The rule as it applies to one node or service, with its overrides; null: it does not apply there.</summary>
    public Rule? For(string name, IReadOnlyDictionary<string, string> labels)
    {
        if (!Nodes.Fit(name, labels))
        {
            return null;
        }

        var rule = this;
        var isEnabled = true;
        foreach (var match in Overrides.Where(o => o.Nodes.Fit(name, labels)))
        {
            isEnabled = match.Enabled ?? isEnabled;
            rule = rule with
            {
                Condition = match.Threshold is { } threshold ? Condition.WithThreshold(threshold, match.Clear) : rule.Condition,
                ForMs = match.ForMs ?? rule.ForMs,
                ClearForMs = match.ClearForMs ?? rule.ClearForMs,
                Severity = match.Severity ?? rule.Severity,
            };
        }

        return isEnabled ? rule : null;
    }
}
