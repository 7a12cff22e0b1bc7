namespace ClusterMonitor.Tui.Tests;

public sealed class StatusSummaryTests
{
    private static readonly long Since = SampleFleet.Now.AddMinutes(-12).ToUnixTimeMilliseconds();

    private readonly AppState _state = SampleFleet.Unknown(new ManualTime(SampleFleet.Now));

    [Fact]
    public void All_is_well_only_when_the_seed_has_told_its_alerts()
    {
        Fleet(away: 0);
        Assert.Equal("all 4 nodes are up", Say());
        Alerts();
        Assert.Equal("all 4 nodes are well", Say());
    }

    [Fact]
    public void Who_has_not_been_heard_since_the_seeds_start_is_not_called_well()
    {
        Fleet(away: 1, gone: AvailabilityUnknown);
        Assert.Equal("1 of 4 nodes has not been heard yet", Say());
    }

    [Theory]
    [InlineData("0.2.7", "all 4 nodes are well")]
    [InlineData("0.1.0", "all 4 nodes are well; 4 have another release than the seed")]
    [InlineData("", "all 4 nodes are well")]
    public void Agents_of_another_release_are_told_repairs_are_not(string agents, string says)
    {
        Alerts();
        Fleet(away: 0, agents);
        Assert.Equal(says, Say());
    }

    [Fact]
    public void Who_is_away_is_told_by_name_or_by_what_they_share()
    {
        Alerts();
        Fleet(away: 1);
        Assert.Equal("n0 is away, since 17:52; nobody is on it", Say());
        Fleet(away: 2);
        Assert.Equal("2 of 4 nodes are away, all in rack a5, since 17:52; nobody is on it", Say());
        Fleet(away: 4);
        Assert.Equal("4 of 4 nodes are away, since 17:52; nobody is on it", Say());
    }

    [Fact]
    public void Who_has_acknowledged_the_alert_is_on_it()
    {
        Fleet(away: 2);
        Alerts(new AlertInfo { Id = "a1", NodeId = "n1", State = AlertState.Firing, Acknowledged = new AlertWord { Who = "ann@desk" } });
        Assert.EndsWith("; ann@desk is on it", Say());
    }

    [Fact]
    public void While_all_are_there_alerts_count()
    {
        Fleet(away: 0);
        Alerts(new AlertInfo { Id = "a1", NodeId = "n1", State = AlertState.Firing });
        Assert.Equal("1 alert fires; nobody is on it", Say());
    }

    [Fact]
    public void A_service_that_is_down_is_told_beside_a_node_that_is_away()
    {
        Fleet(away: 1);
        Alerts(
            new AlertInfo { Id = "a1", NodeId = "n0", State = AlertState.Firing, Severity = Severity.Critical },
            new AlertInfo { Id = "a2", NodeId = "service:shop", State = AlertState.Firing, Severity = Severity.Critical });
        Assert.Equal("n0 is away, since 17:52; nobody is on it; 1 more alert fires", Say());
    }

    [Fact]
    public void An_alert_that_somebody_is_on_or_that_is_silenced_leaves_the_fleet_up_but_not_well()
    {
        Fleet(away: 0);
        Alerts(
            new AlertInfo { Id = "a1", State = AlertState.Firing, Acknowledged = new AlertWord { Who = "ann" } },
            new AlertInfo { Id = "a2", State = AlertState.Firing, SilencedUntilMs = 1 });
        Assert.Equal("all 4 nodes are up; 1 alert is acknowledged; 1 alert is silenced", Say());
    }

    [Fact]
    public void A_node_that_left_is_not_called_well()
    {
        Alerts();
        Fleet(away: 1, gone: AvailabilityLeft);
        Assert.Equal("3 of 4 nodes are up", Say());
    }

    private string Say() => new StatusSummaryLine().Of(_state);

    /// <summary>Four nodes, two of them in each rack; the first ones are away.</summary>
    private void Fleet(int away, string agents = "", AvailabilityState gone = AvailabilityDown)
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
                Identity = new NodeIdentity { Name = $"n{i}", AgentVersion = agents },
                Standing = new NodeStanding { State = i < away ? gone : AvailabilityUp, SinceMs = Since },
            };
            node.Identity.Labels["system"] = "linux";
            node.Identity.Labels["rack"] = i < 2 ? "a5" : "a6";
            frame.Nodes.Add(node);
        }

        _state.Take(frame);
    }

    private void Alerts(params AlertInfo[] alerts)
    {
        int On(AlertCategory shelf) => alerts.Count(a => AlertListState.ShelfOf(a) == shelf);
        var counts = new AlertCounts
        {
            Warning = On(AlertCategory.Firing),
            Acknowledged = On(AlertCategory.Acknowledged),
            Silenced = On(AlertCategory.Silenced),
        };
        _state.Alerts.Apply(new AlertsFrame { Full = true, SeedIncarnation = 1, Version = 1, Counts = counts, Alerts = { alerts } });
    }
}
