using ClusterMonitor.Seed.Alerts.Grouping;
using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Notify.Sending;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Journal;
using ClusterMonitor.Seed.Upgrade;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>
/// Passes news of nodes, and time, to the <see cref="AlertEngine"/>, its events to the journal and to the other seeds, and its
/// notifications to their sender. Of several seeds one does this, the speaker. The others journal the same events and show the same
/// alerts; when the speaker is gone, the next one continues from its own copy, as a restarted seed does.
/// </summary>
internal sealed partial class AlertsActor : WriteBehindActor<AlertsState>
{
    private const long MostRestMs = 3_000;
    private static readonly TimeSpan RelayPatience = TimeSpan.FromSeconds(5);

    private readonly AlertSettings _settings;
    private readonly AlertDependencies _needs;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly AlertEngine _engine;
    private readonly AlertTable _table;
    private readonly LongPollSubscribers<AlertsFrame> _viewers;
    private readonly RulesReloader _rules;
    private readonly UnmatchedNameMonitor _names;
    private readonly TrendBackfill _pasts;
    private readonly PostCommitQueue _afterWriting;
    private readonly IActorRef _signOfLife;
    private LeaderElected? _speaker;
    private bool _wasTroubled;
    private long _restUntilMs;

    /// <param name="unwritten">The events that are not written yet; the same object when this actor fails and restarts, so that nobody is
    /// notified twice.</param>
    public AlertsActor(AlertSettings settings, AlertDependencies needs, PendingEvents unwritten)
        : base(SeedPaths.Alerts, settings.Pace, needs.Clock, unwritten)
    {
        _settings = settings;
        _needs = needs;
        _engine = new AlertEngine(Book, Now);
        _table = new AlertTable(settings.SeedIncarnation);
        _viewers = new LongPollSubscribers<AlertsFrame>(settings.SeedIncarnation, known => _table.FrameSince(known, Now.WallMs), this);
        _rules = new RulesReloader(needs.File, _log);
        _names = new UnmatchedNameMonitor(_log, text => needs.Fleet.Tell(new WarningRaised(SeedPaths.Alerts + "-names", text), Self));
        _pasts = new TrendBackfill(needs.History);
        _afterWriting = new PostCommitQueue((long)settings.WritePatience.TotalMilliseconds);
        _signOfLife = StartSignOfLife(needs);
        _speaker = settings.MayBeSecond ? new LeaderElected("", null) : null;
        Await(Meanwhile);
    }

    private enum Time
    {
        Tick,
        Read,
        TakenOver,
    }

    /// <summary>Another seed speaks, or it is not decided yet who does.</summary>
    private bool Follows => _speaker is { Address: not null } or { Name.Length: 0 };

    protected override void PreStart()
    {
        _needs.File.Anew();
        base.PreStart();
    }

    /// <summary>The book is read. Next come the notifications that release 0.1.0 had not delivered.</summary>
    protected override void Begin()
    {
        var former = Context.ActorOf(Props.Create(() => new LegacyNotifications()), "former-outbox");
        Become(() =>
        {
            Keeping();
            Receive<LegacyNotificationsLoaded>(notifications => TakeOver(notifications, former));
            Receive<LegacyNotificationsDeleted>(_ => BeginWork());
            Receive<Time>(_ => BeginWork());
            ReceiveAny(Meanwhile);
        });
    }

    protected override void Told(string? trouble)
    {
        if (trouble is not null)
        {
            _log.Error("Alerts are not written down: {Trouble}", trouble);
        }
        else if (_wasTroubled)
        {
            _log.Info("Alerts are written down again");
        }

        _wasTroubled = trouble is not null;
        _needs.Fleet.Tell(new WarningRaised(SeedPaths.Alerts, trouble is null ? "" : "alerts are not written down: " + trouble), Self);
    }

    /// <summary>Until it is known what was, nothing can be judged.</summary>
    private void Meanwhile(object message)
    {
        // Samples come again each second; these messages don't.
        if (message is AlertsPull or AlertsQuery or AckAlert or SetSilence or EndSilence or CanNotifyQuery or MaintenanceQuery
            or MachineAction)
        {
            Sender.Tell(new QueryRefused
            {
                Text = "alerts are not read from the journal yet; if that lasts, the reason is in the seed's log",
            });
        }
        else if (message is LeaderElected chosen)
        {
            _speaker = chosen;
        }
        else if (message is not NodeSampled)
        {
            Stash.Stash();
        }
    }

    /// <summary>
    /// Adds the notifications that release 0.1.0 had not delivered to the book. They are sent when their old journal is deleted, so that a
    /// seed that dies in between sends them once; but if neither can be done, people get them all the same.
    /// </summary>
    private void TakeOver(LegacyNotificationsLoaded former, IActorRef journal)
    {
        if (former.IsEmpty)
        {
            BeginWork();
            return;
        }

        Write(former.EventsFor(Book.Pages), () => journal.Tell(new DeleteLegacyNotifications()));
        Timers.StartSingleTimer(Time.TakenOver, Time.TakenOver, _settings.WritePatience);
    }

    private void BeginWork()
    {
        Timers.Cancel(Time.TakenOver);
        BeginRole();
        Stash.UnstashAll();
    }

    /// <summary>At the start, and when this seed becomes the speaker or another one does.</summary>
    private void BeginRole()
    {
        _engine.GoOn(Book, Now);
        _names.Reset(Now);
        Become(Follows ? Follow : Speak);
        ShowLife();
        ReadRules();
        Timers.StartPeriodicTimer(Time.Read, Time.Read, _settings.ReadEvery);
        if (Follows)
        {
            Timers.Cancel(Time.Tick);
            ShowBook();
            LeaveToSpeaker();
            return;
        }

        _engine.Doubt(Now);
        ShowBook(); // else viewers would see no alerts until the first tick
        Timers.StartPeriodicTimer(Time.Tick, Time.Tick, _settings.TickEvery);
        _needs.Membership.Tell(new RepublishState(), Self);
        _needs.Checks.Tell(new RepublishState(), Self);
        _needs.Pages.Tell(new UseReceivers(_engine.Evaluator.Rules.Channels), Self);
        Send(Book.Pages.Values.OrderBy(p => p.TimeMs));
    }

    private void HearPeersAndViewers()
    {
        Keeping();
        Receive<PeerAppeared>(peer => SendBook(peer.Name), _ => !Follows);
        Receive<LeaderElected>(Hear);
        Receive<AlertsPull>(pull => _viewers.Pull(Sender, pull.SeedIncarnation, pull.KnownVersion, pull.MaxWaitMs, _table.Version));
        Receive<LongPollExpired>(ended => _viewers.Answer(ended.Viewer));
        Receive<MaintenanceQuery>(_ => Sender.Tell(_engine.Evaluator.Rules.ListMaintenance(Now.WallMs)));
        Receive<AlertsQuery>(query => Sender.Tell(AlertHistoryQuery.Answer(query, _engine.Situation)));
    }

    private void Hear(LeaderElected chosen)
    {
        var followed = Follows;
        _speaker = chosen;
        if (followed == Follows)
        {
            LeaveToSpeaker();
            return;
        }

        _log.Info(Follows ? "Seed {Seed} speaks to people, this one does not" : "This seed, {Seed}, speaks to people now", chosen.Name);
        BeginRole();
        if (!Follows)
        {
            SendBook(to: null);
        }
    }

    private void ReadRules()
    {
        if (_rules.Read(Use))
        {
            _needs.Fleet.Tell(new WarningRaised(SeedPaths.Alerts + "-rules", _rules.Warning), Self);
            _engine.Touch();
        }
    }

    private void Use(RuleSet rules)
    {
        _engine.Evaluator.Use(rules, Now);
        _needs.Reports.Tell(new QuotasKnown(rules.Quotas), Self);
        ShowLife();
        _needs.Nodes.Tell(new ProcessesWatched(hello => rules.WatchedOn(hello.Name, hello.Labels)), Self);
        if (!Follows)
        {
            _needs.Pages.Tell(new UseReceivers(rules.Channels), Self);
            _engine.EndWhatNoRuleIsAbout(Now);
        }
    }

    private void Show(ClockReading now)
    {
        if (_table.Show(_engine.Situation, _engine.Troubles, _rules.Problem, now.WallMs))
        {
            _viewers.AnswerAll();
        }
    }

    private void Speak()
    {
        HearPeersAndViewers();
        Receive<NodeSampled>(sampled => _engine.Take(sampled, Now));
        Receive<NodeStatusChanged>(changed => _engine.Take(changed, Now));
        Receive<ServiceStatusChanged>(service => _engine.Take(service, Now));
        Receive<ServicesKnown>(known => _engine.Take(known, Now));
        Receive<NodeRemoved>(removed => _engine.Forget(removed.NodeId, Now));
        Receive<AckAlert>(ack => Answer(_engine.Operate(ack, Now)));
        Receive<SetSilence>(set => Answer(_engine.Operate(set, Now)));
        Receive<EndSilence>(end => Answer(_engine.Operate(end, Now)));
        Receive<MachineAction>(Note);
        Receive<CanNotifyQuery>(_ => Sender.Tell(new CanNotify(_engine.WhyNobodyHears)));
        Receive<NotificationEnded>(Take);
        Receive<SendNotification>(made => _needs.Pages.Tell(made, Self), made => Book.Pages.ContainsKey(made.Notification.Key));
        Receive<ReceiverFailed>(broken => _engine.Break(broken.Receiver, broken.Error, broken.Since.ToUnixTimeMilliseconds(), Now));
        Receive<ReceiverRecovered>(mended => _engine.Mend(mended.Receiver, Now));
        Receive<TrendHistory>(past =>
        {
            _pasts.Take(past, _engine.Evaluator);
            if (past.Problem is not null)
            {
                _log.Debug("Trends of {Node} start without a past: {Problem}", past.NodeId, past.Problem);
            }
        });
        Receive<Time>(_ => Tick(), time => time == Time.Tick);
        Receive<Time>(
            _ =>
            {
                ReadRules();
                _engine.Measure(_needs.DiskUsed(), Now, isDatabaseUp: !_needs.Journal.IsFailing);
                FollowCalendar(Now);
                FollowActions();
                _engine.Sweep(Now);
                _names.Check(_engine.Evaluator, Now);
            },
            time => time == Time.Read);
        ReceiveAny(_ => { }); // membership sends the fleet and alerts the same
    }

    /// <summary>Turns findings since the last tick into events and notifications, in one step.</summary>
    private void Tick()
    {
        var now = Now;
        _pasts.Next(_engine.Evaluator, now)?.PipeTo(Self, Self);
        if (_engine.Pass(now) && now.MonoMs >= _restUntilMs)
        {
            Repair(now);
            _engine.Plan(now);
            Show(now);

            // With ten thousand alerts a look takes a while: it may have a tenth of the time. A machine that stood still must not silence
            // us for longer.
            var end = Now.MonoMs;
            _restUntilMs = end + Math.Min(8 * (end - now.MonoMs), MostRestMs);
        }

        WriteEvents();
        _afterWriting.Look(now.MonoMs, canWrite: Trouble is null);
    }

    /// <summary>Answers an operator when the command is written, or can't be.</summary>
    private void Answer(object answer)
    {
        var asker = Sender;
        WriteEvents(() => asker.Tell(answer));
    }

    /// <summary>
    /// Writes events. A notification is sent when its event is written, so that a seed that dies sends no second one
    /// under another key. Only while writing fails or takes long, people are notified first: <see cref="PostCommitQueue"/>.
    /// </summary>
    private void WriteEvents(Action? then = null)
    {
        var events = _engine.TakeEvents();
        if (events.Count == 0)
        {
            then?.Invoke();
            return;
        }

        _needs.Peers.Tell(new ToPeers(AlertReplication.Of(events)), Self);
        var number = _afterWriting.Add(Leave, Now.MonoMs);
        Commit(events, () => _afterWriting.Written(number));

        void Leave()
        {
            Send(events.OfType<PagePlanned>());
            then?.Invoke();
        }
    }

    /// <summary>Sends all that is known of alerts to one other seed or (null) to all.</summary>
    private void SendBook(string? to) =>
        _needs.Peers.Tell(new ToPeers(new AlertsSaid { All = (AlertsSnapshot)Book.ToSnapshot(Now) }, to), Self);

    /// <summary>A notification was delivered, or can't be: it leaves the book, here and on the other seeds.</summary>
    private void Take(NotificationEnded ended)
    {
        if (Book.Pages.ContainsKey(ended.Key))
        {
            _engine.Life.Do(new PageTaken { Key = ended.Key, MessageId = ended.MessageId }, Now);
            WriteEvents();
        }

        if (ended.Delivered)
        {
            _engine.Mend(ended.Receiver, Now);
        }
        else if (_engine.Evaluator.Rules.Receivers.ContainsKey(ended.Receiver))
        {
            _engine.Break(ended.Receiver, ended.Remark, Now.WallMs, Now);
        }
    }
}
