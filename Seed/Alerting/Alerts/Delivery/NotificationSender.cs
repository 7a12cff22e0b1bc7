using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <param name="Channels">The channel dependencies, which also provide the sender's clock.</param>
internal sealed record NotificationSenderDependencies(ICanTell Alerts, ChannelDependencies Channels)
{
    /// <summary>Returns false while another seed may have taken over, even if the alerts actor does not know that yet.</summary>
    public Func<bool> IsLeader { get; init; } = () => true;
}

/// <summary>
/// Makes the delivery attempts that the alerts actor requests, at most one at a time for each recipient, and reports their results.
/// </summary>
internal sealed class NotificationSender : ReceiveActor, IWithTimers
{
    /// <summary>Gives a running attempt time to complete before it is canceled, because a retry could send a duplicate.</summary>
    private static readonly TimeSpan InterruptionDelay = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan ProbeRetryDelay = TimeSpan.FromSeconds(5);

    private readonly SenderState _state;
    private readonly NotificationSenderDependencies _dependencies;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly FailureLog _failureLog = new(Context.GetLogger());
    private readonly IsolationGate _gate = new();
    private readonly HashSet<string> _probedReceivers = new(StringComparer.Ordinal);

    /// <param name="state">The same instance is reused across actor restarts.</param>
    public NotificationSender(SenderState state, NotificationSenderDependencies dependencies)
    {
        _state = state;
        _dependencies = dependencies;
        Receive<SendNotification>(Send);
        Receive<AttemptEnded>(Complete);
        Receive<IsolationChanged>(Apply);
        Receive<ProbeEnded>(Complete);
        Receive<ProbeReceiver>(request =>
        {
            if (_state.Receivers.ByName.TryGetValue(request.Receiver, out var receiver))
            {
                StartProbe(receiver);
            }
        });
        Receive<UpdateReceivers>(message =>
        {
            foreach (var removed in _state.UpdateReceivers(message.Receivers))
            {
                Interrupt(recipient => recipient.Receiver == removed.Name);
                _ = removed.Channel.DisconnectAsync();
            }
        });
        Receive<ReceiverTested>(tested => Interrupt(r => r.Receiver == tested.Receiver && tested.Recipients.Contains(r.Address)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private long NowMs => (long)_dependencies.Channels.Clock.GetElapsedTime(0).TotalMilliseconds;

    protected override void PreStart()
    {
        foreach (var (request, result, _) in _state.RunningAttempts.Values)
        {
            AwaitAttempt(request, result);
        }
    }

    /// <summary>
    /// Cancels running attempts after a receiver is changed or tested. Otherwise, a stalled attempt would block the recipient until it
    /// times out.
    /// </summary>
    private void Interrupt(Predicate<RecipientId> isAffected)
    {
        foreach (var (recipient, attempt) in _state.RunningAttempts)
        {
            if (isAffected(recipient))
            {
                attempt.Interruption.CancelAfter(InterruptionDelay);
            }
        }
    }

    private void Send(SendNotification request)
    {
        // The alerts actor repeats its request if it restarted before it recorded the result.
        if (_state.RecentDeliveries.FirstOrDefault(delivery => delivery.Key == request.Keys[0]) is { } earlier)
        {
            var delivered = request.Keys.Intersect(_state.RecentDeliveries.Select(delivery => delivery.Key));
            Report(request with { Keys = [.. delivered] }, DeliveryResult.Delivered() with { MessageId = earlier.MessageId });
            return;
        }

        if (_state.RunningAttempts.ContainsKey(request.Recipient)
            || !_state.Receivers.ByName.TryGetValue(request.Recipient.Receiver, out var receiver)
            || !_dependencies.IsLeader())
        {
            Report(request, result: null);
            return;
        }

        if (_gate.NeedsProbe(receiver.Name, NowMs))
        {
            StartProbe(receiver);
        }

        if (!_gate.IsOpen(receiver.Name, NowMs, out var failure))
        {
            if (failure is not null)
            {
                _log.Info("Cannot connect to {Receiver}; will retry: {Error}", request.Recipient, failure.Reason);
            }

            var completed = new AttemptCompleted(request.Recipient, request.Keys, failure) { IsAwaitingConnection = failure is null };
            _dependencies.Alerts.Tell(completed, Self);
            return;
        }

        var interruption = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _dependencies.Channels.Clock);
        var attempt = receiver.TrySendAsync(request.Notification, _dependencies.Channels, interruption.Token);
        _state.RunningAttempts[request.Recipient] = new RunningAttempt(request, attempt, interruption);
        AwaitAttempt(request, attempt);
    }

    private void Apply(IsolationChanged change)
    {
        if (_gate.Apply(change, NowMs))
        {
            foreach (var receiver in _state.Receivers.ByName.Values)
            {
                StartProbe(receiver);
            }
        }
    }

    private void StartProbe(Receiver receiver)
    {
        if (!_probedReceivers.Add(receiver.Name))
        {
            return;
        }

        var (self, startedMs) = (Self, NowMs);
        var probe = receiver.ProbeAsync(_dependencies.Channels);
        if (probe.IsCompletedSuccessfully)
        {
            Complete(new ProbeEnded(receiver.Name, startedMs, probe.Result));
            return;
        }

        _ = probe.ContinueWith(
            ended => self.Tell(new ProbeEnded(receiver.Name, startedMs, ended.IsCompletedSuccessfully ? ended.Result : null), self),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    private void Complete(ProbeEnded probe)
    {
        _probedReceivers.Remove(probe.Receiver);
        _gate.RecordProbe(probe.Receiver, probe.Failure, probe.StartedMs, NowMs);
        if (probe.Failure is not null || _gate.IsWaiting(probe.Receiver, NowMs))
        {
            // Continue after the isolation, because its notifications are canceled and no attempt would show that the failure has ended.
            var retry = new ProbeReceiver(probe.Receiver);
            Timers.StartSingleTimer(retry, retry, ProbeRetryDelay);
        }
        else
        {
            _dependencies.Alerts.Tell(new ReceiverReached(probe.Receiver), Self);
        }
    }

    // PipeTo would resume a second awaiter of the task on the thread pool, which the single-threaded simulation does not allow.
    private void AwaitAttempt(SendNotification request, Task<DeliveryResult> attempt)
    {
        var self = Self;
        _ = attempt.ContinueWith(
            ended =>
            {
                var error = ended.Exception?.GetBaseException().Message ?? "the attempt was canceled";
                self.Tell(new AttemptEnded(request, ended.IsCompletedSuccessfully ? ended.Result : DeliveryResult.Retry(error)), self);
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    private void Complete(AttemptEnded ended)
    {
        var (request, result) = ended;
        if (!_state.RunningAttempts.TryGetValue(request.Recipient, out var running) || !ReferenceEquals(running.Request, request))
        {
            return; // A restarted actor keeps its mailbox, so it can receive the same result twice.
        }

        _state.RunningAttempts.Remove(request.Recipient);
        running.Interruption.Dispose();
        if (result.Exception is { } exception)
        {
            _failureLog.ReportIfUnexpected($"receiver {request.Recipient.Receiver}", exception);
        }

        if (result.Outcome == DeliveryOutcome.Delivered)
        {
            RecordDelivery(request, result);
        }
        else
        {
            _log.Info("Failed to notify {Receiver}; will retry: {Error}", request.Recipient, result.Reason);
        }

        Report(request, result);
    }

    private void RecordDelivery(SendNotification request, DeliveryResult result)
    {
        if (result.Reason.Length > 0)
        {
            _log.Warning(
                "Delivered notification {Key} to {Receiver} with a warning: {Warning}",
                request.Notification.Key,
                request.Recipient,
                result.Reason);
        }

        var nowMs = _dependencies.Channels.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var isQueued = _state.Receivers.ByName.GetValueOrDefault(request.Recipient.Receiver) is { Channel.OnlyQueues: true };
        foreach (var key in request.Keys)
        {
            _state.AddDelivery(
                new NotificationCompleted { Key = key, MessageId = result.MessageId, DeliveredMs = nowMs, IsQueued = isQueued });
        }
    }

    private void Report(SendNotification request, DeliveryResult? result) =>
        _dependencies.Alerts.Tell(new AttemptCompleted(request.Recipient, request.Keys, result), Self);

    private sealed record AttemptEnded(SendNotification Request, DeliveryResult Result);

    private sealed record ProbeEnded(string Receiver, long StartedMs, DeliveryResult? Failure);
}
