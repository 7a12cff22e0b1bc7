using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Storage.Journal;
using ClusterMonitor.Simulation.Simulated;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

/// <summary>Hosts one run of the membership actor in a dedicated actor system.</summary>
internal sealed class MembershipHarness : AkkaTestKit
{
    public static readonly Address AddressB = new("akka.ssl.tcp", "clustermonitor", "10.0.0.2", 4100);

    private readonly List<Address> _downedAddresses = [];

    public MembershipHarness(
        string directory, int snapshotEvery = 1_000, int maxPendingEvents = 10_000, long overdueMs = 600, TimeProvider? time = null)
        : base(TestJournal.CreateSetup(directory))
    {
        TestJournal.Prepare(Sys);
        Nodes = CreateTestProbe();
        Fleet = CreateTestProbe();
        ICanTell nodes = Nodes.Ref;
        ICanTell fleet = Fleet.Ref;
        var dependencies = new MembershipDependencies(
            nodes, fleet, new NullPeerEvidence(), OnDowned, null, new ClockMonitor(time ?? TimeProvider.System))
        {
            Peers = null,
            JournalSubscribers = Startup,
            Problems = Problems,
            Retirement = new(new InMemoryRetirementService(() => true), _ => null, () => TimeSpan.FromHours(1), () => []),
        };
        var settings = new MembershipSettings("seed-1", 9, () => FailureDetectionTimeouts.Create(overdueMs, 1_000))
        {
            GetAssignedLabels = () => AssignedLabels.Empty,
            TickInterval = TimeSpan.FromMilliseconds(50),
            HeartbeatInterval = TimeSpan.FromMilliseconds(100),
            Persistence = new PersistenceOptions
            {
                EventsPerSnapshot = snapshotEvery,
                MaxPendingEvents = maxPendingEvents,
                InitialRetryDelay = TimeSpan.FromMilliseconds(20),
                MaxRetryDelay = TimeSpan.FromMilliseconds(200),
            },
        };
        Membership = Sys.ActorOf(Props.Create(() => new MembershipActor(settings, dependencies)), "membership");
    }

    public TestProbe Nodes { get; }
    public TestProbe Fleet { get; }
    public SeedProblemRegistry Problems { get; } = TestProblems.Create();
    public IActorRef Membership { get; }
    public JournalStartupListener Startup { get; } = new();

    public IReadOnlyList<Address> DownedAddresses
    {
        get
        {
            lock (_downedAddresses)
            {
                return [.. _downedAddresses];
            }
        }
    }

    public static NodeHello CreateHello(string id = "id-b", string name = "b", ulong incarnation = 1) =>
        new() { NodeId = id, Name = name, Incarnation = incarnation, StartedMs = 1_000, Address = AddressB.ToString() };

    public object Admit(NodeHello hello)
    {
        Membership.Tell(new AdmitAgent(hello, TestActor), TestActor);
        return FishForMessage(m => m is AgentAdmitted or AgentRejected);
    }

    public void SendSample(string id = "id-b", ulong incarnation = 1, long skewMs = 0) =>
        Membership.Tell(NodeSampledFactory.Create(id, incarnation, 0, skewMs), TestActor);

    public NodeStatusChanged WaitForState(AvailabilityState state, string id = "id-b") =>
        Fleet.FishForMessage<NodeStatusChanged>(s => s.NodeId == id && s.Status?.State == state, TimeSpan.FromSeconds(10));

    /// <summary>Registers node "b", sends a sample, and waits until the node is up.</summary>
    public void ConnectNode()
    {
        Admit(CreateHello());
        SendSample();
        WaitForState(AvailabilityUp);
    }

    public AvailabilityResponse GetAvailability(string id = "id-b")
    {
        Membership.Tell(new AvailabilityQuery(id), TestActor);
        return ExpectMsg<AvailabilityResponse>();
    }

    public void Stop()
    {
        Membership.Tell(new SeedStopping(), TestActor);
        ExpectMsg<Done>();
        Sys.Terminate().Wait(TimeSpan.FromSeconds(10));
    }

    private void OnDowned(Address address)
    {
        lock (_downedAddresses)
        {
            _downedAddresses.Add(address);
        }
    }
}
