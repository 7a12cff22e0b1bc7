namespace ClusterMonitor.Seed.Common;

/// <summary>Removes a one-time step, such as a new reservation or a preallocated file, which a regression would report as growth.</summary>
internal static class StepFilter
{
    /// <summary>
    /// Caps the largest increase at the current growth rate or the highest rate in the rest of the series. Steady growth and
    /// recurring steps, such as those of a nightly backup, are preserved.
    /// </summary>
    /// <param name="width">The number of consecutive intervals that a step can affect. Must be less than the number of values.</param>
    /// <param name="currentRate">The sustained rate of the latest samples, in units per second.</param>
    public static void Apply(ReadOnlySpan<long> timesMs, Span<double> values, int width, double currentRate)
    {
        var start = 0;
        for (var i = 1; i + width < values.Length; i++)
        {
            if (values[i + width] - values[i] > values[start + width] - values[start])
            {
                start = i;
            }
        }

        var increase = values[start + width] - values[start];
        if (increase <= 0)
        {
            return;
        }

        Span<double> withoutStep = stackalloc double[values.Length];
        for (var i = 0; i < values.Length; i++)
        {
            withoutStep[i] = values[i] - (values[Math.Clamp(i, start, start + width)] - values[start]);
        }

        // An increase that was reverted is not evidence of growth.
        var seconds = (timesMs[start + width] - timesMs[start]) / 1000.0;
        var otherIncrease = Math.Min(GetMaxRate(timesMs, withoutStep, width) * seconds, withoutStep[^1] - withoutStep[0]);
        var retainedIncrease = Math.Max(0, Math.Max(otherIncrease, currentRate * seconds));
        if (retainedIncrease >= increase)
        {
            return;
        }

        for (var i = 0; i < values.Length; i++)
        {
            var elapsedSeconds = (timesMs[Math.Clamp(i, start, start + width)] - timesMs[start]) / 1000.0;
            values[i] = withoutStep[i] + (retainedIncrease * elapsedSeconds / seconds);
        }
    }

    private static double GetMaxRate(ReadOnlySpan<long> timesMs, ReadOnlySpan<double> values, int width)
    {
        var maxRate = 0.0;
        for (var i = 0; i + width < values.Length; i++)
        {
            maxRate = Math.Max(maxRate, (values[i + width] - values[i]) * 1000 / (timesMs[i + width] - timesMs[i]));
        }

        return maxRate;
    }
}
