using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Suppressions;

/// <summary>Everything that withholds the notifications of an open alert.</summary>
internal sealed record Suppression
{
    /// <summary>Bounds the size of a list of alerts. Further mutes are counted.</summary>
    private const int MaxListedMutes = 3;

    public static Suppression None { get; } = new();

    /// <summary>The matching mutes, with the one that ends last first.</summary>
    public IReadOnlyList<MuteInfo> Mutes { get; init; } = [];

    /// <summary>The end of the maintenance, 0 if the subject is expected to be off without a window, or null if neither applies.</summary>
    public long? MaintenanceUntilMs { get; init; }

    /// <summary>The ID of the inhibiting alert, its rule name if that alert is pending, or an empty string if there is none.</summary>
    public string InhibitedBy { get; init; } = "";

    /// <summary>The remaining time to wait for a remediation, in milliseconds.</summary>
    public long RemediationWaitMs { get; init; }

    /// <summary>Whether the alert was raised in isolation and has not been confirmed since.</summary>
    public bool IsAwaitingConfirmation { get; init; }

    /// <summary>Why the routes notify nobody, for example because the receivers are paused. Null if anybody is notified.</summary>
    public AlertSuppression? MissingReceivers { get; init; }

    public bool IsInMaintenance => MaintenanceUntilMs is not null;

    /// <summary>Whether the alert can be routed. Missing receivers do not count, because an escalation can reach others.</summary>
    public bool IsEmpty =>
        Mutes.Count == 0 && !IsInMaintenance && InhibitedBy.Length == 0 && RemediationWaitMs == 0 && !IsAwaitingConfirmation;

    /// <summary>Returns why the alert is not being sent and until when. The reason that ends last is first.</summary>
    public IReadOnlyList<AlertSuppression> Explain() =>
        IsEmpty && MissingReceivers is null ? [] : [.. ListReasons().OrderByDescending(reason => reason.UntilMs)];

    /// <summary>Returns the first reason, such as <c>muted by ann (s3)</c>, or an empty string.</summary>
    public string Describe() => Explain() is [var first, ..] ? first.Reason : "";

    private IEnumerable<AlertSuppression> ListReasons()
    {
        foreach (var mute in Mutes.Take(MaxListedMutes))
        {
            yield return Create(MuteKinds.Muted, DelayReasons.FormatMute(mute), mute.UntilMs);
        }

        if (Mutes.Count > MaxListedMutes)
        {
            var others = Quantity.FormatCount(Mutes.Count - MaxListedMutes, "other mute");
            yield return Create(MuteKinds.Muted, $"muted by {others}", Mutes[MaxListedMutes].UntilMs);
        }

        if (MaintenanceUntilMs is { } untilMs)
        {
            yield return Create(MuteKinds.Maintenance, DelayReasons.Maintenance, untilMs);
        }

        if (InhibitedBy.Length > 0)
        {
            yield return Create(MuteKinds.Inhibited, DelayReasons.FormatInhibition(InhibitedBy));
        }

        if (IsAwaitingConfirmation)
        {
            yield return Create(MuteKinds.Unconfirmed, DelayReasons.AwaitingConfirmation);
        }

        if (MissingReceivers is not null)
        {
            yield return MissingReceivers;
        }
    }

    private static AlertSuppression Create(string kind, string reason, long untilMs = 0) =>
        new() { Kind = kind, Reason = reason, UntilMs = untilMs };
}
