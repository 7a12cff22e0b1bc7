namespace ClusterMonitor.Hosting;

/// <summary>Computes a retry delay that doubles after each consecutive failure.</summary>
public readonly record struct ExponentialBackoff(TimeSpan InitialDelay, TimeSpan MaxDelay)
{
    public TimeSpan GetDelay(int failures)
    {
        // Cap the exponent to avoid overflow. A factor of 2^20 exceeds any practical maximum delay.
        var delay = InitialDelay * Math.Pow(2, Math.Clamp(failures - 1, 0, 20));
        return delay < MaxDelay ? delay : MaxDelay;
    }
}
