using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Notify.Sending;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Journal;
using ClusterMonitor.Seed.Tests.Alerts.Notify;

namespace ClusterMonitor.Seed.Tests.Alerts;

/// <summary>
/// One life of a seed: an actor system with its alerts, on the journal of a folder. The next life in the same folder goes on from there.
/// </summary>
internal sealed class AlertsKit : TestKit
{
    private const string Rules = AlertScenario.Receivers + """
        rules.disk { metric = system.filesystem.utilization, above = 90%, severity = critical, text = "{node}: {mountpoint} is {value} full" }
        grouping { wait = 50ms, by = [node] }
        routes = [ { receivers = ops } ]
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    private static readonly MetricSchema Schema = new(
        [MetricDescriptor.Of("system.filesystem.utilization", "1", MetricKind.Gauge, -4, ("mountpoint", "/"))]);

    private readonly PendingEvents _unwritten = new(1_000);
    private readonly Lazy<IActorRef> _alerts;
    private long _second = 1_700_000_000_000;
    private bool _isOver;

    public AlertsKit(string folder)
        : base(TestJournal.Setup(folder))
    {
        Pages = CreateTestProbe();
        Fleet = CreateTestProbe();
        Reports = CreateTestProbe();
        _alerts = new Lazy<IActorRef>(Start);
    }

    public ICanTell Peers { get; init; } = ActorRefs.Nobody;
    public bool MayBeSecond { get; init; }

    /// <summary>How people are reached; null: notifications end at <see cref="Pages"/>.</summary>
    public IChannel? Channel { get; init; }

    /// <summary>How long people wait for something to be written: by default for as long as a test does.</summary>
    public TimeSpan WritePatience { get; init; } = Patience;

    public TimeSpan TickEvery { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>Stands where the sender of notifications would.</summary>
    public TestProbe Pages { get; }

    public TestProbe Fleet { get; }

    /// <summary>Stands where reports are made.</summary>
    public TestProbe Reports { get; }

    public TextFile File { get; } = new(Rules);
    public IActorRef Alerts => _alerts.Value;

    public Notification NextPage()
    {
        AwaitRecovery();
        return Pages.FishForMessage<SendNotification>(_ => true, Patience).Notification;
    }

    /// <summary>Until a node's disk is full, and that is to be told.</summary>
    public Notification Fire()
    {
        Introduce();
        Sample(0.95);
        return NextPage();
    }

    /// <summary>The receiver's server has taken it, and that is written down.</summary>
    public void Deliver(Notification notification)
    {
        Alerts.Tell(new NotificationEnded(notification.Key, notification.Receiver, true, ""), Pages.Ref);

        // This is answered when it is written, which is after what came before it.
        Ask<OperatorDone>(new SetSilence { Rule = "none", ForMs = 1 });
    }

    public void Introduce(string name = "web-1", string id = "id-1")
    {
        // A sample before that is lost, and the next one comes in a second.
        AwaitRecovery();
        var standing = new NodeStanding { State = AvailabilityUp };
        Alerts.Tell(new NodeStatusChanged(id, new NodeIdentity { Name = name }, standing), ActorRefs.NoSender);
    }

    public void Sample(double share, string id = "id-1") =>
        Alerts.Tell(
            SampledNode.Of(
                id, Schema, new Sample(_second += 1000, [(long)(share * 10_000)], ImmutableArray<ProcessSample>.Empty), [], _second),
            ActorRefs.NoSender);

    public void AwaitWritten() => AwaitCondition(() => _unwritten.IsEmpty, Patience);

    public void AwaitRecovery() =>
        AwaitCondition(() => Ask<object>(new AlertsPull()) is AlertsFrame, Patience, TimeSpan.FromMilliseconds(50));

    public AlertsFrame Shown() => Ask<AlertsFrame>(new AlertsPull());

    /// <summary>All alerts that it knows, also those that are over.</summary>
    public IReadOnlyList<AlertInfo> Known() => Ask<AlertsAnswer>(new AlertsQuery { ToMs = long.MaxValue }).Alerts;

    public T Ask<T>(object request) => Alerts.Ask<T>(request, Patience).Result;

    protected override void Dispose(bool disposing)
    {
        if (!_isOver)
        {
            _isOver = true;
            base.Dispose(disposing);
        }
    }

    private IActorRef Start()
    {
        ICanTell nobody = ActorRefs.Nobody;
        ICanTell notifications = Pages.Ref;
        ICanTell fleet = Fleet.Ref;
        if (Channel is { } channel)
        {
            var queue = new NotificationQueue(RetryPolicy.Default);
            var sending = new NotificationSenderDependencies(
                Sys.ActorSelection("/user/alerts"), new ChannelDependencies(TimeProvider.System, _ => null), new Random(1))
            {
                TickEvery = TimeSpan.FromMilliseconds(20),
            };
            notifications = Sys.ActorOf(Props.Create(() => new NotificationSender(queue, sending)), "notifications");
            File.Channels = new ReceiverSet(ImmutableSortedDictionary<string, Receiver>.Empty.Add(
                "ops", new Receiver("ops", "fake", channel, Patience)));
        }

        var needs = new AlertDependencies(nobody, nobody, fleet, notifications, null, File, () => 0.5, TimeProvider.System)
        {
            Peers = Peers,
            Reports = Reports.Ref,
        };
        var settings = new AlertSettings(7)
        {
            MayBeSecond = MayBeSecond,
            TickEvery = TickEvery,
            ReadEvery = TimeSpan.FromMilliseconds(100),
            WritePatience = WritePatience,
            Pace = new PersistenceOptions { RetryFrom = TimeSpan.FromMilliseconds(50), RetryTo = TimeSpan.FromMilliseconds(100) },
        };
        var unwritten = _unwritten;
        return Sys.ActorOf(Props.Create(() => new AlertsActor(settings, needs, unwritten)), "alerts");
    }

    internal sealed class TextFile(string text) : IRulesFile
    {
        private string? _seen;

        public string Text { get; set; } = text;
        public ReceiverSet Channels { get; set; } = ReceiverSet.Empty;
        public RuleSet Default => RuleSet.Empty;

        /// <summary>The next look ends in an error that nobody expects.</summary>
        public bool Fails { get; set; }

        public void Anew() => _seen = null;

        public RuleSet? Changed()
        {
            var text = Text;
            if (Fails)
            {
                (Fails, _seen) = (false, text);
                throw new InvalidOperationException("as wanted");
            }

            if (_seen == text)
            {
                return null;
            }

            _seen = text;
            return RuleSetReader.Read(HoconReader.Read(text, "rules.conf")) with { Channels = Channels };
        }
    }
}
