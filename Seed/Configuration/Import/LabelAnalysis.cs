using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Determines how labels propagate from the selectors of an expression to its result.</summary>
internal static class LabelAnalysis
{
    /// <summary>Returns whether filtering every selector by a label is equivalent to filtering the result.</summary>
    public static bool CanPushDown(Expression expression, string label)
    {
        if (expression.Type is QueryResultType.Scalar or QueryResultType.String)
        {
            return !expression.DescendantsAndSelf().OfType<SelectorExpression>().Any();
        }

        var isPreserved = expression switch
        {
            AggregateExpression aggregate => aggregate.Operator != "count_values" && Retains(aggregate.Grouping, label),
            BinaryExpression binary => Retains(binary.Matching.Grouping, label),
            CallExpression { Name: "vector" or "absent" or "absent_over_time" } or CallExpression { Children.Count: 0 } => false,
            CallExpression { Name: "histogram_quantile" or "histogram_fraction" } => label != "le",
            _ => GetAssignedLabel(expression) != label,
        };
        return isPreserved && expression.Children.All(child => CanPushDown(child, label));
    }

    /// <summary>Returns whether an operator matches series by a label that only one of its operands retains.</summary>
    public static bool HasOneSidedMatch(Expression root, string label) => root.DescendantsAndSelf().Any(expression =>
        expression is BinaryExpression { Children: [{ Type: QueryResultType.Vector } left, { Type: QueryResultType.Vector } right] } binary
        && Retains(binary.Matching.Grouping, label)
        && Retains(left, label) != Retains(right, label)
        && !IsSynthetic(right));

    /// <summary>Returns whether a <c>without</c> or <c>ignoring</c> clause excludes one label but retains another.</summary>
    public static bool ExcludesOnly(Expression root, string excluded, string retained) =>
        GetGroupings(root).Any(grouping => !grouping.Includes && !Retains(grouping, excluded) && Retains(grouping, retained));

    public static IEnumerable<LabelGrouping> GetGroupings(Expression root) => root.DescendantsAndSelf()
        .Select(expression => (expression as AggregateExpression)?.Grouping ?? (expression as BinaryExpression)?.Matching.Grouping)
        .OfType<LabelGrouping>();

    /// <summary>Returns the labels that an expression groups by, matches on or copies, without those of its operands.</summary>
    public static IEnumerable<string> GetReferencedLabels(Expression expression) => expression switch
    {
        AggregateExpression { Grouping: { Includes: true } grouping } => grouping.Names,
        BinaryExpression { Matching: { Grouping.Includes: true } matching } => matching.CopiedLabels.Union(matching.Grouping.Names),
        BinaryExpression binary => binary.Matching.CopiedLabels,
        CallExpression { Name: "label_replace", Children: [_, _, _, StringLiteral source, _] } => [source.Value],
        CallExpression { Name: "label_join" } => expression.Children.Skip(3).OfType<StringLiteral>().Select(source => source.Value),
        _ => [],
    };

    public static string? GetAssignedLabel(Expression expression) =>
        expression is CallExpression { Name: "label_replace" or "label_join", Children: [_, StringLiteral label, ..] } ? label.Value : null;

    private static bool IsSynthetic(Expression expression) =>
        expression is CallExpression { Name: "vector" or "absent" or "absent_over_time" };

    private static bool Retains(LabelGrouping grouping, string label) => grouping.Includes == grouping.Names.Contains(label);

    private static bool Retains(Expression expression, string label) => expression switch
    {
        _ when expression.Type == QueryResultType.Scalar || IsSynthetic(expression) => false,
        SelectorExpression => true,
        AggregateExpression { Operator: not ("topk" or "bottomk") } aggregate when !Retains(aggregate.Grouping, label) => false,
        BinaryExpression { IsSetOperation: true } or BinaryExpression { Matching.Cardinality: MatchCardinality.ManyToOne } =>
            Retains(expression.Children[0], label),
        BinaryExpression { Matching.Cardinality: MatchCardinality.OneToMany } => Retains(expression.Children[1], label),
        BinaryExpression binary when !Retains(binary.Matching.Grouping, label) => false,
        _ => expression.Children.Any(child => Retains(child, label)),
    };
}
