using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.Unwritten;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Hosts the alerts actor for one run of a seed. A new instance on the same directory recovers from the same journal.</summary>
internal sealed class AlertsTestKit : AkkaTestKit
{
    private const string Rules = AlertScenario.Receivers + """
        rules.disk { metric = system.filesystem.utilization, above = 90%, severity = critical, text = "{node}: {mountpoint} is {value} full" }
        grouping { wait = 50ms, by = [node] }
        routes = [ { receivers = ops } ]
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly MetricSchema Schema = new(
        [MetricDescriptor.Of("system.filesystem.utilization", "1", MetricKind.Gauge, -4, ("mountpoint", "/"))]);

    private readonly PendingEventBuffer _pendingEvents = new(1_000);
    private readonly Lazy<IActorRef> _alerts;
    private long _sampleTimeMs = 1_700_000_000_000;
    private bool _disposed;

    public AlertsTestKit(string folder)
        : base(TestJournal.CreateSetup(folder))
    {
        TestJournal.Prepare(Sys);
        NotificationProbe = CreateTestProbe();
        FleetProbe = CreateTestProbe();
        ReportProbe = CreateTestProbe();
        _alerts = new Lazy<IActorRef>(Start);
    }

    public ICanTell Peers { get; init; } = ActorRefs.Nobody;
    public bool MayBeFollower { get; init; }
    public bool SharesDatabase { get; init; }
    public UnwrittenAlertStore Unwritten { get; init; } = new FakeStateFile().OpenStore();

    /// <summary>Gets the notification channel, or null to send notifications to <see cref="NotificationProbe"/>.</summary>
    public IChannel? Channel { get; init; }

    /// <summary>Gets the maximum time that a response waits for a journal write. The default is the test timeout.</summary>
    public TimeSpan WriteTimeout { get; init; } = Timeout;

    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>Gets whether requests for the state of nodes and checks are answered. If not, the test sends the responses.</summary>
    public bool RepublishesState { get; init; } = true;

    public TimeSpan RepublishTimeout { get; init; } = Timeout;

    /// <summary>Gets the probe that replaces the notification sender.</summary>
    public TestProbe NotificationProbe { get; }

    public TestProbe FleetProbe { get; }

    public SeedProblemRegistry Problems { get; } = TestProblems.Create();

    /// <summary>Gets the probe that replaces the report generator.</summary>
    public TestProbe ReportProbe { get; }

    public FakeRulesFile File { get; } = new(Rules);
    public IActorRef Alerts => _alerts.Value;

    public Notification ExpectNotification()
    {
        AwaitRecovery();
        return NotificationProbe.FishForMessage<SendNotification>(_ => true, Timeout).Notification;
    }

    /// <summary>Registers a node with a full disk and returns the resulting notification.</summary>
    public Notification FireDiskAlert()
    {
        RegisterNode();
        SendSample(0.95);
        return ExpectNotification();
    }

    public void Answer(Notification notification, DeliveryResult result) => Alerts.Tell(
        new AttemptCompleted(new RecipientId(notification.Receiver, notification.Recipient), [notification.Key], result),
        NotificationProbe.Ref);

    /// <summary>Reports the notification as delivered and waits until the delivery is persisted.</summary>
    public void ConfirmDelivery(Notification notification)
    {
        Answer(notification, DeliveryResult.Delivered());

        // The response to this request is sent only after all earlier events are persisted.
        Ask<CommandSucceeded>(new SetMute { Rule = "none", ForMs = 1 });
    }

    public void RegisterNode(string name = "web-1", string id = "id-1")
    {
        // Samples sent before recovery completes are dropped, and tests do not resend them every second as agents do.
        AwaitRecovery();
        var status = new NodeStatus { State = AvailabilityUp };
        Alerts.Tell(new NodeStatusChanged(id, new NodeIdentity { Name = name }, status), ActorRefs.NoSender);
    }

    public void SendSample(double ratio, string id = "id-1") =>
        Alerts.Tell(
            NodeSampledFactory.Create(
                id,
                Schema,
                new Sample(_sampleTimeMs += 1000, [(long)(ratio * 10_000)], ImmutableArray<ProcessSample>.Empty),
                [],
                _sampleTimeMs),
            ActorRefs.NoSender);

    /// <summary>Waits until all deliveries are confirmed and all events are journaled. A restart repeats an unconfirmed delivery.</summary>
    public void AwaitWritten()
    {
        AwaitCondition(
            () => Ask<ReceiverStatusList>(new ReceiverStatusQuery()).Items.All(receiver => receiver.Queued == 0), Timeout, PollInterval);
        AwaitCondition(() => _pendingEvents.IsEmpty, Timeout, PollInterval);
    }

    public void AwaitRecovery() =>
        AwaitCondition(() => Ask<object>(new AlertsPull()) is AlertsFrame, Timeout, PollInterval);

    public AlertsFrame GetFrame() => Ask<AlertsFrame>(new AlertsPull());

    /// <summary>Returns all alerts, including resolved ones.</summary>
    public IReadOnlyList<AlertInfo> GetAllAlerts() => Ask<AlertsResponse>(new AlertsQuery { ToMs = long.MaxValue }).Alerts;

    public T Ask<T>(object request) => Alerts.Ask<T>(request, Timeout).Result;

    protected override void Dispose(bool disposing)
    {
        if (!_disposed)
        {
            _disposed = true;
            base.Dispose(disposing);
        }
    }

    private IActorRef Start()
    {
        ICanTell nobody = ActorRefs.Nobody;
        ICanTell notifications = NotificationProbe.Ref;
        ICanTell fleet = FleetProbe.Ref;
        if (Channel is { } channel)
        {
            var state = new SenderState();
            var senderDependencies = new NotificationSenderDependencies(
                Sys.ActorSelection("/user/alerts"), new ChannelDependencies(TimeProvider.System, _ => null));
            notifications = Sys.ActorOf(Props.Create(() => new NotificationSender(state, senderDependencies)), "notifications");
            File.Channels = new ReceiverSet(ImmutableSortedDictionary<string, Receiver>.Empty.Add(
                "ops", new Receiver("ops", "fake", channel, Timeout)));
        }

        var membership = RepublishesState ? Sys.ActorOf(Props.Create(() => new Republisher(new NodesRepublished()))) : nobody;
        var checks = RepublishesState ? Sys.ActorOf(Props.Create(() => new Republisher(new ChecksRepublished()))) : nobody;
        var dependencies = new AlertDependencies(
            membership, nobody, fleet, notifications, null, File, () => 0.5, new ClockMonitor(TimeProvider.System))
        {
            Reports = ReportProbe.Ref,
            WasJournalFailing = false,
            Problems = Problems,
            IsSeedHealthy = () => true,
            GetStoredProblems = () => [],
            Actions = nobody,
            Changes = null,
            Unwritten = Unwritten,
            Checks = checks,
        };
        var settings = new AlertSettings(7)
        {
            RequiresLeaderElection = MayBeFollower,
            TickInterval = TickInterval,
            RefreshInterval = TimeSpan.FromMilliseconds(100),
            CommitTimeout = WriteTimeout,
            RepublishTimeout = RepublishTimeout,
            Persistence = new PersistenceOptions
            {
                IsShared = SharesDatabase,
                InitialRetryDelay = TimeSpan.FromMilliseconds(50),
                MaxRetryDelay = TimeSpan.FromMilliseconds(100),
            },
        };
        var pendingEvents = _pendingEvents;
        return Sys.ActorOf(Props.Create(() => new AlertsActor(settings, dependencies, pendingEvents)), "alerts");
    }

    /// <summary>Replaces an actor that has no nodes or checks to report.</summary>
    private sealed class Republisher : ReceiveActor
    {
        public Republisher(object response)
        {
            Receive<RepublishState>(_ => Sender.Tell(response));
            ReceiveAny(_ => { });
        }
    }

    internal sealed class FakeRulesFile(string text) : IAlertingConfigSource
    {
        private (string Text, ReceiverSet Channels, IReadOnlyList<ConfigProblem> Problems) _loadedFrom;
        private LoadedRules _rules = new(RuleSet.Empty, new(LastValid: null), []);

        public string Text { get; set; } = text;
        public ReceiverSet Channels { get; set; } = ReceiverSet.Empty;
        public IReadOnlyList<ConfigProblem> Problems { get; set; } = [];

        /// <summary>Gets or sets whether the next poll throws an unexpected exception.</summary>
        public bool ThrowOnNextPoll { get; set; }

        AlertingConfig IAlertingConfigSource.Current => Poll();

        private AlertingConfig Poll()
        {
            if (ThrowOnNextPoll)
            {
                ThrowOnNextPoll = false;
                throw new InvalidOperationException("Simulated failure.");
            }

            var source = (Text, Channels, Problems);
            if (_loadedFrom != source)
            {
                _loadedFrom = source;
                try
                {
                    var rules = RuleSetReader.Read(HoconReader.Read(source.Text, "rules.conf")) with { Channels = source.Channels };
                    _rules = new LoadedRules(rules, new(LastValid: null), source.Problems);
                }
                catch (HoconException e)
                {
                    _rules = _rules with { File = new FileState<RulesFileContent>(LastValid: null, e) };
                }
            }

            return new AlertingConfig(_rules, LoadedChecks.Empty);
        }
    }
}
