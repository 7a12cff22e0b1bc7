namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <summary>Defines the delays between delivery attempts, and when a recipient is reported as failing.</summary>
internal static class RetryPolicy
{
    /// <summary>A single failure may be caused by greylisting or a restart of the server.</summary>
    public const int FailureThreshold = 3;

    /// <summary>Each new notification is attempted at once, so a burst could otherwise reach the threshold within a second.</summary>
    public const long MinFailureDurationMs = 10_000;

    /// <summary>The maximum delay after a failure that cannot have delivered the notification.</summary>
    public const long MaxDelayMs = 60_000;

    /// <summary>The maximum delay if a retry could cause a duplicate, and the delay after a rejection.</summary>
    public const long LongDelayMs = 600_000;

    private const long InitialDelayMs = 5_000;
    private const double JitterFactor = 0.2;

    /// <summary>Returns a delay that doubles with each failure, with 20% jitter to prevent senders from retrying simultaneously.</summary>
    /// <param name="jitter">A random number between 0 and 1.</param>
    public static long GetDelayMs(int failures, bool usesLongDelay, double jitter)
    {
        var backoff = new ExponentialBackoff(
            TimeSpan.FromMilliseconds(InitialDelayMs), TimeSpan.FromMilliseconds(usesLongDelay ? LongDelayMs : MaxDelayMs));
        return (long)(backoff.GetDelay(failures).TotalMilliseconds * (1 + (JitterFactor * ((2 * jitter) - 1))));
    }

    /// <summary>Reconstructs the backoff of a recipient after a restart, because attempts are not journaled.</summary>
    /// <param name="elapsedMs">The time since the first failure.</param>
    public static (int Failures, long RemainingMs) Replay(long elapsedMs, bool usesLongDelay)
    {
        var failures = 1;
        var delayMs = InitialDelayMs;
        while (elapsedMs >= delayMs && GetDelayMs(failures + 1, usesLongDelay, jitter: 0.5) is var nextMs && nextMs > delayMs)
        {
            elapsedMs -= delayMs;
            delayMs = nextMs;
            failures++;
        }

        return (failures, delayMs - (elapsedMs % delayMs));
    }
}
