using ClusterMonitor.Seed.Alerts.Lifecycle;
using ClusterMonitor.Seed.Notifications.Delivery;

namespace ClusterMonitor.Seed.Alerts;

// A follower replicates the leader's events and forwards operator requests to the leader.
internal sealed partial class AlertsActor
{
    private void FollowerBehavior()
    {
        RegisterCommonHandlers();
        Receive<AckAlert>(ForwardToLeader);
        Receive<SetSilence>(ForwardToLeader);
        Receive<EndSilence>(ForwardToLeader);
        Receive<MachineAction>(ForwardToLeader);
        Receive<RuleStatusQuery>(ForwardToLeader);
        Receive<PeerMessage>(message =>
        {
            if (message.Message is AlertsSaid alerts && message.Name == _leader?.Name)
            {
                ApplyReplicatedState(alerts);
            }
        });
        Receive<TimerKind>(_ => ReloadRules(), timer => timer == TimerKind.Refresh);
        ReceiveAny(_ => { });
    }

    /// <summary>Stops sending queued notifications once another seed is confirmed as the leader.</summary>
    private void DeferToLeader()
    {
        if (_leader is { Address: not null })
        {
            _dependencies.NotificationSender.Tell(new StopSending(), Self);
        }
    }

    private void ApplyReplicatedState(AlertsSaid message)
    {
        if (message.All is { } snapshot)
        {
            var state = new AlertsState();
            state.Load(snapshot, Now);
            ReplaceState(state);
            _engine.Resume(state, Now);
        }

        ApplyEvents(AlertReplicationMapper.GetEvents(message));
        RefreshView();
    }

    private void RefreshView()
    {
        var now = Now;
        _engine.RefreshSuppressions(now);
        UpdateView(now);
    }

    /// <summary>Applies and persists events that originated outside the local engine.</summary>
    private void ApplyEvents(IReadOnlyList<IMessage> events, Action? onCommitted = null)
    {
        var now = Now;
        foreach (var e in events)
        {
            State.Apply(e, now);
        }

        Commit(events, onCommitted);
    }

    /// <summary>Forwards an operator request to the leader and pipes the response back to the sender.</summary>
    private void ForwardToLeader(object request)
    {
        var unavailable = new QueryRefused { Text = "the leader seed is not responding; try again shortly" };
        if (_leader?.Address is { } address)
        {
            Context.ActorSelection($"{address}/user/{SeedPaths.Alerts}")
                .Ask<object>(request, ForwardTimeout)
                .PipeTo(Sender, failure: _ => unavailable);
        }
        else
        {
            Sender.Tell(unavailable);
        }
    }
}
