namespace ClusterMonitor.Seed.Web.Public;

/// <summary>States as programs read them, in JSON and in lists; their words never change.</summary>
internal static class PublicStateNames
{
    public static string Of(ServiceState state) => state switch
    {
        ServiceState.Works => "works",
        ServiceState.Maintenance => "maintenance",
        ServiceState.Limited => "limited",
        ServiceState.Down => "down",
        _ => "unknown",
    };

    public static string Of(IncidentPhase phase) => phase switch
    {
        IncidentPhase.Announced => "announced",
        IncidentPhase.Open => "open",
        _ => "over",
    };

    /// <summary>Never 100% after an outage.</summary>
    /// <param name="share">0 to 1.</param>
    public static string Percent(double share) => share >= 1 ? "100%" : $"{Math.Floor(share * 10_000) / 100:0.00}%";
}
