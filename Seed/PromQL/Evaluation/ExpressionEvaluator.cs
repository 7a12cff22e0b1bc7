using System.Diagnostics;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.PromQL.Evaluation;

/// <summary>Evaluates an expression for all times at once, so that labels are processed once per series instead of once per step.</summary>
internal sealed class ExpressionEvaluator(QueryPlan plan, IReadOnlyList<SeriesSet> data, QueryContext context)
{
    private readonly StepAllocator _allocator = new(context);

    public QueryResult GetResult(Expression root)
    {
        if (root is StringLiteral text)
        {
            return new QueryResult(QueryResultType.String, [], text.Value);
        }

        var isRange = plan.Range.StepMs > 0;
        var series = root is WindowExpression { RangeMs: > 0 } window ? ReadWindow(window) : ToSeries(Evaluate(root, plan.Grid), plan.Grid);
        if (series.Sum(s => (long)s.Values.Length) > context.Limits.MaxResultPoints)
        {
            throw new PromQLException(
                QueryErrorKind.Execution,
                $"the result has more than {context.Limits.MaxResultPoints:N0} points; select fewer series, or aggregate them"
                    + context.Limits.MemoryHint);
        }

        // The order of an instant vector is significant, as for sort and topk.
        var type = isRange ? QueryResultType.Matrix : root.Type;
        return new QueryResult(type, type == QueryResultType.Matrix ? [.. series.OrderBy(s => s.Labels)] : series);
    }

    private static List<Series> ToSeries(List<StepSeries> result, TimeGrid grid)
    {
        var times = grid.ToArray();
        var merged = result.Exists(s => s.DropsName && s.Labels[LabelSet.NameLabel].Length > 0)
            ? StepSeries.MergeDuplicates(result.Select(s => s.DropsName ? s with { Labels = s.Labels.WithoutName() } : s))
            : result;
        var series = merged.Select(s => SampleWindow.WithoutStaleMarkers(new Series(s.Labels, times, s.Values)));
        return [.. series.Where(s => !s.Values.IsEmpty)];
    }

    /// <summary>Applies the minimum number of polls. As in Grafana, windows of several readings overlap by one interval.</summary>
    private static long GetRangeMs(WindowExpression window, Series series) => window is SelectorExpression { MinPolls: > 0 and var polls }
        ? Math.Max(window.RangeMs + (series.IsExact && polls > 1 ? series.PollIntervalMs : 0), polls * series.PollIntervalMs)
        : window.RangeMs;

    /// <summary>Returns the samples of a range vector at the time of an instant query.</summary>
    private List<Series> ReadWindow(WindowExpression expression)
    {
        if (expression is SubqueryExpression subquery)
        {
            var innerGrid = plan.GetInnerGrid(subquery, plan.Grid);
            return ToSeries(Evaluate(subquery.Inner, innerGrid), innerGrid);
        }

        var endMs = plan.GetWindowEnds(expression, plan.Grid).StartMs;
        return [.. GetData((SelectorExpression)expression).Series.Select(Slice).Where(s => !s.Values.IsEmpty)];

        Series Slice(Series series)
        {
            var window = new SampleWindow(series, GetRangeMs(expression, series));
            window.MoveTo(endMs);
            return new Series(series.Labels, window.Times.ToArray(), window.Values.ToArray());
        }
    }

    private SeriesSet GetData(SelectorExpression selector) => data[plan.IndexOf(selector)];

    /// <summary>Evaluates a scalar or an instant vector. A scalar is a single series without labels or missing values.</summary>
    private List<StepSeries> Evaluate(Expression expression, TimeGrid grid)
    {
        var mark = _allocator.Allocated;
        var result = expression switch
        {
            NumberLiteral number => [new StepSeries(LabelSet.Empty, _allocator.Allocate(grid.Count, number.Value), false)],
            SelectorExpression selector => EvaluateSelector(selector, grid, returnsTimestamps: false),
            BinaryExpression binary => new BinaryOperation(binary, _allocator, grid.Count)
                .Evaluate(Evaluate(binary.Children[0], grid), Evaluate(binary.Children[1], grid)),
            AggregateExpression aggregate => new Aggregation(aggregate, _allocator, grid.Count)
                .Evaluate(Evaluate(aggregate.Children[^1], grid), EvaluateScalars(aggregate, grid).FirstOrDefault()),
            CallExpression call => EvaluateCall(call, grid),
            StringLiteral or SubqueryExpression =>
                throw new UnreachableException("The parser accepts strings and subqueries only as arguments."),
        };
        _allocator.Release(mark, result);
        return result;
    }

    private double[][] EvaluateScalars(Expression parent, TimeGrid grid) =>
        [.. parent.Children.Where(child => child.Type == QueryResultType.Scalar).Select(child => Evaluate(child, grid)[0].Values)];

    private List<StepSeries> EvaluateSelector(SelectorExpression selector, TimeGrid grid, bool returnsTimestamps)
    {
        var set = GetData(selector);
        var ends = plan.GetWindowEnds(selector, grid);
        if (selector.Modifiers != default && set.Series.FirstOrDefault(series => series.IsRelative) is { } relative)
        {
            context.Warn($"{relative.Labels[LabelSet.NameLabel]} has no stored total to compare with offset or @; use increase instead");
        }

        var result = new List<StepSeries>(set.Series.Count);
        foreach (var series in set.Series)
        {
            var times = series.TimesMs.Span;
            var samples = series.Values.Span;
            double[]? values = null;
            var next = 0;
            for (var step = 0; step < grid.Count; step++)
            {
                var endMs = ends[step];
                while (next < times.Length && times[next] <= endMs)
                {
                    next++;
                }

                if (next > 0 && times[next - 1] > endMs - set.LookbackMs && StepSeries.IsPresent(samples[next - 1]))
                {
                    (values ??= _allocator.Allocate(grid.Count))[step] = returnsTimestamps ? times[next - 1] / 1000.0 : samples[next - 1];
                }
            }

            if (values is not null)
            {
                result.Add(new StepSeries(series.Labels, values, returnsTimestamps));
            }
        }

        return result;
    }

    private List<StepSeries> EvaluateCall(CallExpression call, TimeGrid grid)
    {
        if (call is { Name: "timestamp", Children: [SelectorExpression selector] })
        {
            return EvaluateSelector(selector, grid, returnsTimestamps: true);
        }

        var isScalarNegation = call is { Name: CallExpression.Negation, Type: QueryResultType.Scalar };
        var scalars = isScalarNegation ? [] : EvaluateScalars(call, grid);
        var argument = call.Children
            .FirstOrDefault(child => isScalarNegation || child.Type is QueryResultType.Vector or QueryResultType.Matrix);
        var input = argument switch
        {
            null => null,
            WindowExpression { RangeMs: > 0 } window => EvaluateRangeFunction(call.Name, window, scalars.FirstOrDefault(), grid),
            _ => Evaluate(argument, grid),
        };
        return argument?.Type == QueryResultType.Matrix && call.Name != "absent_over_time"
            ? input!
            : new InstantFunctions(call, grid, _allocator).Evaluate(input, scalars);
    }

    private List<StepSeries> EvaluateRangeFunction(string name, WindowExpression argument, double[]? parameters, TimeGrid grid)
    {
        var function = RangeFunctions.All[name];
        if (name == "quantile_over_time")
        {
            Statistics.WarnAboutQuantiles(parameters!, context);
        }

        var rangeMs = argument.RangeMs;
        IEnumerable<(Series Series, bool DropsName)> input;
        if (argument is SubqueryExpression subquery)
        {
            var innerGrid = plan.GetInnerGrid(subquery, grid);
            var times = innerGrid.ToArray();
            input = Evaluate(subquery.Inner, innerGrid).Select(s => (new Series(s.Labels, times, s.Values), s.DropsName));
        }
        else
        {
            var set = GetData((SelectorExpression)argument);
            rangeMs = set.RangeMs ?? rangeMs;
            input = set.Series.Select(s => (s, false));
        }

        var ends = plan.GetWindowEnds(argument, grid);
        var slides = grid.Count > 1 && rangeMs > 4 * ends.StepMs;
        var result = new List<StepSeries>();
        foreach (var (series, dropsName) in input)
        {
            double[]? values = null;
            var firstRawStep = grid.Count;
            if (series.RawReadings is { } raw)
            {
                while (firstRawStep > 0 && ends[firstRawStep - 1] >= raw.FirstStepMs)
                {
                    firstRawStep--;
                }

                EvaluateSteps(raw.Series, firstRawStep, grid.Count, ref values);
            }

            EvaluateSteps(series, 0, firstRawStep, ref values);
            if (values is not null)
            {
                result.Add(new StepSeries(series.Labels, values, dropsName || !function.KeepsName));
            }
        }

        return result;

        void EvaluateSteps(Series series, int fromStep, int toStep, ref double[]? values)
        {
            var requestedMs = GetRangeMs(argument, series);
            var windowMs = series.IsExact || requestedMs > argument.RangeMs ? requestedMs : rangeMs;
            if (series.IsExact && argument is SelectorExpression { MinPolls: 1 }
                && function.Aggregation is SampleAggregation.Change or SampleAggregation.Rate or SampleAggregation.LastRate)
            {
                // The change during one poll interval is measured from the previous reading.
                windowMs += series.PollIntervalMs;
            }

            var window = new SampleWindow(series, windowMs) { Slides = slides, RequestedRangeMs = requestedMs };
            for (var step = fromStep; step < toStep; step++)
            {
                context.CancellationToken.ThrowIfCancellationRequested();
                if (window.MoveTo(ends[step]) && function.Evaluate(window, grid[step], parameters?[step] ?? 0) is var value
                    && StepSeries.IsPresent(value))
                {
                    (values ??= _allocator.Allocate(grid.Count))[step] = value;
                }
            }

            if (values is null && fromStep < toStep && windowMs <= series.PollIntervalMs && argument is SelectorExpression { MinPolls: 0 })
            {
                context.Warn(
                    $"{series.Labels[LabelSet.NameLabel]} is polled every {Durations.Format(series.PollIntervalMs)}, so a window of "
                    + $"{Durations.Format(windowMs)} has too few readings; use a longer window");
            }
        }
    }
}
