namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class FleetCountsTests
{
    [Fact]
    public void Cached_counts_match_a_full_recount_after_every_frame()
    {
        var (random, fleet) = (new Random(1), new FleetState());
        for (var round = 0; round < 3_000; round++)
        {
            var frame = new FleetFrame { Full = random.Next(50) == 0, Seed = new SeedInfo { Version = $"0.{round / 100 % 2}.0" } };
            var node = new FleetNode { NodeId = $"n{random.Next(4)}" };
            switch (random.Next(3))
            {
                case 0:
                    node.Identity = new NodeIdentity { Name = node.NodeId, AgentVersion = $"0.{random.Next(2)}.0" };
                    node.Identity.Labels["rack"] = $"r{random.Next(2)}";
                    break;
                case 1:
                    var state = random.Next(2) == 0 ? AvailabilityUp : AvailabilityDown;
                    node.Status = new NodeStatus { State = state, SinceMs = random.Next(3) };
                    break;
                default:
                    frame.Removed.Add(random.Next(5) == 0 ? $"n{random.Next(4)}" : "nobody");
                    break;
            }

            frame.Nodes.Add(node);
            fleet.Apply(frame);
            Assert.Equal(Format(new FleetCounts(fleet)), Format(fleet.Counts));
        }
    }

    [Fact]
    public void Metric_updates_do_not_trigger_a_recount()
    {
        var node = new FleetNode { NodeId = "n", Status = new NodeStatus { State = AvailabilityUp } };
        var fleet = FleetState.From(new FleetFrame { Full = true, Nodes = { node } });
        var before = fleet.Counts;
        var status = new NodeStatus { State = AvailabilityUp, ClockSkewMs = 300 };
        var change = new FleetNode { NodeId = "n", Status = status, Summary = new NodeSummary { Cpu = 1 } };
        fleet.Apply(new FleetFrame { Nodes = { change } });
        Assert.Same(before, fleet.Counts);
    }

    private static string Format(FleetCounts t) => $"{t.GetCount(AvailabilityUp)} {t.UnavailableCount}";
}
