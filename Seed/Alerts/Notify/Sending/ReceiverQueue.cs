namespace ClusterMonitor.Seed.Alerts.Notify.Sending;

/// <summary>
/// The state of one receiver since this process started: its failures, the end of its pause, and the failures of each of its
/// notifications. One attempt at a time, so that notifications arrive in order. Times are of the steady clock.
/// </summary>
internal sealed class ReceiverQueue(RetryPolicy plan)
{
    public const int MostPages = 10_000;

    private readonly List<Waiting> _notifications = [];
    private int _failures;
    private DateTimeOffset _since;
    private string? _told;
    private TimeSpan _notBefore = TimeSpan.MinValue;
    private bool _isOutdated;

    public Notification? InFlight { get; private set; }

    public bool IsEmpty => _notifications.Count == 0;

    /// <summary>The reported failure of the receiver; null while it works.</summary>
    public ReceiverFailed? Broken { get; private set; }

    /// <returns>The oldest notification, which is given up when there are too many; else null.</returns>
    public Notification? Add(Notification notification, TimeSpan now)
    {
        _notifications.Add(new Waiting(notification, now));
        if (_notifications.Count <= MostPages)
        {
            return null;
        }

        var oldest = _notifications.Find(w => !ReferenceEquals(w.Notification, InFlight))!;
        _notifications.Remove(oldest);
        return oldest.Notification;
    }

    /// <summary>
    /// Its settings were changed: a failed notification may work now, and the result of an attempt with the old ones doesn't count.
    /// </summary>
    public void TryAtOnce()
    {
        _notBefore = TimeSpan.MinValue;
        _isOutdated = InFlight is not null;
    }

    /// <summary>The next notification to try now, or null. It is in flight until <see cref="Ended"/>.</summary>
    public Notification? Next(TimeSpan now)
    {
        if (InFlight is not null || now < _notBefore)
        {
            return null;
        }

        return InFlight = Choose()?.Notification;
    }

    /// <param name="die">A random number from 0 to 1, for the spread.</param>
    public AttemptResult Ended(Delivery delivery, TimeSpan now, DateTimeOffset wall, double die)
    {
        var at = _notifications.FindIndex(w => ReferenceEquals(w.Notification, InFlight));
        var waiting = _notifications[at];
        var isOutdated = _isOutdated;
        InFlight = null;
        _isOutdated = false;
        if (delivery.Outcome == DeliveryOutcome.Delivered)
        {
            _notifications.RemoveAt(at);
            return new AttemptResult(waiting.Notification, true, delivery.Why, Mend(waiting.Notification.Receiver));
        }

        _since = _failures == 0 ? wall : _since;
        _failures++;
        waiting.Failures++;
        var tooOld = now - waiting.Since >= plan.GiveUpAfter;
        if (delivery.Outcome == DeliveryOutcome.Rejected || tooOld)
        {
            // The next one may pass: what was wrong was wrong with this.
            _notifications.RemoveAt(at);
            var why = tooOld ? $"given up: {delivery.Why}" : delivery.Why;
            return new AttemptResult(waiting.Notification, false, why, Break(waiting.Notification.Receiver, delivery.Why, now: true));
        }

        var pause = plan.Pause(_failures, die);
        _notBefore = isOutdated ? TimeSpan.MinValue : now + (delivery.NotBefore is { } wanted && wanted > pause ? wanted : pause);
        return new AttemptResult(null, false, delivery.Why, Break(waiting.Notification.Receiver, delivery.Why, now: delivery.IsConfigError));
    }

    /// <summary>The receiver was removed, so it is not broken either.</summary>
    public ReceiverRecovered? Forget(string receiver) => Mend(receiver);

    /// <summary>Removes all notifications that are not in flight: the receiver was removed.</summary>
    public IReadOnlyList<Notification> Clear()
    {
        var gone = _notifications.Where(w => !ReferenceEquals(w.Notification, InFlight)).Select(w => w.Notification).ToList();
        _notifications.RemoveAll(w => !ReferenceEquals(w.Notification, InFlight));
        return gone;
    }

    /// <summary>
    /// The oldest of those that failed least: one that never passes must not block the others. But messages about an alert
    /// stay in order, so a notification that shares an alert with one before it waits for that.
    /// </summary>
    private Waiting? Choose()
    {
        Waiting? best = null;
        var before = new HashSet<string>(StringComparer.Ordinal);
        foreach (var waiting in _notifications)
        {
            if (!waiting.Notification.Alerts.Any(a => before.Contains(a.Id)) && (best is null || waiting.Failures < best.Failures))
            {
                best = waiting;
                if (best.Failures == 0)
                {
                    break;
                }
            }

            before.UnionWith(waiting.Notification.Alerts.Select(a => a.Id));
        }

        return best;
    }

    private ReceiverRecovered? Mend(string receiver)
    {
        _failures = 0;
        _told = null;
        _notBefore = TimeSpan.MinValue;
        var wasBroken = Broken is not null;
        Broken = null;
        return wasBroken ? new ReceiverRecovered(receiver) : null;
    }

    private ReceiverFailed? Break(string receiver, string why, bool now)
    {
        if ((!now && _failures < plan.BrokenAfter) || why == _told)
        {
            return null;
        }

        _told = why;
        return Broken = new ReceiverFailed(receiver, why, _since);
    }

    private sealed record Waiting(Notification Notification, TimeSpan Since)
    {
        public int Failures { get; set; }
    }
}

/// <param name="Settled">The notification that is settled, or null if it will be retried.</param>
/// <param name="News">The receiver has failed or recovered; null when that is unchanged.</param>
internal sealed record AttemptResult(Notification? Settled, bool Delivered, string Why, DeliveryEvent? News);
