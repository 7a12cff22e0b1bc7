using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class MappedVolumeTests : IDisposable
{
    private const string Degraded = "hw.status{device=slow/mirror,state=degraded,type=raid}";
    private const string MirrorTable = "0 131072 raid raid1 3 0 region_size 4096 2 252:5 252:6 252:7 252:8";

    private readonly KernelTree _tree = new KernelTree().WithFile("sys/module/dm_raid/refcnt", "1")
        .WithFile("sys/block/dm-9/dm/name", "slow-mirror\n").WithFile("sys/block/dm-9/dm/uuid", "LVM-x\n")
        .WithFile("sys/dev/block/252:8/slaves/sdb/dev", "8:16\n")
        .WithFile("table", $"slow-mirror: {MirrorTable}\nslow-mirror_rimage_1: 0 131072 linear 8:16 10240\n")
        .WithFile("status/slow-mirror", "0 131072 raid raid1 2 AD 131072/131072 idle 0 0 -\n");

    private readonly HardwareInventory _inventory = new();
    private readonly FakeHelperHost _helper;

    public MappedVolumeTests()
    {
        FakeTool.Install(_tree, "sbin/dmsetup", $"""
            case "$1" in
              table) cat {_tree.Root}/table 2>/dev/null ;;
              status) cat "{_tree.Root}/status/$4" 2>/dev/null ;;
            esac
            """);
        _helper = new FakeHelperHost(_tree.Root, "thin-pools");
    }

    public void Dispose()
    {
        _helper.Dispose();
        _tree.Dispose();
    }

    [Theory]
    [InlineData("raid raid1 2 AA 8/8 idle 0 0 -", "raid Good")]
    [InlineData("raid raid1 2 aa 2/8 resync 0 0 -", "raid Good")]
    [InlineData("raid raid1 2 AA 2/8 check 128 0 -", "raid Good")]
    [InlineData($"raid raid1 2 AD 8/8 idle 0 0 - table {MirrorTable}", "raid Degraded 252:8")]
    [InlineData($"raid raid1 3 ADA 8/8 idle 0 0 - table {MirrorTable}", "raid Degraded")]
    [InlineData("raid raid1 2 -A 8/8 idle 0 0 -", "raid Degraded")]
    [InlineData("raid raid1 3 AA- 8/8 idle 0 0 -", "raid Good")]
    [InlineData("raid raid1 4 AAD- 8/8 idle 0 0 -", "raid Degraded")]
    [InlineData("raid raid5_ls 3 aaD 2/8 resync 0 0 -", "raid Degraded")]
    [InlineData("raid raid5_ls 3 AaD 2/8 recover 0 0 -", "raid Failed")]
    [InlineData("raid raid6_zr 5 ADADA 8/8 idle 0 0 -", "raid Degraded")]
    [InlineData("raid raid0 2 AD 8/8 idle 0 0 -", "raid Failed")]
    [InlineData("mirror 2 252:1 252:2 3/16 1 AA 1 core", "raid Good")]
    [InlineData("mirror 2 252:1 252:2 16/16 1 AA 3 disk 252:0 A", "raid Good")]
    [InlineData("mirror 2 252:1 252:2 15/16 1 AD 3 disk 252:0 A", "raid Degraded 252:2")]
    [InlineData("mirror 2 252:1 252:2 16/16 1 AA 3 disk 252:0 D", "raid Degraded 252:0")]
    [InlineData("mirror 2 252:1 252:2 15/16 1 RD 1 core", "raid Degraded 252:1 252:2")]
    [InlineData("mirror 2 252:1 252:2 15/16 1 FS 1 core", "raid Failed 252:1 252:2")]
    [InlineData("multipath 2 0 0 0 2 1 A 0 1 2 8:16 A 3 0 1 D 0 1 2 8:32 A 0 0 1 ", "multipath Good")]
    [InlineData("multipath 2 0 0 0 1 1 E 0 2 0 7:0 A 0 7:1 F 1 ", "multipath Degraded 7:1")]
    [InlineData("multipath 2 0 0 0 1 1 E 0 2 0 7:0 F 1 7:1 F 1 ", "multipath Failed 7:0 7:1")]
    [InlineData("multipath 2 1 0 0 0 0 ", "multipath Failed")]
    [InlineData("snapshot 16/16384 16", "snapshot Good")]
    [InlineData("snapshot Unknown", "snapshot Good")]
    [InlineData("snapshot Invalid", "snapshot Failed")]
    [InlineData("snapshot Overflow", "snapshot Failed")]
    [InlineData("snapshot-merge Merge failed", "snapshot Failed")]
    public void Parses_the_state_and_the_faulty_members(string status, string expected)
    {
        var volume = Assert.IsType<MappedVolumeStatus>(DeviceMapperStatus.Parse($"vg/lv: 0 8 {status}"));

        Assert.Equal(expected, string.Join(' ', [volume.Type, $"{volume.State}", .. volume.FaultyMembers]));
    }

    [Theory]
    [InlineData("raid")]
    [InlineData("raid raid1 2 AX 8/8 idle")]
    [InlineData("raid raid1 3 AA 8/8 idle")]
    [InlineData("mirror")]
    [InlineData("mirror 3 252:1 252:2 16/16 1 AA 1 core")]
    [InlineData("multipath")]
    [InlineData("multipath 2 0 0 0 1 1 E 0 1 0 7:0 X 0")]
    [InlineData("snapshot Broken")]
    public void An_unexpected_status_is_an_error(string status) =>
        Assert.Contains(status, Assert.Throws<FormatException>(() => DeviceMapperStatus.Parse($"vg/lv: 0 8 {status}")).Message);

    [Fact]
    public void Names_the_disk_below_a_dead_leg()
    {
        using var driver = CreateDriver();

        var values = driver.AdvanceUntil(values => values.ContainsKey(Degraded));

        Assert.Equal((1, 1), (values[Degraded], values["hw.member.faulty{device=slow/mirror,member=sdb,type=raid}"]));
        Assert.Empty(driver.Faults);
    }

    [Fact]
    public void A_volume_has_the_state_of_its_worst_segment()
    {
        const string Segments = "0 8 linear \n8 8 mirror 2 8:0 8:16 1/1 1 AA 1 core\n16 8 mirror 2 8:0 8:16 0/1 1 AS 1 core\n";
        _tree.WithFile("table", "slow-mirror: 0 8 linear 8:0 0\nslow-mirror: 8 8 mirror core\nslow-mirror: 16 8 mirror core\n")
            .WithFile("status/slow-mirror", Segments);
        using var driver = CreateDriver();

        Assert.Equal(1, driver.AdvanceUntil(values => values.ContainsKey(Degraded))[Degraded]);
    }

    [Theory]
    [InlineData("table", "thin-pools (the helper failed: dmsetup table exited with code 1)")]
    [InlineData("status/slow-mirror", "raid slow/mirror (dmsetup status exited with code 1)")]
    public void The_state_is_unknown_while_dmsetup_fails(string file, string error)
    {
        using var driver = CreateDriver();
        driver.AdvanceUntil(values => values.ContainsKey(Degraded));

        File.Delete($"{_tree.Root}/{file}");

        Assert.Equal(MetricValue.Missing, driver.AdvanceUntil(_ => driver.Faults.Count > 0)[Degraded]);
        Assert.Equal([error], driver.Faults);
    }

    [Fact]
    public void A_new_volume_does_not_have_the_state_of_a_removed_one()
    {
        using var driver = CreateDriver();
        driver.AdvanceUntil(values => values.ContainsKey(Degraded));
        _tree.WithFile("sys/module/dm_raid/refcnt", "0");
        Assert.Empty(driver.Advance(120));

        _tree.WithFile("status/slow-mirror", "0 131072 raid raid1 2 aa 0/131072 resync 0 0 -\n").WithFile("sys/module/dm_raid/refcnt", "1");

        Assert.Equal(0, driver.AdvanceUntil(values => HasValue(values, Degraded))[Degraded]);
    }

    /// <summary>The last state is the addition of a leg, the merge of a split leg, or the replacement of a leg.</summary>
    [Theory]
    [InlineData("AAA AA AAa", 0)]
    [InlineData("AAA AA- AAa", 0)]
    [InlineData("AAA AAD AAa", 1)]
    [InlineData("AAA AAa", 1)]
    public void A_rebuild_is_a_fault_only_if_a_leg_was_lost(string history, int expected)
    {
        long? degraded = null;
        foreach (var legs in history.Split(' '))
        {
            _tree.WithFile("status/slow-mirror", $"0 131072 raid raid1 {legs.Length} {legs} 8/8 idle 0 0 -\n");
            using var driver = CreateDriver();
            degraded = driver.AdvanceUntil(values => HasValue(values, Degraded))[Degraded];
        }

        Assert.Equal(expected, degraded);
    }

    [Fact]
    public void A_path_that_is_lost_during_a_reboot_is_reported_even_if_the_device_appears_late()
    {
        const string Series = "hw.status{device=mpatha,state=degraded,type=multipath}";
        _tree.WithFile("table", "mpatha: 0 8 multipath 0 0 1 1\n")
            .WithFile("status/mpatha", "0 8 multipath 2 0 0 0 1 1 A 0 2 0 8:0 A 0 8:16 A 0\n");
        using (var beforeReboot = CreateDriver())
        {
            beforeReboot.AdvanceUntil(values => values.ContainsKey(Series));
        }

        _tree.WithFile("sys/module/dm_raid/refcnt", "0");
        using var driver = CreateDriver();
        Assert.Empty(driver.Advance(60));
        _tree.WithFile("status/mpatha", "0 8 multipath 2 0 0 0 1 1 A 0 1 0 8:0 A 0\n").WithFile("sys/module/dm_raid/refcnt", "1");

        Assert.Equal(1, driver.AdvanceUntil(values => HasValue(values, Series))[Series]);
    }

    private static bool HasValue(IReadOnlyDictionary<string, long> values, string series) =>
        values.TryGetValue(series, out var value) && value != MetricValue.Missing;

    private CollectorDriver CreateDriver() =>
        new(new DeviceMapperCollector(_tree.Sys, new HelperClient(_tree.Root, TimeProvider.System), _inventory));
}
