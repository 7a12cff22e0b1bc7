using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Rendering;
using ClusterMonitor.Tui.State;
using Xunit.Abstractions;

namespace ClusterMonitor.Seed.Tests.Fleet.Projection;

/// <summary>Simulates a 40-row dashboard sorted by CPU usage while the metrics of every node change each second.</summary>
[Slow]
public sealed class FleetViewportFilterTests(ITestOutputHelper output)
{
    private const int Rows = 40;
    private const int Seconds = 30;

    [Fact]
    public void Ten_thousand_nodes_use_no_more_bandwidth_than_one_thousand()
    {
        var (smallFleetBytes, largeFleetBytes) = (new DashboardHarness(1_000).Advance(Seconds),
            new DashboardHarness(10_000).Advance(Seconds));
        output.WriteLine($"bytes a second: {smallFleetBytes / Seconds} of 1,000 nodes, {largeFleetBytes / Seconds} of 10,000");
        Assert.InRange(largeFleetBytes, 1, smallFleetBytes);
    }

    [Fact]
    public void Top_rows_are_current_and_other_rows_are_at_most_15_seconds_old()
    {
        var fleet = new DashboardHarness(10_000);
        fleet.Advance(Seconds);
        fleet.Cpu[9_876] = 1;
        fleet.Advance(1);
        Assert.Equal("n9876", fleet.List.Rows[0].Id);
        Assert.All(fleet.List.Rows.Take(Rows / 2), row => Assert.Equal(fleet.Second * 1000, row.Metrics.TimeMs));
        Assert.All(fleet.List.Rows, row => Assert.InRange(fleet.Second - (row.Metrics.TimeMs / 1000), 0, 15));

        // A row that becomes visible receives its complete CPU trail.
        Assert.Equal(fleet.Table.GetCpuHistory("n9876").ToByteArray()[^Seconds..], fleet.List.Rows[0].CpuHistory.ToArray()[^Seconds..]);
    }

    [Fact]
    public void Idle_dashboard_uses_at_most_half_the_bandwidth_and_still_shows_the_busiest_nodes()
    {
        var (active, idle) = (new DashboardHarness(10_000), new DashboardHarness(10_000) { IsIdle = true });
        Assert.InRange(idle.Advance(Seconds), 1, active.Advance(Seconds) / 2);

        new Random(3).Shuffle(idle.Cpu);
        idle.Advance(3);
        var busiest = idle.Cpu.Index().OrderByDescending(n => n.Item).Take(Rows / 4).Select(n => $"n{n.Index}");
        Assert.Subset(idle.List.Rows.Take(Rows).Select(r => r.Id).ToHashSet(), busiest.ToHashSet());
        idle.Advance(Seconds);
        Assert.All(idle.List.Rows, row => Assert.InRange(idle.Second - (row.Metrics.TimeMs / 1000), 0, 50));
    }

    [Theory]
    [InlineData("")]
    [InlineData("cpu>50")]
    public void Incremental_sort_matches_a_full_sort(string filter)
    {
        var (fleet, random) = (new DashboardHarness(2_000), new Random(2));
        fleet.List.FilterText = filter;
        for (var second = 0; second < Seconds; second++)
        {
            // Covers equal values, missing values, and removed nodes.
            Array.Fill(fleet.Cpu, second % 2 == 0 ? float.NaN : random.NextSingle(), random.Next(1_900), 100);
            fleet.Table.Apply(new NodeStatusChanged($"n{random.Next(2_000)}", null, new NodeStatus { State = AvailabilityDown }));
            if (second % 10 == 5)
            {
                fleet.Table.Apply(new NodeRemoved($"n{second}"));
            }

            fleet.Advance(1);
            using var fullySorted = new NodeList { FilterText = filter };
            fullySorted.SortBy(NodeColumn.FromSummary(SummaryColumn.Cpu));
            fullySorted.Refresh(fleet.ClientState);
            Assert.NotEmpty(fullySorted.Rows);
            Assert.Equal(fullySorted.Rows.Select(r => r.Id), fleet.List.Rows.Select(r => r.Id));
        }
    }

    [Fact]
    public void Always_delivers_state_changes_and_removals()
    {
        var fleet = new DashboardHarness(10_000);
        fleet.Advance(2);
        fleet.Table.Apply(new NodeStatusChanged("n5", null, new NodeStatus { State = AvailabilityDown }));
        fleet.Table.Apply(new NodeRemoved("n6"));
        fleet.Advance(1);
        Assert.Equal((1, 9_999), (fleet.ClientState.GetCount(AvailabilityDown), fleet.ClientState.Count));
    }

    private sealed class DashboardHarness
    {
        private static readonly MetricSchema Schema = new([]);
        private readonly Random _random = new(1);

        public DashboardHarness(int nodes)
        {
            Cpu = [.. Enumerable.Range(0, nodes).Select(_ => _random.NextSingle() * 0.9f)];
            for (var i = 0; i < nodes; i++)
            {
                Table.Apply(
                    new NodeStatusChanged($"n{i}", new NodeIdentity { Name = $"n{i}" }, new NodeStatus { State = AvailabilityUp }));
            }

            List.SortBy(NodeColumn.FromSummary(SummaryColumn.Cpu));
            Advance(2);
        }

        public FleetTable Table { get; } = new();
        public FleetState ClientState { get; } = new();
        public NodeList List { get; } = new();
        public float[] Cpu { get; }
        public bool IsIdle { get; init; }
        public long Second { get; private set; } = 1_800_000_000;

        /// <returns>The number of bytes sent to the dashboard.</returns>
        public long Advance(int seconds) => Enumerable.Range(0, seconds).Sum(_ =>
        {
            var ms = ++Second * 1000;
            foreach (var (i, cpu) in Cpu.Index())
            {
                var summary = new NodeSummary { TimeMs = ms, Cpu = cpu - (_random.NextSingle() / 500), Memory = 0.5f, RxBytesPerS = i };
                Table.Apply(new NodeSampleReceived($"n{i}", 1, Schema, new Sample(ms, [], []), summary));
            }

            var viewport = List.CreateViewport(openNodeId: null);
            viewport.IsIdle = IsIdle;
            var frame = FleetViewportFilter.Filter(Table.CreateFrame(ClientState.Version), viewport, Table);
            frame.TimeMs = ms;
            ClientState.Apply(frame);
            List.Refresh(ClientState);
            List.SetBounds(new Rect(0, 0, 100, Rows));
            return (long)frame.CalculateSize();
        });
    }
}
