using ClusterMonitor.Seed.Alerting.Alerts.State;
using Google.Protobuf.Collections;

namespace ClusterMonitor.Seed.Alerting.Alerts.Merging;

/// <summary>
/// Rewrites two states so that the same alert, group or mute has the same ID in both, and different ones have different IDs. Two seeds
/// use the same ID only if one was restored from a backup, runs an earlier release or did not know all seeds.
/// </summary>
internal static class IdReconciler
{
    public static (string Id, long CreatedMs) GetIdentity(MuteInfo mute) => (mute.Id, mute.Set?.TimeMs ?? 0);

    /// <summary>Returns every ID that the notifications of a group can have used, with the current ID of its alert.</summary>
    public static IEnumerable<(string AnnouncedId, string AlertId)> GetAnnouncedIds(AlertGroupInfo info) => info.Alerts
        .Concat(info.Records.SelectMany(record => record.Owed))
        .Except(info.AnnouncedIds.Values)
        .Select(id => (id, id))
        .Concat(info.AnnouncedIds.Select(pair => (pair.Key, pair.Value)));

    /// <param name="primary">The leader's state, whose counters must already cover both states.</param>
    public static void Reconcile(AlertsSnapshot primary, AlertsSnapshot other)
    {
        ReconcileAlerts(primary, other);
        ReconcileGroups(primary, other);
        ReconcileMutes(primary, other);
    }

    private static void ReconcileAlerts(AlertsSnapshot primary, AlertsSnapshot other)
    {
        var usedIds = primary.Alerts.SelectMany(GetIds).ToHashSet(StringComparer.Ordinal);
        var byId = primary.Alerts.SelectMany(GetIds, (alert, id) => (Alert: alert, Id: id)).ToLookup(pair => pair.Id, pair => pair.Alert);
        var byOccurrence = primary.Alerts.ToLookup(alert => (AlertsState.GetKey(alert), alert.FiredMs));
        var primaryIds = new Dictionary<string, string>(StringComparer.Ordinal);
        var otherIds = new Dictionary<string, string>(StringComparer.Ordinal);
        var matchedIds = new HashSet<string>(StringComparer.Ordinal);
        HashSet<(string Alias, string Id)> aliases = [];
        List<AlertInfo> unmatched = [];
        foreach (var alert in other.Alerts)
        {
            var same = GetIds(alert).SelectMany(id => byId[id]).FirstOrDefault(known => IsSameAlert(known, alert))
                ?? (usedIds.Contains(alert.Id) ? byOccurrence[(AlertsState.GetKey(alert), alert.FiredMs)].FirstOrDefault() : null);
            if (same is null)
            {
                unmatched.Add(alert);
                continue;
            }

            matchedIds.Add(same.Id);
            Unify(same, alert, same.Id);
        }

        var candidates = primary.Alerts.Where(alert => !matchedIds.Contains(alert.Id)).ToLookup(AlertsState.GetKey);
        foreach (var alert in unmatched)
        {
            var twin = candidates[AlertsState.GetKey(alert)]
                .FirstOrDefault(known => !matchedIds.Contains(known.Id) && IsTwin(known, alert));
            if (twin is not null)
            {
                matchedIds.Add(twin.Id);
                Unify(twin, alert, AlertListMerger.IsPreferred(alert, twin) && !usedIds.Contains(alert.Id) ? alert.Id : twin.Id);
            }
            else if (usedIds.Contains(alert.Id))
            {
                otherIds[alert.Id] = $"a{++primary.LastAlert}";
            }
        }

        KeepAnnouncedIds(primary, primaryIds, aliases);
        KeepAnnouncedIds(other, otherIds, aliases);
        RenameAlerts(primary, primaryIds);
        RenameAlerts(other, otherIds);

        void Unify(AlertInfo known, AlertInfo alert, string id)
        {
            var allIds = GetIds(known).Union(GetIds(alert).Where(alias => !usedIds.Contains(alias))).ToList();
            known.MergedIds.Clear();
            known.MergedIds.Add(allIds.Except([id]));
            aliases.UnionWith(allIds.Select(alias => (alias, id)));
            primaryIds[known.Id] = otherIds[alert.Id] = id;
        }
    }

    private static IEnumerable<string> GetIds(AlertInfo alert) => alert.MergedIds.Prepend(alert.Id);

    /// <summary>The times of two copies of an alert can differ after a clock correction, which only moves them back.</summary>
    private static bool IsSameAlert(AlertInfo known, AlertInfo alert) => AlertsState.GetKey(known) == AlertsState.GetKey(alert)
        && (alert.State != AlertState.Resolved || alert.ResolvedMs >= known.FiredMs || known.MergedIds.Contains(alert.Id));

    /// <summary>Returns whether two seeds raised their own alerts for the same problem.</summary>
    private static bool IsTwin(AlertInfo known, AlertInfo alert) => (known.State, alert.State) switch
    {
        (AlertState.Resolved, AlertState.Resolved) => known.FiredMs <= alert.ResolvedMs && alert.FiredMs <= known.ResolvedMs,
        (not AlertState.Resolved, not AlertState.Resolved) => true,
        _ => false,
    };

    /// <summary>
    /// Records the IDs that each group has used for the alerts that are about to be renamed. An ID that now belongs to a different alert
    /// is dropped, because a recovery with that ID would close the wrong alert.
    /// </summary>
    private static void KeepAnnouncedIds(
        AlertsSnapshot snapshot, Dictionary<string, string> newIds, HashSet<(string Alias, string Id)> aliases)
    {
        foreach (var info in snapshot.Groups.Concat(snapshot.SettledGroups))
        {
            var announced = GetAnnouncedIds(info).ToList();
            foreach (var (announcedId, alertId) in announced)
            {
                if (!newIds.TryGetValue(alertId, out var newId) || newId == alertId)
                {
                    continue;
                }

                info.AnnouncedIds.Remove(announcedId);
                if (aliases.Contains((announcedId, newId)))
                {
                    info.AnnouncedIds[announcedId] = newId;
                }
            }
        }
    }

    private static void RenameAlerts(AlertsSnapshot snapshot, Dictionary<string, string> newIds)
    {
        if (newIds.All(pair => pair.Key == pair.Value))
        {
            return;
        }

        foreach (var alert in snapshot.Alerts)
        {
            alert.Id = GetId(alert.Id);
            alert.Cause = GetId(alert.Cause);
        }

        foreach (var info in snapshot.Groups.Concat(snapshot.SettledGroups))
        {
            Rename(info.Alerts, newIds);
            var joinTimes = info.JoinedMs.ToList();
            info.JoinedMs.Clear();
            foreach (var joined in joinTimes)
            {
                info.JoinedMs[GetId(joined.Key)] = joined.Value;
            }

            foreach (var record in info.Records.Concat(info.Receivers))
            {
                Rename(record.Alerts, newIds);
                Rename(record.Owed, newIds);
            }
        }

        foreach (var ids in snapshot.Notifications.Select(notification => notification.Alerts)
            .Concat(snapshot.Held.Select(held => held.Alerts)))
        {
            Rename(ids, newIds);
        }

        foreach (var entry in snapshot.OperatorEvents)
        {
            entry.AlertId = GetId(entry.AlertId);
            entry.Action?.Alert = GetId(entry.Action.Alert);
        }

        foreach (var deliveries in snapshot.Deliveries)
        {
            deliveries.AlertId = GetId(deliveries.AlertId);
        }

        foreach (var evidence in snapshot.Evidence)
        {
            evidence.AlertId = GetId(evidence.AlertId);
        }

        foreach (var mute in snapshot.Mutes)
        {
            mute.AlertId = GetId(mute.AlertId);
        }

        string GetId(string id) => newIds.GetValueOrDefault(id, id);
    }

    private static void Rename(RepeatedField<string> ids, Dictionary<string, string> newIds)
    {
        var renamed = ids.Select(id => newIds.GetValueOrDefault(id, id)).Distinct(StringComparer.Ordinal).ToList();
        ids.Clear();
        ids.Add(renamed);
    }

    private static void ReconcileGroups(AlertsSnapshot primary, AlertsSnapshot other)
    {
        var known = primary.Groups.Concat(primary.SettledGroups).ToList();
        var usedIds = known.Select(info => info.Id).ToHashSet(StringComparer.Ordinal);
        var byKeyPrefix = known.ToLookup(GetKeyPrefix);
        var newIds = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var info in other.Groups.Concat(other.SettledGroups))
        {
            var id = byKeyPrefix[GetKeyPrefix(info)].FirstOrDefault()?.Id
                ?? (usedIds.Contains(info.Id) ? $"i{++primary.LastGroup}" : info.Id);
            if (id != info.Id)
            {
                // On-call services identify the incident by the prefix of its keys.
                info.KeyId = GetKeyPrefix(info).Id;
                info.Id = newIds[info.Id] = id;
            }
        }

        if (newIds.Count > 0)
        {
            foreach (var alert in other.Alerts)
            {
                Rename(alert.GroupIds, newIds);
            }

            foreach (var notification in other.Notifications)
            {
                notification.GroupId = newIds.GetValueOrDefault(notification.GroupId, notification.GroupId);
            }
        }

        static (string Id, long OpenedMs) GetKeyPrefix(AlertGroupInfo info) =>
            (info.KeyId.Length > 0 ? info.KeyId : info.Id, info.OpenedMs);
    }

    private static void ReconcileMutes(AlertsSnapshot primary, AlertsSnapshot other)
    {
        var known = primary.Mutes.Concat(primary.EndedMutes).Select(GetIdentity).ToHashSet();
        var usedIds = known.Select(mute => mute.Id).ToHashSet(StringComparer.Ordinal);
        var renumbered = known.Except(other.Mutes.Concat(other.EndedMutes).Select(GetIdentity)).ToList();
        foreach (var mute in other.Mutes.Where(mute => usedIds.Contains(mute.Id) && !known.Contains(GetIdentity(mute))))
        {
            var index = renumbered.FindIndex(candidate => candidate.CreatedMs == GetIdentity(mute).CreatedMs);
            if (index < 0)
            {
                mute.Id = $"s{++primary.LastMute}";
                continue;
            }

            mute.Id = renumbered[index].Id;
            renumbered.RemoveAt(index);
        }
    }
}
