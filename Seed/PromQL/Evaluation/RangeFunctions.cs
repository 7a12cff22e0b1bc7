namespace ClusterMonitor.Seed.PromQL.Evaluation;

/// <summary>Computes a value from a window that is not empty. Returns <see cref="StepSeries.Missing"/> if there is no result.</summary>
/// <param name="timeMs">The evaluation time, which differs from the end of the window if there is an offset.</param>
/// <param name="parameter">The scalar argument, if the function has one.</param>
internal delegate double WindowFunction(SampleWindow window, long timeMs, double parameter);

internal sealed record RangeFunction(SampleAggregation Aggregation, WindowFunction Evaluate, bool KeepsName = false);

/// <summary>The functions that take a range vector.</summary>
internal static class RangeFunctions
{
    /// <summary>A series that is not polled is extended to an edge of a window that is this close, as its samples can be late.</summary>
    private const long RateToleranceMs = 15_000;

    public static IReadOnlyDictionary<string, RangeFunction> All { get; } = new Dictionary<string, RangeFunction>(StringComparer.Ordinal)
    {
        ["absent_over_time"] = new(SampleAggregation.Last, static (_, _, _) => 1),
        ["present_over_time"] = new(SampleAggregation.Last, static (_, _, _) => 1),
        ["last_over_time"] = new(SampleAggregation.Last, static (w, _, _) => w.Values[^1], KeepsName: true),
        ["first_over_time"] = new(SampleAggregation.None, static (w, _, _) => w.Values[0], KeepsName: true),
        ["min_over_time"] = new(SampleAggregation.Min, static (w, _, _) => w.GetExtremum(-1)),
        ["max_over_time"] = new(SampleAggregation.Max, static (w, _, _) => w.GetExtremum(1)),
        ["avg_over_time"] = new(SampleAggregation.Mean, static (w, _, _) => w.GetMean()),
        ["sum_over_time"] = new(SampleAggregation.Mean, static (w, _, _) => w.GetSum().Sum),
        ["count_over_time"] = new(SampleAggregation.Mean, static (w, _, _) => w.GetSum().Count),
        ["stdvar_over_time"] = new(SampleAggregation.None, static (w, _, _) => Statistics.GetVariance(w.Values)),
        ["stddev_over_time"] = new(SampleAggregation.None, static (w, _, _) => Math.Sqrt(Statistics.GetVariance(w.Values))),
        ["quantile_over_time"] = new(SampleAggregation.None, static (w, _, q) => Statistics.GetQuantile(q, w.Values.ToArray())),
        ["changes"] = new(SampleAggregation.None, static (w, _, _) => CountPairs(w.Values, static (a, b) => !a.Equals(b))),
        ["resets"] = new(SampleAggregation.None, static (w, _, _) => CountPairs(w.Values, static (a, b) => b < a)),
        ["rate"] = new(SampleAggregation.Rate, static (w, _, _) => GetRate(w, isCounter: true)),
        ["increase"] = new(SampleAggregation.Rate, static (w, _, _) => GetChange(w, isCounter: true)),
        ["delta"] = new(SampleAggregation.Change, static (w, _, _) => GetChange(w, isCounter: false)),
        ["irate"] = new(SampleAggregation.LastRate, static (w, _, _) => w.IsRate ? w.Values[^1] : GetLastRate(w)),
        ["idelta"] = new(SampleAggregation.None, static (w, _, _) => w.Values is [.., var a, var b] ? b - a : StepSeries.Missing),
        ["deriv"] = new(SampleAggregation.Change, static (w, timeMs, _) => Extrapolate(w, timeMs, null)),
        ["predict_linear"] = new(SampleAggregation.Change, static (w, timeMs, seconds) => Extrapolate(w, timeMs, seconds)),
    };

    private static double CountPairs(ReadOnlySpan<double> values, Func<double, double, bool> predicate)
    {
        var count = 0;
        for (var i = 1; i < values.Length; i++)
        {
            count += predicate(values[i - 1], values[i]) ? 1 : 0;
        }

        return count;
    }

    /// <summary>Returns the value that the regression line has after some seconds, or its slope if no time is given.</summary>
    private static double Extrapolate(SampleWindow window, long timeMs, double? seconds)
    {
        if (window.Values.Length < 2)
        {
            return StepSeries.Missing;
        }

        var (slope, intercept) = Statistics.FitLine(window.Times, window.Values, timeMs);
        return (slope * seconds) + intercept ?? slope;
    }

    private static double GetLastRate(SampleWindow window) => window.Values is [.., var previous, var last]
        ? (last < previous && !window.IsDownsampled ? last : Math.Max(0, last - previous)) * 1000 / (window.Times[^1] - window.Times[^2])
        : StepSeries.Missing;

    private static double GetChange(SampleWindow window, bool isCounter) =>
        GetRate(window, isCounter) is var rate && StepSeries.IsPresent(rate) ? rate * (window.RequestedRangeMs / 1000.0) : rate;

    /// <summary>Returns the change per second of the whole window. Time before a series starts or after it ends adds no change.</summary>
    private static double GetRate(SampleWindow window, bool isCounter)
    {
        var times = window.Times;
        var values = window.Values;
        if (window.IsRate)
        {
            return window.GetMean() * GetCoverage(window);
        }

        if (values.Length < 2)
        {
            return StepSeries.Missing;
        }

        var change = values[^1] - values[0];
        double sampledMs = times[^1] - times[0];
        if (window.IsDownsampled)
        {
            return (isCounter ? Math.Max(0, change) : change) * 1000 / sampledMs * GetCoverage(window);
        }

        for (var i = 1; isCounter && i < values.Length; i++)
        {
            change += values[i] < values[i - 1] ? values[i - 1] : 0;
        }

        // As in Prometheus, the samples are extrapolated to an edge of the window that is within 1.1 sample intervals, and by half an
        // interval otherwise. A counter is never extrapolated below zero.
        double startGapMs = times[0] - (window.EndMs - window.RangeMs);
        double endGapMs = window.EndMs - times[^1];
        var intervalMs = sampledMs / (values.Length - 1);
        if (startGapMs >= intervalMs * 1.1)
        {
            startGapMs = intervalMs / 2;
        }

        if (endGapMs >= intervalMs * 1.1)
        {
            endGapMs = intervalMs / 2;
        }

        if (isCounter && change > 0 && values[0] >= 0)
        {
            startGapMs = double.MinNumber(startGapMs, sampledMs * (values[0] / change));
        }

        return change * ((sampledMs + startGapMs + endGapMs) / sampledMs / (window.RangeMs / 1000.0));
    }

    /// <summary>Returns the fraction of a window between the start and the end of a downsampled series.</summary>
    private static double GetCoverage(SampleWindow window)
    {
        var startGapMs = window.Times[0] - (window.EndMs - window.RangeMs) - (window.IsRate ? window.FirstCount * 1000L : 0);
        var endGapMs = window.EndMs - window.Times[^1];

        // A poll is delivered with the next sample, a second later.
        var toleranceMs = (window.PollIntervalMs * 1.1) + 1000;
        var uncoveredMs = 0.0;
        if (!window.SpansStart && startGapMs > (window.IsRate ? RateToleranceMs : toleranceMs))
        {
            uncoveredMs += startGapMs - (window.PollIntervalMs / 2.0);
        }

        if (!window.SpansEnd && endGapMs > (window.PollIntervalMs == 0 ? RateToleranceMs : toleranceMs))
        {
            uncoveredMs += endGapMs - (window.PollIntervalMs / 2.0);
        }

        return 1 - (uncoveredMs / window.RangeMs);
    }
}
