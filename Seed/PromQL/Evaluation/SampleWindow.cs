using System.Runtime.InteropServices;

namespace ClusterMonitor.Seed.PromQL.Evaluation;

/// <summary>The samples of one series in the window (end - range, end]. The window can only move forward.</summary>
internal sealed class SampleWindow(Series series, long rangeMs)
{
    private readonly Series _series = WithoutStaleMarkers(series);
    private int _start;
    private int _end;

    // The running sum covers the samples from _sumStart to _sumEnd.
    private CompensatedSum _sum;
    private long _sumCount;
    private int _sumStart;
    private int _sumEnd;
    private int _restartAt;
    private int _extremumIndex = -1;
    private int _extremumEnd;

    /// <summary>Gets whether consecutive windows overlap enough to make updating a running sum cheaper than recomputing it.</summary>
    public bool Slides { get; init; }

    public long RangeMs => rangeMs;

    /// <summary>Gets the range in the expression, which differs from <see cref="RangeMs"/> if that was rounded to whole buckets.</summary>
    public long RequestedRangeMs { get; init; }

    public long EndMs { get; private set; }

    public bool IsRate => _series.IsRate;

    public long PollIntervalMs => _series.PollIntervalMs;

    /// <summary>Gets whether the series has <see cref="Series.FollowsGap"/>.</summary>
    public bool IsDownsampled => !_series.FollowsGap.IsEmpty;

    /// <summary>Gets whether a downsampled series has no gap at the start of the window.</summary>
    public bool SpansStart => _start > 0 && _start < _series.FollowsGap.Length && !_series.FollowsGap.Span[_start];

    /// <summary>Gets whether a downsampled series has no gap at the end of the window.</summary>
    public bool SpansEnd => _end < _series.FollowsGap.Length && !_series.FollowsGap.Span[_end];

    public ReadOnlySpan<long> Times => _series.TimesMs.Span[First.._end];

    public ReadOnlySpan<double> Values => _series.Values.Span[First.._end];

    /// <summary>Gets the number of samples in the first bucket.</summary>
    public int FirstCount => _series.Counts.IsEmpty ? 1 : _series.Counts.Span[_start];

    /// <summary>As in MetricsQL, the point before the window is its baseline. A window of one bucket then has two points.</summary>
    private int First => SpansStart && !IsRate ? _start - 1 : _start;

    public static Series WithoutStaleMarkers(Series series)
    {
        var marker = BitConverter.DoubleToInt64Bits(Series.StaleMarker);
        var bits = MemoryMarshal.Cast<double, long>(series.Values.Span);
        var first = bits.IndexOfAnyExcept(marker);
        var length = bits.LastIndexOfAnyExcept(marker) + 1 - Math.Max(0, first);
        if (length == bits.Length && !bits.Contains(marker))
        {
            return series;
        }

        var isContiguous = first < 0 || !bits.Slice(first, length).Contains(marker);
        return series with { TimesMs = Filter(series.TimesMs), Values = Filter(series.Values), Counts = Filter(series.Counts) };

        ReadOnlyMemory<T> Filter<T>(ReadOnlyMemory<T> items)
        {
            if (items.IsEmpty || isContiguous)
            {
                return items.IsEmpty ? items : items.Slice(Math.Max(0, first), length);
            }

            var kept = new T[length];
            var count = 0;
            var values = series.Values.Span;
            for (var i = 0; i < values.Length; i++)
            {
                if (!Series.IsStale(values[i]))
                {
                    kept[count++] = items.Span[i];
                }
            }

            return kept.AsMemory(0, count);
        }
    }

    /// <summary>Returns false if the window is empty.</summary>
    public bool MoveTo(long endMs)
    {
        var times = _series.TimesMs.Span;
        EndMs = endMs;
        while (_end < times.Length && times[_end] <= endMs)
        {
            _end++;
        }

        while (_start < _end && times[_start] <= endMs - rangeMs)
        {
            _start++;
        }

        return _start < _end;
    }

    /// <summary>Returns the sum and the number of the samples. A bucket counts as many times as it has samples.</summary>
    public (double Sum, long Count) GetSum()
    {
        var values = _series.Values.Span;
        var counts = _series.Counts.Span;

        // Start again once the window has been replaced completely, so that rounding errors cannot accumulate.
        if (!Slides || _start >= _restartAt)
        {
            Restart();
        }

        var removed = 0.0;
        for (; _sumStart < _start; _sumStart++)
        {
            var weight = counts.IsEmpty ? 1 : counts[_sumStart];
            removed = Math.Max(removed, Math.Abs(values[_sumStart]));
            _sum.Add(-values[_sumStart] * weight);
            _sumCount -= weight;
        }

        // Subtraction cannot undo NaN or infinity, and leaves a residue that would turn a sum of zeros into a non-zero value.
        if (removed != 0 && !(double.IsFinite(_sum.Value) && Math.Abs(_sum.Value) >= removed * 1e-9))
        {
            Restart();
        }

        for (; _sumEnd < _end; _sumEnd++)
        {
            var weight = counts.IsEmpty ? 1 : counts[_sumEnd];
            _sum.Add(values[_sumEnd] * weight);
            _sumCount += weight;
        }

        return (_sum.Value, _sumCount);
    }

    public double GetMean()
    {
        var (sum, count) = GetSum();
        return double.IsInfinity(sum) ? Statistics.GetMeanWithoutOverflow(Values) : sum / count;
    }

    /// <summary>Returns the maximum if the sign is 1, or the minimum if it is -1. NaN is returned only if all values are NaN.</summary>
    public double GetExtremum(int sign)
    {
        var values = _series.Values.Span;
        if (_extremumIndex < _start)
        {
            _extremumIndex = _extremumEnd = _start;
        }

        for (; _extremumEnd < _end; _extremumEnd++)
        {
            if (values[_extremumEnd] * sign >= values[_extremumIndex] * sign || double.IsNaN(values[_extremumIndex]))
            {
                _extremumIndex = _extremumEnd;
            }
        }

        return values[_extremumIndex];
    }

    private void Restart()
    {
        _sum = default;
        _sumCount = 0;
        _sumStart = _sumEnd = _start;
        _restartAt = _end;
    }
}
