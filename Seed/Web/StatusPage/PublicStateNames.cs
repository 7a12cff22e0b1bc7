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
}
