namespace ClusterMonitor.Seed.Common;

/// <summary>How long to wait before something that failed is tried again: twice as long after each failure in a row.</summary>
internal readonly record struct ExponentialBackoff(TimeSpan First, TimeSpan Longest)
{
    public TimeSpan After(int failures)
    {
        // Past 2^20 every sensible longest pause is reached.
        var doubled = First * Math.Pow(2, Math.Clamp(failures - 1, 0, 20));
        return doubled < Longest ? doubled : Longest;
    }
}
