using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>The rules that differ between two rule sets. Definitions are compared, because a reloaded file has new instances.</summary>
internal sealed class RuleChanges
{
    private readonly Rule[] _newSeriesRules;
    private readonly Dictionary<(ulong SchemaHash, bool IsDerived), CompiledSchema> _compiled = [];

    /// <param name="health">A failing rule counts as changed, so that a reload compiles it again.</param>
    public RuleChanges(RuleSet before, RuleSet after, RuleHealth health)
    {
        var added = after.Rules.ExceptBy(before.Rules.Where(rule => health.Find(rule.Name) is null).Select(GetKey), GetKey).ToList();
        var changed = before.Rules.ExceptBy(after.Rules.Select(GetKey), GetKey).Concat(added).ToList();
        _newSeriesRules = [.. added.Where(rule => rule.Condition is SeriesCondition)];
        Names = changed.Select(rule => rule.Name).ToHashSet(StringComparer.Ordinal);
        HasLogRules = changed.Exists(rule => rule.Condition is LogCondition);
        HasStateRules = changed.Exists(rule => rule.Condition is StateCondition);
    }

    /// <summary>The names of the added, changed and removed rules.</summary>
    public IReadOnlySet<string> Names { get; }

    public bool HasLogRules { get; }

    public bool HasStateRules { get; }

    /// <summary>Compiles only the added and changed rules, once per schema.</summary>
    public CompiledSchema Compile(MetricSchema schema, bool isDerived)
    {
        if (!_compiled.TryGetValue((schema.Hash, isDerived), out var compiled))
        {
            compiled = CompiledSchema.Compile(schema, _newSeriesRules, includeAbsenceRules: !isDerived);
            _compiled.Add((schema.Hash, isDerived), compiled);
        }

        return compiled;
    }

    private static (string Name, string Definition) GetKey(Rule rule) => (rule.Name, rule.Definition);
}
