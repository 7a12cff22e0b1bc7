namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class StatusSummaryTests
{
    private static readonly long SinceMs = SampleFleet.Now.AddMinutes(-12).ToUnixTimeMilliseconds();

    private readonly FleetState _fleet = new();
    private readonly AlertListState _alerts = new();
    private readonly Clock _clock = new(new ManualTimeProvider(SampleFleet.Now));

    [Fact]
    public void Reports_healthy_only_after_the_alerts_are_loaded()
    {
        ApplyFleet(unavailableCount: 0);
        Assert.Equal("all 4 nodes are up", GetSummary());
        ApplyAlerts();
        Assert.Equal("all 4 nodes are healthy", GetSummary());
    }

    [Fact]
    public void A_node_in_the_unknown_state_is_not_reported_as_healthy()
    {
        ApplyFleet(unavailableCount: 1, unavailableState: AvailabilityUnknown);
        Assert.Equal("1 of 4 nodes has not reported yet", GetSummary());
    }

    [Theory]
    [InlineData("0.2.7", "all 4 nodes are healthy")]
    [InlineData("0.1.0", "all 4 nodes are healthy; 4 agent version mismatches")]
    [InlineData("", "all 4 nodes are healthy")]
    public void Reports_agent_version_mismatches_but_ignores_patch_versions(string agentVersion, string expected)
    {
        ApplyAlerts();
        ApplyFleet(unavailableCount: 0, agentVersion);
        Assert.Equal(expected, GetSummary());
    }

    [Fact]
    public void Identifies_down_nodes_by_name_or_by_a_shared_label()
    {
        ApplyAlerts();
        ApplyFleet(unavailableCount: 1);
        Assert.Equal("n0 is down since 17:52; unacknowledged", GetSummary());
        ApplyFleet(unavailableCount: 2);
        Assert.Equal("2 of 4 nodes are down, all in rack a5, since 17:52; unacknowledged", GetSummary());
        ApplyFleet(unavailableCount: 4);
        Assert.Equal("4 of 4 nodes are down since 17:52; unacknowledged", GetSummary());
    }

    [Fact]
    public void Shows_who_acknowledged_the_alert()
    {
        ApplyFleet(unavailableCount: 2);
        ApplyAlerts(
            new AlertInfo { Id = "a1", NodeId = "n1", State = AlertState.Firing, Acknowledged = new AlertWord { Who = "ann@desk" } });
        Assert.EndsWith("; acknowledged by ann@desk", GetSummary());
    }

    [Fact]
    public void Shows_firing_alerts_when_all_nodes_are_up()
    {
        ApplyFleet(unavailableCount: 0);
        ApplyAlerts(new AlertInfo { Id = "a1", NodeId = "n1", State = AlertState.Firing });
        Assert.Equal("1 unacknowledged alert", GetSummary());
    }

    [Fact]
    public void Does_not_describe_unreachable_nodes_as_down()
    {
        ApplyAlerts();
        ApplyFleet(unavailableCount: 1, unavailableState: AvailabilityUnreachable);
        Assert.Equal("n0 is unreachable since 17:52; unacknowledged", GetSummary());

        var mixed = StatusSummaryInput.From(_fleet, _alerts) with { Unavailable = 2, Down = 1, UnavailableNodeName = "" };
        Assert.Equal("2 of 4 nodes are unavailable since 17:52; unacknowledged", StatusSummary.From(mixed).Format(_clock));
    }

    [Fact]
    public void Shows_a_firing_check_alert_in_addition_to_a_down_node()
    {
        ApplyFleet(unavailableCount: 1);
        ApplyAlerts(
            new AlertInfo { Id = "a1", NodeId = "n0", State = AlertState.Firing, Severity = Severity.Critical },
            new AlertInfo { Id = "a2", NodeId = "service:shop", State = AlertState.Firing, Severity = Severity.Critical });
        Assert.Equal("n0 is down since 17:52; unacknowledged; 1 more alert firing", GetSummary());
    }

    [Fact]
    public void Acknowledged_or_silenced_alerts_report_the_fleet_as_up_but_not_healthy()
    {
        ApplyFleet(unavailableCount: 0);
        ApplyAlerts(
            new AlertInfo { Id = "a1", State = AlertState.Firing, Acknowledged = new AlertWord { Who = "ann" } },
            new AlertInfo { Id = "a2", State = AlertState.Firing, SilencedUntilMs = 1 });
        Assert.Equal("all 4 nodes are up; 1 alert acknowledged; 1 alert silenced", GetSummary());
    }

    [Fact]
    public void A_node_that_left_is_not_reported_as_healthy()
    {
        ApplyAlerts();
        ApplyFleet(unavailableCount: 1, unavailableState: AvailabilityLeft);
        Assert.Equal("3 of 4 nodes are up", GetSummary());
    }

    private string GetSummary() => StatusSummary.From(_fleet, _alerts).Format(_clock);

    /// <summary>
    /// Applies a fleet of four nodes, two per rack, in which the first <paramref name="unavailableCount"/> nodes are unavailable.
    /// </summary>
    private void ApplyFleet(int unavailableCount, string agentVersion = "", AvailabilityState unavailableState = AvailabilityDown)
    {
        var frame = new FleetFrame
        {
            Full = true,
            SeedIncarnation = 1,
            Version = 1,
            TimeMs = SampleFleet.Now.ToUnixTimeMilliseconds(),
            Seed = new SeedInfo { Version = "0.2.0" },
        };
        for (var i = 0; i < 4; i++)
        {
            var node = new FleetNode
            {
                NodeId = $"n{i}",
                Identity = new NodeIdentity { Name = $"n{i}", AgentVersion = agentVersion },
                Standing = new NodeStanding { State = i < unavailableCount ? unavailableState : AvailabilityUp, SinceMs = SinceMs },
            };
            node.Identity.Labels["system"] = "linux";
            node.Identity.Labels["rack"] = i < 2 ? "a5" : "a6";
            frame.Nodes.Add(node);
        }

        _fleet.Apply(frame);
    }

    private void ApplyAlerts(params AlertInfo[] alerts)
    {
        int CountAlerts(AlertCategory category) => alerts.Count(a => AlertListState.GetCategory(a) == category);
        var counts = new AlertCounts
        {
            Warning = CountAlerts(AlertCategory.Firing),
            Acknowledged = CountAlerts(AlertCategory.Acknowledged),
            Silenced = CountAlerts(AlertCategory.Silenced),
        };
        _alerts.Apply(new AlertsFrame { Full = true, SeedIncarnation = 1, Version = 1, Counts = counts, Alerts = { alerts } });
    }
}
