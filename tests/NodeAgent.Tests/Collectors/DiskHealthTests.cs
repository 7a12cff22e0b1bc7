using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;
using static ClusterMonitor.NodeAgent.Tests.Collectors.MissingHardwareTests;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class DiskHealthTests : IDisposable
{
    private const int Hour = 3600;

    // As smartctl 7.3 answers with -n standby,3.
    private const string Standby = """{"smartctl":{"messages":[{"string":"Device is in STANDBY mode, exit(3)"}],"exit_status":3}}""";
    private const string Sleep = """{"smartctl":{"messages":[{"string":"Device is in SLEEP mode, exit(3)"}],"exit_status":3}}""";
    private const string NoIdentity = """{"smartctl":{"exit_status":2},"device":{"type":"sat","protocol":"ATA"}}""";
    private const string NotReady = """{"smartctl":{"exit_status":2},"device":{"type":"scsi","protocol":"SCSI"}}""";
    private const string NotOpened = """{"smartctl":{"exit_status":2}}""";

    private readonly KernelTree _tree = new();
    private readonly StandInHelper _helper;

    public DiskHealthTests()
    {
        _helper = new StandInHelper(_tree.Root, "disks");
        FakeTool.Install(_tree, "usr/sbin/smartctl", $"""
            for last; do :; done
            cat {_tree.Root}/answers/$(basename -- "$last")
            """);
    }

    [Fact]
    public void A_disk_that_falls_asleep_keeps_what_it_said_and_is_asked_once_an_hour()
    {
        using var disks = Start();
        Disks(("sda", """{"device":{"type":"sat"},"smart_status":{"passed":false},"endurance_used":{"current_percent":30}}"""));
        Assert.Equal([0, 1, 70, MetricValue.Missing], disks.Until(v => v.Count > 0).Values);
        Disks(("sda", Standby), ("sdb", Healthy("B")));
        disks.Advance(Hour / 2);
        Assert.Equal(4, disks.Advance(60).Count);
        Assert.Equal([0, 1, 70, MetricValue.Missing], Ask(disks, v => v.Count == 8).Values.Take(4));
        Assert.True(SpinWait.SpinUntil(() => _helper.Answers >= 2, TimeSpan.FromSeconds(20)));
        Assert.Equal(2, _helper.Answers);
    }

    [Theory]
    [InlineData(Sleep)]
    [InlineData(NoIdentity)]
    [InlineData(NotReady)]
    [InlineData(NotOpened)]
    public void A_disk_that_stops_answering_has_failed_also_after_a_restart(string answer)
    {
        const string Column = "hw.status{device=sda,serial=A,state=failed,type=disk}";
        using var disks = Start();
        Disks(("sda", Healthy("A")));
        Assert.Equal(0, disks.Until(v => v.Count > 0)[Column]);
        Disks(("sda", answer));
        Ask(disks, v => v[Column] == 1);

        // The column exists from the first sample on, or the alert would be resolved.
        using var restarted = Start();
        restarted.Until(v => v[Column] == 1);
        Disks(("sda", Healthy("A")));
        restarted.Advance(600);
        restarted.Until(v => v[Column] == 0);
    }

    [Fact]
    public void A_disk_that_vanishes_has_failed_at_once_until_it_is_replaced()
    {
        using var disks = Start();
        _tree.With("sys/block/sda/size", "1").With("sys/block/sdb/size", "1");
        Disks(("sda", Healthy("A")), ("sdb", Healthy("B")));
        disks.Until(v => v.Count == 8);
        Disks(("sdb", Healthy("B")));
        Directory.Delete($"{_tree.Sys}/block/sda", recursive: true);
        Assert.Equal(["sda"], Failed(disks.Until(v => Failed(v).Length > 0)));

        // After a reboot the healthy disk has the name of the dead one.
        Disks(("sda", Healthy("B")));
        using var rebooted = Start();
        Assert.Equal(["A (was sda)"], Failed(rebooted.Until(v => Failed(v).Length > 0)));
        Disks(("sda", Healthy("C")), ("sdb", Healthy("B")));
        Assert.Empty(Failed(Ask(rebooted, v => v.Count == 8)));
    }

    [Fact]
    public void Disks_that_swap_their_names_keep_their_serial_numbers_even_when_one_sleeps()
    {
        using var disks = Start();
        Disks(("sda", Healthy("A")), ("sdb", Healthy("B")));
        disks.Until(v => v.Count == 8);
        Disks(("sda", Standby), ("sdb", Healthy("A")));
        using var rebooted = Start();
        var values = rebooted.Until(v => v.ContainsKey("hw.errors{device=sdb,serial=A,type=disk}"));
        Assert.Contains("hw.status{device=sda,serial=B,state=failed,type=disk}", values.Keys);
        Assert.Empty(Failed(values));
    }

    [Fact]
    public void USB_disks_and_cloud_volumes_may_be_detached()
    {
        using var disks = Start();
        Directory.CreateDirectory($"{_tree.Sys}/block");
        Directory.CreateSymbolicLink($"{_tree.Sys}/block/sdb", "../devices/pci0000:00/0000:00:14.0/usb2/2-1/2-1:1.0/host6/block/sdb");
        Disks(("nvme1", Healthy("vol01", "Amazon Elastic Block Store")), ("sda", Healthy("A")), ("sdb", Healthy("B")));
        disks.Until(v => v.Count == 12);
        Disks(("sda", Healthy("A")), ("sdb", Sleep));
        Assert.Empty(Failed(Ask(disks, v => v.Count < 12)));
        Disks(("sda", Healthy("A")));
        Assert.Equal(4, Ask(disks, v => v.Count < 8).Count);
    }

    [Fact]
    public void No_disk_is_missing_when_smartctl_is_uninstalled()
    {
        using var disks = Start();
        Disks(("sda", Healthy("A")));
        disks.Until(v => v.Count > 0);
        File.Delete($"{_tree.Root}/usr/sbin/smartctl");
        Assert.Empty(Ask(disks, v => v.Count != 4));
    }

    [Fact]
    public void The_rate_of_errors_is_measured_between_two_answers()
    {
        var collector = Collector(_tree);
        using var disks = new CollectorDriver(collector);
        Disks(("sda", Healthy("A")));
        disks.Until(v => v.Count > 0);
        disks.Advance(600);
        Assert.Equal(0, collector.ReadAt(3).Ms);
        Ask(disks, _ => collector.ReadAt(3).Ms >= Hour * 1000);
    }

    [Fact]
    public void A_helper_that_fails_is_a_fault_and_one_that_refuses_is_none()
    {
        using var disks = Start();
        _tree.With("answers/--scan", "no JSON");
        disks.Until(_ => disks.Faults.Count > 0);
        Assert.StartsWith("disks (the helper failed: ", Assert.Single(disks.Faults), StringComparison.Ordinal);

        using var other = new KernelTree().With("hardware", "1 disk A\tsda\n").With("usr/sbin/smartctl", "");
        using var refusing = new StandInHelper(other.Root);
        using var refused = new CollectorDriver(Collector(other));
        refused.Until(v => v.Count == 0);
        Assert.Empty(refused.Faults);
    }

    public void Dispose()
    {
        _helper.Dispose();
        _tree.Dispose();
    }

    private static string Healthy(string serial, string model = "WDC WD40EFRX") =>
        $$"""{"smart_status":{"passed":true},"model_name":"{{model}}","serial_number":"{{serial}}"}""";

    private static DiskHealthCollector Collector(KernelTree tree) =>
        new(tree.Root, new HelperClient(tree.Root, TimeProvider.System), new HardwareInventory($"{tree.Root}/hardware"));

    private static Dictionary<string, long> Ask(CollectorDriver disks, Func<Dictionary<string, long>, bool> hasAnswer)
    {
        disks.Advance(Hour);
        return disks.Until(hasAnswer);
    }

    private CollectorDriver Start() => new(Collector(_tree));

    private void Disks(params (string Name, string Answer)[] disks)
    {
        var devices = disks.Select(d => $$"""{"name":"/dev/{{d.Name}}"}""");
        _tree.With("answers/--scan", $$"""{"devices":[{{string.Join(',', devices)}}]}""");
        Array.ForEach(disks, d => _tree.With($"answers/{d.Name}", d.Answer));
    }
}
