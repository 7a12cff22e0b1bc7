using ClusterMonitor.Seed.Alerting.Notifications;
using System.Collections.Concurrent;

namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

internal sealed record RunningAttempt(SendNotification Request, Task<DeliveryResult> Result, CancellationTokenSource Interruption);

/// <summary>The state of a <see cref="NotificationSender"/> that is kept across actor restarts to avoid duplicate notifications.</summary>
internal sealed class SenderState
{
    private const int MaxRecentDeliveries = 1_000;

    private readonly ConcurrentQueue<NotificationCompleted> _recentDeliveries = new();

    public ReceiverSet Receivers { get; private set; } = ReceiverSet.Empty;

    public Dictionary<RecipientId, RunningAttempt> RunningAttempts { get; } = [];

    /// <summary>Gets a live view of the latest successful deliveries. Unlike the other members, it is thread-safe.</summary>
    public IReadOnlyCollection<NotificationCompleted> RecentDeliveries => _recentDeliveries;

    /// <summary>Applies a reloaded receiver configuration. Unchanged receivers are reused so that their connections stay open.</summary>
    /// <returns>The receivers that are no longer in use.</returns>
    public IReadOnlyList<Receiver> UpdateReceivers(ReceiverSet receivers)
    {
        var previous = Receivers.ByName;
        Receivers = new ReceiverSet(receivers.ByName.ToImmutableSortedDictionary(
            r => r.Key,
            r => previous.GetValueOrDefault(r.Key) is { } old && old.Definition == r.Value.Definition ? old : r.Value,
            StringComparer.Ordinal));
        return [.. previous.Values.Except(Receivers.ByName.Values)];
    }

    public void AddDelivery(NotificationCompleted delivery)
    {
        _recentDeliveries.Enqueue(delivery);
        if (_recentDeliveries.Count > MaxRecentDeliveries)
        {
            _recentDeliveries.TryDequeue(out _);
        }
    }
}
