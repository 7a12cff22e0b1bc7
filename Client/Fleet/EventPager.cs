namespace ClusterMonitor.Client.Fleet;

/// <summary>Reads events in pages, newest first, because the seed limits the number of events per response.</summary>
internal static class EventPager
{
    /// <summary>The number of events per page, chosen to stay well below the maximum message size of a link.</summary>
    private const int PageSize = 5_000;

    private const int GrowthFactor = 4;

    /// <param name="query">The query. The limit determines the page size.</param>
    /// <returns>The page and the exclusive end time of the next page, which is null if there are no older events.</returns>
    public static async Task<(EventsResponse Response, long? NextToMs)> ReadAsync(
        Func<EventsQuery, Task<EventsResponse>> sendQuery, EventsQuery query)
    {
        query = query.Clone();
        while (true)
        {
            var response = await sendQuery(query).ConfigureAwait(false);

            // The limit may have cut off some events that share the oldest timestamp. Defer all events with that timestamp to the next
            // page.
            var cutoffMs = Math.Max(GetCutoffMs(response.Transitions, query.Limit), GetCutoffMs(response.Checks, query.Limit));
            if (cutoffMs < 0)
            {
                return (response, null);
            }

            var page = FilterAfter(response, cutoffMs);
            if (page.Transitions.Count + page.Checks.Count > 0)
            {
                return (page, cutoffMs + 1);
            }

            query.Limit *= GrowthFactor;
        }
    }

    /// <summary>Reads all pages and returns the events, oldest first.</summary>
    public static async Task<EventsResponse> ReadAllAsync(Func<EventsQuery, Task<EventsResponse>> sendQuery, EventsQuery query)
    {
        query = new EventsQuery(query) { Limit = PageSize };
        var pages = new Stack<EventsResponse>();
        for (long? to = query.ToMs; to is { } end;)
        {
            query.ToMs = end;
            (var response, to) = await ReadAsync(sendQuery, query).ConfigureAwait(false);
            pages.Push(response);

            // The first page has the corrections for the whole range.
            query.IncludeCorrections = false;
        }

        var all = new EventsResponse();
        foreach (var page in pages)
        {
            all.MergeFrom(page);
        }

        return all;
    }

    private static long GetCutoffMs(IList<StateChanged> changes, int limit) => changes.Count >= limit ? changes[0].TimeMs : -1;

    private static EventsResponse FilterAfter(EventsResponse response, long cutoffMs) => new()
    {
        Transitions = { response.Transitions.Where(t => t.TimeMs > cutoffMs) },
        Checks = { response.Checks.Where(t => t.TimeMs > cutoffMs) },
        Refusals = { response.Refusals.Where(r => r.TimeMs > cutoffMs) },
        Maintenance = { response.Maintenance.Where(m => m.FromMs > cutoffMs) },
        Corrections = { response.Corrections },
        OmittedCorrections = response.OmittedCorrections,
        Removals = { response.Removals.Where(r => r.TimeMs > cutoffMs) },
        RemovalsTruncated = response.RemovalsTruncated,
    };
}
