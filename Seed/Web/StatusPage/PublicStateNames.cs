namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>
/// Provides the machine-readable state names used in JSON and CLI output. These names are a stable contract and must not change.
/// </summary>
internal static class PublicStateNames
{
    public static string GetName(ServiceState state) => state switch
    {
        ServiceState.Works => "works",
        ServiceState.Maintenance => "maintenance",
        ServiceState.Limited => "limited",
        ServiceState.Down => "down",
        _ => "unknown",
    };

    /// <summary>Formats a percentage, rounding down so that any downtime results in less than 100%.</summary>
    /// <param name="ratio">A ratio from 0 to 1.</param>
    public static string FormatPercent(double ratio) => ratio >= 1 ? "100%" : $"{Math.Floor(ratio * 10_000) / 100:0.00}%";
}
