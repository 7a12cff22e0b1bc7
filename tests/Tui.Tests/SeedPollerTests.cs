using System.Collections.Concurrent;

namespace ClusterMonitor.Tui.Tests;

/// <summary>The conversation with a seed, whose door is a probe.</summary>
public sealed class SeedPollerTests : TestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Often = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentQueue<(string Key, object Answer)> _answers = new();
    private readonly AppState _state = SampleFleet.State(new Theme(ColourDepth.None, GlyphTier.Ascii));
    private readonly TestProbe _door;
    private readonly IActorRef _asker;

    public SeedPollerTests()
    {
        _door = CreateTestProbe();
        var settings = new SeedPollerOptions("ann@desk", "1.2.3", TimeProvider.System);
        var door = _door.Ref;
        Action<Action<AppState>> post = change => change(_state);
        _asker = Sys.ActorOf(Props.Create(() => new SeedPoller(door, settings, post)));
    }

    [Fact]
    public void It_greets_the_seed_then_asks_for_the_fleet_and_then_all_else()
    {
        Want(0, Fleet(), Once("a", 1));
        Assert.Equal("ann@desk", _door.ExpectMsg<DashboardHello>(Patience).Who);
        _door.Reply(new DashboardWelcome());
        _door.ExpectMsg<FleetPull>(Patience);
        _door.Reply(SampleFleet.Frame(3));
        Assert.Equal(1, _door.ExpectMsg<FleetAtQuery>(Patience).TimeMs);
    }

    [Fact]
    public void A_question_is_repeated_as_it_reads_once_its_answer_has_been_handled()
    {
        Live();
        Want(1, Repeated("a", 1));
        _door.ExpectMsg<FleetAtQuery>(Patience);
        _door.Reply(new FleetAt());
        _door.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
        Want(2, Repeated("a", 2));
        Assert.Equal(2, _door.ExpectMsg<FleetAtQuery>(Patience).TimeMs);
    }

    [Fact]
    public void What_is_held_waits_and_what_is_dropped_is_not_asked_again()
    {
        Live();
        Want(1, new SeedRequest("a", new FleetAtQuery { TimeMs = 1 }, _ => { }) { Held = true, Every = Often });
        _door.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
        Want(1, Repeated("a", 1));
        _door.ExpectMsg<FleetAtQuery>(Patience);
        Want(1);
        _door.Reply(new FleetAt());
        Want(2);
        _door.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
    }

    [Fact]
    public void Questions_of_one_lane_go_one_after_the_other_and_only_those_that_still_matter()
    {
        Live();
        Want(1, InLane(9));
        Assert.Equal(9, _door.ExpectMsg<FleetAtQuery>(Patience).TimeMs);
        Want(1, InLane(8));
        Want(1, InLane(7));
        _door.Reply(new FleetAt { TimeMs = 9 });
        Assert.Equal(7, _door.ExpectMsg<FleetAtQuery>(Patience).TimeMs);
        AwaitAssert(() => Assert.Equal("lane 9", _answers.Last().Key), Patience);

        SeedRequest InLane(long at) => Ask($"lane {at}", at, lane: "past");
    }

    [Fact]
    public void A_refusal_is_an_answer_and_asked_once_is_once()
    {
        Live();
        _asker.Tell(Once("order", 5));
        _door.ExpectMsg<FleetAtQuery>(Patience);
        _door.Reply(new QueryRefused { Text = "no" });
        AwaitAssert(() => Assert.Equal("no", ((QueryRefused)_answers.Last().Answer).Text), Patience);
        _door.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
    }

    [Fact]
    public void A_silent_seed_is_reported_and_greeted_again()
    {
        _door.ExpectMsg<DashboardHello>(Patience);
        _door.ExpectMsg<DashboardHello>(Patience);
        Assert.Contains("no answer", _state.ConnectionProblem);
    }

    [Fact]
    public void What_remoting_knows_of_the_failure_is_what_the_person_reads()
    {
        _asker.Tell(new LinkProblem("certificate not signed by this cluster's CA"));
        AwaitAssert(() => Assert.Contains("certificate", _state.ConnectionProblem), Patience);
    }

    [Fact]
    public void After_a_restart_of_the_seed_everything_is_asked_for_again()
    {
        Live();
        Want(1, Fleet(), Once("a", 1));
        IActorRef? puller = null;
        for (var i = 0; i < 2; i++)
        {
            if (_door.ReceiveOne(Patience) is FleetPull)
            {
                puller = _door.LastSender;
            }
            else
            {
                _door.Reply(new FleetAt());
            }
        }

        var other = SampleFleet.Frame(3);
        other.SeedIncarnation = 78;
        puller!.Tell(other);
        Want(3, Once("a", 1));
        _door.ExpectMsg<FleetAtQuery>(Patience);
    }

    private SeedRequest Fleet() => new("fleet", new FleetPull(), Heard("fleet")) { Vital = true, Every = Often };

    private SeedRequest Once(string key, long at) => Ask(key, at);

    private SeedRequest Repeated(string key, long at) => Ask(key, at, Often);

    private SeedRequest Ask(string key, long at, TimeSpan? every = null, string lane = "") =>
        new(key, new FleetAtQuery { TimeMs = at }, Heard(key)) { Every = every, Lane = lane };

    private Action<object> Heard(string key) => answer => _answers.Enqueue((key, answer));

    private void Want(long handled, params SeedRequest[] questions) => _asker.Tell(new ActiveRequests(questions, handled));

    private void Live()
    {
        Want(0, Fleet());
        _door.ExpectMsg<DashboardHello>(Patience);
        _door.Reply(new DashboardWelcome());
        _door.ExpectMsg<FleetPull>(Patience);
        _door.Reply(SampleFleet.Frame(3));
        AwaitAssert(() => Assert.Single(_answers), Patience);
    }
}
