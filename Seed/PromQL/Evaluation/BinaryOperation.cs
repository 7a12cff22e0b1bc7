using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.PromQL.Evaluation;

/// <summary>Evaluates an arithmetic, comparison or set operator.</summary>
internal sealed class BinaryOperation(BinaryExpression expression, StepAllocator allocator, int stepCount)
{
    private readonly VectorMatching _matching = expression.Matching;

    /// <summary>Computes the result of an arithmetic operator, or 1 or 0 for a comparison.</summary>
    private readonly Func<double, double, double> _compute = expression.Operator switch
    {
        "+" => static (a, b) => a + b,
        "-" => static (a, b) => a - b,
        "*" => static (a, b) => a * b,
        "/" => static (a, b) => a / b,
        "%" => static (a, b) => a % b,
        "^" => Math.Pow,
        "atan2" => Math.Atan2,
        "==" => static (a, b) => a == b ? 1 : 0,
        "!=" => static (a, b) => a != b ? 1 : 0,
        "<" => static (a, b) => a < b ? 1 : 0,
        "<=" => static (a, b) => a <= b ? 1 : 0,
        ">" => static (a, b) => a > b ? 1 : 0,
        _ => static (a, b) => a >= b ? 1 : 0,
    };

    private readonly bool _isFilter = expression is { IsComparison: true, ReturnsBool: false };

    public List<StepSeries> Evaluate(List<StepSeries> left, List<StepSeries> right)
    {
        if (expression.Children[1].Type == QueryResultType.Scalar)
        {
            var scalars = right[0].Values;
            return left.ConvertAll(series => series.Map((value, step) => Apply(value, scalars[step], value), dropsName: !_isFilter));
        }

        if (expression.Children[0].Type == QueryResultType.Scalar)
        {
            var scalars = left[0].Values;
            return right.ConvertAll(series => series.Map((value, step) => Apply(scalars[step], value, value), dropsName: !_isFilter));
        }

        return expression.Operator switch
        {
            "and" => Filter(left, right, keepsMatches: true),
            "unless" => Filter(left, right, keepsMatches: false),
            "or" => StepSeries.MergeDuplicates([.. left, .. Filter(right, left, keepsMatches: false)]),
            _ => _matching.Cardinality == MatchCardinality.OneToMany ? Join(right, left) : Join(left, right),
        };
    }

    /// <param name="kept">The result of a comparison that filters and is true.</param>
    private double Apply(double left, double right, double kept) =>
        !_isFilter ? _compute(left, right) : _compute(left, right) != 0 ? kept : StepSeries.Missing;

    private ILookup<LabelSet, StepSeries> GroupByKey(List<StepSeries> input) => input.ToLookup(s => _matching.Grouping.GetKey(s.Labels));

    /// <summary>Keeps the values of the steps at which the other side has, or does not have, a matching series.</summary>
    private List<StepSeries> Filter(List<StepSeries> input, List<StepSeries> others, bool keepsMatches)
    {
        var othersByKey = GroupByKey(others);
        var isMatched = new bool[stepCount];
        foreach (var group in GroupByKey(input))
        {
            allocator.Context.CancellationToken.ThrowIfCancellationRequested();
            Array.Clear(isMatched);
            foreach (var other in othersByKey[group.Key])
            {
                for (var step = 0; step < stepCount; step++)
                {
                    isMatched[step] |= StepSeries.IsPresent(other.Values[step]);
                }
            }

            foreach (var series in group)
            {
                series.Map((value, step) => isMatched[step] == keepsMatches ? value : StepSeries.Missing);
            }
        }

        return input.FindAll(series => Array.Exists(series.Values, StepSeries.IsPresent));
    }

    /// <summary>Matches each series of one side with at most one series of the other side, which can differ from step to step.</summary>
    private List<StepSeries> Join(List<StepSeries> many, List<StepSeries> one)
    {
        var isSwapped = _matching.Cardinality == MatchCardinality.OneToMany;
        var partners = GroupByKey(one);
        foreach (var group in partners.Where(group => group.Count() > 1))
        {
            EnsureUnique(group, many, $"matching labels must be unique on the {(isSwapped ? "left" : "right")}-hand side");
        }

        foreach (var group in GroupByKey(_matching.Cardinality == MatchCardinality.OneToOne ? many : []).Where(group => group.Count() > 1))
        {
            EnsureUnique(group, [.. partners[group.Key]], "many-to-one matching must be explicit (group_left or group_right)");
        }

        var result = new List<StepSeries>();
        foreach (var series in many)
        {
            foreach (var partner in partners[_matching.Grouping.GetKey(series.Labels)])
            {
                allocator.Context.CancellationToken.ThrowIfCancellationRequested();
                double[]? values = null;
                for (var step = 0; step < stepCount; step++)
                {
                    var left = (isSwapped ? partner : series).Values[step];
                    var right = (isSwapped ? series : partner).Values[step];
                    if (StepSeries.IsPresent(left) && StepSeries.IsPresent(right) && Apply(left, right, left) is var value
                        && StepSeries.IsPresent(value))
                    {
                        (values ??= allocator.Allocate(stepCount))[step] = value;
                    }
                }

                if (values is not null)
                {
                    var dropsName = expression.ReturnsBool || (_isFilter && series.DropsName);
                    result.Add(new StepSeries(GetResultLabels(series.Labels, partner.Labels), values, dropsName));
                }
            }
        }

        return StepSeries.MergeDuplicates(result, "multiple matches for labels; grouping labels must ensure unique matches");
    }

    private void EnsureUnique(IGrouping<LabelSet, StepSeries> group, List<StepSeries> otherSide, string hint)
    {
        for (var step = 0; step < stepCount; step++)
        {
            allocator.Context.CancellationToken.ThrowIfCancellationRequested();
            if (group.Where(series => StepSeries.IsPresent(series.Values[step])).Take(2).ToArray() is [var first, var second]
                && otherSide.Exists(series => StepSeries.IsPresent(series.Values[step])))
            {
                throw new PromQLException(
                    QueryErrorKind.Execution,
                    $"found duplicate series for the match group {group.Key}: [{first.Labels}, {second.Labels}]; {hint}");
            }
        }
    }

    private LabelSet GetResultLabels(LabelSet labels, LabelSet partner)
    {
        if (!expression.IsComparison)
        {
            labels = labels.WithoutName();
        }

        return _matching.Cardinality == MatchCardinality.OneToOne
            ? labels.Where(name => _matching.Grouping.Names.Contains(name) == _matching.Grouping.Includes)
            : _matching.CopiedLabels.Aggregate(labels, (result, name) => result.With(name, partner[name]));
    }
}
