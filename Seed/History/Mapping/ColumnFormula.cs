using System.Runtime.CompilerServices;

namespace ClusterMonitor.Seed.History.Mapping;

/// <param name="Scale">The decimal exponent of the column.</param>
/// <param name="IsRate">Whether the term is the per-second increase of the column instead of its value.</param>
internal readonly record struct ColumnTerm(int Column, int Scale, double Weight, bool IsRate)
{
    public static ColumnTerm Value(MetricSchema schema, int column, double weight = 1) =>
        new(column, schema.Descriptors[column].Scale, weight, IsRate: false);

    /// <summary>Creates a term for the rate of a counter. A slow counter repeats its value, so its rate column is used instead.</summary>
    public static ColumnTerm Rate(MetricSchema schema, int column, double weight = 1) => schema.Rates.Of(column) is >= 0 and var rate
        ? Value(schema, rate, weight)
        : Value(schema, column, weight) with { IsRate = true };

    /// <summary>Returns the weighted value or rate, or NaN if it is unknown, as is the rate across a gap or a counter reset.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public double Evaluate(long value, long previousValue, long elapsedMs)
    {
        if (!IsRate)
        {
            return MetricValue.ToDouble(value, Scale) * Weight;
        }

        return previousValue != MetricValue.Missing && value >= previousValue && elapsedMs is > 0 and <= CounterRate.MaxGapMs
            && unchecked(value - previousValue) is >= 0 and var increase
            ? MetricValue.ToDouble(increase, Scale) * 1000 / elapsedMs * Weight
            : double.NaN;
    }
}

internal enum TermAggregation
{
    /// <summary>The sum, which is unknown if any term is unknown.</summary>
    Sum,

    /// <summary>The sum of the known terms, as for a total over devices.</summary>
    SumOfKnown,

    /// <summary>The largest of the known terms.</summary>
    Max,
}

/// <summary>Computes a value from the columns of one schema, usually as a weighted sum plus a constant.</summary>
internal sealed record ColumnFormula(ImmutableArray<ColumnTerm> Terms)
{
    public double Constant { get; init; }

    /// <summary>Gets the weight of the sample's Unix time in seconds. For example, the boot time is the time minus the uptime.</summary>
    public double TimeWeight { get; init; }

    public TermAggregation Aggregation { get; init; }

    /// <summary>Gets the upper bound of the result. Ratios are rounded individually, so their sum can exceed 1.</summary>
    public double MaxValue { get; init; } = double.PositiveInfinity;

    /// <summary>Gets the value to pass to <see cref="Accumulate"/> with the first term.</summary>
    public double Seed => Aggregation == TermAggregation.Sum ? 0 : double.NaN;

    /// <summary>Gets whether <see cref="Complete"/> returns the total unchanged.</summary>
    public bool IsPlainTotal => Constant == 0 && TimeWeight == 0 && double.IsPositiveInfinity(MaxValue);

    /// <summary>Returns the result, or NaN if it is unknown.</summary>
    /// <param name="previous">The preceding sample with the same schema, or null if there is none.</param>
    public double Evaluate(Sample sample, Sample? previous)
    {
        var total = Seed;
        foreach (var term in Terms)
        {
            var previousValue = previous?.Values[term.Column] ?? MetricValue.Missing;
            total = Accumulate(total, term.Evaluate(sample.Values[term.Column], previousValue, sample.TimeMs - (previous?.TimeMs ?? 0)));
        }

        return Complete(total, sample.TimeMs);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public double Accumulate(double total, double term) => Aggregation switch
    {
        TermAggregation.Sum => total + term,
        TermAggregation.SumOfKnown => double.IsNaN(total) ? term : double.IsNaN(term) ? total : total + term,
        _ => double.MaxNumber(total, term),
    };

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public double Complete(double total, long timeMs) =>
        Math.Min(total + Constant + (TimeWeight == 0 ? 0 : TimeWeight * timeMs / 1000), MaxValue);
}
