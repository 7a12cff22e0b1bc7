using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Reports that the node changes for a notification have been read, or that the read has timed out.</summary>
internal sealed record ChangesRead(NotificationPlanned Notification, NodeChanges? Changes, bool IsNew);

/// <summary>Prepares the content of planned notifications, and passes each attempt that is due to the sender.</summary>
/// <param name="owner">The actor that receives delivery results and prepared content.</param>
internal sealed class NotificationDispatcher(
    AlertEngine engine, AlertSettings settings, AlertDependencies dependencies, IActorRef owner, ILoggingAdapter log)
{
    /// <summary>The notifications that wait for each report. The recipients of a receiver share one report.</summary>
    private readonly Dictionary<ReportQuery, List<NotificationPlanned>> _awaitingReport = [];

    private ClockReading Now => ClockReading.From(dependencies.Clock);

    public void UpdateReceivers() => dependencies.NotificationSender.Tell(new UpdateReceivers(engine.Evaluator.Rules.Channels), owner);

    /// <summary>Resumes delivery of the notifications that an earlier process or another seed has planned.</summary>
    public void Start()
    {
        _awaitingReport.Clear();
        UpdateReceivers();
        engine.TakeOverDeliveries(Now);
        foreach (var failure in engine.State.Notifications.Log.Failures.Values.Where(failure => failure.IsProbeFailure))
        {
            dependencies.NotificationSender.Tell(new ProbeReceiver(failure.Receiver), owner);
        }

        foreach (var notification in engine.State.Notifications.Pending.Values.OrderBy(p => p.TimeMs))
        {
            Prepare(notification, isNew: false);
        }
    }

    /// <summary>Makes the notifications in journaled events available for delivery, and logs those that were abandoned.</summary>
    public void Release(IReadOnlyList<IMessage> events)
    {
        var canceled = events.Select(AlertEventMapper.ToEvent).OfType<NotificationCanceled>();
        foreach (var dropped in canceled.Where(e => e is not NotificationWithdrawn))
        {
            var reason = string.Join("; ", dropped.Causes.Values.Distinct().Append(dropped.Reason));
            log.Warning("Notification {Key} was not delivered: {Reason}", dropped.Key, reason);
        }

        foreach (var notification in events.OfType<NotificationPlanned>())
        {
            Prepare(notification, isNew: true);
        }

        SendDue();
    }

    public void Apply(ChangesRead read)
    {
        engine.AddNotification(QueuedNotification.Create(read.Notification, engine.State, read.Changes), read.IsNew, Now);
        SendDue();
    }

    public void Apply(ReportGenerated generated)
    {
        if (_awaitingReport.Remove(generated.Query, out var notifications))
        {
            foreach (var notification in notifications)
            {
                engine.AddNotification(QueuedNotification.Create(notification, engine.State, report: generated.Report), isNew: true, Now);
            }

            SendDue();
        }
    }

    public void Apply(ReceiverTested tested)
    {
        engine.Apply(tested, Now);
        dependencies.NotificationSender.Tell(tested, owner);
    }

    public void SendDue()
    {
        foreach (var attempt in engine.StartDueAttempts(Now))
        {
            List<NotificationPlanned> parts = [.. attempt.Select(queued => queued.Planned)];
            var notification = NotificationBuilder.Build(parts, engine.State, settings.GetExternalUrl()) with
            {
                Changes = attempt[0].Changes,
                Report = attempt[0].Report,
            };
            dependencies.NotificationSender.Tell(new SendNotification(notification, [.. parts.Select(part => part.Key)]), owner);
        }
    }

    private void Prepare(NotificationPlanned notification, bool isNew)
    {
        if (notification.Report is { } report)
        {
            if (_awaitingReport.TryAdd(report, []))
            {
                dependencies.Reports.Tell(new GenerateReport(report), owner);
            }

            _awaitingReport[report].Add(notification);
            return;
        }

        var reading = notification.AnnouncesOpenAlerts()
            ? dependencies.Changes?.FindAsync(NotificationBuilder.GetAlerts([notification], engine.State))
            : null;
        if (reading is { IsCompleted: false })
        {
            _ = reading.PipeTo(
                owner, owner, changes => new ChangesRead(notification, changes, isNew), _ => new ChangesRead(notification, null, isNew));
        }
        else
        {
            engine.AddNotification(QueuedNotification.Create(notification, engine.State, reading?.Result), isNew, Now);
        }
    }
}
