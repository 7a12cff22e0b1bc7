namespace ClusterMonitor.Seed.Alerts.Notify.Sending;

internal sealed record Attempt(Receiver Receiver, Notification Notification);

/// <summary>
/// All notifications that this process has to deliver, a lane for each receiver, and the results of the latest ones. It outlives the actor
/// that uses it, so an actor that fails and restarts sends nothing twice. Pure: time and random numbers are passed in; times are of the
/// steady clock.
/// </summary>
internal sealed class NotificationQueue(RetryPolicy plan)
{
    /// <summary>Number of ended notifications that are remembered, so that they are not sent when they are repeated.</summary>
    public const int MostEnded = 20_000;

    private readonly Dictionary<string, ReceiverQueue> _lanes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _waiting = new(StringComparer.Ordinal);
    private readonly Dictionary<string, NotificationEnded> _ended = new(StringComparer.Ordinal);
    private readonly Queue<string> _endedOrder = new();
    private readonly Dictionary<string, string> _firstMessages = new(StringComparer.Ordinal); // by thread
    private List<DeliveryEvent> _news = [];
    private ReceiverSet _receivers = ReceiverSet.Empty;
    private bool _sends;

    public bool IsEmpty => _waiting.Count == 0;

    public IReadOnlyList<DeliveryEvent> TakeNews()
    {
        var news = _news;
        _news = [];
        return news;
    }

    /// <summary>Adds a notification. For one that has ended, the end is reported again: the report may have been lost.</summary>
    public void Add(Notification notification, TimeSpan now)
    {
        if (_ended.TryGetValue(notification.Key, out var ended))
        {
            _news.Add(ended);
        }
        else if (_waiting.Add(notification.Key) && Lane(notification.Receiver).Add(notification, now) is { } oldest)
        {
            End(new NotificationEnded(
                oldest.Key, oldest.Receiver, false, $"more than {ReceiverQueue.MostPages} messages wait for {oldest.Receiver}"));
        }
    }

    /// <summary>
    /// Uses the receivers of the file that was read. A receiver with the same definition stays, with its open connection.
    /// </summary>
    /// <returns>Receivers that are no longer used.</returns>
    public IReadOnlyList<Receiver> Use(ReceiverSet read)
    {
        var before = _receivers.ByName;
        _sends = true;
        _receivers = new ReceiverSet(read.ByName.ToImmutableSortedDictionary(
            r => r.Key,
            r => before.GetValueOrDefault(r.Key) is { } old && old.Definition == r.Value.Definition ? old : r.Value,
            StringComparer.Ordinal));
        foreach (var (name, lane) in _lanes)
        {
            var now = _receivers.ByName.GetValueOrDefault(name);
            if (now is null)
            {
                Note(lane.Forget(name));
            }
            else if (now != before.GetValueOrDefault(name))
            {
                lane.TryAtOnce();
            }
        }

        return [.. before.Values.Except(_receivers.ByName.Values)];
    }

    /// <summary>Another seed delivers the waiting notifications. An attempt in progress is not repeated.</summary>
    /// <returns>Number of dropped notifications.</returns>
    public int Stop()
    {
        _sends = false;
        var dropped = _lanes.Values.SelectMany(lane => lane.Clear()).ToList();
        dropped.ForEach(notification => _waiting.Remove(notification.Key));
        return dropped.Count;
    }

    /// <summary>The attempts to make now; each is in progress until <see cref="Ended"/>.</summary>
    public IReadOnlyList<Attempt> Next(TimeSpan now)
    {
        var attempts = new List<Attempt>();
        foreach (var (name, lane) in _sends ? _lanes.ToList() : [])
        {
            if (!_receivers.ByName.TryGetValue(name, out var receiver))
            {
                foreach (var notification in lane.Clear())
                {
                    End(new NotificationEnded(notification.Key, name, false, $"there is no receiver {name}"));
                }
            }
            else if (lane.Next(now) is { } notification)
            {
                attempts.Add(new Attempt(receiver, Answering(notification)));
            }

            if (lane.IsEmpty && lane.Broken is null)
            {
                _lanes.Remove(name);
            }
        }

        return attempts;
    }

    /// <returns>Whether the notification will be tried again.</returns>
    public bool Ended(string receiver, Delivery delivery, TimeSpan now, DateTimeOffset wall, double die)
    {
        var verdict = _lanes[receiver].Ended(delivery, now, wall, die);
        Note(verdict.News);
        if (verdict.Settled is { } notification)
        {
            End(new NotificationEnded(notification.Key, receiver, verdict.Delivered, verdict.Why) { MessageId = delivery.MessageId });
            return false;
        }

        if (!_sends)
        {
            Stop();
        }

        return _sends;
    }

    private void End(NotificationEnded ended)
    {
        _waiting.Remove(ended.Key);
        _news.Add(ended);
        _ended[ended.Key] = ended;
        _endedOrder.Enqueue(ended.Key);
        _ = ended.MessageId.Length > 0 && _firstMessages.TryAdd(Notification.ThreadOf(ended.Key), ended.MessageId);
        if (_endedOrder.Count > MostEnded)
        {
            var oldest = _endedOrder.Dequeue();
            _ended.Remove(oldest);
            _firstMessages.Remove(Notification.ThreadOf(oldest));
        }
    }

    /// <summary>One that was planned before the first message was delivered doesn't know yet what it answers.</summary>
    private Notification Answering(Notification notification) =>
        notification.FirstMessage.Length == 0 && _firstMessages.TryGetValue(notification.Thread, out var first)
            ? notification with { FirstMessage = first }
            : notification;

    private void Note(DeliveryEvent? news)
    {
        if (news is not null)
        {
            _news.Add(news);
        }
    }

    private ReceiverQueue Lane(string receiver)
    {
        if (!_lanes.TryGetValue(receiver, out var lane))
        {
            _lanes.Add(receiver, lane = new ReceiverQueue(plan));
        }

        return lane;
    }
}
