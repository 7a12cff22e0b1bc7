using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Merging;

/// <param name="Pending">The notifications that keep their keys. The planner adds any others that the records require.</param>
internal sealed record MergedGroup(AlertGroupInfo Info, IReadOnlyList<NotificationPlanned> Pending, bool IsSettled);

/// <summary>
/// Merges the records of an alert group. A recipient that either seed may have told of an alert gets its recovery, unless the other seed
/// has sent one since.
/// </summary>
/// <param name="alerts">The merged alerts, by ID.</param>
internal sealed class GroupMerger(
    MergeSide primary, MergeSide other, IReadOnlyDictionary<string, AlertInfo> alerts, Predicate<string> tracksAlertState)
{
    /// <summary>A seed records the time of the response, so notifications that are closer may have arrived in either order.</summary>
    private const long MinOrderedGapMs = 1_000;

    /// <returns>The merged group, or null if the primary state needs no change.</returns>
    public MergedGroup? Merge(string id)
    {
        var first = new Copy(primary, id);
        var second = new Copy(other, id);
        var withdrawnIds = first.Members.Union(second.Members).Where(alertId => IsWithdrawn(alertId, first, second)).ToHashSet();
        var identity = first.Info ?? second.Info!;
        var recipients = first.Records.Concat(second.Records).Select(record => (record.Receiver, record.Recipient)).Distinct();
        var lastNumbers = first.LastNumbers.Concat(second.LastNumbers).GroupBy(state => state.Receiver, state => state.Count);
        var info = new AlertGroupInfo
        {
            Id = id,
            KeyId = identity.KeyId,
            Group = identity.Group,
            OpenedMs = identity.OpenedMs,
            AnnouncedMs = Math.Max(identity.AnnouncedMs, second.Info?.AnnouncedMs ?? 0),
            Alerts = { first.Members.Union(second.Members).Except(withdrawnIds) },
            Records = { recipients.Select(recipient => MergeRecord(recipient, first, second, withdrawnIds)) },
            Receivers = { lastNumbers.Select(numbers => new RecipientState { Receiver = numbers.Key, Count = numbers.Max() }) },
        };
        foreach (var (alertId, joinedMs) in identity.JoinedMs.Concat(second.Info?.JoinedMs ?? []).Where(j => info.Alerts.Contains(j.Key)))
        {
            info.JoinedMs.TryAdd(alertId, joinedMs);
        }

        AddAnnouncedIds(info, first, second);
        var isSettled = !info.Alerts.Any(IsOpen) && info.Records.All(record => record.Alerts.Count + record.Owed.Count == 0);
        if (first.Info is not null && isSettled != primary.IsLive(id) && info.Alerts.SequenceEqual(first.Members)
            && info.Records.SequenceEqual(first.Records) && info.Receivers.SequenceEqual(first.LastNumbers)
            && info.AnnouncedIds.Equals(first.Info.AnnouncedIds))
        {
            return null;
        }

        var pending = primary.GetPending(id).Where(notification => KeepsAlertIds(notification, first, second))
            .Concat(
                other.GetPending(id).Where(notification => !first.HasUsedKey(notification) && KeepsAlertIds(notification, second, first)));
        return new MergedGroup(info, [.. pending.Where(notification => IsStillDue(notification, info))], isSettled);
    }

    private static void AddAnnouncedIds(AlertGroupInfo info, Copy first, Copy second)
    {
        foreach (var alertId in info.Alerts.Union(info.Records.SelectMany(record => record.Owed)))
        {
            var announcedIds = first.AnnouncedIds[alertId].Union(second.AnnouncedIds[alertId]).ToList();
            if (announcedIds.SequenceEqual([alertId]))
            {
                continue;
            }

            foreach (var announcedId in announcedIds)
            {
                info.AnnouncedIds[announcedId] = alertId;
            }
        }
    }

    /// <summary>A recovery that must name additional IDs needs a new key, because its recipient may have seen the old one.</summary>
    private static bool KeepsAlertIds(NotificationPlanned notification, Copy own, Copy opposite) =>
        notification.GetKind() != NotificationKind.Resolved || notification.Alerts.All(alertId => own.HasAllIdsOf(opposite, alertId));

    private static bool IsStillDue(NotificationPlanned notification, AlertGroupInfo info) =>
        info.Records.FirstOrDefault(r => r.Receiver == notification.Receiver && r.Recipient == notification.Recipient) is { } record
        && !notification.Alerts.Except(record.Alerts.Concat(record.Owed)).Any()
        && (notification.GetKind() == NotificationKind.Resolved || !notification.Alerts.Except(info.Alerts).Any());

    private bool IsOpen(string alertId) => alerts.GetValueOrDefault(alertId) is { State: not AlertState.Resolved };

    /// <summary>
    /// Returns whether an alert leaves a group that has delivered it to nobody. Either the other seed has delivered it, or the leader must
    /// decide by its own observations whether to announce it. The planner groups it again if a recipient still needs it.
    /// </summary>
    private bool IsWithdrawn(string alertId, Copy first, Copy second)
    {
        if (first.Records.Concat(second.Records).Any(record => record.Alerts.Contains(alertId)))
        {
            return false;
        }

        return first.Members.Contains(alertId)
            ? WasDelivered(other) && !WasDelivered(primary) && !second.Members.Contains(alertId)
            : other.IsLive(second.Id) && (IsOpen(alertId) || WasDelivered(primary) || other.FindAlert(alertId)?.NeedsConfirmation == true);

        bool WasDelivered(MergeSide side) => side.GetDeliveries(alertId).Any(entry => DeliveryLog.IsAccepted(entry.State));
    }

    private RecipientState MergeRecord((string Receiver, string Address) recipient, Copy first, Copy second, HashSet<string> withdrawnIds)
    {
        var empty = new RecipientState { Receiver = recipient.Receiver, Recipient = recipient.Address };
        var known = first.FindRecord(empty) ?? empty;
        var copy = second.FindRecord(empty) ?? empty;
        var accepted = known.Alerts.Where(id => !IsRecovered(id, known, first, second))
            .Union(copy.Alerts.Where(id => !IsRecovered(id, copy, second, first)))
            .ToList();
        var owed = known.Owed.Where(id => IsStillOwed(id, known, first, second, isHandled: withdrawnIds.Contains(id)))
            .Union(copy.Owed.Where(id => IsStillOwed(id, copy, second, first, withdrawnIds.Contains(id) || first.Members.Contains(id))));
        return new RecipientState(empty)
        {
            Alerts = { accepted },
            Owed = { owed.Except(accepted) },
            TimeMs = Math.Max(known.TimeMs, copy.TimeMs),
            Step = first.FindRecord(empty) is null || copy.TimeMs > known.TimeMs ? copy.Step : known.Step,
            FirstMessage = known.FirstMessage.Length > 0 ? known.FirstMessage : copy.FirstMessage,
            Severities = { known.Severities.Union(copy.Severities).Order() },
            IsAcknowledged = (known.IsAcknowledged && known.TimeMs >= copy.TimeMs) || (copy.IsAcknowledged && copy.TimeMs >= known.TimeMs),
        };
    }

    /// <param name="isHandled">Whether the alert needs no announcement from this record, but at most a recovery.</param>
    private bool IsStillOwed(string alertId, RecipientState record, Copy own, Copy opposite, bool isHandled)
    {
        // An attempt without a result can arrive after the other seed's recovery, and resolving an incident twice is harmless.
        if (tracksAlertState(record.Receiver))
        {
            return true;
        }

        if (own.Side.FindFailure(record) is not { MayHaveArrived: false })
        {
            return !IsRecovered(alertId, record, own, opposite);
        }

        return !isHandled && !(opposite.HasFinished(alertId, record) && opposite.Side.HasDelivery(alertId, record, isRecovery: false));
    }

    /// <summary>Returns whether the opposite seed has sent the recovery of an alert after this seed last announced it.</summary>
    private bool IsRecovered(string alertId, RecipientState record, Copy own, Copy opposite)
    {
        if (!opposite.HasFinished(alertId, record) || !opposite.Side.HasDelivery(alertId, record, isRecovery: true))
        {
            return false;
        }

        if (!tracksAlertState(record.Receiver) && opposite.Info is not null && !opposite.HasAllIdsOf(own, alertId))
        {
            return false;
        }

        var announcedMs = record.TimeMs;
        var failure = own.Side.FindFailure(record);

        // An announcement of other alerts matters only to an on-call service, where it reopens the incident of the whole group.
        foreach (var notification in own.GetAnnouncements(record)
            .Where(notification => tracksAlertState(record.Receiver) || notification.Alerts.Contains(alertId)))
        {
            if (tracksAlertState(record.Receiver))
            {
                // A crash can hide the last attempt, which would have reopened the incident.
                return false;
            }

            if (failure is not { MayHaveArrived: false })
            {
                announcedMs = Math.Max(announcedMs, Math.Max(notification.TimeMs, failure?.TimeMs ?? 0));
            }
        }

        // A partial recovery leaves the time of the record unchanged.
        return opposite.FindRecord(record) is not { } later || later.TimeMs - announcedMs is 0 or >= MinOrderedGapMs;
    }

    /// <summary>One seed's copy of a group, which is empty if that seed does not have the group.</summary>
    private sealed class Copy
    {
        public Copy(MergeSide side, string id)
        {
            Side = side;
            Id = id;
            Info = side.FindGroup(id);
            Members = new HashSet<string>(Info?.Alerts ?? [], StringComparer.Ordinal);
            AnnouncedIds = IdReconciler.GetAnnouncedIds(Info ?? new()).ToLookup(pair => pair.AlertId, pair => pair.AnnouncedId);
            LastNumbers =
                [.. (Info?.Receivers ?? []).Select(state => new RecipientState { Receiver = state.Receiver, Count = state.Count })];
            Records = Info is null ? [] : [.. new AlertGroup(Info, default).Records.Select(record => record.ToProto())];
        }

        public MergeSide Side { get; }

        public string Id { get; }

        public AlertGroupInfo? Info { get; }

        public HashSet<string> Members { get; }

        /// <summary>Gets the IDs that this seed uses for each alert in the notifications of the group.</summary>
        public ILookup<string, string> AnnouncedIds { get; }

        public List<RecipientState> Records { get; }

        /// <summary>Gets the number in the latest notification key of each receiver.</summary>
        public List<RecipientState> LastNumbers { get; }

        public RecipientState? FindRecord(RecipientState recipient) =>
            Records.Find(record => record.Receiver == recipient.Receiver && record.Recipient == recipient.Recipient);

        public bool HasAllIdsOf(Copy opposite, string alertId) => !opposite.AnnouncedIds[alertId].Except(AnnouncedIds[alertId]).Any();

        public bool HasUsedKey(NotificationPlanned notification) =>
            LastNumbers.Exists(
                state => state.Receiver == notification.Receiver && state.Count >= AlertGroup.ParseKeyNumber(notification.Key));

        public IEnumerable<NotificationPlanned> GetAnnouncements(RecipientState record) => Side.GetPending(Id)
            .Where(notification => notification.Receiver == record.Receiver && notification.Recipient == record.Recipient
            && notification.AnnouncesOpenAlerts());

        /// <summary>Returns whether this seed has resolved an alert, and has nothing more to tell the recipient in this group.</summary>
        public bool HasFinished(string alertId, RecipientState recipient)
        {
            if (Side.FindAlert(alertId) is not { State: AlertState.Resolved } alert)
            {
                return false;
            }

            // Only recent settled groups are kept. Releases before 0.7.0 kept none, and did not record the groups of an alert.
            return Info is null
                ? alert.GroupIds.Count == 0 || alert.GroupIds.Contains(Id)
                : FindRecord(recipient) is { } record && !record.Alerts.Contains(alertId) && !record.Owed.Contains(alertId);
        }
    }
}
