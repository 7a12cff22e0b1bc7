using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;
using static ClusterMonitor.NodeAgent.Tests.Collectors.MissingHardwareTests;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class DiskHealthTests : IDisposable
{
    private const int HourSeconds = 3600;

    // These responses match the output of smartctl 7.3 with -n standby,3.
    private const string Standby = """{"smartctl":{"messages":[{"string":"Device is in STANDBY mode, exit(3)"}],"exit_status":3}}""";
    private const string Sleep = """{"smartctl":{"messages":[{"string":"Device is in SLEEP mode, exit(3)"}],"exit_status":3}}""";
    private const string NoIdentity = """{"smartctl":{"exit_status":2},"device":{"type":"sat","protocol":"ATA"}}""";
    private const string NotReady = """{"smartctl":{"exit_status":2},"device":{"type":"scsi","protocol":"SCSI"}}""";
    private const string NotOpened = """{"smartctl":{"exit_status":2}}""";

    private readonly KernelTree _tree = new();
    private readonly FakeHelperHost _helper;

    public DiskHealthTests()
    {
        _helper = new FakeHelperHost(_tree.Root, "disks");
        FakeTool.Install(_tree, "usr/sbin/smartctl", $"""
            for last; do :; done
            cat {_tree.Root}/answers/$(basename -- "$last")
            """);
    }

    [Fact]
    public void Disk_in_standby_keeps_its_last_values_and_is_polled_hourly()
    {
        using var disks = CreateDriver();
        SetDisks(("sda", """{"device":{"type":"sat"},"smart_status":{"passed":false},"endurance_used":{"current_percent":30}}"""));
        Assert.Equal([0, 1, 70, MetricValue.Missing], disks.AdvanceUntil(v => v.Count > 0).Values);
        SetDisks(("sda", Standby), ("sdb", CreateHealthyResponse("B")));
        disks.Advance(HourSeconds / 2);
        Assert.Equal(4, disks.Advance(60).Count);
        Assert.Equal([0, 1, 70, MetricValue.Missing], AdvanceToNextPoll(disks, v => v.Count == 8).Values.Take(4));
        Assert.True(SpinWait.SpinUntil(() => _helper.ResponseCount >= 2, TimeSpan.FromSeconds(20)));
        Assert.Equal(2, _helper.ResponseCount);
    }

    [Theory]
    [InlineData(Sleep)]
    [InlineData(NoIdentity)]
    [InlineData(NotReady)]
    [InlineData(NotOpened)]
    public void Unresponsive_disk_is_reported_as_failed_across_agent_restarts(string response)
    {
        const string FailedSeries = "hw.status{device=sda,serial=A,state=failed,type=disk}";
        using var disks = CreateDriver();
        SetDisks(("sda", CreateHealthyResponse("A")));
        Assert.Equal(0, disks.AdvanceUntil(v => v.Count > 0)[FailedSeries]);
        SetDisks(("sda", response));
        AdvanceToNextPoll(disks, v => v[FailedSeries] == 1);

        // The series must exist in the first sample after a restart; otherwise, the alert would resolve.
        using var restarted = CreateDriver();
        restarted.AdvanceUntil(v => v[FailedSeries] == 1);
        SetDisks(("sda", CreateHealthyResponse("A")));
        restarted.Advance(600);
        restarted.AdvanceUntil(v => v[FailedSeries] == 0);
    }

    [Theory]
    [InlineData(Sleep)]
    [InlineData(NoIdentity)]
    [InlineData(NotReady)]
    [InlineData(NotOpened)]
    public void Unresponsive_disk_is_not_treated_as_being_in_standby(string response)
    {
        using var disks = CreateDriver();
        SetDisks(("sda", CreateHealthyResponse("A")));
        Assert.Equal([0], GetFailedValues(disks.AdvanceUntil(v => v.Count > 0)));

        // The second disk shows that the poll has completed.
        SetDisks(("sda", response), ("sdb", CreateHealthyResponse("B")));
        var values = AdvanceToNextPoll(disks, v => v.Keys.Any(series => series.Contains("device=sdb", StringComparison.Ordinal)));

        Assert.Equal([1], GetFailedValues(values));

        static IEnumerable<long> GetFailedValues(Dictionary<string, long> values) => values
            .Where(v => v.Key.Contains("device=sda", StringComparison.Ordinal) && v.Key.Contains("state=failed", StringComparison.Ordinal))
            .Select(v => v.Value);
    }

    [Fact]
    public void Missing_disk_is_reported_as_failed_until_it_is_replaced()
    {
        using var disks = CreateDriver();
        _tree.WithFile("sys/block/sda/size", "1").WithFile("sys/block/sdb/size", "1");
        SetDisks(("sda", CreateHealthyResponse("A")), ("sdb", CreateHealthyResponse("B")));
        disks.AdvanceUntil(v => v.Count == 8);
        SetDisks(("sdb", CreateHealthyResponse("B")));
        Directory.Delete($"{_tree.Sys}/block/sda", recursive: true);
        Assert.Equal(["sda"], GetFailedDevices(disks.AdvanceUntil(v => GetFailedDevices(v).Length > 0)));

        // After a reboot, the healthy disk takes over the device name of the failed disk.
        SetDisks(("sda", CreateHealthyResponse("B")));
        using var rebooted = CreateDriver();
        Assert.Equal(["A (was sda)"], GetFailedDevices(rebooted.AdvanceUntil(v => GetFailedDevices(v).Length > 0)));
        SetDisks(("sda", CreateHealthyResponse("C")), ("sdb", CreateHealthyResponse("B")));
        Assert.Empty(GetFailedDevices(AdvanceToNextPoll(rebooted, v => v.Count == 8)));
    }

    [Fact]
    public void Disks_keep_their_serial_numbers_when_names_are_swapped_and_one_is_in_standby()
    {
        using var disks = CreateDriver();
        SetDisks(("sda", CreateHealthyResponse("A")), ("sdb", CreateHealthyResponse("B")));
        disks.AdvanceUntil(v => v.Count == 8);
        SetDisks(("sda", Standby), ("sdb", CreateHealthyResponse("A")));
        using var rebooted = CreateDriver();
        var values = rebooted.AdvanceUntil(v => v.ContainsKey("hw.errors{device=sdb,serial=A,type=disk}"));
        Assert.Contains("hw.status{device=sda,serial=B,state=failed,type=disk}", values.Keys);
        Assert.Empty(GetFailedDevices(values));
    }

    [Fact]
    public void Detached_USB_disks_and_cloud_volumes_are_not_reported_as_failed()
    {
        using var disks = CreateDriver();
        Directory.CreateDirectory($"{_tree.Sys}/block");
        Directory.CreateSymbolicLink($"{_tree.Sys}/block/sdb", "../devices/pci0000:00/0000:00:14.0/usb2/2-1/2-1:1.0/host6/block/sdb");
        SetDisks(("nvme1", CreateHealthyResponse("vol01", "Amazon Elastic Block Store")), ("sda", CreateHealthyResponse("A")), ("sdb",
            CreateHealthyResponse("B")));
        disks.AdvanceUntil(v => v.Count == 12);
        SetDisks(("sda", CreateHealthyResponse("A")), ("sdb", Sleep));
        Assert.Empty(GetFailedDevices(AdvanceToNextPoll(disks, v => v.Count < 12)));
        SetDisks(("sda", CreateHealthyResponse("A")));
        Assert.Equal(4, AdvanceToNextPoll(disks, v => v.Count < 8).Count);
    }

    [Fact]
    public void Disks_are_not_reported_as_missing_when_smartctl_is_uninstalled()
    {
        using var disks = CreateDriver();
        SetDisks(("sda", CreateHealthyResponse("A")));
        disks.AdvanceUntil(v => v.Count > 0);
        File.Delete($"{_tree.Root}/usr/sbin/smartctl");
        Assert.Empty(AdvanceToNextPoll(disks, v => v.Count != 4));
    }

    [Fact]
    public void Error_rate_uses_the_time_between_polls()
    {
        var collector = CreateCollector(_tree);
        using var disks = new CollectorDriver(collector);
        SetDisks(("sda", CreateHealthyResponse("A")));
        disks.AdvanceUntil(v => v.Count > 0);
        disks.Advance(600);
        Assert.Equal(0, collector.GetReadingTime(3).TimestampMs);
        AdvanceToNextPoll(disks, _ => collector.GetReadingTime(3).TimestampMs >= HourSeconds * 1000);
    }

    [Fact]
    public void Invalid_output_is_a_collector_error_and_not_a_disk_failure()
    {
        using var disks = CreateDriver();
        SetDisks(("sda", "Segmentation fault"), ("sdb", CreateHealthyResponse("B")));

        var values = disks.AdvanceUntil(v => v.Count > 0);

        Assert.Equal(["disk-health (invalid output from smartctl for sda)"], disks.Faults);
        Assert.Equal(MetricValue.Missing, values["hw.status{device=sda,state=failed,type=disk}"]);
        Assert.Equal(0, values["hw.status{device=sdb,serial=B,state=failed,type=disk}"]);
        SetDisks(("sda", CreateHealthyResponse("A")), ("sdb", CreateHealthyResponse("B")));
        AdvanceToNextPoll(disks, _ => disks.Faults.Count == 0);
    }

    [Fact]
    public void Helper_failure_is_a_fault_but_a_refused_request_is_not()
    {
        using var disks = CreateDriver();
        _tree.WithFile("answers/--scan", "no JSON");
        disks.AdvanceUntil(_ => disks.Faults.Count > 0);
        Assert.StartsWith("disks (the helper failed: ", Assert.Single(disks.Faults), StringComparison.Ordinal);

        using var other = new KernelTree().WithFile("hardware", "1 disk A\tsda\n").WithFile("usr/sbin/smartctl", "");
        using var refusingHelper = new FakeHelperHost(other.Root);
        using var refusedDriver = new CollectorDriver(CreateCollector(other));
        refusedDriver.AdvanceUntil(v => v.Count == 0);
        Assert.Empty(refusedDriver.Faults);
    }

    public void Dispose()
    {
        _helper.Dispose();
        _tree.Dispose();
    }

    private static string CreateHealthyResponse(string serial, string model = "WDC WD40EFRX") =>
        $$"""{"smart_status":{"passed":true},"model_name":"{{model}}","serial_number":"{{serial}}"}""";

    private static DiskHealthCollector CreateCollector(KernelTree tree) =>
        new(tree.Root, new HelperClient(tree.Root, TimeProvider.System), new HardwareInventory($"{tree.Root}/hardware"));

    private static Dictionary<string, long> AdvanceToNextPoll(CollectorDriver disks, Func<Dictionary<string, long>, bool> condition)
    {
        disks.Advance(HourSeconds);
        return disks.AdvanceUntil(condition);
    }

    private CollectorDriver CreateDriver() => new(CreateCollector(_tree));

    private void SetDisks(params (string Name, string Response)[] disks)
    {
        var devices = disks.Select(d => $$"""{"name":"/dev/{{d.Name}}"}""");
        _tree.WithFile("answers/--scan", $$"""{"devices":[{{string.Join(',', devices)}}]}""");
        foreach (var d in disks)
        {
            _tree.WithFile($"answers/{d.Name}", d.Response);
        }
    }
}
