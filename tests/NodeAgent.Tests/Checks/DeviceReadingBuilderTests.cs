using ClusterMonitor.NodeAgent.Snmp;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class DeviceReadingBuilderTests
{
    private readonly DeviceReadingBuilder _builder = new();

    [Fact]
    public void Reports_the_rate_between_polls_and_keeps_it_when_a_port_is_added()
    {
        Assert.Equal([double.NaN], Poll(0, ("eth1", 1_000)));
        Assert.Equal([100], Poll(30, ("eth1", 4_000)));
        Assert.Equal([double.NaN, 50], Poll(60, ("eth0", 9), ("eth1", 5_500)));
        Assert.Equal([0, double.NaN], Poll(90, ("eth0", 9), ("eth1", MetricValue.Missing)));
        Assert.Equal([0, 10], Poll(120, ("eth0", 9), ("eth1", 6_100)));
    }

    /// <summary>Returns the rate of each port.</summary>
    private double[] Poll(int seconds, params (string Port, long Total)[] ports)
    {
        SnmpSeries[] series = [.. ports.Select(p => new SnmpSeries(
            MetricDescriptor.Of("system.network.io", "By", MetricKind.Counter, 0, ("device", p.Port)), p.Total))];
        var reading = _builder.Build(new SnmpPollResult("", "", null, series, []), seconds * 1000L);
        var schema = MetricSchema.FromProto(CompressedSchema.Decode(reading.Schema));
        return [.. Enumerable.Range(0, ports.Length).Select(schema.Rates.Of)
            .Select(c => schema.Descriptors[c].ToDouble(reading.Values[c]))];
    }
}
