using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Alerts.Evaluation;

/// <summary>The columns of one schema that a rule tests.</summary>
/// <param name="Columns">Columns of the schema; several are summed. Empty: the wanted columns are absent.</param>
/// <param name="Instance">Identifies one of the node's devices, mounts, …; empty when the rule can have only one.</param>
/// <param name="Unit">Unit of the value; a counter's value is a rate.</param>
internal sealed record RuleTarget(
    Rule Rule,
    int[] Columns,
    string Instance,
    ImmutableArray<KeyValuePair<string, string>> Attributes,
    string Unit)
{
    public ColumnCondition Condition => (ColumnCondition)Rule.Condition;
}

/// <summary>
/// All rules against one schema: which columns each looks at. Made once for each schema and reading of the file, shared by all nodes.
/// </summary>
internal sealed record CompiledSchema(MetricSchema Schema, ImmutableArray<RuleTarget> Targets)
{
    /// <param name="rules">Those about states are passed over.</param>
    /// <param name="absences">Whether a rule of absence may be about this source.</param>
    public static CompiledSchema Of(MetricSchema schema, IEnumerable<Rule> rules, bool absences)
    {
        var byName = Enumerable.Range(0, schema.Count).ToLookup(i => schema.Descriptors[i].Name, StringComparer.Ordinal);
        var targets = ImmutableArray.CreateBuilder<RuleTarget>();
        foreach (var rule in rules)
        {
            if (rule.Condition is not ColumnCondition condition)
            {
                continue;
            }

            int[] columns = [.. byName[condition.Metric].Where(i => condition.Fits(schema.Descriptors[i]))];
            if (condition.Sum)
            {
                if (columns.Length > 0 || (condition.IsAboutAbsence && absences))
                {
                    targets.Add(new RuleTarget(
                        rule, columns, "", [], columns.Length > 0 ? SeriesPlan.Unit(schema.Descriptors[columns[0]]) : ""));
                }

                continue;
            }

            var seen = new HashSet<string>(StringComparer.Ordinal);
            foreach (var column in columns)
            {
                var metric = schema.Descriptors[column];
                var instance = InstanceOf(metric, condition);
                targets.Add(new RuleTarget(
                    rule, [column], seen.Add(instance) ? instance : metric.ToString(), metric.Attributes, SeriesPlan.Unit(metric)));
            }
        }

        return new CompiledSchema(schema, targets.ToImmutable());
    }

    /// <summary>The targets of the rules that apply to one node, with its overrides. Overrides never change a rule's columns.</summary>
    public CompiledSchema For(AlertSubject node)
    {
        var rules = Targets.Select(t => t.Rule).DistinctBy(r => r.Name).ToDictionary(r => r.Name, r => r.For(node.Name, node.Labels));
        return Targets.All(t => ReferenceEquals(rules[t.Rule.Name], t.Rule)) ? this : this with
        {
            Targets = [.. Targets.Where(t => rules[t.Rule.Name] is not null).Select(t => t with { Rule = rules[t.Rule.Name]! })],
        };
    }

    /// <summary>
    /// The attributes that identify a device or mount: a mount point is enough, since its device may be another tomorrow.
    /// </summary>
    private static string InstanceOf(MetricDescriptor metric, ColumnCondition condition)
    {
        var attributes = metric.Attributes.AsEnumerable();
        if (metric.Attribute("mountpoint") is not null)
        {
            attributes = attributes.Where(a => a.Key is not ("device" or "type"));
        }

        // Attributes that the rule fixes need not be named.
        return string.Join(',', attributes
            .Where(a => condition.Attributes.Of(a.Key) is not { All: [var only] } || only != a.Value)
            .Select(a => $"{a.Key}={a.Value}"));
    }
}
