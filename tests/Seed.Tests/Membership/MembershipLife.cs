using ClusterMonitor.Seed.Journal;
using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Tests.Membership;

/// <summary>A seed's life: one actor system with its membership.</summary>
internal sealed class MembershipLife : TestKit
{
    public static readonly Address AtB = new("akka.ssl.tcp", "clustermonitor", "10.0.0.2", 4100);

    private readonly List<Address> _downs = [];

    public MembershipLife(string folder, int snapshotEvery = 1_000, int mostUnwritten = 10_000, long overdueMs = 600)
        : base(TestJournal.Setup(folder))
    {
        Nodes = CreateTestProbe();
        Fleet = CreateTestProbe();
        ICanTell nodes = Nodes.Ref;
        ICanTell fleet = Fleet.Ref;
        var world = new MembershipDependencies(nodes, fleet, new NoLinks(), Downed, null, TimeProvider.System);
        var settings = new MembershipSettings("seed-1", 9, AvailabilityTiming.Of(overdueMs, 1_000))
        {
            TickEvery = TimeSpan.FromMilliseconds(50),
            WatchedEvery = TimeSpan.FromMilliseconds(100),
            Pace = new PersistenceOptions
            {
                SnapshotEvery = snapshotEvery,
                MostUnwritten = mostUnwritten,
                RetryFrom = TimeSpan.FromMilliseconds(20),
                RetryTo = TimeSpan.FromMilliseconds(200),
            },
        };
        Action<string?> outcome = why => Outcome.TrySetResult(why);
        Membership = Sys.ActorOf(Props.Create(() => new MembershipActor(settings, world, outcome)), "membership");
    }

    public TestProbe Nodes { get; }
    public TestProbe Fleet { get; }
    public IActorRef Membership { get; }
    public TaskCompletionSource<string?> Outcome { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public IReadOnlyList<Address> Downs
    {
        get
        {
            lock (_downs)
            {
                return [.. _downs];
            }
        }
    }

    public static NodeHello Hello(string id = "id-b", string name = "b", ulong incarnation = 1) =>
        new() { NodeId = id, Name = name, Incarnation = incarnation, StartedMs = 1_000, Address = AtB.ToString() };

    public object Claim(NodeHello hello)
    {
        Membership.Tell(new AdmitAgent(hello, TestActor), TestActor);
        return FishForMessage(m => m is AgentAdmitted or AgentRefused);
    }

    public void Sample(string id = "id-b", ulong incarnation = 1, long skew = 0) =>
        Membership.Tell(SampledNode.Of(id, incarnation, 0, skew), TestActor);

    public NodeStatusChanged Until(AvailabilityState state, string id = "id-b") =>
        Fleet.FishForMessage<NodeStatusChanged>(s => s.NodeId == id && s.Standing?.State == state, TimeSpan.FromSeconds(10));

    /// <summary>Node b says hello, samples, and is up.</summary>
    public void BringUp()
    {
        Claim(Hello());
        Sample();
        Until(AvailabilityUp);
    }

    public AvailabilityResponse Ledger(string id = "id-b")
    {
        Membership.Tell(new AvailabilityQuery(id), TestActor);
        return ExpectMsg<AvailabilityResponse>();
    }

    public void End()
    {
        Membership.Tell(new SeedStopping(), TestActor);
        ExpectMsg<Done>();
        Sys.Terminate().Wait(TimeSpan.FromSeconds(10));
    }

    private void Downed(Address address)
    {
        lock (_downs)
        {
            _downs.Add(address);
        }
    }
}
