using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>The schema columns that a rule evaluates.</summary>
/// <param name="Columns">The column indexes. Multiple columns are summed, and an empty array means that the metric is absent.</param>
/// <param name="Instance">Identifies the device or mount. Empty if the rule has only one instance per node.</param>
/// <param name="Unit">The unit of the value, which is a rate for counters.</param>
internal sealed record RuleTarget(
    Rule Rule,
    int[] Columns,
    string Instance,
    ImmutableArray<KeyValuePair<string, string>> Attributes,
    string Unit)
{
    public SeriesCondition Condition => (SeriesCondition)Rule.Condition;

    public string? Mountpoint => Attributes.FirstOrDefault(attribute => attribute.Key == "mountpoint").Value;

    public string FormatUnit => KnownMetric.GetFormatUnit(Rule.Metric, Unit);

    /// <summary>
    /// The indexes of the input columns, including the rate columns of slow counters. Null for a rate between two samples, which also
    /// depends on their timestamps.
    /// </summary>
    public required int[]? Inputs { get; init; }
}

/// <summary>Maps all rules to the columns of one schema. Nodes with the same schema share the targets.</summary>
internal sealed record CompiledSchema(MetricSchema Schema, ImmutableArray<RuleTarget> Targets)
{
    /// <summary>The rules that have no targets because they could not be compiled.</summary>
    public ImmutableArray<(Rule Rule, Exception Exception)> Failures { get; init; } = [];

    /// <param name="rules">The rules to compile. State rules are skipped.</param>
    /// <param name="includeAbsenceRules">Whether absence rules apply to this sample source.</param>
    public static CompiledSchema Compile(MetricSchema schema, IReadOnlyCollection<Rule> rules, bool includeAbsenceRules)
    {
        var metrics = rules.Select(rule => rule.Metric).ToHashSet(StringComparer.Ordinal);
        var byName = Enumerable.Range(0, metrics.Count > 0 ? schema.Count : 0)
            .Where(i => metrics.Contains(schema.Descriptors[i].Name))
            .ToLookup(i => schema.Descriptors[i].Name, StringComparer.Ordinal);
        var targets = ImmutableArray.CreateBuilder<RuleTarget>();
        List<(Rule, Exception)> failures = [];
        foreach (var rule in rules)
        {
            if (rule.Condition is not SeriesCondition condition)
            {
                continue;
            }

            try
            {
                targets.AddRange(CreateTargets(schema, rule, byName[condition.Metric], includeAbsenceRules));
            }
            catch (Exception e)
            {
                failures.Add((rule, e));
            }
        }

        return new CompiledSchema(schema, targets.ToImmutable()) { Failures = [.. failures] };
    }

    /// <summary>Returns the targets that apply to a node, with its overrides applied. Overrides never change a rule's columns.</summary>
    public CompiledSchema ForSubject(AlertSubject node)
    {
        var rules = Targets.Select(t => t.Rule).DistinctBy(r => r.Name)
            .ToDictionary(r => r.Name, r => r.ResolveFor(node.Name, node.Labels));
        return Targets.All(t => ReferenceEquals(rules[t.Rule.Name], t.Rule)) ? this : this with
        {
            Targets = [.. Targets.Where(t => rules[t.Rule.Name] is not null).Select(t => t with { Rule = rules[t.Rule.Name]! })],
        };
    }

    private static List<RuleTarget> CreateTargets(MetricSchema schema, Rule rule, IEnumerable<int> metricColumns, bool includeAbsenceRules)
    {
        var condition = (SeriesCondition)rule.Condition;
        List<RuleTarget> targets = [];
        int[] columns = [.. metricColumns.Where(i => condition.Matches(schema.Descriptors[i]))];
        if (condition.Sum)
        {
            if (columns.Length > 0 || (condition.DetectsAbsence && includeAbsenceRules))
            {
                var unit = columns.Length > 0 ? SelectorResolver.GetDisplayUnit(schema.Descriptors[columns[0]]) : "";
                targets.Add(new RuleTarget(rule, columns, "", [], unit) { Inputs = GetInputs(schema, columns) });
            }

            return targets;
        }

        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var group in GroupColumns(schema, columns, condition))
        {
            var metric = schema.Descriptors[group[0]];
            var attributes = group.Length > 1 ? WithoutState(metric) : metric.Attributes;
            var instance = condition is LogCondition ? "" : GetInstanceName(attributes, condition);
            targets.Add(new RuleTarget(
                rule, group, seen.Add(instance) ? instance : metric.ToString(), attributes, SelectorResolver.GetDisplayUnit(metric))
            {
                Inputs = GetInputs(schema, group),
            });
        }

        return targets;
    }

    /// <summary>Returns the columns of each instance. The default states of an object are summed into one instance.</summary>
    private static IEnumerable<int[]> GroupColumns(MetricSchema schema, int[] columns, SeriesCondition condition) =>
        condition.UsesDefaultStates
            ? columns.GroupBy(column => string.Join(',', WithoutState(schema.Descriptors[column]))).Select(group => group.ToArray())
            : columns.Chunk(1);

    private static ImmutableArray<KeyValuePair<string, string>> WithoutState(MetricDescriptor metric) =>
        metric.Attributes.RemoveAll(attribute => attribute.Key == MetricStates.Attribute);

    private static int[]? GetInputs(MetricSchema schema, int[] columns) =>
        schema.Rates.OfAll(Array.FindAll(columns, c => schema.Descriptors[c].Kind == MetricKind.Counter)) is { } rates
            ? [.. columns, .. rates]
            : null;

    /// <summary>
    /// Returns the attributes that identify an instance. Mounts are identified by mount point only, because the backing device can change.
    /// </summary>
    private static string GetInstanceName(IEnumerable<KeyValuePair<string, string>> attributes, SeriesCondition condition)
    {
        if (attributes.Any(a => a.Key == "mountpoint"))
        {
            attributes = attributes.Where(a => a.Key is not ("device" or "type"));
        }

        // Omit attributes that the rule restricts to a single value.
        return string.Join(',', attributes
            .Where(a => condition.Attributes.Find(a.Key) is not { All: [var single] } || single != a.Value)
            .Select(a => $"{a.Key}={a.Value}"));
    }
}
