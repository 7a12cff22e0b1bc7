namespace ClusterMonitor.Seed.Alerts.Notify;

/// <summary>The reason for a notification. The numbers are journalled.</summary>
internal enum NotificationKind
{
    Firing = 1,

    /// <summary>The alerts of an earlier message are over.</summary>
    Resolved = 2,

    Reminder = 3,

    /// <summary>It lasts, and none of the first receivers has acknowledged it.</summary>
    Escalation = 4,

    Test = 5,

    /// <summary>About a week or a month, and no alerts.</summary>
    Report = 6,
}

/// <summary>
/// One message to one receiver: a root cause and what belongs to it. Nothing in its alerts is trusted: nodes choose labels and names.
/// </summary>
/// <param name="Key">Identifies this message for ever, on both sides: a repeated one counts once.</param>
/// <param name="Title">One line for a subject; may hold names from outside, so channels encode it.</param>
/// <param name="Alerts">Its alerts, the cause first; may be thousands, of which a channel names as many as fit.</param>
internal sealed record Notification(
    string Key,
    string Receiver,
    NotificationKind Kind,
    Severity Severity,
    string Title,
    ImmutableArray<AlertInfo> Alerts,
    DateTimeOffset At)
{
    /// <summary>Of a notification with more alerts the first are kept and the others counted: no channel names more.</summary>
    public const int MostAlerts = 500;

    public int LeftOut { get; init; }

    /// <summary>The id that acknowledges all of its alerts at once.</summary>
    public string Incident { get; init; } = "";

    /// <summary>The service's id of the first message about the incident, which this one answers; may be empty.</summary>
    public string FirstMessage { get; init; } = "";

    /// <summary>The severities of earlier notifications in this thread: of the first one, and of each one that raised it.</summary>
    public ImmutableArray<Severity> EarlierSeverities { get; init; } = [];

    /// <summary>Address of the page that shows its alerts; empty: the seed doesn't know how people reach its pages.</summary>
    public string Link { get; init; } = "";

    /// <summary>Takes the place of the alerts; only mail has it.</summary>
    public WrittenReport? Report { get; init; }

    /// <summary>It was not delivered at once, so that the time of its arrival says nothing.</summary>
    public bool IsLate { get; init; }

    /// <summary>The same for all messages to this receiver about the incident, and for no others. Safe in an address.</summary>
    public string Thread => ThreadOf(Key);

    /// <summary>The id of its alerts in commands and links: the only one's id, or the incident's.</summary>
    public string Id => Incident.Length > 0 && Alerts.Length != 1 ? Incident : Alerts is [var cause, ..] ? cause.Id : "";

    /// <summary>Of <c>i12-18bcfe56800/ops/3</c>, the third message: <c>i12-18bcfe56800-ops</c>.</summary>
    public static string ThreadOf(string key) =>
        (key.LastIndexOf('/') is > 0 and var end ? key[..end] : key).Replace('/', '-');
}

/// <summary>A report as a mail has it.</summary>
/// <param name="Html">For mail readers: no script, no image from elsewhere.</param>
internal sealed record WrittenReport(string Subject, string Text, string Html, ImmutableArray<AttachedSheet> Sheets);

/// <param name="Name">Of the file.</param>
/// <param name="Csv">With the mark by which spreadsheets recognise UTF-8.</param>
internal sealed record AttachedSheet(string Name, byte[] Csv);
