using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>Identifies the built-in alerts for failing receivers, which have no rule in the rules file.</summary>
internal static class ReceiverFailureAlerts
{
    public const string ReceiverAttribute = "receiver";

    public static AlertKey GetKey(string receiver) =>
        new(Rule.ReceiverFailureRuleName, AlertKey.SeedNode, $"{ReceiverAttribute}={receiver}");

    /// <summary>Returns the receiver whose failure an alert reports, or null for any other alert.</summary>
    public static string? GetReceiver(AlertInfo alert) =>
        alert.Rule == Rule.ReceiverFailureRuleName ? alert.Attributes.GetValueOrDefault(ReceiverAttribute) : null;
}
