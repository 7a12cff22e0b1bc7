namespace ClusterMonitor.Seed.Fleet.Changes;

/// <param name="Seconds">The highest response time in the step that starts at the time.</param>
internal readonly record struct ResponseTime(long TimeMs, double Seconds);

/// <summary>Consecutive slow results of a check. A time without results does not end a slowdown.</summary>
/// <param name="UntilMs">The time of the next result that was not slow, or 0 if there is none.</param>
internal sealed record Slowdown(IReadOnlyList<ResponseTime> Results, long UntilMs)
{
    public long SinceMs => Results[0].TimeMs;

    /// <summary>Returns the slowdowns that had not ended at the specified time, oldest first.</summary>
    /// <param name="results">The results in chronological order.</param>
    public static List<Slowdown> FindAll(IEnumerable<ResponseTime> results, double limitSeconds, long fromMs)
    {
        List<Slowdown> slowdowns = [];
        List<ResponseTime> slow = [];
        foreach (var result in results)
        {
            if (result.Seconds > limitSeconds)
            {
                slow.Add(result);
            }
            else if (slow.Count > 0)
            {
                slowdowns.Add(new Slowdown(slow, result.TimeMs));
                slow = [];
            }
        }

        if (slow.Count > 0)
        {
            slowdowns.Add(new Slowdown(slow, UntilMs: 0));
        }

        return slowdowns.FindAll(slowdown => slowdown.UntilMs == 0 || slowdown.UntilMs > fromMs);
    }
}
