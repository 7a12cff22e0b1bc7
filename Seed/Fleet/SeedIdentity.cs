namespace ClusterMonitor.Seed.Fleet;

/// <summary>Immutable information about the seed process that is included in every frame.</summary>
internal sealed record SeedIdentity(string Name, string Address, string Version, long StartedAtMs, ulong Incarnation)
{
    /// <summary>The URL of the web UI, or empty if the web UI is disabled.</summary>
    public Func<string> GetWebUrl { get; init; } = () => "";

    /// <summary>The fingerprint of the web UI's self-signed certificate, or empty if it has none.</summary>
    public Func<string> GetWebFingerprint { get; init; } = () => "";

    public Func<bool> IsMeshEnabled { get; init; } = () => true;

    /// <summary>Returns true while the monitoring actors are stalled or slow to load, so that their results are out of date.</summary>
    public Func<bool> IsMonitoringInterrupted { get; init; } = () => false;

    public SeedInfo ToInfo(int dashboardCount) => new()
    {
        MeshDisabled = !IsMeshEnabled(),
        Name = Name,
        Address = Address,
        Version = Version,
        StartedMs = StartedAtMs,
        DashboardsConnected = dashboardCount,
    };
}
