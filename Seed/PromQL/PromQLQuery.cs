using ClusterMonitor.Seed.PromQL.Evaluation;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.PromQL;

internal enum QueryResultType
{
    Scalar,
    Vector,
    Matrix,
    String,
}

/// <summary>The evaluation times of a query, in Unix milliseconds.</summary>
/// <param name="StepMs">The distance between two evaluation times, or 0 for an instant query at <paramref name="StartMs"/>.</param>
internal readonly record struct QueryRange(long StartMs, long EndMs, long StepMs)
{
    public static QueryRange At(long timeMs) => new(timeMs, timeMs, 0);
}

/// <param name="Series">The series. A scalar is one series without labels. Each series of a scalar or vector has one value.</param>
/// <param name="Text">The value of a string result.</param>
internal sealed record QueryResult(QueryResultType Type, IReadOnlyList<Series> Series, string Text = "");

/// <summary>A parsed PromQL expression. Instances are immutable and can be executed concurrently.</summary>
internal sealed class PromQLQuery
{
    private PromQLQuery(Expression root) => Root = root;

    public Expression Root { get; }

    /// <exception cref="PromQLException">The expression is invalid or not supported.</exception>
    public static PromQLQuery Parse(string text) => new(Parser.Parse(text));

    /// <exception cref="PromQLException">The text is not an instant selector.</exception>
    public static ImmutableArray<LabelMatcher> ParseSelector(string text) =>
        Parser.Parse(text) is SelectorExpression { RangeMs: 0, Modifiers: { OffsetMs: 0, GetAtMs: null } } selector
            ? selector.Matchers
            : throw new PromQLException(QueryErrorKind.BadData, "expected a selector such as up{job=\"api\"}", 0);

    /// <summary>Returns the selectors that the query reads, in the order that <see cref="Evaluate"/> expects.</summary>
    /// <exception cref="PromQLException">The range is invalid.</exception>
    public IReadOnlyList<SeriesSelector> GetSelectors(QueryRange range) => new QueryPlan(Root, range).Selectors;

    /// <exception cref="PromQLException">The range is invalid, the query exceeds a limit, or the series cannot be combined.</exception>
    public async Task<QueryResult> ExecuteAsync(QueryRange range, ISeriesQuerier querier, QueryContext context)
    {
        var selectors = GetSelectors(range);
        return Evaluate(range, selectors.Count == 0 ? [] : await querier.SelectAsync(selectors, context).ConfigureAwait(false), context);
    }

    /// <summary>Evaluates the query on the calling thread, with data that has already been selected.</summary>
    /// <inheritdoc cref="ExecuteAsync" path="/exception"/>
    public QueryResult Evaluate(QueryRange range, IReadOnlyList<SeriesSet> data, QueryContext context) =>
        new ExpressionEvaluator(new QueryPlan(Root, range), data, context).GetResult(Root);
}
