namespace ClusterMonitor.Messages;

/// <summary>
/// In an hour of seconds most points are one sample each: <c>min</c> and <c>max</c> are sent only where samples differ, and <c>spread</c>
/// has the positions.
/// </summary>
public sealed partial class HistorySeries
{
    /// <summary>Adds a point behind the others.</summary>
    public void Add(long timeMs, double min, double avg, double max)
    {
        // NaN differs from itself, and is sent.
        if (min != avg || max != avg)
        {
            Spread.Add(TimeMs.Count);
            Min.Add(min);
            Max.Add(max);
        }

        TimeMs.Add(timeMs);
        Avg.Add(avg);
    }

    /// <summary>Adds the points of the time that follows.</summary>
    public void Add(HistorySeries next)
    {
        var before = TimeMs.Count;
        Spread.Add(next.Spread.Select(point => before + point));
        Min.Add(next.Min);
        Max.Add(next.Max);
        TimeMs.Add(next.TimeMs);
        Avg.Add(next.Avg);
    }

    /// <summary>The least of a point.</summary>
    public double MinOf(int point) => PlaceOf(point) is var place and >= 0 ? Min[place] : Avg[point];

    /// <summary>The most of a point.</summary>
    public double MaxOf(int point) => PlaceOf(point) is var place and >= 0 ? Max[place] : Avg[point];

    private int PlaceOf(int point)
    {
        var from = 0;
        var to = Spread.Count - 1;
        while (from <= to)
        {
            var middle = (from + to) / 2;
            if (Spread[middle] == point)
            {
                // A peer that sent fewer values than it announced is read as far as they go.
                return middle < Min.Count && middle < Max.Count ? middle : -1;
            }

            (from, to) = Spread[middle] < point ? (middle + 1, to) : (from, middle - 1);
        }

        return -1;
    }
}
