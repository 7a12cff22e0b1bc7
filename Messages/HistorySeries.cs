namespace ClusterMonitor.Messages;

/// <summary>
/// A time series with sparse minimum and maximum values. At one-second resolution most points contain a single sample, so <c>min</c> and
/// <c>max</c> are sent only for the points listed in <c>spread</c>.
/// </summary>
public sealed partial class HistorySeries
{
    /// <summary>Appends a point to the series.</summary>
    public void Add(long timeMs, double min, double avg, double max)
    {
        // NaN never compares equal, so it is always stored explicitly.
        if (min != avg || max != avg)
        {
            Spread.Add(TimeMs.Count);
            Min.Add(min);
            Max.Add(max);
        }

        TimeMs.Add(timeMs);
        Avg.Add(avg);
    }

    /// <summary>Appends the points of a series that covers the next time range.</summary>
    public void Add(HistorySeries next)
    {
        var offset = TimeMs.Count;
        Spread.Add(next.Spread.Select(point => offset + point));
        Min.Add(next.Min);
        Max.Add(next.Max);
        TimeMs.Add(next.TimeMs);
        Avg.Add(next.Avg);
    }

    /// <summary>Returns the minimum value of the point at the given index.</summary>
    public double MinOf(int point) => FindSpreadIndex(point) is var index and >= 0 ? Min[index] : Avg[point];

    /// <summary>Returns the maximum value of the point at the given index.</summary>
    public double MaxOf(int point) => FindSpreadIndex(point) is var index and >= 0 ? Max[index] : Avg[point];

    private int FindSpreadIndex(int point)
    {
        var low = 0;
        var high = Spread.Count - 1;
        while (low <= high)
        {
            var middle = (low + high) / 2;
            if (Spread[middle] == point)
            {
                // A peer may send fewer min and max values than there are entries in Spread.
                return middle < Min.Count && middle < Max.Count ? middle : -1;
            }

            (low, high) = Spread[middle] < point ? (middle + 1, high) : (low, middle - 1);
        }

        return -1;
    }
}
