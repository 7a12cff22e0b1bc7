using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Simulation.Combinations;

/// <summary>A receiver on another host that accepts all notifications unless the seed is isolated.</summary>
internal sealed class RemoteReceiver(Fleet fleet) : IChannel
{
    public string Destination => "on-call";

    /// <summary>Gets the time at which the seed first tried to report each node or check.</summary>
    public Dictionary<string, TimeSpan> FirstAttempts { get; } = new(StringComparer.Ordinal);

    public Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken token)
    {
        foreach (var alert in notification.Alerts)
        {
            fleet.Trace.Log(alert.Node, $"notification: {notification.Kind}");
            FirstAttempts.TryAdd(alert.Node, fleet.Time.Elapsed);
        }

        return Task.FromResult(TryContact() ? DeliveryResult.Delivered() : DeliveryResult.Retry("network is unreachable"));
    }

    public bool TryContact()
    {
        if (fleet.IsSeedCutOff || !fleet.Seed.Process.IsRunning)
        {
            return false;
        }

        fleet.Seed.RemoteContacts.RecordContact();
        return true;
    }
}
