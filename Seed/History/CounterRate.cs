using System.Runtime.CompilerServices;

namespace ClusterMonitor.Seed.History;

internal static class CounterRate
{
    /// <summary>The maximum gap between two readings for which a rate is calculated.</summary>
    public const long MaxGapMs = 10_000;

    /// <summary>
    /// Returns the per-second rate between two readings. Returns NaN across a gap, counter reset or overflow to avoid false spikes.
    /// </summary>
    public static double CalculatePerSecond(MetricDescriptor metric, long previousValue, long currentValue, long elapsedMs)
    {
        if (previousValue == MetricValue.Missing || currentValue == MetricValue.Missing || elapsedMs is <= 0 or > MaxGapMs
            || currentValue < previousValue)
        {
            return double.NaN;
        }

        var delta = unchecked(currentValue - previousValue);
        return delta < 0 ? double.NaN : metric.ToDouble(delta) * 1000 / elapsedMs;
    }

    /// <summary>Returns the value of a gauge or the per-second rate of a counter, or NaN if the value is unknown.</summary>
    /// <param name="previous">The preceding sample with the same schema, or null if there is none.</param>
    public static double GetDisplayValue(MetricSchema schema, int column, Sample sample, Sample? previous)
    {
        var metric = schema.Descriptors[column];
        return metric.Kind == MetricKind.Gauge ? metric.ToDouble(sample.Values[column])
            : schema.Rates.Of(column) is >= 0 and var rate ? schema.Descriptors[rate].ToDouble(sample.Values[rate])
            : previous is null ? double.NaN
            : CalculatePerSecond(metric, previous.Values[column], sample.Values[column], sample.TimeMs - previous.TimeMs);
    }
}

/// <summary>Sums the rates of multiple devices. The sum is NaN if any rate is unknown or if no rates were added.</summary>
internal struct RateSum
{
    private double _sum;
    private bool _hasValue;

    public readonly double Value => _hasValue ? _sum : double.NaN;

    /// <summary>Adds a rate to the sum. Pass NaN for an unknown rate.</summary>
    public void Add(double rate)
    {
        _sum += rate;
        _hasValue = true;
    }
}

/// <summary>
/// Sums gauge values, skipping missing ones. The sum is NaN if no values were added. Values with the same scale are added as integers to
/// avoid floating-point rounding errors.
/// </summary>
internal struct GaugeSum
{
    private long _rawValueSum;
    private double _convertedValueSum;
    private int _scale;
    private int _count;
    private MetricDescriptor? _firstMetric;

    /// <summary>The current sum. A sum of ratios is capped at 1, because individually rounded ratios can add up to more than 1.</summary>
    public readonly double Value
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            if (_firstMetric is null)
            {
                return double.NaN;
            }

            var sum = MetricValue.ToDouble(_rawValueSum, _scale) + _convertedValueSum;
            return sum > 1 && _count > 1 && _firstMetric.Unit == "1" ? 1 : sum;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(MetricDescriptor metric, long rawValue)
    {
        if (rawValue == MetricValue.Missing)
        {
            return;
        }

        if (_firstMetric is null)
        {
            _firstMetric = metric;
            _scale = metric.Scale;
        }

        if (metric.Scale == _scale)
        {
            _rawValueSum = unchecked(_rawValueSum + rawValue);
        }
        else
        {
            _convertedValueSum += metric.ToDouble(rawValue);
        }

        _count++;
    }
}
