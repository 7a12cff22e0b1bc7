using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Tests.Membership;

/// <summary>Availability while its journal fails: a trigger in the database plays the full disk.</summary>
public sealed class MembershipJournalTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly string _folder = Directory.CreateTempSubdirectory("membership-journal-").FullName;
    private readonly List<MembershipLife> _lives = [];

    public void Dispose()
    {
        _lives.ForEach(l => l.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void While_nothing_can_be_written_it_judges_on_and_later_everything_stands_in_the_ledger()
    {
        var life = Start();
        life.BringUp();
        Assert.True(IsReady(life));
        FillDisk();
        Said(life, "the disk is full");
        Assert.False(IsReady(life));

        life.Membership.Tell(new LinkStateChanged(MembershipLife.AtB, Open: false, "link closed"), life.TestActor);
        life.Until(AvailabilitySuspect);
        life.Membership.Tell(new LinkStateChanged(MembershipLife.AtB, Open: true, ""), life.TestActor);
        life.Claim(MembershipLife.Hello());
        life.AwaitAssert(() =>
        {
            life.Sample();
            Assert.Equal(AvailabilityUp, life.Ledger().Transitions[0].To);
        });
        life.Membership.Tell(new SetMaintenance { Node = "id-b", ForMs = 1_000 }, life.TestActor);
        Assert.Contains("is not available", life.ExpectMsg<QueryRefused>().Text, StringComparison.Ordinal);

        FreeDisk();
        Said(life, "");
        Assert.True(IsReady(life));
        var shown = life.Ledger().Transitions.Select(t => (t.From, t.To, t.TimeMs, t.Reason)).ToList();
        life.End();
        var after = Start();
        Assert.Equal(shown, after.Ledger().Transitions.TakeLast(shown.Count).Select(t => (t.From, t.To, t.TimeMs, t.Reason)));
        Assert.DoesNotContain(shown, t => t.To == AvailabilityUnknown);
    }

    [Fact]
    public void More_than_is_remembered_is_written_as_the_state_it_led_to()
    {
        var life = Start(mostUnwritten: 20);
        life.BringUp();
        FillDisk();
        Said(life, "the disk is full");
        for (ulong incarnation = 2; incarnation < 30; incarnation++)
        {
            life.Claim(MembershipLife.Hello(incarnation: incarnation));
            life.Sample(incarnation: incarnation);
        }

        var shown = life.Ledger().Transitions.Select(t => (t.From, t.To, t.TimeMs)).ToList();
        FreeDisk();
        Said(life, "");
        life.End();
        var after = Start();
        var written = after.Ledger().Transitions.Skip(1).Select(t => (t.From, t.To, t.TimeMs)).ToList();
        Assert.Equal(shown, written.TakeLast(shown.Count));
    }

    [Fact]
    public void A_failure_that_lasts_is_an_error_once_and_nodes_hear_of_it_and_of_its_end()
    {
        var life = Start();
        var log = life.CreateTestProbe();
        life.Sys.EventStream.Subscribe(log.Ref, typeof(LogEvent));
        life.Claim(MembershipLife.Hello());
        FillDisk();
        Assert.False(life.Nodes.FishForMessage<JournalWritable>(_ => true, Patience).Now);

        // It is tried again and again meanwhile.
        var tries = life.CreateTestProbe();
        for (var n = 0; n < 3; n++)
        {
            life.AwaitAssert(() => Assert.IsType<ActorIdentity>(Writer(life, tries)));
        }

        FreeDisk();
        Assert.True(life.Nodes.FishForMessage<JournalWritable>(_ => true, Patience).Now);
        var said = new List<string>();
        log.FishForMessage<LogEvent>(
            e =>
            {
                said.Add($"{e.Message}");
                return said[^1].Contains("written down again", StringComparison.Ordinal);
            },
            Patience);
        Assert.Single(said, s => s.Contains("not written down", StringComparison.Ordinal));
    }

    private static bool IsReady(MembershipLife life)
    {
        life.Membership.Tell(new ReadyQuery(), life.TestActor);
        return life.ExpectMsg<JournalWritable>().Now;
    }

    private static object Writer(MembershipLife life, TestProbe probe)
    {
        life.Sys.ActorSelection("/user/membership/journal").Tell(new Identify(1), probe.Ref);
        return probe.ExpectMsg<ActorIdentity>(Patience);
    }

    private static void Said(MembershipLife life, string text) =>
        life.Fleet.FishForMessage<WarningRaised>(
            w => text.Length == 0 ? w.Text.Length == 0 : w.Text.Contains(text, StringComparison.Ordinal), Patience);

    private MembershipLife Start(int mostUnwritten = 10_000)
    {
        var life = new MembershipLife(_folder, mostUnwritten: mostUnwritten, overdueMs: 60_000);
        _lives.Add(life);
        Said(life, "");
        return life;
    }

    private void FillDisk() => Execute("CREATE TRIGGER full BEFORE INSERT ON journal BEGIN SELECT RAISE(ABORT, 'the disk is full'); END");

    private void FreeDisk() => Execute("DROP TRIGGER full");

    private void Execute(string sql) => TestJournal.Execute(Path.Combine(_folder, "journal.db"), sql);
}
