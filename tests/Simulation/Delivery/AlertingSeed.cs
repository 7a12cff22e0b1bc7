using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.Unwritten;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Common.Health;
using ClusterMonitor.Seed.Common.Time;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Storage.Journal;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Simulation.Delivery;

/// <summary>A seed with its own disk that runs only the production actors for alerts and notifications.</summary>
/// <param name="onStateRequested">Invoked when the seed asks for the state of all nodes.</param>
internal sealed class AlertingSeed(string name, SimulatedTime time, Random random, IAlertingConfigSource config, Action onStateRequested)
{
    private readonly SimulatedSystem _system = new(time, new SimulatedDisk(time, new Random(random.Next())), new Random(random.Next()));
    private SimulatedProcess? _process;
    private PendingEventBuffer _pendingEvents = null!;
    private UnwrittenAlertStore _unwritten = null!;
    private SenderState _senderState = null!;
    private IActorRef _alerts = ActorRefs.Nobody;
    private IActorRef _sender = ActorRefs.Nobody;
    private int _generation;

    public string Name => name;

    public void Start()
    {
        _process = new SimulatedProcess(time, new WallClock());
        _pendingEvents = new PendingEventBuffer(capacity: 100_000);
        _unwritten = new UnwrittenAlertStore(new SimulatedStateFile(_system.Disk, _process), NullLogger<UnwrittenAlertStore>.Instance);
        _senderState = new SenderState();
        StartActors(_process);
    }

    public void Kill()
    {
        _process?.Kill();
        _system.Disk.Crash();
    }

    /// <summary>Replaces the actors but keeps the retained state, as the supervisor does after an exception.</summary>
    public void RestartActors()
    {
        _system.Actors.Stop(_alerts);
        _system.Actors.Stop(_sender);
        time.RunUntil(time.Elapsed + TimeSpan.FromMilliseconds(100));
        StartActors(_process!);
    }

    public void Tell(object message) => _alerts.Tell(message, ActorRefs.NoSender);

    public void Ask(object request, Action<object> onResponse) => _alerts.Tell(request, new CallbackRef(onResponse));

    /// <summary>Opens an ordered, one-way link from this seed to the current actors of another seed.</summary>
    public void ConnectTo(AlertingSeed peer)
    {
        var target = peer._alerts;
        Tell(new PeerConnected(peer.Name, new CallbackRef(message =>
        {
            var copy = AlertsUpdate.Parser.ParseFrom(Google.Protobuf.MessageExtensions.ToByteArray((AlertsUpdate)message));
            time.After(TimeSpan.FromMilliseconds(1), () => target.Tell(new PeerMessage(name, copy), ActorRefs.NoSender));
        })));
    }

    private void StartActors(SimulatedProcess process)
    {
        _generation++;
        var clock = new ClockMonitor(process);
        var senderDependencies = new NotificationSenderDependencies(new CallbackRef(Tell), new ChannelDependencies(process, _ => null));
        var senderState = _senderState;
        _sender = _system.StartActor(
            process, Props.Create(() => new NotificationSender(senderState, senderDependencies)), $"sender.{_generation}");
        ICanTell nobody = ActorRefs.Nobody;
        var membership = new CallbackRef(message =>
        {
            if (message is RepublishState)
            {
                onStateRequested();
                Tell(new NodesRepublished());
                Tell(new ChecksRepublished());
            }
        });
        var dependencies = new AlertDependencies(membership, nobody, nobody, _sender, History: null, config, () => double.NaN, clock)
        {
            WasJournalFailing = false,
            Changes = null,
            Unwritten = _unwritten,
            Problems = new SeedProblemRegistry(clock, NullLogger.Instance),
            IsSeedHealthy = () => true,
            GetStoredProblems = () => [],
            Reports = nobody,
            Actions = nobody,
            Checks = nobody,
        };

        // The snapshot interval is short so that restarts recover from both snapshots and events.
        var settings = new AlertSettings((ulong)random.NextInt64())
        {
            RequiresLeaderElection = true,
            Persistence = new PersistenceOptions { EventsPerSnapshot = 40 },
        };
        var pendingEvents = _pendingEvents;
        _alerts = _system.StartActor(
            process, Props.Create(() => new AlertsActor(settings, dependencies, pendingEvents)), $"alerts.{_generation}");
    }

    private sealed class CallbackRef(Action<object> onMessage) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / "callback";

        public override IActorRefProvider Provider => throw new NotSupportedException("A callback belongs to no actor system.");

        protected override void TellInternal(object message, IActorRef sender) => onMessage(message);
    }
}
