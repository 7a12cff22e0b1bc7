namespace ClusterMonitor.Seed.Alerts.Notify.Sending;

/// <param name="Channels">The surroundings of channels; its clock is the sender's too.</param>
/// <param name="Dice">For the jitter of pauses; used by the sender alone.</param>
internal sealed record NotificationSenderDependencies(ICanTell Alerts, ChannelDependencies Channels, Random Dice)
{
    /// <summary>Interval of checks for the end of pauses, while a notification waits.</summary>
    public TimeSpan TickEvery { get; init; } = TimeSpan.FromMilliseconds(500);
}

/// <summary>
/// Delivers notifications to people: tries, waits, tries again, and reports the result of each to alerts. It writes nothing: notifications
/// that are not delivered when the process ends are in the book of alerts, and the next process gets them again.
/// </summary>
internal sealed class NotificationSender : ReceiveActor, IWithTimers
{
    private readonly NotificationQueue _queue;
    private readonly NotificationSenderDependencies _needs;
    private readonly ILoggingAdapter _log = Context.GetLogger();

    /// <param name="queue">The notifications; the same object when this actor fails and restarts.</param>
    public NotificationSender(NotificationQueue queue, NotificationSenderDependencies needs)
    {
        _queue = queue;
        _needs = needs;
        Receive<SendNotification>(send =>
        {
            _queue.Add(send.Notification, Now);
            GoOn();
        });
        Receive<UseReceivers>(use =>
        {
            foreach (var gone in _queue.Use(use.Receivers))
            {
                _ = gone.Channel.LeaveAsync();
            }

            GoOn();
        });
        Receive<StopSending>(_ =>
        {
            if (_queue.Stop() is > 0 and var left)
            {
                _log.Info("Left to the seed that speaks to people now: {Count} messages", left);
            }
        });
        Receive<AttemptEnded>(Take);
        Receive<Tick>(_ => GoOn());
    }

    private enum Tick
    {
        Instance,
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeProvider Clock => _needs.Channels.Clock;

    private TimeSpan Now => Clock.GetElapsedTime(0);

    protected override void PreStart() => GoOn();

    private void Take(AttemptEnded ended)
    {
        if (_queue.Ended(ended.Receiver, ended.Delivery, Now, Clock.GetUtcNow(), _needs.Dice.NextDouble()))
        {
            _log.Info("{Receiver} could not be reached, will be tried again: {Why}", ended.Receiver, ended.Delivery.Why);
        }

        GoOn();
    }

    private void GoOn()
    {
        foreach (var (receiver, notification) in _queue.Next(Now))
        {
            receiver.TryAsync(notification, _needs.Channels).PipeTo(
                Self,
                Self,
                delivery => new AttemptEnded(receiver.Name, delivery),
                e => new AttemptEnded(receiver.Name, Delivery.Retry(e.Message)));
        }

        foreach (var news in _queue.TakeNews())
        {
            Log(news);
            _needs.Alerts.Tell(news, Self);
        }

        if (_queue.IsEmpty)
        {
            Timers.Cancel(Tick.Instance);
        }
        else if (!Timers.IsTimerActive(Tick.Instance))
        {
            Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, _needs.TickEvery);
        }
    }

    private void Log(DeliveryEvent news)
    {
        if (news is NotificationEnded { Delivered: false } lost)
        {
            _log.Error("Message {Key} to {Receiver} was not delivered: {Why}", lost.Key, lost.Receiver, lost.Remark);
        }
        else if (news is NotificationEnded { Remark.Length: > 0 } remarked)
        {
            _log.Warning("Message {Key} to {Receiver} was delivered, {Remark}", remarked.Key, remarked.Receiver, remarked.Remark);
        }
    }

    private sealed record AttemptEnded(string Receiver, Delivery Delivery);
}
