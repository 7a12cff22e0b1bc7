namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

/// <summary>A way to nobody, which answers as the test wants.</summary>
internal sealed class FakeChannel : IChannel
{
    private readonly ConcurrentQueue<string> _tried = new();
    private readonly ConcurrentQueue<string> _delivered = new();

    public Func<Notification, Delivery> Answer { get; init; } = _ => Delivery.Delivered();

    /// <summary>Why each attempt fails for now; null: none does.</summary>
    public string? Trouble { get; set; }

    /// <summary>How each attempt ends, when it is not at once.</summary>
    public Task<Delivery>? End { get; init; }

    public string Definition { get; init; } = "fake";

    /// <summary>Throws when nothing more is to be sent.</summary>
    public bool FailsToLeave { get; init; }

    public IReadOnlyCollection<string> Tried => _tried;
    public IReadOnlyCollection<string> Delivered => _delivered;
    public string Where => "nowhere";

    public Task LeaveAsync() => FailsToLeave ? throw new InvalidOperationException("as wanted") : Task.CompletedTask;

    public Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        _tried.Enqueue(notification.Key);
        if (End is not null)
        {
            return End;
        }

        var answer = Trouble is { } why ? Delivery.Retry(why) : Answer(notification);
        if (answer.Outcome == DeliveryOutcome.Delivered)
        {
            _delivered.Enqueue(notification.Key);
        }

        return Task.FromResult(answer);
    }
}
