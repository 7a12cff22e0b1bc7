using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

public sealed class NodeSummaryReaderTests
{
    private readonly NodeSummaryReader _reader = NodeSummaryReader.ForSchema(NodeTestData.Schema);

    [Fact]
    public void Cpu_is_the_host_wide_sum_of_all_states_except_idle_and_iowait() =>
        Assert.Equal(0.12, _reader.Read(NodeTestData.CreateSample(10), null).Cpu, 5);

    [Fact]
    public void Cpu_is_clamped_to_one_when_rounded_shares_exceed_it()
    {
        Assert.Equal(1f, _reader.Read(NodeTestData.CreateSample(0).With(0, 9801), null).Cpu);
        Assert.Equal(0.9999f, _reader.Read(NodeTestData.CreateSample(0).With(0, 9799), null).Cpu);
    }

    [Fact]
    public void Disk_is_the_highest_utilization_of_any_local_mount() =>
        Assert.Equal(0.77, _reader.Read(NodeTestData.CreateSample(10), null).Disk, 5);

    [Fact]
    public void Missing_metrics_are_NaN()
    {
        var summary = _reader.Read(NodeTestData.CreateSample(10), NodeTestData.CreateSample(9));
        Assert.True(float.IsNaN(summary.Swap));
        Assert.True(double.IsNaN(summary.ReadBytesPerS));
    }

    [Fact]
    public void Network_rate_sums_all_devices_except_loopback()
    {
        var summary = _reader.Read(NodeTestData.CreateSample(10), NodeTestData.CreateSample(8));
        Assert.Equal(1500, summary.RxBytesPerS);
        Assert.Equal(250, summary.TxBytesPerS);
    }

    [Fact]
    public void Counter_reset_does_not_produce_a_spike()
    {
        var reset = NodeTestData.CreateSample(10)
            .With(NodeTestData.IndexOf("system.network.io", ("device", "eth1"), ("direction", "receive")), 3);
        var summary = _reader.Read(reset, NodeTestData.CreateSample(9));
        Assert.True(double.IsNaN(summary.RxBytesPerS));
        Assert.Equal(250, summary.TxBytesPerS);
        Assert.Equal(1500, _reader.Read(NodeTestData.CreateSample(11), NodeTestData.CreateSample(10)).RxBytesPerS);
    }

    [Fact]
    public void Skips_a_device_with_a_missing_value()
    {
        var column = NodeTestData.IndexOf("system.network.io", ("device", "eth1"), ("direction", "receive"));
        var missing = NodeTestData.CreateSample(10).With(column, MetricValue.Missing);
        Assert.Equal(1000, _reader.Read(missing, NodeTestData.CreateSample(9)).RxBytesPerS);
    }

    [Fact]
    public void Rates_are_NaN_without_a_previous_sample_in_the_last_ten_seconds()
    {
        Assert.True(double.IsNaN(_reader.Read(NodeTestData.CreateSample(10), null).RxBytesPerS));
        Assert.Equal(1500, _reader.Read(NodeTestData.CreateSample(20), NodeTestData.CreateSample(10)).RxBytesPerS);
        Assert.True(double.IsNaN(_reader.Read(NodeTestData.CreateSample(21), NodeTestData.CreateSample(10)).RxBytesPerS));
        Assert.True(double.IsNaN(_reader.Read(NodeTestData.CreateSample(9), NodeTestData.CreateSample(10)).RxBytesPerS));
    }
}
