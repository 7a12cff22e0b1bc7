namespace ClusterMonitor.Seed.Common;

/// <summary>Facts about the seed in every frame that don't change while it runs.</summary>
internal sealed record SeedIdentity(string Name, string Address, string Version, long StartedMs, ulong Incarnation)
{
    /// <summary>Address of the pages for browsers; empty: there are none.</summary>
    public string Pages { get; init; } = "";

    public SeedInfo ToInfo(int dashboards) => new()
    {
        Name = Name,
        Address = Address,
        Version = Version,
        StartedMs = StartedMs,
        DashboardsConnected = dashboards,
    };
}
