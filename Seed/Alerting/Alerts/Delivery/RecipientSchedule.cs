using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <summary>
/// Selects the time and the notification of one recipient's next delivery attempt. Only one attempt runs at a time. Times are in monotonic
/// milliseconds.
/// </summary>
/// <param name="definition">The settings of the receiver.</param>
internal sealed class RecipientSchedule(string definition)
{
    private const long SkippedAttemptDelayMs = 1_000;

    private readonly List<QueuedNotification> _queue = [];
    private int _consecutiveFailures;
    private long _attemptStartMs;
    private long _firstFailureMs;
    private long _retryAtMs = long.MinValue;
    private long _retryRejectedAtMs = long.MinValue;
    private long _blockedUntilMs = long.MinValue;
    private bool _hasNewNotification;
    private bool _isProbeDue;
    private RecoveryOrder _recoveryOrder;

    /// <summary>Tracks a resolved notification that is sent before the notification that the alert has fired again.</summary>
    private enum RecoveryOrder
    {
        None,
        Attempting,

        /// <summary>The resolved notification has just failed and must not delay the new alert.</summary>
        Failed,
    }

    public string Definition { get; set; } = definition;

    /// <summary>The notifications of the attempt in progress. There are several if they were merged into a summary.</summary>
    public IReadOnlyList<QueuedNotification> InFlight { get; private set; } = [];

    /// <summary>Whether the last attempt or test succeeded, apart from repeated rejections of the same content.</summary>
    public bool IsAccepting { get; private set; }

    /// <summary>Whether all notifications are waiting for the delay after a failed attempt.</summary>
    public bool IsBackingOff { get; private set; }

    /// <summary>Whether the attempt triggered by <see cref="RetryNow"/> or <see cref="Probe"/> has not completed yet.</summary>
    public bool IsProbing => _isProbeDue && !IsIdle;

    /// <summary>Whether the attempt in progress started before <see cref="RetryNow"/>. If so, its failure is not recorded.</summary>
    public bool IsAttemptOutdated { get; private set; }

    /// <summary>Whether the next attempts are expected to end the failure.</summary>
    /// <remarks>Notifications about failing receivers are ignored, because two receivers could otherwise wait for each other.</remarks>
    public bool IsRecovering =>
        _queue.Exists(n => n.FailedReceivers.IsEmpty && (_isProbeDue || (IsAccepting && n is { HasFailed: true, IsRejected: false })));

    public bool IsIdle => _queue.Count == 0 && InFlight.Count == 0;

    public bool HasFailedNotifications => _queue.Exists(notification => notification is { HasFailed: true, FailedReceivers: [] });

    /// <summary>The number of times that the error of the current failure was rewritten in the journal.</summary>
    public int ErrorUpdateCount { get; set; }

    /// <summary>Continues the backoff of an earlier process or of another seed.</summary>
    public void Restore(RecipientFailure failure, bool hasDeliveredSince, ClockReading now)
    {
        var elapsedMs = Math.Max(0, now.WallMs - failure.SinceMs);
        (_consecutiveFailures, var remainingMs) = RetryPolicy.Replay(elapsedMs, failure.MayHaveArrived);
        _firstFailureMs = now.MonotonicMs - elapsedMs;
        _retryAtMs = now.MonotonicMs + remainingMs;
        _blockedUntilMs = now.MonotonicMs + failure.RetryAfterMs - Math.Max(0, now.WallMs - failure.TimeMs);
        IsAccepting = hasDeliveredSince;
        IsBackingOff = !hasDeliveredSince;
    }

    /// <param name="isNew">False for a notification that was planned before this seed became the leader.</param>
    public void Add(QueuedNotification notification, bool isNew, long nowMs)
    {
        _queue.Add(notification);
        if (isNew)
        {
            _hasNewNotification = true;
            IsBackingOff &= nowMs < _blockedUntilMs;
        }
    }

    /// <summary>Returns the notifications that were rejected, or that wait for a recipient whose failure is confirmed.</summary>
    public IEnumerable<QueuedNotification> GetStuck(bool isFailureConfirmed) =>
        _queue.Where(notification => notification.IsRejected || (isFailureConfirmed && (notification.FailureCount > 0 || IsBackingOff)));

    public void RemoveAll(Predicate<QueuedNotification> isSettled) => _queue.RemoveAll(isSettled);

    /// <summary>Clears all delays because the cause of the failures may have been fixed.</summary>
    public void RetryNow()
    {
        _retryAtMs = _retryRejectedAtMs = _blockedUntilMs = long.MinValue;
        IsAttemptOutdated = InFlight.Count > 0;
        _isProbeDue = true;
        IsBackingOff = false;
        ErrorUpdateCount = 0;
        foreach (var notification in _queue)
        {
            notification.IsRejected = false;
        }
    }

    /// <summary>Like <see cref="RetryNow"/>, but an attempt in progress counts as the retry.</summary>
    public void Probe()
    {
        _isProbeDue = true;
        if (InFlight.Count == 0)
        {
            RetryNow();
        }
    }

    /// <summary>Records a successful attempt or test. Each notification that has failed gets one attempt in its usual order.</summary>
    public void MarkAccepting()
    {
        _consecutiveFailures = 0;
        _retryAtMs = long.MinValue;
        IsAccepting = true;
        IsBackingOff = false;
        foreach (var notification in _queue)
        {
            if (notification is { HasFailed: true, WasOvertaken: false })
            {
                notification.WasOvertaken = true;
                notification.IsRejected = false;
                notification.FailureCount = 0;
            }
        }
    }

    /// <summary>Records that attempts wait for a connection. Unlike a failed attempt, this causes no backoff.</summary>
    public void MarkUnreached(long nowMs)
    {
        IsAccepting = false;
        _firstFailureMs = nowMs;
    }

    /// <summary>Starts an attempt if one is due, and sets <see cref="InFlight"/>.</summary>
    /// <param name="isCurrent">Returns false for a notification whose alerts have changed since it was planned.</param>
    public bool TryStartAttempt(long nowMs, Predicate<QueuedNotification> isCurrent)
    {
        if (InFlight.Count > 0 || nowMs < _blockedUntilMs || (nowMs < _retryAtMs && !_hasNewNotification)
            || SelectNext(nowMs, isCurrent) is not { } next)
        {
            return false;
        }

        var recovery = _recoveryOrder == RecoveryOrder.Failed ? null : FindEarlierRecovery(next, isCurrent);
        _recoveryOrder = recovery is null ? RecoveryOrder.None : RecoveryOrder.Attempting;
        next = recovery ?? next;
        InFlight = next.CanMerge ? _queue.FindAll(other => other.CanMerge && isCurrent(other)) : [next];
        _hasNewNotification = false;
        _attemptStartMs = nowMs;
        return true;
    }

    /// <summary>Ends an attempt that the sender did not make.</summary>
    public void Skip(long nowMs)
    {
        InFlight = [];
        IsAttemptOutdated = false;
        _hasNewNotification = true;
        _blockedUntilMs = Math.Max(_blockedUntilMs, nowMs + SkippedAttemptDelayMs);
    }

    /// <param name="jitter">A random number between 0 and 1 that varies the retry delay.</param>
    public void Complete(DeliveryResult result, long nowMs, double jitter)
    {
        var attempted = InFlight;
        var isOutdated = IsAttemptOutdated;
        InFlight = [];
        IsAttemptOutdated = false;
        _isProbeDue &= isOutdated;
        if (result.Outcome == DeliveryOutcome.Delivered)
        {
            MarkAccepting();
            return;
        }

        if (isOutdated)
        {
            return;
        }

        if (_consecutiveFailures++ == 0)
        {
            _firstFailureMs = _attemptStartMs;
        }

        IsAccepting &= result.Outcome == DeliveryOutcome.Rejected && attempted[0].WasOvertaken;
        if (result.Outcome == DeliveryOutcome.Rejected)
        {
            Reject(attempted, nowMs);
        }
        else
        {
            BackOff(attempted, result, nowMs, jitter);
        }
    }

    /// <summary>Returns true if the failures have lasted long enough to be more than a brief interruption.</summary>
    public bool IsPersistentlyFailing(long nowMs) => nowMs - _firstFailureMs
        >= (_consecutiveFailures >= RetryPolicy.FailureThreshold ? RetryPolicy.MinFailureDurationMs : RetryPolicy.MaxDelayMs);

    private void Reject(IReadOnlyList<QueuedNotification> attempted, long nowMs)
    {
        _retryAtMs = long.MinValue;
        _retryRejectedAtMs = nowMs + RetryPolicy.LongDelayMs;
        IsBackingOff = false;
        foreach (var notification in attempted)
        {
            notification.CanMerge = false;
            notification.HasFailed = true;
            notification.IsRejected = attempted.Count == 1;
            notification.FailureCount++;
        }
    }

    private void BackOff(IReadOnlyList<QueuedNotification> attempted, DeliveryResult result, long nowMs, double jitter)
    {
        // A mail server can ban a client that keeps trying an unknown address, which would cut off the other addresses.
        var usesLongDelay = result.MayHaveArrived
            || (result.IsConfigError && !_queue.Exists(n => n.Planned.Severity == Severity.Critical && n.Planned.AnnouncesOpenAlerts()));
        _retryAtMs = nowMs + RetryPolicy.GetDelayMs(_consecutiveFailures, usesLongDelay, jitter);
        if (result.RetryAfter is { } retryAfter)
        {
            // A rate limit is not specific to the notification, so keep the current order.
            _blockedUntilMs = nowMs + (long)retryAfter.TotalMilliseconds;
            IsBackingOff = true;
            return;
        }

        foreach (var notification in attempted)
        {
            notification.HasFailed = true;
            notification.FailureCount++;
        }

        if (_recoveryOrder == RecoveryOrder.Attempting)
        {
            _recoveryOrder = RecoveryOrder.Failed;
            _hasNewNotification = true;
        }

        IsBackingOff = !_hasNewNotification;
    }

    private QueuedNotification? SelectNext(long nowMs, Predicate<QueuedNotification> isCurrent)
    {
        QueuedNotification? best = null;
        foreach (var candidate in _queue)
        {
            var isEligible = !candidate.IsRejected || nowMs >= _retryRejectedAtMs;
            if (isEligible && (best is null || Precedes(candidate, best)) && isCurrent(candidate))
            {
                best = candidate;
            }
        }

        return best;

        bool Precedes(QueuedNotification first, QueuedNotification second) => Rank(first).CompareTo(Rank(second)) < 0;

        // Retry notifications about failing receivers last, because they page someone even if that receiver has also recovered.
        (bool IsDeferred, int Failures, int Urgency) Rank(QueuedNotification notification) => (
            !IsAccepting && notification is { HasFailed: true, FailedReceivers.IsEmpty: false },
            notification.FailureCount,
            -notification.Priority);
    }

    /// <summary>Finds a resolved notification that must be sent first. Otherwise, the new alert would appear to be resolved.</summary>
    private QueuedNotification? FindEarlierRecovery(QueuedNotification next, Predicate<QueuedNotification> isCurrent)
    {
        if (!next.Planned.AnnouncesOpenAlerts())
        {
            return null;
        }

        var keys = next.AlertKeys.ToHashSet();
        return _queue.Find(other => other.Planned.GetKind() == NotificationKind.Resolved
            && !other.IsRejected
            && other.AlertKeys.Any(keys.Contains)
            && isCurrent(other));
    }
}
