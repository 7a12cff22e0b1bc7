namespace ClusterMonitor.Seed.Alerts.Notify.Sending;

/// <summary>When to try again, and when a receiver counts as broken. Pure: dice are handed in.</summary>
/// <param name="First">After the first failure.</param>
/// <param name="Longest">Never longer than that.</param>
/// <param name="BrokenAfter">Failures in a row; the first may be a greylisting or a restart on the other side.</param>
/// <param name="GiveUpAfter">How long a notification is tried, in time of this process: what is older helps nobody.</param>
internal sealed record RetryPolicy(TimeSpan First, TimeSpan Longest, int BrokenAfter, TimeSpan GiveUpAfter)
{
    private const double Spread = 0.2;

    /// <summary>5 s, doubled to 10 min; broken at the third failure; a notification is given up after three days.</summary>
    public static RetryPolicy Default { get; } = new(TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(10), 3, TimeSpan.FromDays(3));

    /// <summary>Doubled with each failure, 20 % more or less, so that many senders do not come back as one.</summary>
    /// <param name="die">A random number from 0 to 1, for the spread.</param>
    public TimeSpan Pause(int failures, double die) => new ExponentialBackoff(First, Longest).After(failures) * (1 + (Spread * ((2 * die) - 1)));
}
