namespace ClusterMonitor.Seed.PromQL.Evaluation;

/// <summary>Sums values with Neumaier's variant of Kahan summation, so that small values are not lost next to large ones.</summary>
internal struct CompensatedSum
{
    private double _sum;
    private double _compensation;

    public readonly double Value => double.IsFinite(_sum) ? _sum + _compensation : _sum;

    public void Add(double value)
    {
        var sum = _sum + value;
        _compensation += Math.Abs(_sum) >= Math.Abs(value) ? _sum - sum + value : value - sum + _sum;
        _sum = sum;
    }
}

internal static class Statistics
{
    public static double GetSum(ReadOnlySpan<double> values, double divisor = 1)
    {
        var sum = new CompensatedSum();
        foreach (var value in values)
        {
            sum.Add(divisor == 1 ? value : value / divisor);
        }

        return sum.Value;
    }

    public static double GetMean(ReadOnlySpan<double> values) =>
        GetSum(values) is var sum && double.IsInfinity(sum) ? GetMeanWithoutOverflow(values) : sum / values.Length;

    public static double GetMeanWithoutOverflow(ReadOnlySpan<double> values) => GetSum(values, values.Length);

    /// <summary>Returns the population variance, using Welford's algorithm.</summary>
    public static double GetVariance(ReadOnlySpan<double> values)
    {
        var mean = new CompensatedSum();
        var squares = new CompensatedSum();
        for (var i = 0; i < values.Length; i++)
        {
            var delta = values[i] - mean.Value;
            mean.Add(delta / (i + 1));
            squares.Add(delta * (values[i] - mean.Value));
        }

        return squares.Value / values.Length;
    }

    /// <summary>Sorts the values and interpolates between the two that are nearest to the quantile. NaN is the smallest value.</summary>
    public static double GetQuantile(double quantile, Span<double> values)
    {
        if (quantile is not (>= 0 and <= 1))
        {
            return GetOutOfRangeQuantile(quantile);
        }

        values.Sort();
        var rank = quantile * (values.Length - 1);
        var lower = (int)rank;
        return (values[lower] * (1 - (rank - lower))) + (values[Math.Min(values.Length - 1, lower + 1)] * (rank - lower));
    }

    public static double GetOutOfRangeQuantile(double quantile) => quantile * double.PositiveInfinity;

    public static void WarnAboutQuantiles(double[] quantiles, QueryContext context)
    {
        if (Array.FindIndex(quantiles, quantile => quantile is not (>= 0 and <= 1)) is >= 0 and var index)
        {
            context.Warn($"the quantile should be between 0 and 1, but is {NumberText.Format(quantiles[index])}");
        }
    }

    /// <summary>Fits a line by least squares. Returns its slope per second and its value at <paramref name="originMs"/>.</summary>
    public static (double Slope, double Intercept) FitLine(ReadOnlySpan<long> timesMs, ReadOnlySpan<double> values, long originMs)
    {
        if (!values.ContainsAnyExcept(values[0]))
        {
            return double.IsFinite(values[0]) ? (0, values[0]) : (double.NaN, double.NaN);
        }

        var meanSeconds = 0.0;
        foreach (var timeMs in timesMs)
        {
            meanSeconds += (timeMs - originMs) / 1000.0 / timesMs.Length;
        }

        var mean = GetMean(values);
        var products = new CompensatedSum();
        var squares = new CompensatedSum();
        for (var i = 0; i < values.Length; i++)
        {
            var seconds = ((timesMs[i] - originMs) / 1000.0) - meanSeconds;
            products.Add(seconds * (values[i] - mean));
            squares.Add(seconds * seconds);
        }

        var slope = products.Value / squares.Value;
        return (slope, mean - (slope * meanSeconds));
    }
}
