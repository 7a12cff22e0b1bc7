namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class ProcFileCollectorTests
{
    [Fact]
    public void Reports_load_averages_in_hundredths_and_the_thread_count() =>
        Assert.Equal([12840, 9703, 6491, 9876], ProcFixture.Collect(new LoadavgCollector(ProcFixture.GetProcPath("server-4.14"))).Values);

    [Fact]
    public void Malformed_loadavg_yields_zero_load_and_a_missing_thread_count()
    {
        var values = new long[4];
        new LoadavgCollector("").Parse("what is this"u8, values);
        Assert.Equal([0, 0, 0, MetricValue.Missing], values);
    }

    [Fact]
    public void Reports_uptime_in_hundredths_of_a_second() =>
        Assert.Equal([3_153_600_007], ProcFixture.Collect(new UptimeCollector(ProcFixture.GetProcPath("server-4.14"))).Values);

    [Fact]
    public void Reports_paging_counters_and_excludes_major_faults_from_minor_faults()
    {
        var vmstat = new VmstatCollector(ProcFixture.GetProcPath("server-4.14"));
        Assert.Equal([987654, 1234567, 4433221, 888777666555 - 4433221, 12], ProcFixture.Collect(vmstat).Values);
        var values = new long[5];
        vmstat.Parse("nr_free_pages 1\npgfault 7\n"u8, values);
        Assert.Equal(MetricValue.Missing, values[3]);
    }

    [Fact]
    public void Parses_pressure_totals_with_and_without_the_full_line()
    {
        var totals = new long[2];
        PressureCollector.Parse(ProcFixture.Read("container-5.15", "pressure/cpu"), totals);
        Assert.Equal([4567, MetricValue.Missing], totals);
        PressureCollector.Parse("some avg10=0.00 avg60=1.00 total=12\nfull avg10=0.00 avg60=0.00 total=34\n"u8, totals);
        Assert.Equal([12, 34], totals);
        Assert.Equal(6, ProcFixture.Collect(new PressureCollector(ProcFixture.GetProcPath("vm-6.18"))).Count);
    }

    [Fact]
    public void Reports_no_pressure_metrics_when_the_files_are_absent() =>
        Assert.Empty(ProcFixture.Collect(new PressureCollector(ProcFixture.GetProcPath("server-4.14"))));
}
