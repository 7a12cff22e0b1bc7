using ClusterMonitor.Client;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Tui;
using Xunit.Abstractions;

namespace ClusterMonitor.Seed.Tests.Fleet;

/// <summary>A dashboard with 40 rows, sorted by CPU, over a fleet all of whose numbers change each second.</summary>
public sealed class FleetWindowTests(ITestOutputHelper output)
{
    private const int Rows = 40;
    private const int Seconds = 30;

    [Fact]
    public void Ten_thousand_nodes_take_no_more_bytes_than_a_thousand()
    {
        var (few, many) = (new Watched(1_000).Pass(Seconds), new Watched(10_000).Pass(Seconds));
        output.WriteLine($"bytes a second: {few / Seconds} of 1,000 nodes, {many / Seconds} of 10,000");
        Assert.InRange(many, 1, few);
    }

    [Fact]
    public void The_screen_has_the_busiest_nodes_as_they_are_and_the_others_are_at_most_some_seconds_old()
    {
        var fleet = new Watched(10_000);
        fleet.Pass(Seconds);
        fleet.Cpu[9_876] = 1;
        fleet.Pass(1);
        Assert.Equal("n9876", fleet.List.Rows[0].Id);
        Assert.All(fleet.List.Rows.Take(Rows / 2), row => Assert.Equal(fleet.Second * 1000, row.Vitals.TimeMs));
        Assert.All(fleet.List.Rows, row => Assert.InRange(fleet.Second - (row.Vitals.TimeMs / 1000), 0, 15));

        // A row that has come into sight has its whole minute.
        Assert.Equal(fleet.Table.TrailOf("n9876").ToByteArray()[^Seconds..], fleet.List.Rows[0].Trail.ToArray()[^Seconds..]);
    }

    [Fact]
    public void A_list_that_is_left_alone_takes_half_the_bytes_and_still_finds_the_busiest_nodes()
    {
        var (used, alone) = (new Watched(10_000), new Watched(10_000) { IsLeftAlone = true });
        Assert.InRange(alone.Pass(Seconds), 1, used.Pass(Seconds) / 2);

        new Random(3).Shuffle(alone.Cpu);
        alone.Pass(3);
        var busiest = alone.Cpu.Index().OrderByDescending(n => n.Item).Take(Rows / 4).Select(n => $"n{n.Index}");
        Assert.Subset(alone.List.Rows.Take(Rows).Select(r => r.Id).ToHashSet(), busiest.ToHashSet());
        alone.Pass(Seconds);
        Assert.All(alone.List.Rows, row => Assert.InRange(alone.Second - (row.Vitals.TimeMs / 1000), 0, 50));
    }

    [Theory]
    [InlineData("")]
    [InlineData("cpu>50")]
    public void A_list_that_follows_the_changes_has_the_order_of_one_that_is_sorted_from_scratch(string filter)
    {
        var (fleet, dice) = (new Watched(2_000), new Random(2));
        fleet.List.FilterText = filter;
        for (var second = 0; second < Seconds; second++)
        {
            // Equal numbers, nodes without one, and nodes that go.
            Array.Fill(fleet.Cpu, second % 2 == 0 ? float.NaN : dice.NextSingle(), dice.Next(1_900), 100);
            fleet.Table.Apply(new NodeStatusChanged($"n{dice.Next(2_000)}", null, new NodeStanding { State = AvailabilityDown }));
            if (second % 10 == 5)
            {
                fleet.Table.Apply(new NodeRemoved($"n{second}"));
            }

            fleet.Pass(1);
            using var fresh = new NodeList { FilterText = filter };
            fresh.SortBy(NodeColumn.Of(SummaryColumn.Cpu));
            fresh.Refresh(fleet.Shown);
            Assert.NotEmpty(fresh.Rows);
            Assert.Equal(fresh.Rows.Select(r => r.Id), fleet.List.Rows.Select(r => r.Id));
        }
    }

    [Fact]
    public void A_change_of_state_is_never_left_out()
    {
        var fleet = new Watched(10_000);
        fleet.Pass(2);
        fleet.Table.Apply(new NodeStatusChanged("n5", null, new NodeStanding { State = AvailabilityDown }));
        fleet.Table.Apply(new NodeRemoved("n6"));
        fleet.Pass(1);
        Assert.Equal((1, 9_999), (fleet.Shown.CountOf(AvailabilityDown), fleet.Shown.Count));
    }

    private sealed class Watched
    {
        private static readonly MetricSchema Schema = new([]);
        private readonly Random _dice = new(1);

        public Watched(int nodes)
        {
            Cpu = [.. Enumerable.Range(0, nodes).Select(_ => _dice.NextSingle() * 0.9f)];
            for (var i = 0; i < nodes; i++)
            {
                Table.Apply(new NodeStatusChanged($"n{i}", new NodeIdentity { Name = $"n{i}" }, new NodeStanding { State = AvailabilityUp }));
            }

            List.SortBy(NodeColumn.Of(SummaryColumn.Cpu));
            Pass(2);
        }

        public FleetTable Table { get; } = new();
        public FleetState Shown { get; } = new();
        public NodeList List { get; } = new();
        public float[] Cpu { get; }
        public bool IsLeftAlone { get; init; }
        public long Second { get; private set; } = 1_800_000_000;

        /// <returns>The bytes that the dashboard got.</returns>
        public long Pass(int seconds) => Enumerable.Range(0, seconds).Sum(_ =>
        {
            var ms = ++Second * 1000;
            foreach (var (i, cpu) in Cpu.Index())
            {
                var vitals = new NodeVitals { TimeMs = ms, Cpu = cpu - (_dice.NextSingle() / 500), Memory = 0.5f, RxBytesPerS = i };
                Table.Apply(new NodeSampled($"n{i}", 1, Schema, new Sample(ms, [], []), vitals));
            }

            var sight = List.Sight(open: null);
            sight.LeftAlone = IsLeftAlone;
            var frame = FleetWindow.Of(Table.FrameSince(Shown.Version), sight, Table);
            frame.TimeMs = ms;
            Shown.Apply(frame);
            List.Refresh(Shown);
            List.Place(new Rect(0, 0, 100, Rows));
            return (long)frame.CalculateSize();
        });
    }
}
