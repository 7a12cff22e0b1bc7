namespace ClusterMonitor.Tui.Fleet;

/// <summary>A time series with a fixed step that is loaded from the seed's history and then extended with live values.</summary>
internal sealed class ChartSeries
{
    private readonly List<Point> _points = [];
    private long _stepMs = 1000;

    /// <summary>Gets the time of the latest point in Unix milliseconds, or 0 if the series is empty.</summary>
    public long LatestTimestampMs => _points.Count > 0 ? _points[^1].TimeMs : 0;

    /// <summary>Gets a value indicating whether history has been loaded, even if it was empty.</summary>
    public bool IsLoaded { get; private set; }

    public void Reset(TimeSpan step)
    {
        _points.Clear();
        _stepMs = Math.Max(1000, (long)step.TotalMilliseconds);
        IsLoaded = false;
    }

    /// <summary>Replaces the series with history. Newer live points are preserved if <paramref name="keepLivePoints"/> is true.</summary>
    public void Load(HistorySeries series, bool keepLivePoints = true)
    {
        var end = !keepLivePoints ? long.MaxValue : series.TimeMs.Count > 0 ? series.TimeMs[^1] : 0;
        var livePoints = _points.Where(p => p.TimeMs > end).ToArray();
        _points.Clear();
        for (var i = 0; i < series.TimeMs.Count && i < series.Avg.Count; i++)
        {
            _points.Add(new Point(series.TimeMs[i], series.Avg[i], 1));
        }

        _points.AddRange(livePoints);
        IsLoaded = true;
    }

    /// <summary>
    /// Adds a live value to its step. Values older than the latest step are ignored because the history already includes them.
    /// </summary>
    public void Append(long timeMs, double value, TimeSpan retention)
    {
        if (double.IsNaN(value) || timeMs <= 0)
        {
            return;
        }

        var step = timeMs / _stepMs * _stepMs;
        if (_points.Count > 0 && _points[^1].TimeMs >= step)
        {
            if (_points[^1].TimeMs == step && _stepMs > 1000)
            {
                var last = _points[^1];
                _points[^1] = new Point(step, ((last.Value * last.Count) + value) / (last.Count + 1), last.Count + 1);
            }

            return;
        }

        _points.Add(new Point(step, value, 1));
        Trim(step - (long)retention.TotalMilliseconds - (2 * _stepMs));
    }

    /// <summary>Averages the series into equal-length columns that end at the current time. Columns without data are set to NaN.</summary>
    /// <param name="columns">The destination, oldest column first.</param>
    /// <param name="nowMs">The current time, from the same clock as the point timestamps.</param>
    public void Resample(Span<double> columns, TimeSpan range, long nowMs)
    {
        columns.Fill(double.NaN);
        if (columns.Length == 0 || _points.Count == 0)
        {
            return;
        }

        // Align columns to multiples of their length so that the chart scrolls by whole columns.
        var columnMs = Math.Max(1, (long)range.TotalMilliseconds / columns.Length);
        var dataEndMs = LatestTimestampMs + _stepMs;
        var end = Math.Abs(nowMs - dataEndMs) < Math.Max(5000, 2 * _stepMs) ? dataEndMs : nowMs;
        var firstColumn = (end / columnMs) - columns.Length + (end % columnMs > 0 ? 1 : 0);
        var pointIndex = 0;
        for (var i = 0; i < columns.Length; i++)
        {
            long from = (firstColumn + i) * columnMs, to = from + columnMs;
            while (pointIndex < _points.Count && _points[pointIndex].TimeMs + _stepMs <= from)
            {
                pointIndex++;
            }

            double sum = 0;
            var count = 0;
            for (var k = pointIndex; k < _points.Count && _points[k].TimeMs < to; k++)
            {
                sum += _points[k].Value;
                count++;
            }

            columns[i] = count > 0 ? sum / count : double.NaN;
        }
    }

    private void Trim(long cutoffMs)
    {
        var count = 0;
        while (count < _points.Count && _points[count].TimeMs < cutoffMs)
        {
            count++;
        }

        // Remove points in batches because removing from the front of the list shifts all elements.
        if (count > 64)
        {
            _points.RemoveRange(0, count);
        }
    }

    private readonly record struct Point(long TimeMs, double Value, int Count);
}
