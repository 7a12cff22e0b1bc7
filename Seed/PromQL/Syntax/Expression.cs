namespace ClusterMonitor.Seed.PromQL.Syntax;

/// <summary>A node of a parsed and type-checked expression.</summary>
internal closed class Expression(QueryResultType type, params Expression[] children)
{
    public QueryResultType Type => type;

    public IReadOnlyList<Expression> Children => children;

    public int Depth { get; } = 1 + children.Select(child => child.Depth).DefaultIfEmpty().Max();

    public IEnumerable<Expression> DescendantsAndSelf() => children.SelectMany(child => child.DescendantsAndSelf()).Prepend(this);
}

internal sealed class NumberLiteral(double value) : Expression(QueryResultType.Scalar)
{
    public double Value => value;
}

internal sealed class StringLiteral(string value) : Expression(QueryResultType.String)
{
    public string Value => value;
}

/// <summary>The <c>offset</c> and <c>@</c> modifiers.</summary>
/// <param name="GetAtMs">Returns the fixed evaluation time for a query's range, or is null if there is no <c>@</c> modifier.</param>
internal readonly record struct TimeModifiers(long OffsetMs, Func<QueryRange, long>? GetAtMs);

/// <summary>An expression that reads samples at its own time, which is a selector or a subquery.</summary>
/// <param name="rangeMs">The length of the window, or 0 for an instant selector.</param>
internal closed class WindowExpression(long rangeMs, TimeModifiers modifiers, params Expression[] children)
    : Expression(rangeMs > 0 ? QueryResultType.Matrix : QueryResultType.Vector, children)
{
    public long RangeMs => rangeMs;

    public TimeModifiers Modifiers => modifiers;
}

internal sealed class SelectorExpression(ImmutableArray<LabelMatcher> matchers, long rangeMs, TimeModifiers modifiers)
    : WindowExpression(rangeMs, modifiers)
{
    public ImmutableArray<LabelMatcher> Matchers => matchers;

    /// <inheritdoc cref="SeriesSelector.MinPolls"/>
    public int MinPolls { get; init; }
}

internal sealed class SubqueryExpression(Expression inner, long rangeMs, long stepMs, TimeModifiers modifiers)
    : WindowExpression(rangeMs, modifiers, inner)
{
    public Expression Inner => Children[0];

    public long StepMs => stepMs;
}

internal sealed class CallExpression(string name, QueryResultType type, params Expression[] arguments) : Expression(type, arguments)
{
    /// <summary>The name under which a unary minus is evaluated.</summary>
    public const string Negation = "-";

    public string Name => name;
}

/// <summary>The labels of <c>by</c> and <c>on</c>, or of <c>without</c> and <c>ignoring</c>.</summary>
internal sealed record LabelGrouping(bool Includes, ImmutableHashSet<string> Names)
{
    /// <summary>Returns the labels that identify the group of a series. Excluding labels also excludes the metric name.</summary>
    public LabelSet GetKey(LabelSet labels) => Names.IsEmpty
        ? Includes ? LabelSet.Empty : labels.WithoutName()
        : labels.Where(name => Includes ? Names.Contains(name) : name != LabelSet.NameLabel && !Names.Contains(name));
}

/// <param name="arguments">The vector, preceded by the parameter if the operator has one.</param>
internal sealed class AggregateExpression(string op, LabelGrouping grouping, Expression[] arguments)
    : Expression(QueryResultType.Vector, arguments)
{
    public string Operator => op;

    public LabelGrouping Grouping => grouping;
}

internal enum MatchCardinality
{
    OneToOne,
    ManyToOne,
    OneToMany,
}

/// <param name="CopiedLabels">The labels that <c>group_left</c> or <c>group_right</c> copies from the other side.</param>
internal sealed record VectorMatching(LabelGrouping Grouping, MatchCardinality Cardinality, ImmutableHashSet<string> CopiedLabels)
{
    public static VectorMatching Default { get; } = new(new LabelGrouping(Includes: false, []), MatchCardinality.OneToOne, []);
}

internal sealed class BinaryExpression(string op, Expression left, Expression right, bool returnsBool, VectorMatching matching)
    : Expression(left.Type == QueryResultType.Scalar ? right.Type : left.Type, left, right)
{
    public string Operator => op;

    public bool ReturnsBool => returnsBool;

    public VectorMatching Matching => matching;

    public bool IsComparison => Operator is "==" or "!=" or "<" or "<=" or ">" or ">=";

    public bool IsSetOperation => Operator is "and" or "or" or "unless";
}
