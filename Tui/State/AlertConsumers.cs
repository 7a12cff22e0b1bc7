namespace ClusterMonitor.Tui.State;

/// <summary>Loads the top consumers for the memory and disk alerts of a node, as of the time that each alert fired.</summary>
internal sealed class AlertConsumers
{
    private const int MaxAlerts = 5;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, object> _responsesByAlert = new(StringComparer.Ordinal);

    public string? Find(AlertInfo alert) => _responsesByAlert.GetValueOrDefault(alert.Id) switch
    {
        NodeChanges { Consumers: [var line, ..] } => $"when it fired, {line}",
        QueryRefused error => $"failed to load the top consumers: {error.Text}",
        _ => null,
    };

    public bool IsLoaded(IEnumerable<AlertInfo> alerts) => Select(alerts).TrueForAll(alert => _responsesByAlert.ContainsKey(alert.Id));

    public IEnumerable<SeedRequest> GetRequests(IEnumerable<AlertInfo> alerts)
    {
        var selected = Select(alerts);
        foreach (var id in _responsesByAlert.Keys.Except(selected.Select(alert => alert.Id)).ToList())
        {
            _responsesByAlert.Remove(id);
        }

        foreach (var alert in selected.Where(alert => _responsesByAlert.GetValueOrDefault(alert.Id) is not NodeChanges))
        {
            yield return new SeedRequest($"consumers {alert.Id}", ChangesQueries.ForAlert(alert), r => _responsesByAlert[alert.Id] = r)
            {
                Interval = RetryInterval,
                Timeout = ChangesQueries.Timeout,
                QueueName = "consumers",
            };
        }
    }

    private static List<AlertInfo> Select(IEnumerable<AlertInfo> alerts) =>
        [.. alerts.Where(alert => AlertResources.Get(alert) != AlertResource.None).Take(MaxAlerts)];
}
