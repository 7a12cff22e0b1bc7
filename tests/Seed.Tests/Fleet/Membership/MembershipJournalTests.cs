using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

/// <summary>Tests availability tracking while journal writes fail. A database trigger simulates a full disk.</summary>
public sealed class MembershipJournalTests : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    private readonly string _directory = Directory.CreateTempSubdirectory("membership-journal-").FullName;
    private readonly List<MembershipHarness> _harnesses = [];

    public void Dispose()
    {
        foreach (var h in _harnesses)
        {
            h.Dispose();
        }

        TemporaryFolder.Delete(_directory);
    }

    [Fact]
    public void Keeps_tracking_while_the_disk_is_full_and_persists_all_transitions_afterward()
    {
        var harness = Start();
        harness.ConnectNode();
        Assert.True(IsReady(harness));
        FillDisk();
        ExpectWarning(harness, "the disk is full");
        Assert.False(IsReady(harness));

        harness.Membership.Tell(new LinkStateChanged(MembershipHarness.AddressB, IsOpen: false, "connection closed"), harness.TestActor);
        harness.WaitForState(AvailabilitySuspect);
        harness.Membership.Tell(new LinkStateChanged(MembershipHarness.AddressB, IsOpen: true, ""), harness.TestActor);
        harness.Admit(MembershipHarness.CreateHello());
        harness.AwaitAssert(() =>
        {
            harness.SendSample();
            Assert.Equal(AvailabilityUp, harness.GetAvailability().Transitions[0].To);
        });
        harness.Membership.Tell(new SetMaintenance { Node = "id-b", ForMs = 1_000 }, harness.TestActor);
        Assert.Contains("is unavailable", harness.ExpectMsg<QueryRefused>().Text, StringComparison.Ordinal);

        FreeDisk();
        ExpectWarning(harness, "");
        Assert.True(IsReady(harness));
        var expected = harness.GetAvailability().Transitions.Select(t => (t.From, t.To, t.TimeMs, t.Reason)).ToList();
        harness.Stop();
        var restarted = Start();
        Assert.Equal(
            expected, restarted.GetAvailability().Transitions.TakeLast(expected.Count).Select(t => (t.From, t.To, t.TimeMs, t.Reason)));
        Assert.DoesNotContain(expected, t => t.To == AvailabilityUnknown);
    }

    [Fact]
    public void Persists_the_full_state_when_pending_events_overflow()
    {
        var harness = Start(maxPendingEvents: 20);
        harness.ConnectNode();
        FillDisk();
        ExpectWarning(harness, "the disk is full");
        for (ulong incarnation = 2; incarnation < 30; incarnation++)
        {
            harness.Admit(MembershipHarness.CreateHello(incarnation: incarnation));
            harness.SendSample(incarnation: incarnation);
        }

        var expected = harness.GetAvailability().Transitions.Select(t => (t.From, t.To, t.TimeMs)).ToList();
        FreeDisk();
        ExpectWarning(harness, "");
        harness.Stop();
        var restarted = Start();
        var persisted = restarted.GetAvailability().Transitions.Skip(1).Select(t => (t.From, t.To, t.TimeMs)).ToList();
        Assert.Equal(expected, persisted.TakeLast(expected.Count));
    }

    [Fact]
    public void Logs_a_persistent_failure_once_and_notifies_nodes_of_failure_and_recovery()
    {
        var harness = Start();
        var log = harness.CreateTestProbe();
        harness.Sys.EventStream.Subscribe(log.Ref, typeof(LogEvent));
        harness.Admit(MembershipHarness.CreateHello());
        FillDisk();
        Assert.False(harness.Nodes.FishForMessage<JournalWritabilityChanged>(_ => true, WaitTimeout).IsWritable);

        // The journal writer keeps retrying while the disk is full.
        var identityProbe = harness.CreateTestProbe();
        for (var n = 0; n < 3; n++)
        {
            harness.AwaitAssert(() => Assert.IsType<ActorIdentity>(IdentifyWriter(harness, identityProbe)));
        }

        FreeDisk();
        Assert.True(harness.Nodes.FishForMessage<JournalWritabilityChanged>(_ => true, WaitTimeout).IsWritable);
        var messages = new List<string>();
        log.FishForMessage<LogEvent>(
            e =>
            {
                messages.Add($"{e.Message}");
                return messages[^1].Contains("Resumed persisting", StringComparison.Ordinal);
            },
            WaitTimeout);
        Assert.Single(messages, s => s.Contains("Failed to persist", StringComparison.Ordinal));
    }

    private static bool IsReady(MembershipHarness harness)
    {
        harness.Membership.Tell(new ReadinessQuery(), harness.TestActor);
        return harness.ExpectMsg<JournalWritabilityChanged>().IsWritable;
    }

    private static object IdentifyWriter(MembershipHarness harness, TestProbe probe)
    {
        harness.Sys.ActorSelection("/user/membership/journal").Tell(new Identify(1), probe.Ref);
        return probe.ExpectMsg<ActorIdentity>(WaitTimeout);
    }

    private static void ExpectWarning(MembershipHarness harness, string text) =>
        harness.Problems.AwaitWarning(w => text.Length == 0 ? w.Length == 0 : w.Contains(text, StringComparison.Ordinal));

    private MembershipHarness Start(int maxPendingEvents = 10_000)
    {
        var harness = new MembershipHarness(_directory, maxPendingEvents: maxPendingEvents, overdueMs: 60_000);
        _harnesses.Add(harness);
        ExpectWarning(harness, "");
        return harness;
    }

    private void FillDisk() => Execute("CREATE TRIGGER full BEFORE INSERT ON journal BEGIN SELECT RAISE(ABORT, 'the disk is full'); END");

    private void FreeDisk() => Execute("DROP TRIGGER full");

    private void Execute(string sql) => TestJournal.Execute(Path.Combine(_directory, "journal.db"), sql);
}
