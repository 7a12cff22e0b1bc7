using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.PromQL.Evaluation;

/// <summary>Evaluates an aggregation operator, such as <c>sum by (node)</c>.</summary>
internal sealed class Aggregation(AggregateExpression expression, StepAllocator allocator, int stepCount)
{
    private delegate double Reducer(Span<double> values, int step);

    /// <param name="parameters">The scalar argument at each step, if the operator has one.</param>
    public List<StepSeries> Evaluate(List<StepSeries> input, double[]? parameters)
    {
        var groups = input.GroupBy(series => expression.Grouping.GetKey(series.Labels));
        if (expression.Operator is "topk" or "bottomk")
        {
            return Array.TrueForAll(parameters!, k => Math.Abs(k) < long.MaxValue)
                ? [.. groups.SelectMany(group => SelectExtremes([.. group], parameters!))]
                : throw new PromQLException(QueryErrorKind.Execution, $"the parameter of {expression.Operator} is NaN or too large");
        }

        if (expression.Children[0] is StringLiteral label)
        {
            return CountValues(input, label.Value);
        }

        var reduce = CreateReducer(parameters);
        return [.. groups.Select(group => Reduce(group.Key, [.. group], reduce))];
    }

    private static double GetExtremum(Span<double> values, Func<double, double, double> select)
    {
        var result = values[0];
        foreach (var value in values)
        {
            result = select(result, value);
        }

        return result;
    }

    private Reducer CreateReducer(double[]? parameters)
    {
        if (parameters is not null)
        {
            Statistics.WarnAboutQuantiles(parameters, allocator.Context);
            return (values, step) => Statistics.GetQuantile(parameters[step], values);
        }

        return expression.Operator switch
        {
            "sum" => static (values, _) => Statistics.GetSum(values),
            "avg" => static (values, _) => Statistics.GetMean(values),
            "min" => static (values, _) => GetExtremum(values, double.MinNumber),
            "max" => static (values, _) => GetExtremum(values, double.MaxNumber),
            "count" => static (values, _) => values.Length,
            "stdvar" => static (values, _) => Statistics.GetVariance(values),
            "stddev" => static (values, _) => Math.Sqrt(Statistics.GetVariance(values)),
            _ => static (_, _) => 1,
        };
    }

    /// <summary>Combines the series of a group. The result overwrites the values of the first one.</summary>
    private StepSeries Reduce(LabelSet labels, StepSeries[] members, Reducer reduce)
    {
        var result = new StepSeries(labels, members[0].Values, Array.Exists(members, member => member.DropsName));
        if (members.Length == 1 && expression.Operator is "sum" or "avg" or "min" or "max")
        {
            return result;
        }

        var present = new double[members.Length];
        for (var step = 0; step < stepCount; step++)
        {
            allocator.Context.CancellationToken.ThrowIfCancellationRequested();
            var count = 0;
            foreach (ref readonly var member in members.AsSpan())
            {
                present[count] = member.Values[step];
                count += StepSeries.IsPresent(present[count]) ? 1 : 0;
            }

            result.Values[step] = count > 0 ? reduce(present.AsSpan(0, count), step) : StepSeries.Missing;
        }

        return result;
    }

    /// <summary>Keeps the k highest or lowest values of each step. NaN ranks last.</summary>
    private IEnumerable<StepSeries> SelectExtremes(StepSeries[] members, double[] counts)
    {
        var sign = expression.Operator == "topk" ? -1 : 1;
        var ranks = new (bool IsMissing, bool IsNaN, double Value, int Index)[members.Length];
        for (var step = 0; step < stepCount; step++)
        {
            allocator.Context.CancellationToken.ThrowIfCancellationRequested();
            for (var i = 0; i < members.Length; i++)
            {
                var value = members[i].Values[step];
                ranks[i] = (!StepSeries.IsPresent(value), double.IsNaN(value), value * sign, i);
            }

            Array.Sort(ranks);
            foreach (var rank in ranks.AsSpan((int)Math.Clamp(counts[step], 0, ranks.Length)))
            {
                members[rank.Index].Values[step] = StepSeries.Missing;
            }
        }

        return ranks.Select(rank => members[rank.Index]).Where(member => Array.Exists(member.Values, StepSeries.IsPresent));
    }

    private List<StepSeries> CountValues(List<StepSeries> input, string label)
    {
        if (label.Length == 0 || label.Contains('\uFFFD', StringComparison.Ordinal))
        {
            throw new PromQLException(QueryErrorKind.Execution, "invalid label name in count_values");
        }

        var counts = new Dictionary<(LabelSet Group, long ValueBits), double[]>();
        foreach (var series in input)
        {
            allocator.Context.CancellationToken.ThrowIfCancellationRequested();
            var group = expression.Grouping.GetKey(series.Labels).With(label, "");
            foreach (var (step, value) in series.Values.Index().Where(point => StepSeries.IsPresent(point.Item)))
            {
                var key = (group, BitConverter.DoubleToInt64Bits(double.IsNaN(value) ? double.NaN : value));
                if (!counts.TryGetValue(key, out var values))
                {
                    counts.Add(key, values = allocator.Allocate(stepCount));
                }

                values[step] = StepSeries.IsPresent(values[step]) ? values[step] + 1 : 1;
            }
        }

        return
        [
            .. counts.Select(count => new StepSeries(
                count.Key.Group.With(label, NumberText.Format(BitConverter.Int64BitsToDouble(count.Key.ValueBits))), count.Value, false)),
        ];
    }
}
