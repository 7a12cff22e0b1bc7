namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Measures how far a series deviates from its usual range.</summary>
/// <param name="Score">The distance from the usual range, in multiples of the width of that range.</param>
/// <param name="Value">The value in the window that is farthest from the usual range.</param>
internal readonly record struct ChangeScore(double Score, double Value, double Low, double High)
{
    public bool IsIncrease => Value > High;

    /// <summary>
    /// Scores a series from the minimum and maximum of each step. Using means for the baseline would make every one-second spike look
    /// unusual.
    /// </summary>
    /// <param name="windowStart">The index of the first step of the window. Earlier steps are the baseline.</param>
    /// <param name="defaultBaseline">The usual value of a series that has no baseline, or NaN if it is unknown.</param>
    /// <returns>The result, whose score is NaN if the baseline or the window has no data.</returns>
    public static ChangeScore Calculate(
        ReadOnlySpan<double> minima, ReadOnlySpan<double> maxima, int windowStart, double defaultBaseline = double.NaN)
    {
        var low = GetPercentile(minima[..windowStart], 0.01) ?? defaultBaseline;
        var high = GetPercentile(maxima[..windowStart], 0.99) ?? defaultBaseline;
        var min = GetPercentile(minima[windowStart..], 0) ?? double.NaN;
        var max = GetPercentile(maxima[windowStart..], 1) ?? double.NaN;

        // The 1% term keeps the score finite for a constant baseline.
        var width = high - low + (0.01 * Math.Max(Math.Abs(high), Math.Max(Math.Abs(min), Math.Abs(max))));
        var score = width == 0 ? 0 : Math.Max(max - high, low - min) / width;
        return new ChangeScore(score, max - high >= low - min ? max : min, low, high);
    }

    /// <param name="minChange">The smallest relevant distance from the usual range, in the unit of the series.</param>
    public bool IsSignificant(double minChange) => Score > 1 && Math.Max(Value - High, Low - Value) >= minChange;

    /// <summary>Returns whether a value deviates significantly in the same direction as <see cref="Value"/>. False for NaN.</summary>
    public bool IsChanged(double value, double minChange)
    {
        var distance = IsIncrease ? value - High : Low - value;
        return distance > 0 && distance >= Math.Max(minChange, High - Low);
    }

    /// <summary>Interpolates linearly between the closest ranks, ignoring NaN.</summary>
    private static double? GetPercentile(ReadOnlySpan<double> values, double fraction)
    {
        // Sort only the tail that contains the percentile, which is much faster than sorting all values.
        var sign = fraction > 0.5 ? -1 : 1;
        var tailFraction = Math.Min(fraction, 1 - fraction);
        var tail = new double[(int)(tailFraction * values.Length) + 2];
        Array.Fill(tail, double.PositiveInfinity);
        var count = 0;
        foreach (var value in values)
        {
            count += double.IsNaN(value) ? 0 : 1;
            if (sign * value < tail[^1])
            {
                tail[^1] = sign * value;
                Array.Sort(tail);
            }
        }

        if (count == 0)
        {
            return null;
        }

        var rank = tailFraction * (count - 1);
        var nearest = sign * tail[(int)rank];
        return nearest + (((sign * tail[(int)Math.Ceiling(rank)]) - nearest) * (rank - (int)rank));
    }
}
