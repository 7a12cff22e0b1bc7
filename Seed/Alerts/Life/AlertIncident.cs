using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Alerts.Life;

/// <summary>Alerts that are reported together, and the last message of each receiver.</summary>
internal sealed class AlertIncident
{
    private readonly Dictionary<string, LastNotification> _told = new(StringComparer.Ordinal);
    private readonly HashSet<string> _alerts = new(StringComparer.Ordinal);

    public AlertIncident(IncidentInfo info, ClockReading now)
    {
        Id = info.Id;
        Group = info.Group;
        OpenedMs = info.OpenedMs;
        OpenedMonoMs = Mono(info.OpenedMs, now);
        _alerts.UnionWith(info.Alerts);
        foreach (var mark in info.Pages)
        {
            _told[mark.Receiver] = new LastNotification(
                mark.TimeMs,
                Mono(mark.TimeMs, now),
                (NotificationKind)mark.Kind,
                mark.Alerts.ToHashSet(StringComparer.Ordinal),
                mark.Count,
                mark.Step,
                mark.FirstMessage,
                [.. mark.Severities]);
        }
    }

    /// <summary><c>i12</c>.</summary>
    public string Id { get; }

    /// <summary>The common property of its alerts.</summary>
    public string Group { get; }

    /// <summary>When the first of its alerts fired, in Unix milliseconds.</summary>
    public long OpenedMs { get; }

    public long OpenedMonoMs { get; }

    public IReadOnlyCollection<string> Alerts => _alerts;

    public IReadOnlyDictionary<string, LastNotification> Receivers => _told;

    /// <summary>Everybody who heard of it has got its end.</summary>
    public bool IsDone => _told.Values.All(t => t.Kind == NotificationKind.Resolved);

    /// <summary>Time of the last message to anybody, steady clock; null: none.</summary>
    public long? LastToldMonoMs => _told.Count == 0 ? null : _told.Values.Max(t => t.MonoMs);

    /// <summary>
    /// The key of the next notification to a receiver: <c>i12-18bcfe56800/ops/3</c> is the third. A key is never reused. It contains
    /// the time, as numbers start over with a new data folder, while a receiver may remember the old ones.
    /// </summary>
    public string NextKey(string receiver) => $"{Id}-{OpenedMs:x}/{receiver}/{(_told.GetValueOrDefault(receiver)?.Count ?? 0) + 1}";

    public void Join(IEnumerable<string> alerts) => _alerts.UnionWith(alerts);

    /// <summary>A notification was planned. A known one changes nothing.</summary>
    public void LastNotification(PagePlanned notification, ClockReading now)
    {
        var before = _told.GetValueOrDefault(notification.Receiver);
        if (before is not null && NumberOf(notification.Key) <= before.Count)
        {
            return;
        }

        HashSet<string> known = before is null ? [] : [.. before.Alerts];
        known.UnionWith(notification.Alerts);
        var severities = before?.Severities ?? [];
        _told[notification.Receiver] = new LastNotification(
            notification.TimeMs,
            Mono(notification.TimeMs, now),
            (NotificationKind)notification.Kind,
            known,
            (before?.Count ?? 0) + 1,
            notification.Step,
            before?.FirstMessage ?? "",
            severities.All(s => s < notification.Severity) ? severities.Add(notification.Severity) : severities);
    }

    /// <summary>A receiver's service has taken a message under this id.</summary>
    public void Taken(string receiver, string messageId)
    {
        if (_told.TryGetValue(receiver, out var told) && told.FirstMessage.Length == 0)
        {
            _told[receiver] = told with { FirstMessage = messageId };
        }
    }

    /// <summary>A receiver was removed: it need not get the end.</summary>
    public void Forget(string receiver) => _told.Remove(receiver);

    public IncidentInfo ToProto()
    {
        var info = new IncidentInfo { Id = Id, Group = Group, OpenedMs = OpenedMs };
        info.Alerts.Add(_alerts);
        foreach (var (receiver, told) in _told)
        {
            var mark = new PageMark
            {
                Receiver = receiver,
                TimeMs = told.TimeMs,
                Kind = (int)told.Kind,
                Count = told.Count,
                Step = told.Step,
                FirstMessage = told.FirstMessage,
            };
            mark.Alerts.Add(told.Alerts);
            mark.Severities.Add(told.Severities);
            info.Pages.Add(mark);
        }

        return info;
    }

    private static int NumberOf(string key) =>
        int.TryParse(key.AsSpan(key.LastIndexOf('/') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : int.MaxValue;

    private static long Mono(long wallMs, ClockReading now) => now.MonoMs - Math.Max(0, now.WallMs - wallMs);
}

/// <param name="Alerts">All alerts that the receiver got so far.</param>
/// <param name="FirstMessage">What the receiver's service calls the first message; may be empty.</param>
/// <param name="Severities">Of the first notification, and of each later one that raised the severity.</param>
internal sealed record LastNotification(
    long TimeMs,
    long MonoMs,
    NotificationKind Kind,
    IReadOnlySet<string> Alerts,
    int Count,
    int Step,
    string FirstMessage,
    ImmutableArray<Severity> Severities);
