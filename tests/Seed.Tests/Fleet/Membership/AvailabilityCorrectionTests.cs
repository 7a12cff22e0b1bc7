using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

/// <summary>Covers labels, maintenance, clocks and notifications. The simulation compares recorded and actual outage times.</summary>
public sealed class AvailabilityCorrectionTests
{
    private const long StartMs = 1_700_000_000_000;

    private readonly MembershipState _state = new();
    private readonly HashSet<string> _running = [];
    private AvailabilityTracker _tracker = null!;
    private ClockReading _now = new(StartMs, 0);

    public AvailabilityCorrectionTests() => StartSeed(offlineSeconds: 0);

    private NodeRecord Node => _state.Find("a")!;

    private long DownSeconds => Node.History.GetIntervals(0, _now.WallMs)
        .Where(interval => interval.State is AvailabilityDown or AvailabilityUnreachable).Sum(i => i.ToMs - i.FromMs) / 1000;

    [Theory]
    [InlineData("false", 299, 0)]
    [InlineData("false", 400, 400)]
    [InlineData("true", 400, 0)]
    public void A_long_shutdown_is_downtime_unless_the_node_may_be_off(string mayBeOff, int seconds, long expected)
    {
        Connect("a", new NodeHello { Labels = { ["may-be-off"] = mayBeOff } });
        ShutDown();
        Run(seconds);

        Assert.Equal((AvailabilityLeft, expected), (Node.Observations.State, DownSeconds));
    }

    [Fact]
    public void A_shutdown_stops_counting_when_the_node_is_labeled()
    {
        Connect("a");
        ShutDown();
        Run(399);
        Node.AssignedLabels = Node.AssignedLabels.Add("may-be-off", "true");
        Run(100);

        Assert.Equal(400, DownSeconds);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(604_800)] // A backup from a week ago was restored.
    public void A_shutdown_counts_from_the_removal_of_the_label(int offlineSeconds)
    {
        Connect("a", new NodeHello { Labels = { ["may-be-off"] = "true" } });
        ShutDown();
        _state.Apply(new SeedLivenessMarker { TimeMs = _now.WallMs, DepartureCutoffMs = 1 });
        Run(1_000);
        StartSeed(offlineSeconds);
        _state.Apply(new NodeRegistered { Hello = Node.Hello, TimeMs = _now.WallMs, AssignedLabels = { ["may-be-off"] = "false" } });
        Run(400);

        Assert.Equal(400, DownSeconds);
    }

    [Theory]
    [InlineData(250, 400)]
    [InlineData(28_800, 0)]
    public void A_shutdown_continues_through_a_short_seed_outage_in_which_the_agent_did_not_run(int offlineSeconds, long expected)
    {
        Connect("a");
        ShutDown();
        Run(100);
        StartSeed(offlineSeconds);
        Run(50);
        var stop = new AgentInterruption { LastSampleMs = StartMs, StartedMs = _now.WallMs, IsClean = true };
        Connect("a", new NodeHello { Interruptions = { stop } });

        Assert.Equal(expected, DownSeconds);
    }

    [Fact]
    public void A_new_tolerance_does_not_change_past_shutdowns()
    {
        Connect("a");
        ShutDown();
        Run(100);
        Connect("a");
        Run(10);
        _tracker.Corrector.Shutdowns.Tolerance = new ShutdownToleranceChanged((_, _) => 5_000);
        ShutDown();
        Run(20);

        Assert.Equal(20, DownSeconds);
    }

    [Theory]
    [InlineData(0, 0, 900)]
    [InlineData(-86_400_000, 0, 900)]
    [InlineData(0, 600_000, 300)]
    public void A_power_cut_counts_until_the_boot_outside_maintenance(long clockErrorMs, long maintenanceMs, long expected)
    {
        Connect("a");
        _tracker.HandleMaintenance(Node, new SetMaintenance { ForMs = maintenanceMs }, _now);
        StartSeed(offlineSeconds: 1_000);

        var clockMs = _now.WallMs + clockErrorMs;
        var reboot = new AgentInterruption { LastSampleMs = StartMs, BootedMs = clockMs - 100_000, StartedMs = _now.WallMs };
        Connect("a", new NodeHello { ClockMs = clockMs, BootedMs = reboot.BootedMs, Interruptions = { reboot } });

        Assert.Equal(expected, DownSeconds);
        Assert.NotNull(Node.UncleanReboot);
        var restored = new NodeRecord(Node.ToSnapshot()).UncleanReboot;
        Assert.Equal(900_000, restored?.ToMs - restored?.FromMs);
    }

    [Theory]
    [InlineData(0, 900)]
    [InlineData(-30_000, 0)]
    public void A_delayed_handshake_ends_the_outage_at_the_boot_unless_its_record_is_stale(long recordOffsetMs, long expected)
    {
        Connect("a");
        StartSeed(offlineSeconds: 1_000);

        var bootedMs = _now.WallMs - 100_000;
        var reboot = new AgentInterruption { LastSampleMs = StartMs + recordOffsetMs, BootedMs = bootedMs, StartedMs = _now.WallMs };
        Connect("a", new NodeHello { ClockMs = _now.WallMs - 9_000, BootedMs = bootedMs, Interruptions = { reboot } });

        Assert.Equal(expected, DownSeconds);
    }

    [Fact]
    public void The_notification_names_the_seed_only_if_all_agents_are_silent()
    {
        Connect("a");
        Connect("b");
        _running.Remove("a");
        Run(5);
        Assert.Empty(Node.SeedImpairment);

        _running.Clear();
        Run(5);
        var alerts = _state.Nodes.Values
            .Select(node => new AlertInfo { Rule = "node-unreachable", Node = node.Hello.Name, SeedImpairment = node.SeedImpairment });

        Assert.Equal(
            "critical: the seed lost contact with all its agents: node-unreachable on 2 nodes: a, b",
            NotificationBuilder.FormatTitle(NotificationKind.Firing, Severity.Critical, [.. alerts]));
    }

    [Fact]
    public void Stopping_the_last_reporting_agent_does_not_attribute_an_earlier_partition_to_the_seed()
    {
        Connect("a");
        Connect("b");
        Connect("c");
        _running.ExceptWith(["b", "c"]);
        Run(60);
        ShutDown();
        Run(3);

        Assert.Empty(_tracker.Corrector.Impairments.Periods);
    }

    [Fact]
    public void A_suspend_is_reported_and_is_not_observed_time()
    {
        Connect("a");
        _now = _now with { WallMs = _now.WallMs + 3_600_000 };
        Run(1);

        Assert.Equal(AvailabilityUnknown, Assert.Single(Node.History.GetIntervals(StartMs, _now.WallMs)).State);
        Assert.StartsWith("the seed lost contact with its agents for 1h", _tracker.Corrector.Impairments.GetWarning(_now.WallMs));
    }

    private void StartSeed(int offlineSeconds)
    {
        _now = _now with { WallMs = _now.WallMs + (offlineSeconds * 1000) };
        _tracker = new AvailabilityTracker(_state, new NodeStateMachine("seed", FailureDetectionTimeouts.CreateDefault(20_000)));
        _tracker.Corrector.Shutdowns.Tolerance = new ShutdownToleranceChanged((_, _) => 300_000);
        _tracker.Start(_now);
    }

    private void Connect(string name, NodeHello? details = null)
    {
        var hello = new NodeHello(details ?? new NodeHello()) { NodeId = name, Name = name, Incarnation = 1, StartedMs = _now.WallMs };
        _tracker.HandleHello(hello, new Address("akka.ssl.tcp", "clustermonitor", name, 4100), _now, out _);
        _running.Add(name);
        SendSamples();
    }

    private void ShutDown()
    {
        _running.Remove("a");
        _tracker.HandleGracefulShutdown(Node.Address!, _now);
    }

    private void SendSamples()
    {
        foreach (var name in _running)
        {
            _tracker.HandleSample(NodeSampledFactory.Create(name, 1, _now.WallMs, 0), new NullPeerEvidence(), _now);
        }
    }

    private void Run(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _now = new ClockReading(_now.WallMs + 1000, _now.MonotonicMs + 1000);
            SendSamples();
            _tracker.Tick(new NullPeerEvidence(), _now);
            _tracker.ReviewShutdowns(_now);
        }
    }
}
