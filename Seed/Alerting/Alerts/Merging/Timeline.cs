namespace ClusterMonitor.Seed.Alerting.Alerts.Merging;

/// <summary>Merges bounded lists that are ordered from oldest to newest.</summary>
internal static class Timeline
{
    /// <summary>
    /// Inserts items by time, and removes the oldest items beyond the capacity. The existing items keep their order, which can differ from
    /// that of their times after a clock change.
    /// </summary>
    public static void Insert<T>(IList<T> items, IEnumerable<T> additions, Func<T, long> getTimeMs, int capacity)
    {
        var remaining = new Queue<T>(additions.OrderBy(getTimeMs));
        if (remaining.Count == 0)
        {
            return;
        }

        List<T> merged = [];
        foreach (var item in items)
        {
            while (remaining.TryPeek(out var next) && getTimeMs(next) <= getTimeMs(item))
            {
                merged.Add(remaining.Dequeue());
            }

            merged.Add(item);
        }

        merged.AddRange(remaining);
        items.Clear();
        foreach (var item in merged.TakeLast(capacity))
        {
            items.Add(item);
        }
    }
}
