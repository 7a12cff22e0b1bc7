using System.Diagnostics;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class ThinPoolTests : IDisposable
{
    private const string DataSeries = "hw.thin_pool.utilization{device=pve/data,resource=data,type=thin pool}";
    private const string FailedSeries = "hw.status{device=pve/data,state=failed,type=thin pool}";
    private const string Healthy = "pve-data-tpool: 0 8 thin-pool 1 10/100 49/50 - rw discard_passdown queue_if_no_space - 25";

    private readonly KernelTree _tree = new KernelTree().WithFile("sys/module/dm_thin_pool/refcnt", "1")
        .WithFile("sys/block/dm-0/dm/name", "pve-data-tpool\n").WithFile("sys/block/dm-0/dm/uuid", "LVM-x-tpool\n");

    private readonly HardwareInventory _inventory = new();

    public ThinPoolTests() => FakeTool.Install(_tree, "sbin/dmsetup", $"""
        case "$*" in
          table) cat {_tree.Root}/status 2>/dev/null ;;
          "status --noflush -- vg-hung") echo started; read line ;;
          "status --noflush -- vg-removed") sed -i /vg-removed/d {_tree.Root}/status; exit 1 ;;
          "status --noflush -- vg-broken"*) exit 1 ;;
          "status --noflush -- "*) sed -n "s/^$4: //p" {_tree.Root}/status ;;
        esac
        """);

    public void Dispose() => _tree.Dispose();

    [Theory]
    [InlineData("pve/data: 0 8 thin-pool 1 10/100 25/50 - rw discard_passdown queue_if_no_space - 25 ", "pve/data Good 5000 1000")]
    [InlineData("vg/pool: 0 8 thin-pool 1 10/100 5/5 - out_of_data_space ignore_discard error_if_no_space -", "vg/pool Good 10000 1000")]
    [InlineData("a-b/c: 0 8 thin-pool 1 9/9 0/5 - ro discard_passdown queue_if_no_space needs_check 2", "a-b/c Failed 0 10000")]
    public void Parses_the_name_and_usage_of_a_pool(string line, string expected)
    {
        var pool = Assert.IsType<ThinPoolStatus>(DeviceMapperStatus.Parse(line));

        Assert.Equal(expected, $"{pool.Name} {pool.State} {pool.DataUtilization} {pool.MetadataUtilization}");
    }

    [Theory]
    [InlineData("Fail")]
    [InlineData("Error")]
    public void A_pool_without_readable_metadata_has_failed(string status) =>
        Assert.Equal(new ThinPoolStatus("vg/pool", HardwareState.Failed), DeviceMapperStatus.Parse($"vg/pool: 0 8 thin-pool {status}"));

    [Theory]
    [InlineData("pve-data-tpool", "LVM-x-tpool", "pve/data")]
    [InlineData("vg-tpool", "LVM-x", "vg/tpool")]
    [InlineData("my--vg-a--b_tdata", "LVM-x-tdata", "my-vg/a-b_tdata")]
    [InlineData("docker-253:0-7-pool", "", "docker-253:0-7-pool")]
    public void A_logical_volume_has_the_name_that_LVM_uses(string name, string uuid, string expected)
    {
        _tree.WithFile("sys/block/dm-1/dm/name", $"{name}\n").WithFile("sys/block/dm-1/dm/uuid", $"{uuid}\n");

        Assert.Equal(expected, DeviceMapperNames.ReadAll(_tree.Sys)[name]);
    }

    [Fact]
    public void Keeps_the_series_of_a_pool_while_dmsetup_fails()
    {
        using var helper = new FakeHelperHost(_tree.WithFile("status", Healthy).Root, "thin-pools");
        using var driver = CreateDriver();
        Assert.Equal(9_800, driver.AdvanceUntil(values => values.ContainsKey(DataSeries))[DataSeries]);

        File.Delete($"{_tree.Root}/status");

        Assert.Equal(MetricValue.Missing, driver.AdvanceUntil(_ => driver.Faults.Count > 0)[DataSeries]);
        Assert.Contains("dmsetup table exited with code 1", Assert.Single(driver.Faults), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Healthy, false, null)]
    [InlineData(Healthy, true, 1L)]
    [InlineData("pve-data-tpool: 0 8 thin-pool Fail", false, 1L)]
    public void A_missing_pool_has_failed_unless_it_was_deactivated_while_healthy(string status, bool reboots, long? expected)
    {
        using var helper = new FakeHelperHost(_tree.WithFile("status", status).Root, "thin-pools");
        using var before = CreateDriver();
        using var afterReboot = CreateDriver();
        before.AdvanceUntil(values => values.ContainsKey(FailedSeries));

        Directory.Delete($"{_tree.Sys}/block/dm-0", recursive: true);
        var driver = reboots ? afterReboot : before;
        driver.Advance(30);

        Assert.Equal(expected, driver.Advance(600).TryGetValue(FailedSeries, out var value) ? value : null);
    }

    [Fact]
    public void A_new_pool_does_not_replace_a_missing_one()
    {
        _inventory.Track("thin-pool", [new ExpectedHardwarePart("vg/gone", "vg/gone")], tick: 0);
        using var helper = new FakeHelperHost(_tree.WithFile("status", Healthy).Root, "thin-pools");
        using var driver = CreateDriver();

        driver.AdvanceUntil(values => values.ContainsKey(DataSeries));

        var later = driver.Advance(600);
        Assert.Equal(["vg/gone"], MissingHardwareTests.GetFailedDevices(later));
        Assert.Equal(1, later["hw.status{device=vg/gone,state=missing,type=thin pool}"]);
    }

    [Fact]
    public async Task A_pool_that_hangs_is_named_and_does_not_hide_the_others()
    {
        using var helper = new FakeHelperHost(_tree.WithFile("status", $"vg-hung: 0 8 thin-pool 253:1\n{Healthy}").Root, "thin-pools");
        using var driver = CreateDriver();
        using var blocked = Process.Start(new ProcessStartInfo($"{_tree.Root}/sbin/dmsetup", "status --noflush -- vg-hung")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        await using var input = blocked.StandardInput;
        await blocked.StandardOutput.ReadLineAsync();

        var values = driver.AdvanceUntil(values => values.ContainsKey(DataSeries));

        Assert.Equal((9_800, 1), (values[DataSeries], values["hw.status{device=vg-hung,state=unknown,type=thin pool}"]));
        Assert.Equal(["thin pool vg-hung (dmsetup status is not responding; check the pool's disks)"], driver.Faults);
        Assert.Equal(1, driver.Advance(180)["hw.status{device=vg-hung,state=failed,type=thin pool}"]);
    }

    [Fact]
    public void Limits_the_number_of_errors()
    {
        var table = string.Join('\n', Enumerable.Range(0, 25).Select(number => $"vg-broken{number}: 0 8 thin-pool 253:1"));
        using var helper = new FakeHelperHost(_tree.WithFile("status", table).Root, "thin-pools");
        using var driver = CreateDriver();

        driver.AdvanceUntil(_ => driver.Faults.Count > 0);

        Assert.Equal((20, "thin-pool (6 more errors)"), (driver.Faults.Count, driver.Faults[^1]));
    }

    [Fact]
    public void A_pool_that_is_deactivated_during_the_query_is_not_an_error()
    {
        using var helper = new FakeHelperHost(_tree.WithFile("status", $"vg-removed: 0 8 thin-pool 253:1\n{Healthy}").Root, "thin-pools");
        using var driver = CreateDriver();

        driver.AdvanceUntil(values => values.ContainsKey(DataSeries));

        Assert.Empty(driver.Faults);
    }

    [Theory]
    [InlineData("10/100 48/50 - rw", 0)]
    [InlineData("10/100 50/50 - out_of_data_space", 1)]
    [InlineData("100/100 5/50 - ro", 1)]
    public void Reports_whether_a_pool_is_full(string status, long expected)
    {
        using var helper = new FakeHelperHost(_tree.WithFile("status", $"pve-data-tpool: 0 8 thin-pool 1 {status}").Root, "thin-pools");
        using var driver = CreateDriver();

        var values = driver.AdvanceUntil(values => values.ContainsKey(DataSeries));

        Assert.Equal(expected, values["hw.status{device=pve/data,state=full,type=thin pool}"]);
    }

    private CollectorDriver CreateDriver() =>
        new(new DeviceMapperCollector(_tree.Sys, new HelperClient(_tree.Root, TimeProvider.System), _inventory));
}
