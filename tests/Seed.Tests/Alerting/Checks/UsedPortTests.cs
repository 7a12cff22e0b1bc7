using ClusterMonitor.Seed.Alerting.Checks.Quorum;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class UsedPortTests
{
    private const string Device = "shop { snmp = \"192.0.2.1\", community = public }";

    private readonly ChecksScenario _scenario = new(Device, "a");

    public UsedPortTests() => Report(new DeviceReading { UsedPorts = { "uplink" } });

    [Fact]
    public void A_port_that_was_up_is_down_after_a_reboot_and_a_failover()
    {
        _scenario.SetNodeState("a", AvailabilityDown).SetNodeState("b", AvailabilityUp);
        Report(new DeviceReading()); // The device lists no ports while it boots.
        Assert.Equal([0, MetricValue.Missing], ReportPortsDown());
        Assert.Single(_scenario.Events.OfType<UsedPortsChanged>());
    }

    [Fact]
    public void Used_ports_are_recovered_from_events_and_snapshots()
    {
        var (replayed, loaded) = (new ChecksState(), new ChecksState());
        foreach (var e in _scenario.Events)
        {
            replayed.Apply(e, _scenario.Now);
        }

        loaded.Load(replayed.ToSnapshot(_scenario.Now), _scenario.Now);
        Assert.Equal("uplink", Assert.Single(loaded.GetUsedPorts("shop")));
    }

    [Fact]
    public void Disabling_a_port_marks_it_as_unused()
    {
        Report(new DeviceReading { DisabledPorts = { "uplink" } });
        Assert.DoesNotContain(0, ReportPortsDown());
    }

    [Fact]
    public void Removing_the_check_clears_its_ports()
    {
        _scenario.LoadChecks("").LoadChecks(Device);
        Assert.DoesNotContain(0, ReportPortsDown());
    }

    [Fact]
    public void Transient_ports_do_not_evict_a_port_that_is_down()
    {
        foreach (var batch in Enumerable.Range(0, 2_000).Chunk(500))
        {
            Report(new DeviceReading { UsedPorts = { batch.Select(i => $"ppp{i}") }, DownPorts = { ["uplink"] = -1 } });
        }

        Assert.Equal(UsedPortTracker.MaxPorts, _scenario.ChecksState.GetUsedPorts("shop").Count);
        Assert.Equal(0, ReportPortsDown()[0]);
    }

    private long[] ReportPortsDown() =>
        Report(new DeviceReading { Values = { MetricValue.Missing, MetricValue.Missing }, DownPorts = { ["uplink"] = 0, ["spare"] = 1 } });

    private long[] Report(DeviceReading reading)
    {
        var device = _scenario.Shop;
        var report = ChecksScenario.CreateReport(device.PollerId!, device.Check.Task, _scenario.Now.WallMs, CheckOutcome.Passed, "", 1, 1);
        report.Results[0].Device = reading;
        _scenario.Engine.Apply(report, _scenario.Now);
        _scenario.Advance(1_000);
        return [.. device.TakeDeviceStatus().Values!.Reading.Values];
    }
}
