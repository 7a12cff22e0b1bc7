namespace ClusterMonitor.Tui.State;

/// <summary>Loads the alerts that match a filter from the seed while the unfiltered list is truncated.</summary>
internal sealed class FilteredAlerts
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(3);

    private (string Node, string Filter) _key = ("", "");
    private AlertListState _matches = new();

    /// <summary>Returns the matches, or <paramref name="all"/> if that list is complete or the seed has not responded yet.</summary>
    public AlertListState Select(AlertListState all, string node, string filter) =>
        _key == (node, filter) && _matches.IsLoaded ? _matches : all;

    /// <param name="historyQuery">The unfiltered history query, or null if no history is displayed.</param>
    public IEnumerable<SeedRequest> GetRequests(AlertListState all, string node, string filter, AlertsQuery? historyQuery = null)
    {
        var isTruncated = all.Omitted.Count > 0 || (historyQuery is not null && all.OmittedHistoryCount > 0);
        var key = isTruncated ? (node, filter) : ("", "");
        if (_key != key)
        {
            _key = key;
            _matches = new AlertListState();
        }

        if (key == ("", ""))
        {
            yield break;
        }

        yield return CreateRequest($"alerts {key}", new AlertsPull { Node = node, Filter = filter }, _matches);
        if (historyQuery is not null)
        {
            yield return CreateRequest($"alert history {key}", new AlertsQuery(historyQuery) { Node = node, Filter = filter }, _matches);
        }
    }

    private static SeedRequest CreateRequest(string key, object request, AlertListState matches) => new(key, request, response =>
    {
        if (response is AlertsFrame frame)
        {
            matches.Apply(frame);
        }
        else if (response is AlertsResponse history)
        {
            matches.ApplyHistory(history);
        }
    })
    { Interval = PollInterval, QueueName = "filtered alerts" };
}
