namespace ClusterMonitor.Seed.Alerts.Evaluation;

/// <summary>
/// The direction of a level: a straight line (least squares) through the means of up to <see cref="Points"/> equal spans of time. When they
/// are used up before they cover the whole time, each two become one of twice the length, so a new level has a trend within a minute
/// and an old one a trend over hours, in the same little memory. A level that rose once and stays there has no trend: the last third must
/// rise as well, and the slower of both lines counts. Pure.
/// </summary>
internal sealed class Trend(long overMs)
{
    public const int Points = 48;
    private const long FirstSpanMs = 5_000;

    // Slopes of less than this many units a second are level: a share of 1 that takes more than three years.
    private const double Level = 1e-8;

    private readonly float[] _means = new float[Points];
    private readonly long[] _times = new long[Points];
    private int _count;
    private long _spanMs = FirstSpanMs;
    private long _beganMs;
    private double _sum;
    private int _samples;
    private int _first;
    private long _lastMs;

    /// <summary>Time between the first mean and the last, milliseconds.</summary>
    public long SpanMs => _count < 2 ? 0 : _times[_count - 1] - _times[_first];

    /// <summary>Units per second; NaN while there are too few means.</summary>
    public double Slope { get; private set; } = double.NaN;

    /// <summary>Adds values from before the first one, in order of time, as if they had always been there.</summary>
    public void Precede(IEnumerable<(long TimeMs, double Value)> past)
    {
        var own = _times.Zip(_means, (time, mean) => (TimeMs: time, Value: (double)mean)).Take(_count).ToList();
        var firstMs = own.Count > 0 ? own[0].TimeMs : _samples > 0 ? _beganMs : long.MaxValue;
        Forget();
        foreach (var (timeMs, value) in past.Where(p => p.TimeMs < firstMs).Concat(own))
        {
            Add(timeMs, value);
        }
    }

    /// <summary>Takes a value. True when the slope may be another one.</summary>
    public bool Add(long timeMs, double value)
    {
        if (double.IsNaN(value))
        {
            return false;
        }

        if (timeMs < _lastMs || timeMs - _lastMs > overMs / 4)
        {
            // The clock was set back, or there was a long gap: the old values are no evidence.
            Forget();
        }

        _lastMs = timeMs;

        if (_samples == 0)
        {
            _beganMs = timeMs;
        }

        _sum += value;
        _samples++;
        if (timeMs - _beganMs < _spanMs - 500)
        {
            return false;
        }

        Push((_beganMs + timeMs) / 2, (float)(_sum / _samples));
        _sum = 0;
        _samples = 0;
        Fit();
        return true;
    }

    /// <summary>Seconds until a level is reached; infinite when it goes elsewhere, NaN when there is no trend.</summary>
    public double SecondsTo(double level, double value) =>
        double.IsNaN(Slope) ? double.NaN
        : Math.Abs(Slope) < Level || (level - value) * Slope < 0 ? double.PositiveInfinity
        : (level - value) / Slope;

    /// <summary>The trend in words: <c>full in 3.2 h</c>, <c>level</c>, <c>falling</c>.</summary>
    public string Say(double value, double level)
    {
        var seconds = SecondsTo(level, value);
        if (double.IsNaN(seconds))
        {
            return "trend not known yet";
        }

        if (Math.Abs(Slope) * 86_400 < 0.001 * Math.Max(1, Math.Abs(level)))
        {
            return "level";
        }

        if (seconds < 30 * 86_400)
        {
            return $"full in {Durations.Say((long)(seconds * 1000))}";
        }

        return Slope > 0 ? "rising slowly" : "falling";
    }

    private void Forget()
    {
        _count = 0;
        _first = 0;
        _samples = 0;
        _sum = 0;
        _spanMs = FirstSpanMs;
        Slope = double.NaN;
        _lastMs = 0;
    }

    private void Push(long timeMs, float mean)
    {
        if (_count == Points)
        {
            if (_spanMs * Points < overMs)
            {
                Halve();
            }
            else
            {
                Array.Copy(_means, 1, _means, 0, Points - 1);
                Array.Copy(_times, 1, _times, 0, Points - 1);
                _count--;
            }
        }

        _means[_count] = mean;
        _times[_count++] = timeMs;
    }

    private void Halve()
    {
        _count = Points / 2;
        for (var i = 0; i < _count; i++)
        {
            _means[i] = (_means[2 * i] + _means[(2 * i) + 1]) / 2;
            _times[i] = (_times[2 * i] + _times[(2 * i) + 1]) / 2;
        }

        _spanMs *= 2;
    }

    private void Fit()
    {
        _first = 0;
        while (_count > 0 && _times[_first] < _times[_count - 1] - overMs)
        {
            _first++;
        }

        var used = _count - _first;
        if (used < 3)
        {
            Slope = double.NaN;
            return;
        }

        var all = Line(_first);
        var lately = Line(_count - Math.Max(3, used / 3));
        Slope = all * lately <= 0 ? 0 : Math.Abs(lately) < Math.Abs(all) ? lately : all;
    }

    private double Line(int from)
    {
        double meanTime = 0, mean = 0, products = 0, squares = 0;
        for (var i = from; i < _count; i++)
        {
            meanTime += (_times[i] - _times[from]) / 1000.0;
            mean += _means[i];
        }

        meanTime /= _count - from;
        mean /= _count - from;
        for (var i = from; i < _count; i++)
        {
            var time = ((_times[i] - _times[from]) / 1000.0) - meanTime;
            products += time * (_means[i] - mean);
            squares += time * time;
        }

        return squares > 0 ? products / squares : 0;
    }
}
