namespace ClusterMonitor.Seed.Alerting.Alerts.State;

internal static class AlertFields
{
    /// <summary>Returns the rule name, node name, attribute or label for a key, or an empty string if not found.</summary>
    public static string GetValue(AlertInfo alert, string key) => key switch
    {
        "rule" => alert.Rule,
        "node" => alert.Node,
        _ when alert.Attributes.TryGetValue(key, out var attribute) => attribute,
        _ when alert.Labels.TryGetValue(key, out var label) => label,
        "zfs_pool" => GetZfsPool(alert),
        _ => "",
    };

    /// <summary>The device of a dataset is its full name, which starts with the name of its pool.</summary>
    private static string GetZfsPool(AlertInfo alert) =>
        alert.Attributes.GetValueOrDefault("type") is "zfs" or "pool" ? alert.Attributes.GetValueOrDefault("device", "").Split('/')[0] : "";
}
