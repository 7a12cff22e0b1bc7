using System.Net.Sockets;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Simulation.Partitions;

/// <summary>An entry in the recipients' own log.</summary>
internal sealed record ReceivedNotification(TimeSpan At, SeedSite Sender, Notification Notification)
{
    public bool IsPage => Notification.Kind is NotificationKind.Firing or NotificationKind.Reminder or NotificationKind.Escalation;
}

/// <summary>
/// The network path from one seed to a receiver. As in TCP, a connection that starts during a partition can succeed when the partition
/// ends, and a response can be lost although the request has arrived.
/// </summary>
internal sealed class PartitionedChannel(string receiver, SeedSite site, Random random, Action<ReceivedNotification> onReceived) : IChannel
{
    private static readonly TimeSpan RetransmitInterval = TimeSpan.FromSeconds(1);

    public string Destination => receiver;

    public bool TracksAlertState => receiver == PartitionConfig.Pager;

    public bool AcceptsAcknowledgments => TracksAlertState;

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var completion = new TaskCompletionSource<bool>();
        Connect(() => completion.SetResult(true), error => completion.SetException(error), cancellationToken);
        return completion.Task;
    }

    public Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var seed = site.Fleet.Seed;
        var completion = new TaskCompletionSource<DeliveryResult>();
        Connect(Deliver, error => completion.SetResult(DeliveryResult.Retry(error.Message)), cancellationToken);
        return completion.Task;

        void Deliver()
        {
            onReceived(new ReceivedNotification(site.Fleet.Time.Elapsed, site, notification));
            seed.Process.After(NextLatency(), () =>
            {
                if (!site.ReachesRecipients)
                {
                    completion.SetResult(DeliveryResult.Retry("connection reset") with { MayHaveArrived = true });
                    return;
                }

                seed.RemoteContacts.RecordContact();
                completion.SetResult(DeliveryResult.Delivered());
            });
        }
    }

    private TimeSpan NextLatency() => TimeSpan.FromMilliseconds(random.Next(20, 300));

    private void Connect(Action onConnected, Action<SocketException> onFailed, CancellationToken cancellationToken)
    {
        var process = site.Fleet.Seed.Process;
        process.After(NextLatency(), Attempt);

        void Attempt()
        {
            if (site.ReachesRecipients)
            {
                onConnected();
            }
            else if (site.DropsPackets && !cancellationToken.IsCancellationRequested)
            {
                process.After(RetransmitInterval, Attempt);
            }
            else
            {
                onFailed(new SocketException((int)(site.DropsPackets ? SocketError.TimedOut : SocketError.NetworkUnreachable)));
            }
        }
    }
}
