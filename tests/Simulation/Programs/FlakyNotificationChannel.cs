using System.Collections.Immutable;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outbound;
using Hocon;

namespace ClusterMonitor.Simulation.Programs;

/// <summary>
/// A notification channel that persists across seed restarts. One in eight attempts is rejected with a transient error, and one in eight is
/// delivered without an acknowledgement, which causes a retry with the same key. The attempt after a failure always succeeds.
/// </summary>
internal sealed class FlakyNotificationChannel(Fleet fleet, Random random) : IChannel
{
    private bool _lastAttemptFailed;

    public string Destination => "on-call";

    public Action? OnAttempt { get; set; }

    public Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken token)
    {
        OnAttempt?.Invoke();
        var completion = new TaskCompletionSource<DeliveryResult>();
        var outcome = _lastAttemptFailed ? AttemptOutcome.Taken : (AttemptOutcome)random.Next(8);
        _lastAttemptFailed = outcome is AttemptOutcome.Refused or AttemptOutcome.Unanswered;
        fleet.Time.After(TimeSpan.FromMilliseconds(random.Next(20, 2000)), () =>
        {
            if (outcome != AttemptOutcome.Refused && !IsLost(notification))
            {
                // Failures that the seed may have caused share one notification.
                foreach (var alert in notification.Alerts)
                {
                    fleet.Trace.Add(new NotificationDelivered(
                        fleet.Time.Elapsed,
                        alert.Node,
                        notification.Key,
                        alert.Id,
                        notification.Kind == NotificationKind.Resolved,
                        outcome != AttemptOutcome.Unanswered));
                }
            }

            completion.SetResult(outcome is AttemptOutcome.Refused or AttemptOutcome.Unanswered
                ? DeliveryResult.Retry($"{outcome}")
                : DeliveryResult.Delivered());
        });
        return completion.Task;
    }

    private bool IsLost(Notification notification) => fleet.Options.Sabotage switch
    {
        Sabotage.PagesGetLost => random.Next(4) == 0,

        // The disk can forget an alert but keep its notification.
        Sabotage.DiskForgets => !notification.Alerts.Any(),
        _ => false,
    };

    /// <summary>Values outside the defined range also count as a successful delivery.</summary>
    private enum AttemptOutcome
    {
        Refused,
        Unanswered,
        Taken,
    }
}
