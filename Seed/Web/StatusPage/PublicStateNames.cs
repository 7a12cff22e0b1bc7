namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>
/// Provides the machine-readable state names used in JSON and CLI output. These names are a stable contract and must not change.
/// </summary>
internal static class PublicStateNames
{
    public static string GetName(ComponentState state) => state switch
    {
        ComponentState.Operational => "works",
        ComponentState.Maintenance => "maintenance",
        ComponentState.Degraded => "limited",
        ComponentState.Down => "down",
        _ => "unknown",
    };
}
