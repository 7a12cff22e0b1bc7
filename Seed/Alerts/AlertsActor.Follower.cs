using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Notify.Sending;

namespace ClusterMonitor.Seed.Alerts;

// A seed that is not the speaker copies the speaker's events, and forwards operators' requests.
internal sealed partial class AlertsActor
{
    private void Follow()
    {
        HearPeersAndViewers();
        Receive<AckAlert>(Relay);
        Receive<SetSilence>(Relay);
        Receive<EndSilence>(Relay);
        Receive<MachineAction>(Relay);
        Receive<PeerMessage>(said =>
        {
            if (said.Message is AlertsSaid alerts && said.Name == _speaker?.Name)
            {
                Copy(alerts);
            }
        });
        Receive<Time>(_ => ReadRules(), time => time == Time.Read);
        ReceiveAny(_ => { });
    }

    /// <summary>Pages that wait here are sent by the seed that speaks; until that is decided they wait.</summary>
    private void LeaveToSpeaker()
    {
        if (_speaker is { Address: not null })
        {
            _needs.Pages.Tell(new StopSending(), Self);
        }
    }

    private void Copy(AlertsSaid said)
    {
        if (said.All is { } all)
        {
            var book = new AlertsState();
            book.Load(all, Now);
            Replace(book);
            _engine.GoOn(book, Now);
        }

        Write(AlertReplication.EventsOf(said));
        ShowBook();
    }

    private void ShowBook()
    {
        var now = Now;
        _engine.Look(now);
        Show(now);
    }

    /// <summary>Puts events into the book that were decided elsewhere.</summary>
    private void Write(IReadOnlyList<IMessage> events, Action? then = null)
    {
        var now = Now;
        foreach (var e in events)
        {
            Book.Apply(e, now);
        }

        Commit(events, then);
    }

    /// <summary>Forwards an operator's request to the speaker, whose answer goes to the operator.</summary>
    private void Relay(object request)
    {
        var none = new QueryRefused { Text = "the seed that keeps the alerts does not answer now: try again in a moment" };
        if (_speaker?.Address is { } address)
        {
            Context.ActorSelection($"{address}/user/{SeedPaths.Alerts}")
                .Ask<object>(request, RelayPatience)
                .PipeTo(Sender, failure: _ => none);
        }
        else
        {
            Sender.Tell(none);
        }
    }
}
