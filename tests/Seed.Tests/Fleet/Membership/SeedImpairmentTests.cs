using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

/// <summary>Tests what membership concludes while the seed is behind, cut off or restarting. Nodes a and b start as up.</summary>
public sealed class SeedImpairmentTests
{
    private const long StartMs = 1_700_000_000_000;

    private static readonly SeedLoad Behind = new(4_000, DelaysConnections: false);

    private readonly MembershipState _state = new();
    private readonly Links _links = new();
    private readonly HashSet<string> _sampling = [];
    private readonly List<object> _seedEvents = [];
    private readonly List<Address> _downed = [];
    private AvailabilityTracker _tracker = null!;
    private ClockReading _now = new(StartMs, 0);

    public SeedImpairmentTests()
    {
        StartSeed();
        Connect("a");
        Connect("b");
        Run(5);
    }

    private NodeRecord Node => _state.Find("a")!;

    private NodeStatus Status => Node.GetStatus(_now.WallMs);

    [Fact]
    public void A_link_that_is_silent_or_closed_without_notice_is_an_outage_at_any_load()
    {
        _links.Load = Behind;
        Close("a", willReconnect: false);
        Mute("b");
        Run(4);

        Assert.All(_state.Nodes.Values, node => Assert.Equal(AvailabilityUnreachable, node.Observations.State));
    }

    [Fact]
    public void An_announced_reconnect_is_unknown_until_the_seed_has_caught_up()
    {
        _links.Load = Behind;
        Close("a", willReconnect: true);
        Run(600);
        Assert.Equal((AvailabilityUnknown, "no data: the seed was overloaded"), (Status.State, Status.Reason));
        Assert.Equal(new SeedCondition { BacklogMs = 4_000, UnobservedCount = 1 }, _seedEvents[^1]);

        _links.Load = default;
        Run(20);
        Assert.Equal((AvailabilityUnknown, SeedCondition.Normal), (Status.State, _seedEvents[^1]));
        Run(5);
        Assert.Equal(AvailabilityDown, Status.State);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Backlogs_after_a_restart_are_subtracted_from_the_time_to_reconnect(bool rejectsAgents)
    {
        Close("a", willReconnect: false);
        Run(5);
        StartSeed();
        Connect("b");

        for (var round = 0; round < 3; round++)
        {
            Assert.Equal(AvailabilityUnknown, Status.State);
            _links.Load = Behind with { DelaysConnections = rejectsAgents };
            Run(15);
            _links.Load = default;
            Run(10);
        }

        Assert.Equal(AvailabilityDown, Status.State);
    }

    [Theory]
    [InlineData(1_700, 3)]
    [InlineData(4_000, 3)]
    [InlineData(12_000, 12)]
    public void Repeated_pauses_are_subtracted_from_the_timeout(int pauseMs, int rounds)
    {
        Mute("a");

        for (var round = 0; round < rounds; round++)
        {
            Pause(pauseMs);
            Run(1);
        }

        Assert.Equal(UptimeCategory.Unavailable, AvailabilityCalculator.Categorize(Status.State));
        Assert.Equal(AvailabilityUp, _state.Find("b")!.Observations.State);
    }

    [Theory]
    [InlineData(20, 6, 41)] // The node was already silent, so only the pause is excluded.
    [InlineData(20, 12, 34)]
    [InlineData(0, 6, 38)] // The node has another 6 s to reconnect.
    public void A_pause_excuses_an_outage_only_in_proportion(int offsetSeconds, int pauseSeconds, int expectedSeconds)
    {
        Mute("a");
        Run(offsetSeconds);
        Pause(pauseSeconds * 1000);
        Run(50 - offsetSeconds - pauseSeconds);
        Connect("a");

        Backfill("a", new SampledPeriod(StartMs, _now.WallMs));

        Assert.Equal(expectedSeconds, GetDownSeconds("a"));
    }

    [Fact]
    public void The_time_to_reconnect_includes_the_admission_of_the_other_agents()
    {
        string[] names = ["a", "b", .. Enumerable.Range(1, 10).Select(i => $"n{i}")];
        foreach (var name in names)
        {
            Connect(name);
        }

        foreach (var name in names)
        {
            Mute(name);
        }

        Run(6);

        foreach (var name in names)
        {
            Connect(name);
            Run(2);
        }

        Backfill(names[^1], new SampledPeriod(StartMs, _now.WallMs));
        Assert.Equal(0, GetDownSeconds(names[^1]));
    }

    [Theory]
    [InlineData(15, false, 117)]
    [InlineData(15, true, 117)]
    [InlineData(115, false, 0)] // The seed's network has just recovered.
    public void Reaching_another_host_disproves_an_isolation_that_continues(int contactSeconds, bool isRestarted, int expectedSeconds)
    {
        Mute("a");
        Mute("b");
        Run(contactSeconds);
        Assert.NotNull(_tracker.Corrector.Impairments.Condition.IsolatedSinceMs);

        _tracker.Tick(_links, _now, remoteIdleMs: 0);
        Assert.Null(_tracker.Corrector.Impairments.Condition.IsolatedSinceMs);
        if (isRestarted)
        {
            StartSeed();
        }

        Run(120 - contactSeconds);
        Connect("a");
        Connect("b");
        Backfill("a", new SampledPeriod(StartMs, _now.WallMs));

        Assert.Equal(expectedSeconds, GetDownSeconds("a"));
    }

    [Fact]
    public void An_outage_from_before_a_restart_continues_if_the_node_returns_long_after_the_others()
    {
        Connect("c");
        Mute("a");
        Run(13);
        StartSeed();
        _sampling.Clear();
        Run(2);
        Connect("b");
        Connect("c");
        Run(18);

        Connect("a");

        Assert.Equal(10 + 16, GetDownSeconds("a"));
    }

    [Fact]
    public void An_announced_reconnect_is_unknown_without_waiting_for_a_tick()
    {
        _links.Load = Behind;
        Run(1);

        Close("a", willReconnect: true);

        Assert.Equal(AvailabilityUnknown, Status.State);
    }

    [Fact]
    public void A_member_event_between_late_ticks_does_not_turn_missing_samples_into_an_outage()
    {
        _links.Load = Behind;
        Run(1);
        for (var second = 0; second < 5; second++)
        {
            _now = new ClockReading(_now.WallMs + 1_000, _now.MonotonicMs + 1_000);
            SendSample("b");
        }

        _tracker.HandleMemberStatus(new MemberStatusChanged(GetAddress("a"), MemberStatus.Up, IsSeed: false), _now);

        Assert.Equal(AvailabilityUp, Status.State);
    }

    [Theory]
    [InlineData(false, AvailabilityUnreachable)]
    [InlineData(true, AvailabilityUnknown)]
    public void A_close_event_that_is_still_queued_decides_the_state(bool willReconnect, AvailabilityState expected)
    {
        _links.Load = Behind;
        _sampling.Remove("a");
        _links.SilentSince.Remove("a");
        Run(8);
        Assert.Equal(AvailabilityUp, Status.State);

        Close("a", willReconnect);
        Run(2);
        Assert.Equal(expected, Status.State);
    }

    [Fact]
    public void A_sample_that_was_queued_does_not_revive_a_killed_agent()
    {
        Close("a", willReconnect: false);
        Run(5);

        SendSample("a");

        Assert.Equal(AvailabilityUnreachable, Status.State);
    }

    [Fact]
    public void A_sample_revives_a_node_whose_new_link_was_not_reported()
    {
        Close("a", willReconnect: false);
        Run(5);

        _links.SilentSince["a"] = null;
        SendSample("a");

        Assert.Equal(AvailabilityUp, Status.State);
    }

    [Fact]
    public void A_node_with_heartbeats_but_no_samples_stays_up_with_stale_values()
    {
        _sampling.Remove("a");
        Run(14);
        Assert.False(Status.IsStale);
        Run(2);
        Assert.Equal((AvailabilityUp, true), (Status.State, Status.IsStale));

        SendSample("a");
        Assert.False(Status.IsStale);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_member_with_a_live_link_is_not_removed_while_the_seed_is_behind(bool isBehind, int expected)
    {
        _links.Load = isBehind ? Behind : default;
        _links.SilentSince["c"] = null;
        _tracker.HandleMemberStatus(new(GetAddress("c"), MemberStatus.Up, IsSeed: false), _now);
        _tracker.HandleReachability(new(GetAddress("c"), IsReachable: false), _now);

        Run(22);

        Assert.Equal(expected, _downed.Count);
    }

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(20, 40, 20)]
    public void Downtime_is_excused_only_for_the_time_that_samples_cover(int gapFrom, int gapTo, int expectedSeconds)
    {
        var lostMs = CutOffSeed(seconds: 60);

        Backfill("a", new SampledPeriod(lostMs, lostMs + (gapFrom * 1000)), new SampledPeriod(lostMs + (gapTo * 1000), _now.WallMs));

        Assert.Equal(expectedSeconds, GetDownSeconds("a"));
        Assert.Equal(57, GetDownSeconds("b"));
    }

    [Fact]
    public void Samples_do_not_excuse_the_partition_of_one_node()
    {
        Mute("a");
        Run(60);
        Connect("a");

        Backfill("a", new SampledPeriod(StartMs, _now.WallMs));

        Assert.Equal(57, GetDownSeconds("a"));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(30, 0)]
    public void An_isolation_is_confirmed_once_all_lost_agents_have_shown_that_they_kept_running(int missingSeconds, int expected)
    {
        var lostMs = CutOffSeed(seconds: 60);
        Assert.Contains(_seedEvents, e => e is SeedCondition { IsolatedSinceMs: not null });

        Backfill("a", new SampledPeriod(lostMs, _now.WallMs));
        Assert.Empty(_seedEvents.OfType<SeedIsolationConfirmed>());
        Backfill("b", new SampledPeriod(lostMs + (missingSeconds * 1000), _now.WallMs));

        Assert.Equal(expected, _seedEvents.OfType<SeedIsolationConfirmed>().Count());
    }

    [Fact]
    public void A_node_that_has_long_been_down_does_not_make_the_seed_appear_isolated()
    {
        Mute("b");
        Run(60);
        Mute("a");
        Run(60);

        Assert.Empty(_seedEvents);
    }

    [Fact]
    public void An_outage_keeps_its_reason_and_start_across_restarts()
    {
        Close("a", willReconnect: false);
        Run(30);
        var before = Status;

        foreach (var seconds in new[] { 30, 5, 30 })
        {
            StartSeed();
            Run(seconds);
        }

        Assert.Equal(
            (AvailabilityDown, "agent disconnected: connection closed by peer", before.SinceMs),
            (Status.State, Status.Reason, Status.SinceMs));
        Assert.Equal(before.SinceMs, Node.GetStatusAt(_now.WallMs)!.SinceMs);
    }

    [Fact]
    public void A_down_node_reports_the_start_of_its_listed_outage()
    {
        Close("a", willReconnect: false);
        Run(30);

        var outage = Assert.Single(Node.History.GetOutages(3_600_000, _now.WallMs));
        Assert.Equal((AvailabilityDown, outage.FromMs), (Status.State, Status.StartMs));
        Assert.InRange(Status.SinceMs - Status.StartMs, 20_000, 30_000);
        Assert.Equal(outage.FromMs, Node.GetStatusAt(_now.WallMs)!.StartMs);
    }

    [Fact]
    public void A_healthy_node_keeps_its_start_time_across_a_restart()
    {
        StartSeed();
        Run(2);
        Connect("a");
        Run(5);

        Assert.Equal((AvailabilityUp, StartMs), (Status.State, Status.StartMs));
        Assert.True(Status.SinceMs > StartMs);
        Assert.Equal(StartMs, Node.GetStatusAt(_now.WallMs)!.StartMs);
    }

    [Fact]
    public void An_agent_that_enrolled_before_the_start_but_is_not_a_node_is_reported()
    {
        _tracker.RemoveNode(_state.Find("b")!, "ops", _now);
        EnrolledAgent[] agents = [new("a", "a", 1), new("b", "b", 1), new("c", "lost", 1), new("c", "lost", 2), new("d", "new", 11)];

        Assert.StartsWith("lost has a valid certificate but is unknown", UnregisteredAgents.Describe(agents, _state, startedMs: 10));
        Assert.Empty(UnregisteredAgents.Describe(agents[..2], _state, startedMs: 10));
    }

    private static Address GetAddress(string name) => new("akka.ssl.tcp", "clustermonitor", name, 4100);

    private long GetDownSeconds(string name) => _state.Find(name)!.History.GetTotals(3_600_000, _now.WallMs).UnavailableMs / 1000;

    private void StartSeed()
    {
        _state.Apply(new SeedLivenessMarker { TimeMs = _now.WallMs, RemoteContactMs = _state.RemoteContactMs });
        _tracker = new AvailabilityTracker(_state, new NodeStateMachine("seed", FailureDetectionTimeouts.CreateDefault(20_000)));
        _tracker.Start(_now);
    }

    private void Connect(string name)
    {
        _links.SilentSince[name] = null;
        _sampling.Add(name);
        _tracker.HandleHello(new NodeHello { NodeId = name, Name = name, Incarnation = 1 }, GetAddress(name), _now, out _);
        SendSample(name);
    }

    private void Close(string name, bool willReconnect)
    {
        _links.SilentSince.Remove(name);
        _sampling.Remove(name);
        _tracker.HandleLinkClosed(GetAddress(name), "connection closed by peer", _now, willReconnect);
    }

    private void Mute(string name)
    {
        _links.SilentSince[name] = _now.MonotonicMs;
        _sampling.Remove(name);
    }

    /// <returns>The time at which the agents were lost.</returns>
    private long CutOffSeed(int seconds)
    {
        var lostMs = _now.WallMs;
        Mute("a");
        Mute("b");
        Run(seconds);
        Connect("a");
        Connect("b");
        Run(5);
        return lostMs;
    }

    /// <summary>Pauses the seed. Agents that are sampling stay connected.</summary>
    private void Pause(int durationMs)
    {
        _now = new ClockReading(_now.WallMs + durationMs, _now.MonotonicMs + durationMs);
        _links.NowMs = _now.MonotonicMs;
        _tracker.Tick(_links, _now);
    }

    private void SendSample(string name) => _tracker.HandleSample(NodeSampledFactory.Create(name, 1, _now.WallMs, 0), _links, _now);

    private void Backfill(string name, params SampledPeriod[] periods) =>
        _seedEvents.AddRange(_tracker.HandleBackfill(new BackfillStored(name, periods), _now).SeedEvents);

    private void Run(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _now = new ClockReading(_now.WallMs + 1000, _now.MonotonicMs + 1000);
            _links.NowMs = _now.MonotonicMs;
            foreach (var name in _sampling)
            {
                SendSample(name);
            }

            var effects = _tracker.Tick(_links, _now);
            _seedEvents.AddRange(effects.SeedEvents);
            _downed.AddRange(effects.MembersToDown);
        }
    }

    private sealed class Links : IPeerActivityProvider
    {
        /// <summary>Gets the open links by host. The value is null for a link that receives heartbeats.</summary>
        public Dictionary<string, long?> SilentSince { get; } = [];

        public long NowMs { get; set; }

        public SeedLoad Load { get; set; }

        public long? GetIdleMs(Address address) =>
            SilentSince.TryGetValue(address.Host!, out var sinceMs) ? NowMs - (sinceMs ?? NowMs) : null;
    }
}
