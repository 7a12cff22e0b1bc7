namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class StatCollectorTests
{
    [Fact]
    public void Parses_per_core_and_total_CPU_times()
    {
        var snapshot = new StatSnapshot();
        StatCollector.Parse(
            """
            cpu  13027 1 2209 180504 651 2 90 1261 0 0
            cpu0 7176 0 1198 89500 434 0 27 539 0 0
            cpu1 5850 0 1010 91004 216 0 63 721 0 0
            intr 1 2 3
            ctxt 629229
            processes 8510
            procs_running 1
            procs_blocked 4

            """u8,
            snapshot);
        Assert.Equal([StatSnapshot.AllCores, 0, 1], snapshot.Rows);
        Assert.Equal([13027, 1, 2209, 180504, 651, 2, 90, 1261], snapshot.GetCpuTimes(0).ToArray());
        Assert.Equal([5850, 0, 1010, 91004, 216, 0, 63, 721], snapshot.GetCpuTimes(2).ToArray());
        Assert.Equal([629229, 8510, 1, 4, MetricValue.Missing], snapshot.Counters);
    }

    [Fact]
    public void Omits_offline_cores_on_a_96_core_host()
    {
        var snapshot = new StatSnapshot();
        StatCollector.Parse(ProcFixture.Read("server-4.14", "stat"), snapshot);
        Assert.Equal(95, snapshot.Rows.Count);
        Assert.DoesNotContain(40, snapshot.Rows);
        Assert.Equal(95, snapshot.Rows[^1]);
        Assert.Equal(98765432, snapshot.Counters[1]);
    }

    [Fact]
    public void Shares_sum_to_100_percent_for_any_tick_length()
    {
        var shares = new long[8];
        PermyriadMath.FromDeltas([0, 0, 0, 0, 0, 0, 0, 0], [250, 0, 50, 700, 0, 0, 0, 0], shares);
        Assert.Equal([2500, 0, 500, 7000, 0, 0, 0, 0], shares);
    }

    [Fact]
    public void Decreasing_CPU_time_does_not_cause_a_spike()
    {
        var shares = new long[8];
        PermyriadMath.FromDeltas([100, 0, 0, 1000, 50, 0, 0, 0], [110, 0, 0, 1090, 49, 0, 0, 0], shares);
        Assert.Equal([1000, 0, 0, 9000, 0, 0, 0, 0], shares);
    }

    [Fact]
    public void Shares_are_missing_when_no_CPU_time_has_elapsed()
    {
        var shares = new long[8];
        PermyriadMath.FromDeltas(new long[8], new long[8], shares);
        Assert.All(shares, s => Assert.Equal(MetricValue.Missing, s));
    }

    [Fact]
    [LinuxOnly]
    public void First_tick_reports_counters_but_no_utilization()
    {
        var values = ProcFixture.Collect(new StatCollector(ProcFixture.GetProcPath("vm-6.18")));
        Assert.Equal(MetricValue.Missing, values["system.cpu.utilization{state=user}"]);
        Assert.Equal(MetricValue.Missing, values["system.cpu.utilization{cpu=1,state=idle}"]);
        Assert.True(values["system.linux.context_switches"] > 0);
        Assert.True(values["system.processes.created"] > 0);
    }

    [Fact]
    [LinuxOnly]
    public void Adds_series_for_a_core_that_comes_online()
    {
        using var tree = new KernelTree().WithFile("proc/stat", "cpu  10 0 0 90 0 0 0 0\ncpu0 10 0 0 90 0 0 0 0\nctxt 1\n");
        using var collector = new StatCollector(tree.Proc);
        collector.Read(new CollectorTick(0, TimeSpan.Zero));
        var before = collector.Descriptors;
        tree.WithFile("proc/stat", "cpu  20 0 0 180 0 0 0 0\ncpu0 10 0 0 90 0 0 0 0\ncpu1 10 0 0 90 0 0 0 0\nctxt 1\n");
        collector.Read(new CollectorTick(1, TimeSpan.FromSeconds(1)));
        Assert.Equal(before.Length + 8, collector.Descriptors.Length);
        tree.WithFile("proc/stat", "cpu  30 0 0 270 0 0 0 0\ncpu0 15 0 0 135 0 0 0 0\ncpu1 15 0 0 135 0 0 0 0\nctxt 1\n");
        collector.Read(new CollectorTick(2, TimeSpan.FromSeconds(1)));
        var values = new long[collector.Descriptors.Length];
        collector.Write(values);
        Assert.Equal((1000, 1000), (values[0], values[16]));
    }
}
