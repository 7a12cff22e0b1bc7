using System.Text.RegularExpressions;

namespace ClusterMonitor.Client.Formatting;

/// <summary>Prepares the seed's reasons and cluster terms for display. JSON output keeps the original text.</summary>
internal static partial class ReasonFormatter
{
    /// <summary>
    /// Formats the reason for an ongoing state. Removes durations such as the one in "no heartbeat for 21s", because they are measured at
    /// the state change and become stale.
    /// </summary>
    public static string FormatCurrent(string reason) => OutageDurationRegex().Replace(reason, "");

    /// <summary>Formats the end and the reason of a node's maintenance window.</summary>
    public static string FormatMaintenance(NodeStatus status, Clock clock) =>
        $"in maintenance until {clock.FormatShortTime(status.MaintenanceUntilMs, stackalloc char[Quantity.BufferSize])}"
        + (status.MaintenanceReason.Length > 0 ? $": {status.MaintenanceReason}" : "");

    /// <summary>Describes a correction, listed at its start time, such as <c>reclassified as down for 30s: timed out</c>.</summary>
    public static string FormatCorrection(AvailabilityCorrection correction)
    {
        var duration = correction.ToMs == long.MaxValue ? "" : $" for {Durations.Format(correction.ToMs - correction.FromMs)}";
        return $"reclassified as {StateNames.Format(correction.State)}{duration}: {correction.Reason}";
    }

    /// <summary>Shortens actor system addresses in the text to host:port.</summary>
    public static string ShortenAddresses(string text) => ActorSystemPrefixRegex().Replace(text, "");

    /// <summary>Formats a member status. Akka reports a healthy member as "weaklyup" while any other member is unreachable.</summary>
    public static string FormatMemberStatus(string status) => status.ToLowerInvariant() switch
    {
        "" => "not a member",
        "weaklyup" => "up",
        var other => other,
    };

    [GeneratedRegex(@"(?<=no heartbeat|agent disconnected) for \d[\d.]* ?(?:ms|[smhd])\b(?: \d+[smh]\b)?")]
    private static partial Regex OutageDurationRegex();

    [GeneratedRegex(@"akka[.a-z]*://[^@\s]+@")]
    private static partial Regex ActorSystemPrefixRegex();
}
