using ClusterMonitor.Client.Dtos;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Passes the seed's node response to the script that formats the hardware table.</summary>
public sealed class HardwareTableTests
{
    private readonly NodeDetail _detail = new() { Node = new() { Identity = new(), Status = new() } };

    [Fact]
    public void Lists_faulty_components_first()
    {
        Add("hw.temperature", 50, ("sensor", "cpu"));
        Add("hw.gpu.utilization", 0.63, ("device", "A4000"));
        Add("hw.power", 61.5, ("type", "gpu"), ("device", "A4000"));
        Add("hw.status", 1, ("type", "raid"), ("device", "md0"), ("state", "degraded"));
        Add("hw.status", 0, ("type", "raid"), ("device", "md0"), ("state", "failed"));
        Add("hw.status", double.NaN, ("type", "disk"), ("device", "sda"), ("state", "failed"));
        Add("hw.status", 0, ("type", "fan"), ("device", "cpu"), ("state", "failed"));
        Add("hw.fan.speed", 1098, ("type", "fan"), ("device", "cpu"));

        Assert.Equal(
            "raid md0: : Degraded\ndisk sda: : Unknown\nfan cpu: 1,098 rpm: OK\ngpu A4000: 63%, 61.5 W: ",
            FormatRows("`${row.name}: ${row.readings}: ${row.status?.label ?? ''}`"));
    }

    [Fact]
    public void Shows_the_data_and_metadata_usage_of_a_thin_pool()
    {
        Add("hw.thin_pool.utilization", 0.98, ("type", "thin pool"), ("device", "pve-data"), ("resource", "data"));
        Add("hw.thin_pool.utilization", 0.25, ("type", "thin pool"), ("device", "pve-data"), ("resource", "metadata"));

        Assert.Equal("thin pool pve-data: 98% data, 25% metadata", FormatRows("`${row.name}: ${row.readings}`"));
    }

    [Fact]
    public void Lists_the_supplies_of_a_device_but_not_its_ports()
    {
        Add("hw.network.up", 1, ("device", "Gi1"));
        Add("hw.printer.supply.level", 0.25, ("device", "Toner"));
        Add("hw.battery.charge", 1, ("type", "ups"), ("device", "ups"));

        Assert.Equal("Toner: 25% remaining\nups: 100%", FormatRows("`${row.name}: ${row.readings}`"));
    }

    [Theory]
    [InlineData("degraded=0 failed=0 full=0", "OK", "ok")]
    [InlineData("degraded=0 failed=0 errors=null", "OK", "ok")]
    [InlineData("degraded=null failed=null full=0", "Unknown", "warn")]
    [InlineData("overheated=null", "Unknown", "warn")]
    [InlineData("degraded=0 failed=0 stalled=null", "Unknown", "warn")]
    [InlineData("degraded=null failed=null full=1", "Full", "crit")]
    [InlineData("degraded=0 failed=1 missing=1", "Missing", "crit")]
    [InlineData("stalled=1", "I/O stalled", "crit")]
    [InlineData("degraded=0 failed=0 device_errors=1", "Disk errors", "warn")]
    [InlineData("degraded=1 device_errors=1", "Degraded", "warn")]
    [InlineData("degraded=1 device_errors=1 data_errors=1", "Data errors", "warn")]
    [InlineData("degraded=1 recovering=1", "Degraded, rebuilding", "warn")]
    [InlineData("degraded=0 failed=0 predicted_failure=1", "Predicted failure", "warn")]
    public void Shows_the_most_severe_state(string states, string label, string tone)
    {
        foreach (var pair in states.Split(' ').Select(state => state.Split('=')))
        {
            var value = pair[1] == "null" ? double.NaN : double.Parse(pair[1], CultureInfo.InvariantCulture);
            Add("hw.status", value, ("type", "raid"), ("device", "md0"), ("state", pair[0]));
        }

        Assert.Equal($"{label} {tone}", FormatRows("`${row.status.label} ${row.status.tone}`"));
    }

    private void Add(string name, double value, params (string Key, string Value)[] attributes)
    {
        _detail.Metrics.Add(new MetricDescriptorProto
        {
            Name = name,
            Attributes = { attributes.Select(attribute => new MetricAttribute { Key = attribute.Key, Value = attribute.Value }) },
        });
        _detail.Current.Add(value);
    }

    // Live updates omit the metrics, so the table must not depend on them.
    private string FormatRows(string expression) => EmbeddedModuleLoader.Evaluate($$"""
        import { formatComponent } from './js/node/hardware.js';
        const node = {{Client.Dtos.Json.Serialize(new NodeDetailDto(_detail, includeMetrics: false))}};
        export const result = node.hardware.map(formatComponent).map(row => {{expression}}).join('\n');
        """);
}
