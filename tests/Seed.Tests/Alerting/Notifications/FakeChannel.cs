using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

/// <summary>An in-memory notification channel with configurable delivery results.</summary>
internal sealed class FakeChannel : IChannel
{
    private readonly ConcurrentQueue<string> _attempted = new();
    private readonly ConcurrentQueue<string> _delivered = new();

    public Func<Notification, DeliveryResult> Handler { get; init; } = _ => DeliveryResult.Delivered();

    /// <summary>Gets or sets the retryable error that every attempt returns, or null to use the handler.</summary>
    public string? TransientError { get; set; }

    /// <summary>Gets the task that every attempt returns, or null to complete synchronously.</summary>
    public Task<DeliveryResult>? PendingResult { get; init; }

    public string Definition { get; init; } = "fake";

    public ImmutableArray<string> Recipients { get; init; } = [""];

    public bool TracksAlertState { get; init; }

    public bool AcceptsAcknowledgments => TracksAlertState;

    public bool ThrowOnClose { get; init; }

    public IReadOnlyCollection<string> Attempted => _attempted;
    public IReadOnlyCollection<string> Delivered => _delivered;
    public string Destination => "nowhere";

    public Task DisconnectAsync() => ThrowOnClose ? throw new InvalidOperationException("Simulated failure.") : Task.CompletedTask;

    public Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken token)
    {
        _attempted.Enqueue(notification.Key);
        if (PendingResult is not null)
        {
            return PendingResult.WaitAsync(token);
        }

        var delivery = TransientError is { } error ? DeliveryResult.Retry(error) : Handler(notification);
        if (delivery.Outcome == DeliveryOutcome.Delivered)
        {
            _delivered.Enqueue(notification.Key);
        }

        return Task.FromResult(delivery);
    }
}
