using System.Security.Cryptography;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Status;
using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <summary>
/// Schedules the delivery attempts of all recipients and converts their results into events. Successful deliveries are always journaled.
/// Failures are journaled only if they change the state that clients see.
/// </summary>
/// <param name="random">The source of retry jitter.</param>
internal sealed class DeliveryScheduler(AlertsState state, AlertEventLog events, Random random)
{
    /// <summary>Limits journal writes for errors that differ on every attempt, such as those that contain a request ID.</summary>
    private const int MaxErrorUpdates = 5;

    private readonly Dictionary<RecipientId, RecipientSchedule> _schedules = [];
    private readonly Dictionary<string, QueuedNotification> _queuedByKey = new(StringComparer.Ordinal);
    private readonly FailedAttemptTable _failedAttempts = new(state.Notifications);
    private RuleSet _rules = RuleSet.Empty;

    private NotificationState Notifications => state.Notifications;

    /// <summary>Applies the receiver configuration. An edited or resumed receiver is retried immediately.</summary>
    public void Configure(RuleSet rules, ClockReading now)
    {
        _rules = rules;
        RemoveSettledNotifications();
        _failedAttempts.Update(rules);
        foreach (var (recipient, schedule) in _schedules.ToList())
        {
            if (!rules.HasRecipient(recipient) && schedule.IsIdle)
            {
                _schedules.Remove(recipient);
            }
            else if (schedule.Definition != GetDefinition(recipient))
            {
                schedule.Definition = GetDefinition(recipient);
                schedule.RetryNow();
            }
        }

        foreach (var (recipient, failure) in Notifications.Log.Failures.ToList())
        {
            ReviewFailure(recipient, failure, now);
        }
    }

    /// <summary>Makes a pending notification available for attempts. Must be called only after it has been journaled.</summary>
    /// <param name="isNew">False for a notification that was planned before this seed became the leader.</param>
    public void Add(QueuedNotification notification, bool isNew, ClockReading now)
    {
        var planned = notification.Planned;
        var recipient = RecipientId.Of(planned);
        var isKnown = ReferenceEquals(_queuedByKey.GetValueOrDefault(planned.Key)?.Planned, planned);
        if (!isKnown && IsPending(notification))
        {
            notification.HasFailed =
                _failedAttempts.IsPartOfRejected(planned) || (!isNew && Notifications.Log.Failures.ContainsKey(recipient));
            _queuedByKey[planned.Key] = notification;
            GetSchedule(recipient, now).Add(notification, isNew, now.MonotonicMs);
        }
    }

    /// <summary>
    /// Marks undelivered alerts as possibly delivered, because the previous leader may have sent them without recording the result.
    /// </summary>
    public void TakeOver(RuleSet rules, ClockReading now)
    {
        _rules = rules;
        AdoptFailureAlerts(now);
        foreach (var alertGroup in Notifications.Groups.Values)
        {
            foreach (var record in alertGroup.Records.Where(record => record.Owed.Count > 0))
            {
                var mayHaveArrived = Notifications.Log.Failures.GetValueOrDefault(record.Recipient) is not { MayHaveArrived: false };
                _failedAttempts.SetMayHaveArrived(record.Recipient, alertGroup.Id, mayHaveArrived);
            }
        }
    }

    /// <summary>
    /// Starts the attempts that are due and returns the notifications of each. An attempt is in flight until its result is applied.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<QueuedNotification>> StartDueAttempts(AlertSuppressions suppressions, ClockReading now)
    {
        if (_queuedByKey.Count == 0)
        {
            return [];
        }

        List<IReadOnlyList<QueuedNotification>> attempts = [];
        foreach (var (recipient, schedule) in _schedules)
        {
            if (_rules.HasRecipient(recipient) && schedule.TryStartAttempt(now.MonotonicMs, IsCurrent))
            {
                attempts.Add(schedule.InFlight);
            }
        }

        return attempts;

        // The planner runs at most four times per second, and replaces the notifications that fail this check.
        bool IsCurrent(QueuedNotification notification) => IsPending(notification)
            && !IsAboutToResolve(notification)
            && (!notification.Planned.AnnouncesOpenAlerts()
                || notification.Planned.GroupId.Length == 0
                || notification.Planned.Alerts.All(id => state.OpenAlerts.TryGetValue(id, out var alert) && suppressions.IsActive(alert)));
    }

    /// <returns>True if the result can affect the views or the planner.</returns>
    public bool Apply(AttemptCompleted completed, ClockReading now)
    {
        var (recipient, keys, result) = completed;
        if (result is { Outcome: DeliveryOutcome.Delivered })
        {
            RecordAcceptance(recipient, keys, result, now);
        }

        // The result can also belong to an attempt that an earlier instance of the alerts actor requested.
        if (!_schedules.TryGetValue(recipient, out var schedule)
            || schedule.InFlight is not [var first, ..]
            || first.Planned.Key != keys[0])
        {
            return true;
        }

        if (result is null)
        {
            schedule.Skip(now.MonotonicMs);
            return completed.IsAwaitingConnection && RecordWait(recipient, schedule, now);
        }

        if (result.Outcome == DeliveryOutcome.Delivered)
        {
            CompleteSuccess(recipient, schedule, result, now);
            return true;
        }

        return CompleteFailure(recipient, schedule, result, now);
    }

    /// <summary>
    /// Records that attempts may have arrived until now. Repeated failures are not journaled, and the results of the attempts in flight
    /// will not reach this instance.
    /// </summary>
    public void HandOver(ClockReading now)
    {
        foreach (var (recipient, failure) in Notifications.Log.Failures.ToList())
        {
            if (failure.MayHaveArrived || _schedules.GetValueOrDefault(recipient) is { InFlight.Count: > 0 })
            {
                var retryAfterMs = Math.Clamp(failure.TimeMs + failure.RetryAfterMs - now.WallMs, 0, failure.RetryAfterMs);
                var latest = new RecipientFailure(failure) { MayHaveArrived = true, TimeMs = now.WallMs, RetryAfterMs = retryAfterMs };
                events.Emit(new RecipientFailed(latest), now);
            }
        }
    }

    /// <summary>Ends the failures that an isolation has caused. No notification may be left whose delivery would end them.</summary>
    /// <returns>True if a failure has ended.</returns>
    public bool Apply(ReceiverReached reached, ClockReading now)
    {
        var ended = Notifications.Log.Failures.Where(f => f.Key.Receiver == reached.Receiver && f.Value.IsProbeFailure).ToList();
        foreach (var (recipient, _) in ended)
        {
            events.Emit(new RecipientFailureCleared(recipient), now);
        }

        Apply(new ReceiverTested { Receiver = reached.Receiver, Recipients = { ended.Select(failure => failure.Key.Address) } }, now);
        return ended.Count > 0;
    }

    public void Apply(ReceiverTested tested, ClockReading now)
    {
        foreach (var recipient in tested.Recipients.Select(address => new RecipientId(tested.Receiver, address)).Where(_rules.HasRecipient))
        {
            var schedule = GetSchedule(recipient, now);
            schedule.RetryNow();
            schedule.MarkAccepting();
            ReviewFailure(recipient, now);
        }
    }

    public DeliveryStatus GetStatus() =>
        new(_schedules.Keys.Union(Notifications.Log.Failures.Keys).Union(_failedAttempts.Recipients).ToDictionary(r => r, GetStatus));

    /// <summary>Returns true if the recipient has no confirmed failure, or if it rejects only specific notifications.</summary>
    public bool IsReachable(RecipientId recipient) => Notifications.Log.Failures.GetValueOrDefault(recipient) is not { IsConfirmed: true }
        || _schedules.GetValueOrDefault(recipient) is { IsAccepting: true };

    private RecipientStatus GetStatus(RecipientId recipient)
    {
        var schedule = _schedules.GetValueOrDefault(recipient);
        var isConfirmed = Notifications.Log.Failures.GetValueOrDefault(recipient) is { IsConfirmed: true };
        return new RecipientStatus
        {
            InFlightKeys = GetKeys(schedule?.InFlight ?? []),
            StuckKeys = GetKeys(schedule?.GetStuck(isConfirmed) ?? []),
            IsReachable = IsReachable(recipient),
            IsProbing = schedule is { IsProbing: true },
            FailedAttemptsByGroup = _failedAttempts.Get(recipient),
        };

        ImmutableHashSet<string> GetKeys(IEnumerable<QueuedNotification> notifications) =>
            [.. notifications.Where(IsPending).Select(notification => notification.Planned.Key)];
    }

    /// <summary>Creates failure records for the alerts raised by releases before 0.6.0, which would otherwise be resolved.</summary>
    private void AdoptFailureAlerts(ClockReading now)
    {
        foreach (var receiver in _rules.Receivers.Keys.Except(Notifications.Log.Failures.Keys.Select(r => r.Receiver)).ToList())
        {
            if (state.Find(ReceiverFailureAlerts.GetKey(receiver)) is not { } alert)
            {
                continue;
            }

            foreach (var address in _rules.GetRecipients(receiver))
            {
                var failure = new RecipientFailure
                {
                    Receiver = receiver,
                    Recipient = address,
                    Error = alert.Text.Split(": ", 2)[^1],
                    SinceMs = alert.SinceMs,
                    TimeMs = now.WallMs,
                    MayHaveArrived = true,
                    IsConfirmed = true,
                };
                events.Emit(new RecipientFailed(failure), now);
            }
        }
    }

    /// <summary>
    /// Returns a nonzero hash. It is truncated to 16 bits so that it cannot be used to verify a guessed secret in the settings.
    /// </summary>
    private static int GetSettingsHash(string definition) => BitConverter.ToUInt16(SHA256.HashData(Encoding.UTF8.GetBytes(definition))) + 1;

    private string GetDefinition(RecipientId recipient) => _rules.Channels.ByName.GetValueOrDefault(recipient.Receiver)?.Definition ?? "";

    /// <summary>Prevents receivers that recover at the same time from being notified of each other's failure.</summary>
    private bool IsAboutToResolve(QueuedNotification notification) => notification.FailedReceivers.Length > 0
        && notification.FailedReceivers.All(receiver => Notifications.Log.Failures.Keys
            .Where(recipient => recipient.Receiver == receiver)
            .All(recipient => _schedules.GetValueOrDefault(recipient) is { IsRecovering: true }));

    private bool IsPending(QueuedNotification notification) =>
        ReferenceEquals(Notifications.Pending.GetValueOrDefault(notification.Planned.Key), notification.Planned);

    private void CompleteSuccess(RecipientId recipient, RecipientSchedule schedule, DeliveryResult result, ClockReading now)
    {
        var attempted = schedule.InFlight;
        if (!schedule.IsAccepting && Notifications.Log.Failures.TryGetValue(recipient, out var failure))
        {
            RetryOthers(recipient, failure);
        }

        schedule.Complete(result, now.MonotonicMs, random.NextDouble());
        schedule.RemoveAll(notification => attempted.Contains(notification) && !IsPending(notification));
        ReviewFailure(recipient, now);
    }

    /// <returns>True if the result can affect the views or the planner.</returns>
    private bool CompleteFailure(RecipientId recipient, RecipientSchedule schedule, DeliveryResult result, ClockReading now)
    {
        var first = schedule.InFlight[0];
        var (hadFailed, wasBackingOff, wasProbing) = (first.HasFailed, schedule.IsBackingOff, schedule.IsProbing);
        var isOutdated = schedule.IsAttemptOutdated;
        schedule.Complete(result, now.MonotonicMs, random.NextDouble());
        var record = first.Planned.AnnouncesOpenAlerts() ? Notifications.FindRecord(first.Planned) : null;
        if (record is not null && result.MayHaveArrived)
        {
            _failedAttempts.SetMayHaveArrived(recipient, first.Planned.GroupId, mayHaveArrived: true);
        }

        if (isOutdated)
        {
            return true;
        }

        if (schedule.IsAccepting && first.IsRejected && (first.Planned.CanExpire() || !first.FailedReceivers.IsEmpty))
        {
            // The recipient accepts other notifications, so this rejection must not keep the receiver failure alert open for days.
            first.HasFailed = false;
            if (first.Planned.IsMissed)
            {
                events.Emit(new NotificationAbandoned(first.Planned.Key, $"rejected: {result.Reason}"), now);
            }

            return hadFailed;
        }

        var isSplit = first.IsRejected && record is not null && _failedAttempts.TrySplit(first, record);
        return RecordFailure(recipient, schedule, result, now)
            || isSplit || wasProbing || hadFailed != first.HasFailed || wasBackingOff != schedule.IsBackingOff;
    }

    private RecipientSchedule GetSchedule(RecipientId recipient, ClockReading now)
    {
        if (_schedules.TryGetValue(recipient, out var schedule))
        {
            return schedule;
        }

        _schedules.Add(recipient, schedule = new RecipientSchedule(GetDefinition(recipient)));
        if (Notifications.Log.Failures.TryGetValue(recipient, out var failure))
        {
            // The last delivery time is tracked per receiver, so it is conclusive only if there is a single recipient.
            var hasDeliveredSince = _rules.GetRecipients(recipient.Receiver).Length == 1
                && Notifications.LastDeliveryMs.GetValueOrDefault(recipient.Receiver) > failure.TimeMs;
            schedule.Restore(failure, hasDeliveredSince, now);
            if (failure.SettingsHash != GetSettingsHash(schedule.Definition))
            {
                schedule.RetryNow();
            }
        }

        return schedule;
    }

    /// <summary>
    /// Retries other failing recipients, because the failures may share a cause such as the seed's network or a mail server. A recipient
    /// whose attempt got no response keeps its delay to avoid duplicates, unless it has the same receiver and error.
    /// </summary>
    private void RetryOthers(RecipientId recovered, RecipientFailure ended)
    {
        foreach (var (other, failure) in Notifications.Log.Failures)
        {
            var isSameError = other.Receiver == recovered.Receiver && failure.Error == ended.Error;
            if (other != recovered && failure.RetryAfterMs == 0 && (isSameError || (ended.IsConfirmed && !failure.MayHaveArrived))
                && _schedules.GetValueOrDefault(other) is { IsAccepting: false } schedule)
            {
                schedule.Probe();
            }
        }
    }

    private void RemoveSettledNotifications()
    {
        foreach (var schedule in _schedules.Values)
        {
            schedule.RemoveAll(notification => !IsPending(notification));
        }

        foreach (var (key, notification) in _queuedByKey)
        {
            if (!IsPending(notification))
            {
                _queuedByKey.Remove(key);
            }
        }
    }

    private void RecordAcceptance(RecipientId recipient, ImmutableArray<string> keys, DeliveryResult result, ClockReading now)
    {
        var isQueued = _rules.FindChannel(recipient.Receiver) is { OnlyQueues: true };
        foreach (var planned in keys.Select(Notifications.Pending.GetValueOrDefault).OfType<NotificationPlanned>())
        {
            events.Emit(new NotificationAccepted(planned.Key, now.WallMs, result.MessageId, isQueued), now);
            if (Notifications.FindRecord(planned) is not { Owed.Count: > 0 })
            {
                _failedAttempts.SetMayHaveArrived(recipient, planned.GroupId, mayHaveArrived: false);
            }
        }
    }

    /// <returns>True if an event was emitted.</returns>
    private bool RecordFailure(RecipientId recipient, RecipientSchedule schedule, DeliveryResult result, ClockReading now)
    {
        if (!_rules.HasRecipient(recipient))
        {
            return false;
        }

        var previous = Notifications.Log.Failures.GetValueOrDefault(recipient);
        var retryAfterMs = (long)Math.Max(0, result.RetryAfter?.TotalMilliseconds ?? 0);
        var failure = new RecipientFailure
        {
            Receiver = recipient.Receiver,
            Recipient = recipient.Address,
            Error = result.Reason.Length > 0 ? result.Reason : "unknown error",
            SinceMs = previous?.SinceMs ?? now.WallMs,
            TimeMs = now.WallMs,
            RetryAfterMs = retryAfterMs,
            MayHaveArrived = result.MayHaveArrived || (previous?.MayHaveArrived ?? HasUnansweredAttempt(recipient)),
            IsConfirmed = previous is { IsConfirmed: true }
                || result is { Outcome: DeliveryOutcome.Rejected } or { IsConfigError: true }
                || retryAfterMs > RetryPolicy.MaxDelayMs
                || schedule.IsPersistentlyFailing(now.MonotonicMs),
            SettingsHash = GetSettingsHash(schedule.Definition),
            IsProbeFailure = result.IsProbeFailure,
        };
        if (previous is null)
        {
            schedule.ErrorUpdateCount = 0;
        }
        else if (failure.IsConfirmed == previous.IsConfirmed
            && failure.MayHaveArrived == previous.MayHaveArrived
            && failure.IsProbeFailure == previous.IsProbeFailure
            && failure.SettingsHash == previous.SettingsHash)
        {
            if ((failure.Error == previous.Error && retryAfterMs == 0) || schedule.ErrorUpdateCount >= MaxErrorUpdates)
            {
                return false;
            }

            schedule.ErrorUpdateCount++;
        }

        events.Emit(new RecipientFailed(failure), now);
        return true;
    }

    /// <summary>
    /// Journals that nothing has been sent. A probe can take as long as the receiver's timeout, and after a crash, a recipient without a
    /// failure is assumed to have received its pending notifications.
    /// </summary>
    /// <returns>True if an event was emitted.</returns>
    private bool RecordWait(RecipientId recipient, RecipientSchedule schedule, ClockReading now)
    {
        if (Notifications.Log.Failures.ContainsKey(recipient))
        {
            return false;
        }

        schedule.MarkUnreached(now.MonotonicMs);
        return RecordFailure(recipient, schedule, DeliveryResult.AwaitingConnection, now);
    }

    private bool HasUnansweredAttempt(RecipientId recipient) => _failedAttempts.Get(recipient).Values.Any(group => group.MayHaveArrived);

    private void ReviewFailure(RecipientId recipient, ClockReading now)
    {
        if (Notifications.Log.Failures.TryGetValue(recipient, out var failure))
        {
            ReviewFailure(recipient, failure, now);
        }
    }

    private void ReviewFailure(RecipientId recipient, RecipientFailure failure, ClockReading now)
    {
        if (_rules.PausedReceivers.Contains(recipient.Receiver))
        {
            if (failure.IsConfirmed || failure.SettingsHash != 0)
            {
                // Without a hash, the recipient is retried as soon as the receiver is resumed.
                events.Emit(new RecipientFailed(new RecipientFailure(failure) { IsConfirmed = false, SettingsHash = 0 }), now);
            }
        }
        else if (!_rules.HasRecipient(recipient) || HasRecovered(recipient, failure, GetSchedule(recipient, now)))
        {
            events.Emit(new RecipientFailureCleared(recipient), now);
        }
    }

    /// <summary>
    /// A confirmed failure persists while any failed notification is pending, so that its alert does not flap with each delivery.
    /// </summary>
    private bool HasRecovered(RecipientId recipient, RecipientFailure failure, RecipientSchedule schedule)
    {
        if (failure.IsConfirmed)
        {
            return schedule is { IsAccepting: true, HasFailedNotifications: false };
        }

        // Clear an unconfirmed failure if nothing is pending, because no further attempt would confirm or clear it.
        return schedule.IsAccepting || !Notifications.Pending.Values.Any(notification => RecipientId.Of(notification) == recipient);
    }
}
