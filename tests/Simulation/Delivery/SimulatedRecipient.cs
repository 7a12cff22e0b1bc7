using System.Collections.Immutable;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Simulation.Delivery;

internal enum RecipientMode
{
    Working,
    Refusing,
    Rejecting,

    /// <summary>Never responds, but receives about half of the notifications.</summary>
    Hanging,

    /// <summary>Accepts one notification every 20 s, and asks for a delay in between.</summary>
    Limiting,

    /// <summary>Reports success without receiving anything. Only used to verify the checks.</summary>
    Losing,
}

/// <param name="SentAt">The time at which the seed started the attempt.</param>
/// <param name="IsAnswered">Whether the recipient reported success.</param>
internal sealed record Arrival(TimeSpan SentAt, TimeSpan At, Notification Notification, bool IsAnswered)
{
    public bool IsPage => Notification.Kind is NotificationKind.Firing or NotificationKind.Reminder or NotificationKind.Escalation;
}

/// <summary>A person or service that logs the notifications it receives. The log is independent of seed restarts.</summary>
internal sealed class SimulatedRecipient(string receiver, string address, SimulatedTime time, Random random)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan LimitInterval = TimeSpan.FromSeconds(20);

    private TimeSpan _limitedUntil;

    public string Receiver => receiver;

    public string Address => address;

    public bool IsOnCall => receiver == "pager";

    public RecipientMode Mode { get; set; }

    public List<Arrival> Log { get; } = [];

    /// <summary>The log without repeated keys, as a service that deduplicates notifications sees it.</summary>
    public IEnumerable<Arrival> DistinctArrivals => Log.DistinctBy(arrival => arrival.Notification.Key);

    public override string ToString() => address.Length > 0 ? address : receiver;

    public Task<DeliveryResult> ReceiveAsync(Notification notification)
    {
        var sentAt = time.Elapsed;
        var completion = new TaskCompletionSource<DeliveryResult>();
        time.After(TimeSpan.FromMilliseconds(random.Next(20, 300)), () =>
        {
            var result = Answer();
            var isAnswered = result.Outcome == DeliveryOutcome.Delivered;
            if ((isAnswered && Mode != RecipientMode.Losing) || (result.MayHaveArrived && random.Next(2) == 0))
            {
                Log.Add(new Arrival(sentAt, time.Elapsed, notification, isAnswered));
            }

            time.After(result.MayHaveArrived ? Timeout : TimeSpan.Zero, () => completion.SetResult(result));
        });
        return completion.Task;
    }

    private DeliveryResult Answer()
    {
        switch (Mode)
        {
            case RecipientMode.Refusing:
                return DeliveryResult.Retry("connection refused");
            case RecipientMode.Rejecting:
                return DeliveryResult.Rejected("400 bad request");
            case RecipientMode.Hanging:
                return DeliveryResult.Retry("timed out") with { MayHaveArrived = true };
            case RecipientMode.Limiting when time.Elapsed < _limitedUntil:
                return DeliveryResult.Retry("429 too many requests", _limitedUntil - time.Elapsed);
            default:
                _limitedUntil = time.Elapsed + LimitInterval;
                return DeliveryResult.Delivered();
        }
    }
}

internal sealed class SimulatedChannel(IReadOnlyList<SimulatedRecipient> recipients) : IChannel
{
    public string Destination => recipients[0].Receiver;

    public bool TracksAlertState => recipients[0].IsOnCall;

    public bool AcceptsAcknowledgments => TracksAlertState;

    public ImmutableArray<string> Recipients { get; } = [.. recipients.Select(recipient => recipient.Address)];

    public Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken) =>
        recipients.Single(recipient => recipient.Address == notification.Recipient).ReceiveAsync(notification);
}
