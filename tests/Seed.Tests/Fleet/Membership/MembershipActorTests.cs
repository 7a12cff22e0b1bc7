using Akka.Persistence;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

/// <summary>
/// Tests the persistent actor against a real journal. A restart is simulated by starting a new actor on the same journal.
/// </summary>
public sealed class MembershipActorTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("membership-").FullName;
    private readonly List<MembershipHarness> _harnesses = [];

    public void Dispose()
    {
        foreach (var h in _harnesses)
        {
            h.Dispose();
        }

        TemporaryFolder.Delete(_directory);
    }

    private MembershipHarness Start(int snapshotEvery = 1_000, long overdueMs = 600, TimeProvider? time = null)
    {
        var harness = new MembershipHarness(_directory, snapshotEvery, overdueMs: overdueMs, time: time);
        _harnesses.Add(harness);
        return harness;
    }

    [Fact]
    public void Saves_its_state_again_after_a_database_rollback()
    {
        var harness = Start(snapshotEvery: int.MaxValue);
        harness.ConnectNode();
        Assert.Null(LoadSnapshot(harness));

        harness.Sys.EventStream.Publish(new JournalRolledBack());

        harness.AwaitAssert(() => Assert.Equal("b", LoadSnapshot(harness)?.Nodes.Single().Hello.Name));
    }

    private static MembershipSnapshot? LoadSnapshot(MembershipHarness harness)
    {
        var probe = harness.CreateTestProbe();
        Persistence.Instance.Apply(harness.Sys).SnapshotStoreFor(null)
            .Tell(new LoadSnapshot(SeedPaths.Membership, SnapshotSelectionCriteria.Latest, long.MaxValue), probe.Ref);
        return (MembershipSnapshot?)probe.ExpectMsg<LoadSnapshotResult>().Snapshot?.Snapshot;
    }

    [Fact]
    public void Admits_a_new_agent_and_publishes_it_to_the_registry_and_the_fleet()
    {
        var harness = Start();
        Assert.Empty(harness.Nodes.ExpectMsg<EnsureNodesStarted>().Nodes);
        var admitted = Assert.IsType<AgentAdmitted>(harness.Admit(MembershipHarness.CreateHello()));
        Assert.Equal("id-b", admitted.Hello.NodeId);
        Assert.Equal("id-b", Assert.Single(harness.Nodes.ExpectMsg<EnsureNodesStarted>().Nodes).NodeId);
        Assert.Equal("b", harness.WaitForState(AvailabilityJoining).Identity?.Name);
        harness.SendSample();
        harness.WaitForState(AvailabilityUp);
    }

    [Fact]
    public void An_exception_in_a_query_fails_only_that_query()
    {
        var harness = Start();
        harness.Admit(MembershipHarness.CreateHello());

        harness.Membership.Tell(new AvailabilityQuery(null!), harness.TestActor);

        Assert.StartsWith("internal error", harness.ExpectMsg<QueryRefused>().Text, StringComparison.Ordinal);
        harness.SendSample();
        harness.WaitForState(AvailabilityUp);
    }

    [Fact]
    public void Rejects_a_duplicate_name_and_records_the_refusal()
    {
        var harness = Start(overdueMs: 60_000);
        harness.Admit(MembershipHarness.CreateHello());
        harness.SendSample();
        var other = MembershipHarness.CreateHello("id-c");
        other.Address = "akka.ssl.tcp://clustermonitor@10.0.0.9:4100";
        var refused = Assert.IsType<AgentRejected>(harness.Admit(other));
        Assert.Equal(HelloRefusal.NameTaken, refused.Refusal.Reason);
        harness.Membership.Tell(new EventsQuery { ToMs = long.MaxValue }, harness.TestActor);
        Assert.Single(harness.ExpectMsg<EventsResponse>().Refusals);
    }

    [Fact]
    public void Silent_node_becomes_suspect_unreachable_and_down_and_its_member_is_downed()
    {
        var harness = Start();
        harness.Admit(MembershipHarness.CreateHello());
        harness.Membership.Tell(new MemberStatusChanged(MembershipHarness.AddressB, MemberStatus.Up, IsSeed: false), harness.TestActor);
        harness.SendSample();
        harness.WaitForState(AvailabilityUp);
        harness.WaitForState(AvailabilitySuspect);
        harness.WaitForState(AvailabilityUnreachable);
        harness.AwaitAssert(() => Assert.Contains(MembershipHarness.AddressB, harness.DownedAddresses), TimeSpan.FromSeconds(10));
        harness.Membership.Tell(
            new MemberStatusChanged(MembershipHarness.AddressB, MemberStatus.Removed, IsSeed: false), harness.TestActor);
        harness.WaitForState(AvailabilityDown);
        Assert.Equal(new AgentTerminated("id-b", 1), harness.Nodes.FishForMessage<AgentTerminated>(_ => true));
        Assert.Equal(
            [AvailabilityDown, AvailabilityUnreachable, AvailabilitySuspect, AvailabilityUp],
            harness.GetAvailability().Transitions.Select(t => t.To).Take(4));
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(3)]
    public void Recovers_nodes_after_a_restart_and_records_the_gap_as_unknown(int snapshotEvery)
    {
        // A long timeout prevents the node from becoming suspect when the test host is slow.
        const long LongTimeoutMs = 60_000;
        var first = Start(snapshotEvery, LongTimeoutMs);
        first.ConnectNode();
        first.Stop();

        var second = Start(snapshotEvery, LongTimeoutMs);
        Assert.Equal("id-b", Assert.Single(second.Nodes.ExpectMsg<EnsureNodesStarted>().Nodes).NodeId);
        Assert.Equal("b", second.WaitForState(AvailabilityUnknown).Identity?.Name);
        second.ConnectNode();
        Assert.Equal(
            [AvailabilityUp, AvailabilityUnknown, AvailabilityUp, AvailabilityJoining],
            second.GetAvailability().Transitions.Select(t => t.To));
    }

    [Fact]
    public void Recovers_maintenance_after_a_restart()
    {
        var first = Start();
        first.Admit(MembershipHarness.CreateHello());
        first.Membership.Tell(new SetMaintenance { Node = "id-b", ForMs = 3_600_000, Reason = "disk", User = "ops" }, first.TestActor);
        Assert.Contains("b is in maintenance until", first.ExpectMsg<CommandSucceeded>().Text, StringComparison.Ordinal);
        first.Membership.Tell(new LinkStateChanged(MembershipHarness.AddressB, IsOpen: false, "closed", IsGraceful: true), first.TestActor);
        first.WaitForState(AvailabilityExpectedOff);
        first.Stop();

        var second = Start();
        second.WaitForState(AvailabilityExpectedOff);
        Assert.Equal("disk", Assert.Single(second.GetAvailability().Maintenance).Reason);
    }

    [Fact]
    public void Forgets_a_node_only_after_it_has_disconnected()
    {
        var harness = Start(overdueMs: 60_000);
        harness.Admit(MembershipHarness.CreateHello());
        harness.SendSample();
        harness.Membership.Tell(new ForgetNode { Node = "id-b" }, harness.TestActor);
        var refusal = harness.ExpectMsg<QueryRefused>();
        Assert.Contains("stop the agent", refusal.Text, StringComparison.Ordinal);
        Assert.Equal(QueryRefusal.Conflict, refusal.Reason);

        harness.Membership.Tell(
            new LinkStateChanged(MembershipHarness.AddressB, IsOpen: false, "closed", IsGraceful: true), harness.TestActor);
        harness.Membership.Tell(new ForgetNode { Node = "id-b" }, harness.TestActor);
        harness.ExpectMsg<CommandSucceeded>();
        harness.Fleet.FishForMessage<NodeRemoved>(_ => true);
        harness.Nodes.FishForMessage<NodeRemoved>(_ => true);
        harness.Stop();
        Assert.Empty(Start().Nodes.ExpectMsg<EnsureNodesStarted>().Nodes);
    }

    [Fact]
    public void Publishes_clock_skew_immediately()
    {
        var harness = Start();
        harness.ConnectNode();
        harness.SendSample(skewMs: 3_000);
        Assert.Equal(3_000, harness.Fleet.FishForMessage<NodeStatusChanged>(s => s.Status?.ClockSkewMs != 0).Status!.ClockSkewMs);
    }

    [Fact]
    public async Task Raises_a_warning_and_refuses_queries_when_the_journal_is_corrupt()
    {
        Directory.CreateDirectory(_directory);
        TestJournal.Execute(Path.Combine(_directory, "journal.db"), "CREATE TABLE snapshot(unexpected_column TEXT)");
        var harness = Start();

        var error = await harness.Startup.FirstReport.WaitAsync(TimeSpan.FromSeconds(60));
        Assert.NotEmpty(error!);
        Assert.Contains(error!, harness.Problems.GetWarning(), StringComparison.Ordinal);
        harness.Membership.Tell(new EventsQuery { ToMs = 5 }, harness.TestActor);
        harness.ExpectMsg<QueryRefused>();
    }
}
