namespace ClusterMonitor.Tui.Tests;

public sealed class FleetCountsTests
{
    [Fact]
    public void The_kept_tally_is_that_of_a_new_walk_after_any_frame()
    {
        var (dice, fleet) = (new Random(1), new FleetState());
        for (var round = 0; round < 3_000; round++)
        {
            var frame = new FleetFrame { Full = dice.Next(50) == 0, Seed = new SeedInfo { Version = $"0.{round / 100 % 2}.0" } };
            var node = new FleetNode { NodeId = $"n{dice.Next(4)}" };
            switch (dice.Next(3))
            {
                case 0:
                    node.Identity = new NodeIdentity { Name = node.NodeId, AgentVersion = $"0.{dice.Next(2)}.0" };
                    node.Identity.Labels["rack"] = $"r{dice.Next(2)}";
                    break;
                case 1:
                    var state = dice.Next(2) == 0 ? AvailabilityUp : AvailabilityDown;
                    node.Standing = new NodeStanding { State = state, SinceMs = dice.Next(3) };
                    break;
                default:
                    frame.Removed.Add(dice.Next(5) == 0 ? $"n{dice.Next(4)}" : "nobody");
                    break;
            }

            frame.Nodes.Add(node);
            fleet.Apply(frame);
            Assert.Equal(Text(new FleetCounts(fleet)), Text(fleet.Tally));
        }
    }

    [Fact]
    public void New_numbers_cause_no_walk_through_all_nodes()
    {
        var node = new FleetNode { NodeId = "n", Standing = new NodeStanding { State = AvailabilityUp } };
        var fleet = FleetState.Of(new FleetFrame { Full = true, Nodes = { node } });
        var before = fleet.Tally;
        var standing = new NodeStanding { State = AvailabilityUp, ClockSkewMs = 300 };
        var change = new FleetNode { NodeId = "n", Standing = standing, Vitals = new NodeVitals { Cpu = 1 } };
        fleet.Apply(new FleetFrame { Nodes = { change } });
        Assert.Same(before, fleet.Tally);
    }

    private static string Text(FleetCounts t) => $"{t.CountOf(AvailabilityUp)} {t.Away} {t.Strangers} {t.One} {t.Where} {t.SinceMs}";
}
