namespace ClusterMonitor.Seed.Storage.Legacy;

/// <summary>Carries the contents of the legacy notification journal to the alerts actor.</summary>
/// <param name="Pending">The undelivered notifications, oldest first.</param>
/// <param name="CompletedKeys">The keys of notifications that were delivered or abandoned.</param>
internal sealed record LegacyNotificationsLoaded(IReadOnlyList<NotificationPlanned> Pending, IReadOnlySet<string> CompletedKeys)
{
    public bool IsEmpty => Pending.Count + CompletedKeys.Count == 0;

    /// <summary>Returns the events that migrate the legacy notifications into the alert state.</summary>
    public IReadOnlyList<IMessage> GetMigrationEvents(IReadOnlyDictionary<string, NotificationPlanned> notifications) =>
    [
        .. notifications.Keys.Where(CompletedKeys.Contains).Select(key => new NotificationCompleted { Key = key }),
        .. Pending.Where(notification => !notifications.ContainsKey(notification.Key)),
    ];
}

/// <summary>Requests deletion of the legacy notification journal after its notifications have been migrated.</summary>
internal sealed record DeleteLegacyNotifications;

/// <summary>Notifies the alerts actor that deletion of the legacy journal has completed or failed.</summary>
internal sealed record LegacyNotificationsDeleted;

/// <summary>
/// Migrates the separate notification journal of version 0.1.0 (persistence ID <c>notifications</c>). The journal is read on the first
/// start after an upgrade and then deleted.
/// </summary>
internal sealed class LegacyNotificationMigrator : ReceivePersistentActor
{
    private readonly List<NotificationQueued> _queuedNotifications = [];
    private readonly HashSet<string> _completedKeys = new(StringComparer.Ordinal);
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public LegacyNotificationMigrator()
    {
        Recover<SnapshotOffer>(offer =>
        {
            var snapshot = (NotificationsSnapshot)offer.Snapshot;
            _queuedNotifications.AddRange(snapshot.Waiting);
            _completedKeys.UnionWith(snapshot.Settled.Select(s => s.Key));
        });
        Recover<NotificationQueued>(_queuedNotifications.Add);
        Recover<NotificationSettled>(settled => _completedKeys.Add(settled.Key));
        Recover<RecoveryCompleted>(_ => PublishRecoveredState());
        Command<DeleteLegacyNotifications>(_ => DeleteMessages(LastSequenceNr));
        Command<DeleteMessagesSuccess>(_ => DeleteSnapshots(SnapshotSelectionCriteria.Latest));
        Command<DeleteSnapshotsSuccess>(_ => CompleteDeletion());
        Command<DeleteMessagesFailure>(failure => CompleteDeletion(failure.Cause));
        Command<DeleteSnapshotsFailure>(failure => CompleteDeletion(failure.Cause));
    }

    public override string PersistenceId => "notifications";

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        _log.Error("Failed to read undelivered notifications from version 0.1.0; will retry on the next start: {Error}", reason.Message);
        Context.Parent.Tell(new LegacyNotificationsLoaded([], new HashSet<string>()), Self);
    }

    private void PublishRecoveredState()
    {
        var pending = _queuedNotifications.Where(q => !_completedKeys.Contains(q.Key)).DistinctBy(q => q.Key).Select(ToPlannedNotification)
            .ToList();
        Context.Parent.Tell(new LegacyNotificationsLoaded(pending, _completedKeys), Self);
        if (_queuedNotifications.Count + _completedKeys.Count == 0)
        {
            Context.Stop(Self);
        }
    }

    private void CompleteDeletion(Exception? error = null)
    {
        if (error is not null)
        {
            _log.Warning(
                "Failed to delete the notification journal from version 0.1.0; will retry on the next start: {Error}", error.Message);
        }

        Context.Parent.Tell(new LegacyNotificationsDeleted(), Self);
        Context.Stop(Self);
    }

    private static NotificationPlanned ToPlannedNotification(NotificationQueued queued)
    {
        var planned = new NotificationPlanned
        {
            Key = queued.Key,
            Receiver = queued.Receiver,
            Kind = queued.Kind,
            GroupId = queued.GroupId,
            TimeMs = queued.AtMs,
            Title = queued.Title,
            Severity = (Severity)queued.Severity,
        };
        planned.Alerts.Add(queued.Alerts.Select(a => a.Id));
        return planned;
    }
}
