using System.Collections.Concurrent;
using ClusterMonitor.Tui.Connection;

namespace ClusterMonitor.Tui.Tests.Connection;

/// <summary>Tests the polling protocol with a test probe in place of the request router of the seed.</summary>
public sealed class SeedPollerTests : AkkaTestKit
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentQueue<(string Key, object Response)> _responses = new();
    private readonly AppState _state = SampleFleet.CreateState(new Theme(ColorDepth.None, GlyphTier.Ascii));
    private readonly TestProbe _router;
    private readonly IActorRef _poller;

    public SeedPollerTests()
    {
        _router = CreateTestProbe();
        var options = new SeedPollerOptions("ann@desk", "1.2.3", TimeProvider.System);
        var router = _router.Ref;
        Action<Action<AppState>> post = change => change(_state);
        _poller = Sys.ActorOf(Props.Create(() => new SeedPoller(router, options, post)));
    }

    [Fact]
    public void Sends_hello_then_the_fleet_request_and_then_other_requests()
    {
        SetActiveRequests(0, CreateFleetRequest(), CreateSingleRequest("a", 1));
        Assert.Equal("ann@desk", _router.ExpectMsg<DashboardHello>(Timeout).User);
        _router.Reply(CreateWelcome());
        _router.ExpectMsg<FleetPull>(Timeout);
        _router.Reply(SampleFleet.CreateFrame(3));
        Assert.Equal(1, _router.ExpectMsg<FleetAtQuery>(Timeout).TimeMs);
    }

    [Fact]
    public void Refuses_a_seed_that_is_too_old()
    {
        SetActiveRequests(0, CreateFleetRequest());
        _router.ExpectMsg<DashboardHello>(Timeout);
        _router.Reply(CreateWelcome("0.5.0"));

        _router.ExpectMsg<DashboardHello>(Timeout);
        Assert.StartsWith("seed north runs version 0.5.0, but 0.6.0 or later", _state.ConnectionError.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Repeats_the_latest_version_of_a_request_after_its_response_is_handled()
    {
        Connect();
        SetActiveRequests(1, CreateRepeatingRequest("a", 1));
        _router.ExpectMsg<FleetAtQuery>(Timeout);
        _router.Reply(new FleetAt());
        _router.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
        SetActiveRequests(2, CreateRepeatingRequest("a", 2));
        Assert.Equal(2, _router.ExpectMsg<FleetAtQuery>(Timeout).TimeMs);
    }

    [Fact]
    public void A_paused_request_is_not_sent_and_a_removed_request_is_not_repeated()
    {
        Connect();
        SetActiveRequests(1, new SeedRequest("a", new FleetAtQuery { TimeMs = 1 }, _ => { }) { IsPaused = true, Interval = PollInterval });
        _router.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
        SetActiveRequests(1, CreateRepeatingRequest("a", 1));
        _router.ExpectMsg<FleetAtQuery>(Timeout);
        SetActiveRequests(1);
        _router.Reply(new FleetAt());
        SetActiveRequests(2);
        _router.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
    }

    [Fact]
    public void Requests_in_one_queue_are_sent_sequentially_and_superseded_ones_are_skipped()
    {
        Connect();
        SetActiveRequests(1, CreateQueuedRequest(9));
        Assert.Equal(9, _router.ExpectMsg<FleetAtQuery>(Timeout).TimeMs);
        SetActiveRequests(1, CreateQueuedRequest(8));
        SetActiveRequests(1, CreateQueuedRequest(7));
        _router.Reply(new FleetAt { TimeMs = 9 });
        Assert.Equal(7, _router.ExpectMsg<FleetAtQuery>(Timeout).TimeMs);
        AwaitAssert(() => Assert.Equal("lane 9", _responses.Last().Key), Timeout);

        SeedRequest CreateQueuedRequest(long timeMs) => CreateRequest($"lane {timeMs}", timeMs, queue: "past");
    }

    [Fact]
    public void A_rejection_is_delivered_as_the_response_and_is_not_retried()
    {
        Connect();
        _poller.Tell(CreateSingleRequest("order", 5));
        _router.ExpectMsg<FleetAtQuery>(Timeout);
        _router.Reply(new QueryRefused { Text = "no" });
        AwaitAssert(() => Assert.Equal("no", ((QueryRefused)_responses.Last().Response).Text), Timeout);
        _router.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
    }

    [Fact]
    public void Reports_an_unresponsive_seed_and_retries_the_hello()
    {
        _router.ExpectMsg<DashboardHello>(Timeout);
        _router.ExpectMsg<DashboardHello>(Timeout);
        Assert.Contains("request timed out", _state.ConnectionError.Text);
    }

    [Fact]
    public void Shows_the_remoting_error_as_the_connection_error()
    {
        _poller.Tell(new ConnectionError("certificate not signed by this cluster's CA"));
        AwaitAssert(() => Assert.Contains("certificate", _state.ConnectionError.Text), Timeout);
    }

    [Fact]
    public void Resends_requests_after_the_seed_restarts()
    {
        Connect();
        SetActiveRequests(1, CreateFleetRequest(), CreateSingleRequest("a", 1));
        IActorRef? fleetRequester = null;
        for (var i = 0; i < 2; i++)
        {
            if (_router.ReceiveOne(Timeout) is FleetPull)
            {
                fleetRequester = _router.LastSender;
            }
            else
            {
                _router.Reply(new FleetAt());
            }
        }

        var restartedFrame = SampleFleet.CreateFrame(3);
        restartedFrame.SeedIncarnation = 78;
        fleetRequester!.Tell(restartedFrame);
        SetActiveRequests(3, CreateSingleRequest("a", 1));
        _router.ExpectMsg<FleetAtQuery>(Timeout);
    }

    [Fact]
    public void A_command_is_refused_while_the_seed_is_unreachable_and_sent_after_it_is_back()
    {
        _router.ExpectMsg<DashboardHello>(Timeout);
        _router.Reply(new QueryRefused { Text = "shutting down" });
        _router.ExpectMsg<DashboardHello>(Timeout);
        _poller.Tell(CreateSingleRequest("lost", 1));
        AwaitAssert(() => Assert.IsType<QueryRefused>(Assert.Single(_responses).Response), Timeout);

        SetActiveRequests(1, CreateFleetRequest());
        _router.Reply(CreateWelcome());
        _router.ExpectMsg<FleetPull>(Timeout);
        _poller.Tell(CreateSingleRequest("sent", 2));
        Assert.Equal(2, _router.ExpectMsg<FleetAtQuery>(Timeout).TimeMs);
    }

    private SeedRequest CreateFleetRequest() =>
        new("fleet", new FleetPull(), CreateResponseHandler("fleet")) { IsRequired = true, Interval = PollInterval };

    private SeedRequest CreateSingleRequest(string key, long timeMs) => CreateRequest(key, timeMs);

    private SeedRequest CreateRepeatingRequest(string key, long timeMs) => CreateRequest(key, timeMs, PollInterval);

    private SeedRequest CreateRequest(string key, long timeMs, TimeSpan? interval = null, string queue = "") =>
        new(key, new FleetAtQuery { TimeMs = timeMs }, CreateResponseHandler(key)) { Interval = interval, QueueName = queue };

    private Action<object> CreateResponseHandler(string key) => response => _responses.Enqueue((key, response));

    private void SetActiveRequests(long handled, params SeedRequest[] requests) => _poller.Tell(new ActiveRequests(requests, handled));

    private void Connect()
    {
        SetActiveRequests(0, CreateFleetRequest());
        _router.ExpectMsg<DashboardHello>(Timeout);
        _router.Reply(CreateWelcome());
        _router.ExpectMsg<FleetPull>(Timeout);
        _router.Reply(SampleFleet.CreateFrame(3));
        AwaitAssert(() => Assert.Single(_responses), Timeout);
    }

    private static DashboardWelcome CreateWelcome(string version = "0.6.0") =>
        new() { Seed = new SeedInfo { Name = "north", Version = version } };
}
