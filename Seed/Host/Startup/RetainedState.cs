using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>
/// The state that survives a restart of the monitoring actors, because neither the journal nor the agents can supply it again. Only one set
/// of actors uses it at a time.
/// </summary>
internal sealed class RetainedState
{
    private readonly Dictionary<string, PendingEventBuffer> _pendingEvents = new(StringComparer.Ordinal);
    private volatile OutputsService? _outputs;

    /// <summary>Gets the running and completed deliveries, which are retained to avoid duplicate notifications.</summary>
    public SenderState Notifications { get; } = new();

    /// <summary>
    /// Gets the last journal status of the previous actors, so that a restart does not appear to end a database outage. Must only be read
    /// while the supervisor starts its children, which is before the membership actor opens its journal.
    /// </summary>
    public bool WasJournalFailing => _pendingEvents.GetValueOrDefault(SeedPaths.Membership)?.LatestError is not null;

    public PendingEventBuffer GetPendingEvents(string actorName, PersistenceOptions options)
    {
        _pendingEvents.TryAdd(actorName, new PendingEventBuffer(options.MaxPendingEvents));
        return _pendingEvents[actorName];
    }

    /// <summary>Starts the outputs as soon as the previous ones have stopped.</summary>
    public void StartOutputs(OutputsService outputs)
    {
        outputs.Start(StopOutputsAsync());
        _outputs = outputs;
    }

    public Task StopOutputsAsync() => _outputs?.StopAsync() ?? Task.CompletedTask;
}
