namespace ClusterMonitor.Seed.Alerting.Notifications;

/// <summary>The reason for a notification. The numeric values are persisted and must not change.</summary>
internal enum NotificationKind
{
    Firing = 1,

    /// <summary>The alerts of an earlier notification have resolved.</summary>
    Resolved = 2,

    Reminder = 3,

    /// <summary>The alerts are still firing and were not acknowledged by the receivers of the previous step.</summary>
    Escalation = 4,

    Test = 5,

    /// <summary>A weekly or monthly report, which contains no alerts.</summary>
    Report = 6,

    /// <summary>The open alerts of an earlier notification were acknowledged. Only sent to services that escalate.</summary>
    Acknowledged = 7,
}

/// <summary>
/// A message about an alert group for one receiver. Alert fields are untrusted because nodes control their own names and labels.
/// </summary>
/// <param name="Key">The unique key used for deduplication by both sender and receiver.</param>
/// <param name="Title">The one-line subject. May contain untrusted text, which channels must encode.</param>
/// <param name="Alerts">The alerts, most important first. Channels list as many as fit.</param>
internal sealed record Notification(
    string Key,
    string Receiver,
    NotificationKind Kind,
    Severity Severity,
    string Title,
    ImmutableArray<AlertInfo> Alerts,
    DateTimeOffset Timestamp)
{
    /// <summary>
    /// The maximum number of alerts in a notification. No channel displays more than this, so additional alerts are only counted.
    /// </summary>
    public const int MaxAlerts = 500;

    /// <summary>One of the <see cref="IChannel.Recipients"/> of the receiver.</summary>
    public string Recipient { get; init; } = "";

    /// <summary>Whether the service has accepted an acknowledgment for this thread and must resume escalation.</summary>
    public bool Reopens { get; init; }

    public int TruncatedAlertCount { get; init; }

    /// <summary>The qualifiers of the alerts that have one, by alert ID.</summary>
    public IReadOnlyDictionary<string, AlertQualifier> Qualifiers { get; init; } = ImmutableDictionary<string, AlertQualifier>.Empty;

    /// <summary>The alert group ID, which can be used to acknowledge all alerts at once.</summary>
    public string GroupId { get; init; } = "";

    /// <summary>The ID for acknowledging only the alerts of this notification, or an empty string to use <see cref="Id"/>.</summary>
    public string AcknowledgmentId { get; init; } = "";

    /// <summary>Whether this resolved notification leaves other alerts of its group open.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The service's ID for the first message about the alert group, used to thread replies. May be empty.</summary>
    public string FirstMessageId { get; init; } = "";

    /// <summary>The severity of the first notification in this thread, followed by each higher severity that was sent later.</summary>
    public ImmutableArray<Severity> PreviousSeverities { get; init; } = [];

    /// <summary>The URL of the alerts in the web UI, or an empty string if no external URL is configured.</summary>
    public string Link { get; init; } = "";

    /// <summary>The summary of what changed on the node of one alert, or null if there is none or it was not ready in time.</summary>
    public NodeChanges? Changes { get; init; }

    /// <summary>The report that is sent instead of alerts. Only supported by email receivers.</summary>
    public RenderedReport? Report { get; init; }

    /// <summary>Whether delivery was delayed. If true, the arrival time does not reflect the time of the event.</summary>
    public bool IsDelayed { get; init; }

    /// <summary>The time zone for times in text. Machine-readable times are always in UTC.</summary>
    public TimeZoneInfo Zone { get; init; } = TimeZoneInfo.Utc;

    /// <summary>A URL-safe ID shared by all notifications to this receiver about the same alert group.</summary>
    public string ThreadId => GetThreadId(Key);

    /// <summary>The ID used in commands and links: the alert ID for a single alert, otherwise the group ID.</summary>
    public string Id => GroupId.Length > 0 && Alerts.Length != 1 ? GroupId : Alerts is [var first, ..] ? first.Id : "";

    /// <summary>
    /// Derives the thread ID from a notification key, for example <c>i12-18bcfe56800-ops</c> from <c>i12-18bcfe56800/ops/3</c>.
    /// </summary>
    public static string GetThreadId(string key) =>
        (key.LastIndexOf('/') is > 0 and var end ? key[..end] : key).Replace('/', '-');
}

/// <summary>The attributes that are appended to the text of an alert to identify it, such as <c>mountpoint=/var</c>.</summary>
/// <param name="IsRequired">Whether another alert has the same text, so that the subject alone is ambiguous.</param>
internal sealed record AlertQualifier(string Text, bool IsRequired);

/// <summary>A report rendered for email.</summary>
/// <param name="Html">The HTML body, without scripts or remote images.</param>
internal sealed record RenderedReport(string Subject, string Text, string Html, ImmutableArray<CsvAttachment> Attachments);

/// <param name="Name">The file name.</param>
/// <param name="Csv">The UTF-8 content, with a byte order mark so that spreadsheet applications detect the encoding.</param>
internal sealed record CsvAttachment(string Name, byte[] Csv);
