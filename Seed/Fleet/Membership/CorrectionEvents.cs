namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Lists availability corrections as events.</summary>
internal static class CorrectionEvents
{
    /// <summary>Keeps a response within the message size limit.</summary>
    private const int MaxCount = 2_000;

    /// <param name="transitions">The transitions of one node or check, oldest first.</param>
    public static IEnumerable<CorrectionEvent> Find(EventsQuery query, IEnumerable<StateChanged> transitions, bool isCheck = false)
    {
        if (!query.IncludeCorrections)
        {
            return [];
        }

        // Status pages and dashboards poll for new events, so avoid cloning the old corrections of every node.
        var corrected = transitions.Where(t => t.Corrections.Count > 0).ToList();
        if (!corrected.Exists(t => t.Corrections.Any(c => c.ToMs > query.FromMs || c.TimeMs >= query.FromMs)))
        {
            return [];
        }

        var events = new List<CorrectionEvent>();
        foreach (var transition in corrected)
        {
            foreach (var part in transition.Corrections)
            {
                // The history splits a correction at each transition.
                if (events is [.., { Correction: var last }]
                    && (last.ToMs, last.TimeMs, last.State, last.Reason) == (part.FromMs, part.TimeMs, part.State, part.Reason))
                {
                    last.ToMs = part.ToMs;
                }
                else
                {
                    events.Add(new CorrectionEvent { Correction = part.Clone(), Name = transition.Name, IsCheck = isCheck });
                }
            }
        }

        return events.Where(
            e => e.Correction.FromMs < query.ToMs && (e.Correction.ToMs > query.FromMs || e.Correction.TimeMs >= query.FromMs));
    }

    /// <summary>Adds the most recently made corrections to a response, and counts the others as omitted.</summary>
    public static EventsResponse AddCorrections(this EventsResponse response, EventsQuery query, IEnumerable<CorrectionEvent> corrections)
    {
        var sorted = corrections.OrderBy(e => e.Correction.TimeMs).ToList();
        var limit = query.Limit > 0 ? Math.Min(query.Limit, MaxCount) : MaxCount;
        response.Corrections.Add(sorted.TakeLast(limit));
        response.OmittedCorrections += Math.Max(0, sorted.Count - limit);
        return response;
    }
}
