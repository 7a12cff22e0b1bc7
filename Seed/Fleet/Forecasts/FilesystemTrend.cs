namespace ClusterMonitor.Seed.Fleet.Forecasts;

/// <param name="FullMs">The time at which the file system is full on its node's clock, or 0 if that is not within 30 days.</param>
internal sealed record FilesystemTrend(string Mountpoint, long FullMs)
{
    /// <summary>Gets the growth of the utilization, or null if the file system is not filling up.</summary>
    public Growth? Growth { get; init; }

    /// <inheritdoc cref="FilesystemForecast.MayHaveStartedEarlier"/>
    public bool MayHaveStartedEarlier { get; init; }

    public FilesystemForecast ToMessage() => new()
    {
        Mountpoint = Mountpoint,
        FullMs = FullMs,
        GrowingSinceMs = Growth?.First.TimeMs ?? 0,
        MayHaveStartedEarlier = MayHaveStartedEarlier,
    };
}
