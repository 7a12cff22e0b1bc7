namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>Formats the reasons for which a notification was delayed or not sent. Each completes "delayed while".</summary>
internal static class DelayReasons
{
    public const int MaxCount = 3;
    public const string Maintenance = "in maintenance";
    public const string AwaitingConfirmation = "waiting for agents and seeds to reconnect";
    public const string NoRoute = "no route matches";

    public static string FormatMute(MuteInfo mute) => $"muted by {mute.Set?.User} ({mute.Id})";

    public static string FormatInhibition(string alertId) => $"inhibited by {alertId}";

    public static string FormatPause(IReadOnlyList<string> receivers) =>
        $"{(receivers.Count == 1 ? "receiver" : "receivers")} {string.Join(", ", receivers)} paused";

    public static string FormatDrop(string route) => $"dropped by route {route}";

    public static string FormatQuietHours(string receiver) => $"in quiet hours for {receiver}";

    /// <summary>Removes the user, mute or alert that a reason names, because it may be outside the caller's scope.</summary>
    public static string Redact(string reason) => reason.Split(" by ", 2)[0];
}
