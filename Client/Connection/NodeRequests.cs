using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Connection;

internal static class NodeRequests
{
    /// <summary>Sends a request about a node that the user has named. If the node is unknown, the error suggests a similar name.</summary>
    public static async Task<T> AskAboutNodeAsync<T>(
        this SeedLink link, string node, object request, TimeSpan? timeout = null, Func<QueryRefused, UserError?>? mapRejection = null)
        where T : class
    {
        var isUnknown = false;
        try
        {
            return await link.AskAsync<T>(request, timeout, rejection =>
            {
                isUnknown = rejection.Reason == QueryRefusal.UnknownNode;
                return mapRejection?.Invoke(rejection);
            }).ConfigureAwait(false);
        }
        catch (UserError e) when (isUnknown)
        {
            var fleet = new FleetState();
            await link.UpdateFleetAsync(fleet).ConfigureAwait(false);
            var names = fleet.Rows.Select(row => row.Name).Order(NaturalOrder.Comparer).ToList();
            var suggestion = names.Find(name => name.StartsWith(node, StringComparison.OrdinalIgnoreCase))
                ?? SpellingSuggester.FindClosest(node, names);
            if (suggestion is null)
            {
                throw;
            }

            throw new UserError($"node \"{node}\" not found; did you mean {suggestion}?", e);
        }
    }
}
