using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.PromQL.Evaluation;

/// <summary>Evenly spaced evaluation times. A step of 0 repeats one time, as the <c>@</c> modifier does.</summary>
internal readonly record struct TimeGrid(long StartMs, long StepMs, int Count)
{
    public long EndMs => this[Math.Max(0, Count - 1)];

    public long this[int step] => StartMs + (step * StepMs);

    public long[] ToArray()
    {
        var times = new long[Count];
        for (var i = 0; i < times.Length; i++)
        {
            times[i] = this[i];
        }

        return times;
    }
}

/// <summary>Determines the times at which each part of an expression is evaluated, and the data that it needs.</summary>
internal sealed class QueryPlan
{
    private const int MaxSubquerySteps = 1_000_000;

    /// <summary>The end of the year 9999. Larger times are rejected so that time arithmetic cannot overflow.</summary>
    private const long MaxTimeMs = 253_402_300_799_999;

    private readonly List<SeriesSelector> _selectors = [];
    private readonly Dictionary<SelectorExpression, int> _indexes = [];

    public QueryPlan(Expression root, QueryRange range)
    {
        var error = range is not { StartMs: >= -MaxTimeMs and <= MaxTimeMs, EndMs: >= -MaxTimeMs and <= MaxTimeMs }
                ? "the time is out of range"
            : range.EndMs < range.StartMs ? "the end time must not be before the start time"
            : range.StepMs is < 0 or > PromQLDuration.MaxMs ? "the step must be a positive duration"
            : range.StepMs == 0 ? null
            : root.Type is QueryResultType.Matrix or QueryResultType.String ? "a range query must return a scalar or an instant vector"
            : (range.EndMs - range.StartMs) / range.StepMs > PromQLLimits.MaxSteps
                ? $"the query has more than {PromQLLimits.MaxSteps:N0} steps; use a larger step or a shorter range"
            : null;
        Range = error is null ? range : throw new PromQLException(QueryErrorKind.BadData, error);
        Grid = new TimeGrid(range.StartMs, range.StepMs, range.StepMs == 0 ? 1 : (int)((range.EndMs - range.StartMs) / range.StepMs) + 1);
        AddSelectors(root, Grid, root.Type == QueryResultType.Matrix ? SampleAggregation.None : SampleAggregation.Last, []);
    }

    public QueryRange Range { get; }

    public TimeGrid Grid { get; }

    public IReadOnlyList<SeriesSelector> Selectors => _selectors;

    public int IndexOf(SelectorExpression selector) => _indexes[selector];

    /// <summary>Returns the end of the window that a selector or subquery reads at each evaluation time.</summary>
    public TimeGrid GetWindowEnds(WindowExpression expression, TimeGrid grid) => expression.Modifiers.GetAtMs is { } getAtMs
        ? new TimeGrid(getAtMs(Range) - expression.Modifiers.OffsetMs, 0, grid.Count)
        : grid with { StartMs = grid.StartMs - expression.Modifiers.OffsetMs };

    /// <summary>Returns the multiples of a subquery's step that lie in any of its windows.</summary>
    public TimeGrid GetInnerGrid(SubqueryExpression subquery, TimeGrid grid)
    {
        var ends = GetWindowEnds(subquery, grid);
        var (quotient, remainder) = Math.DivRem(ends.StartMs - subquery.RangeMs, subquery.StepMs);
        var startMs = (quotient + (remainder < 0 ? 0 : 1)) * subquery.StepMs;
        var count = grid.Count == 0 || startMs > ends.EndMs ? 0 : ((ends.EndMs - startMs) / subquery.StepMs) + 1;
        return count <= MaxSubquerySteps
            ? new TimeGrid(startMs, subquery.StepMs, (int)count)
            : throw new PromQLException(
                QueryErrorKind.BadData, $"a subquery has more than {MaxSubquerySteps:N0} steps; use a larger step or a shorter range");
    }

    /// <summary>Returns the labels that the operands of an expression need, given those that its result needs.</summary>
    private static ImmutableHashSet<string> GetGroupingLabels(Expression expression, ImmutableHashSet<string> outer) => expression switch
    {
        AggregateExpression { Grouping: { Includes: true, Names.IsEmpty: false } by } => by.Names,
        BinaryExpression { Matching: { Grouping.Includes: true } on } => outer.Except(on.CopiedLabels).Union(on.Grouping.Names),
        CallExpression { Name: "label_replace", Children: [_, StringLiteral target, _, StringLiteral { Value.Length: > 0 } source, _] } =>
            outer.Remove(target.Value).Add(source.Value),
        _ => outer,
    };

    private void AddSelectors(Expression expression, TimeGrid grid, SampleAggregation aggregation, ImmutableHashSet<string> grouping)
    {
        if (expression is SelectorExpression selector)
        {
            var ends = GetWindowEnds(selector, grid);
            _indexes.Add(selector, _selectors.Count);
            var stepMs = ends.EndMs > ends.StartMs ? ends.StepMs : 0;
            _selectors.Add(new SeriesSelector(selector.Matchers, ends.StartMs, ends.EndMs, stepMs, selector.RangeMs, aggregation)
            {
                MinPolls = selector.MinPolls,
                GroupingLabels = grouping,
            });
        }

        foreach (var child in expression.Children)
        {
            AddSelectors(
                child,
                expression is SubqueryExpression subquery ? GetInnerGrid(subquery, grid) : grid,
                expression is CallExpression call && child.Type == QueryResultType.Matrix
                    ? RangeFunctions.All[call.Name].Aggregation
                    : SampleAggregation.Last,
                GetGroupingLabels(expression, grouping));
        }
    }
}
