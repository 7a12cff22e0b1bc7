namespace ClusterMonitor.Seed.Upgrade;

/// <summary>former outbox -> alerts: the content of its journal.</summary>
/// <param name="Waiting">Pages that were not delivered yet, oldest first.</param>
/// <param name="Ended">Keys of notifications that were delivered or given up.</param>
internal sealed record LegacyNotificationsLoaded(IReadOnlyList<PagePlanned> Waiting, IReadOnlySet<string> Ended)
{
    public bool IsEmpty => Waiting.Count + Ended.Count == 0;

    /// <summary>The events that bring a book of alerts up to date.</summary>
    public IReadOnlyList<IMessage> EventsFor(IReadOnlyDictionary<string, PagePlanned> notifications) =>
    [
        .. notifications.Keys.Where(Ended.Contains).Select(key => new PageTaken { Key = key }),
        .. Waiting.Where(notification => !notifications.ContainsKey(notification.Key)),
    ];
}

/// <summary>alerts -> former outbox: the book of alerts has its notifications, so its journal can go.</summary>
internal sealed record DeleteLegacyNotifications;

/// <summary>former outbox -> alerts: its journal is deleted, or can't be.</summary>
internal sealed record LegacyNotificationsDeleted;

/// <summary>
/// Release 0.1.0 stored messages to people in a journal of their own (persistence id <c>notifications</c>). This reads it once, when an
/// updated seed starts for the first time, and deletes it. To be removed with the last update from that release.
/// </summary>
internal sealed class LegacyNotifications : ReceivePersistentActor
{
    private readonly List<PageQueued> _queued = [];
    private readonly HashSet<string> _ended = new(StringComparer.Ordinal);
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public LegacyNotifications()
    {
        Recover<SnapshotOffer>(offer =>
        {
            var snapshot = (NotificationsSnapshot)offer.Snapshot;
            _queued.AddRange(snapshot.Waiting);
            _ended.UnionWith(snapshot.Settled.Select(s => s.Key));
        });
        Recover<PageQueued>(_queued.Add);
        Recover<PageSettled>(settled => _ended.Add(settled.Key));
        Recover<RecoveryCompleted>(_ => Tell());
        Command<DeleteLegacyNotifications>(_ => DeleteMessages(LastSequenceNr));
        Command<DeleteMessagesSuccess>(_ => DeleteSnapshots(SnapshotSelectionCriteria.Latest));
        Command<DeleteSnapshotsSuccess>(_ => End());
        Command<DeleteMessagesFailure>(failure => End(failure.Cause));
        Command<DeleteSnapshotsFailure>(failure => End(failure.Cause));
    }

    public override string PersistenceId => "notifications";

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        _log.Error("Messages that release 0.1.0 had not delivered can't be read, the next start retries: {Why}", reason.Message);
        Context.Parent.Tell(new LegacyNotificationsLoaded([], new HashSet<string>()), Self);
    }

    private void Tell()
    {
        var waiting = _queued.Where(q => !_ended.Contains(q.Key)).DistinctBy(q => q.Key).Select(PlanOf).ToList();
        Context.Parent.Tell(new LegacyNotificationsLoaded(waiting, _ended), Self);
        if (_queued.Count + _ended.Count == 0)
        {
            Context.Stop(Self);
        }
    }

    private void End(Exception? trouble = null)
    {
        if (trouble is not null)
        {
            _log.Warning("The journal of release 0.1.0's messages can't be deleted, the next start retries: {Why}", trouble.Message);
        }

        Context.Parent.Tell(new LegacyNotificationsDeleted(), Self);
        Context.Stop(Self);
    }

    private static PagePlanned PlanOf(PageQueued queued)
    {
        var planned = new PagePlanned
        {
            Key = queued.Key,
            Receiver = queued.Receiver,
            Kind = queued.Kind,
            Incident = queued.Incident,
            TimeMs = queued.AtMs,
            Title = queued.Title,
            Severity = (Severity)queued.Severity,
        };
        planned.Alerts.Add(queued.Alerts.Select(a => a.Id));
        return planned;
    }
}
