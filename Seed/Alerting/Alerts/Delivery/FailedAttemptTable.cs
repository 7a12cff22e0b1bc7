using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Status;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <summary>Holds the <see cref="FailedAttempts"/> for as long as their record exists, even while a receiver is paused.</summary>
internal sealed class FailedAttemptTable(NotificationState notifications)
{
    private readonly Dictionary<RecipientId, ImmutableDictionary<string, FailedAttempts>> _byRecipient = [];

    public IEnumerable<RecipientId> Recipients => _byRecipient.Keys;

    /// <summary>Returns the failed attempts of a recipient by group ID.</summary>
    public ImmutableDictionary<string, FailedAttempts> Get(RecipientId recipient) => _byRecipient.GetValueOrDefault(recipient, []);

    public FailedAttempts Get(RecipientId recipient, string groupId) => Get(recipient).GetValueOrDefault(groupId, FailedAttempts.None);

    public void SetMayHaveArrived(RecipientId recipient, string groupId, bool mayHaveArrived)
    {
        if (Get(recipient, groupId) is var attempts && attempts.MayHaveArrived != mayHaveArrived)
        {
            Set(recipient, groupId, attempts with { MayHaveArrived = mayHaveArrived });
        }
    }

    /// <summary>Returns true if a notification contains owed alerts that the recipient has rejected before.</summary>
    public bool IsPartOfRejected(NotificationPlanned notification)
    {
        var rejected = Get(RecipientId.Of(notification), notification.GroupId).Rejected;
        return notification.AnnouncesOpenAlerts()
            && notifications.FindRecord(notification) is { } record
            && notification.Alerts.Any(id => rejected.GetPart(id) > 0 && record.Owed.Contains(id));
    }

    /// <returns>True if the notification will be replaced by smaller ones.</returns>
    public bool TrySplit(QueuedNotification notification, RecipientRecord record)
    {
        var planned = notification.Planned;
        List<string> owedIds = [.. planned.Alerts.Where(record.Owed.Contains)];
        if (owedIds.Count == 0 || (owedIds.Count > 1 && record.Pending.Count >= RejectedAlerts.MaxParts))
        {
            return false;
        }

        var attempts = Get(record.Recipient, planned.GroupId);
        var rejected = attempts.Rejected.Split(owedIds);
        if (notification.WasOvertaken && planned.Alerts is [var alertId])
        {
            rejected = rejected.WithUnacceptable(alertId);
        }

        Set(record.Recipient, planned.GroupId, attempts with { Rejected = rejected });
        return planned.Alerts.Count > 1;
    }

    /// <summary>Removes the entries whose record is gone, and prepares the addresses that take over the record of a receiver.</summary>
    public void Update(RuleSet rules)
    {
        foreach (var (recipient, groups) in _byRecipient.ToList())
        {
            var remaining = groups.RemoveRange(
                groups.Keys.Where(id => notifications.Groups.GetValueOrDefault(id)?.FindRecord(recipient) is null));
            if (remaining.IsEmpty)
            {
                _byRecipient.Remove(recipient);
            }
            else
            {
                _byRecipient[recipient] = remaining;
            }
        }

        foreach (var (recipient, groups) in _byRecipient.Where(entry => !rules.HasRecipient(entry.Key)).ToList())
        {
            foreach (var address in rules.GetSuccessors(recipient))
            {
                foreach (var (groupId, _) in groups.Where(entry => entry.Value.MayHaveArrived))
                {
                    SetMayHaveArrived(recipient with { Address = address }, groupId, mayHaveArrived: true);
                }
            }
        }
    }

    private void Set(RecipientId recipient, string groupId, FailedAttempts attempts) =>
        _byRecipient[recipient] = Get(recipient).SetItem(groupId, attempts);
}
