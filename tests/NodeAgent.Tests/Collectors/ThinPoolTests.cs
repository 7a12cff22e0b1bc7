using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class ThinPoolTests
{
    private const string DataSeries = "hw.thin_pool.utilization{device=pve-data,resource=data,type=thin pool}";

    [Theory]
    [InlineData("pve-data-tpool: 0 8 thin-pool 1 10/100 25/50 - rw discard_passdown queue_if_no_space - 25 ", "pve-data Good 5000 1000")]
    [InlineData("vg-tpool: 0 8 thin-pool 1 10/100 5/5 - out_of_data_space ignore_discard error_if_no_space -", "vg-tpool Good 10000 1000")]
    [InlineData("a--b-c-tpool: 0 8 thin-pool 1 9/9 0/5 - ro discard_passdown queue_if_no_space needs_check 2", "a--b-c Failed 0 10000")]
    public void Parses_the_name_and_usage_of_a_pool(string line, string expected)
    {
        var pool = ThinPoolStatus.Parse(line);

        Assert.Equal(expected, $"{pool.Name} {pool.State} {pool.DataUtilization} {pool.MetadataUtilization}");
    }

    [Theory]
    [InlineData("Fail")]
    [InlineData("Error")]
    public void A_pool_without_readable_metadata_has_failed(string status) =>
        Assert.Equal(new ThinPoolStatus("vg-pool", HardwareState.Failed), ThinPoolStatus.Parse($"vg-pool-tpool: 0 8 thin-pool {status}"));

    [Fact]
    public void Keeps_the_series_of_a_pool_while_dmsetup_fails()
    {
        using var tree = new KernelTree().WithFile("sys/module/dm_thin_pool/refcnt", "1").WithFile("sys/block/dm-0/ro", "0")
            .WithFile("status", "pve-data-tpool: 0 8 thin-pool 1 10/100 49/50 - rw discard_passdown queue_if_no_space - 25\n");
        FakeTool.Install(tree, "sbin/dmsetup", $"""
            [ "$*" = "status --target thin-pool --noflush" ] && cat {tree.Root}/status 2>/dev/null
            """);
        using var helper = new FakeHelperHost(tree.Root, "thin-pools");
        using var driver = new CollectorDriver(new ThinPoolCollector(tree.Sys, new HelperClient(tree.Root, TimeProvider.System)));
        Assert.Equal(9_800, driver.AdvanceUntil(values => values.ContainsKey(DataSeries))[DataSeries]);

        File.Delete($"{tree.Root}/status");

        Assert.Equal(MetricValue.Missing, driver.AdvanceUntil(_ => driver.Faults.Count > 0)[DataSeries]);
        Assert.Contains("dmsetup status exited with code 1", Assert.Single(driver.Faults), StringComparison.Ordinal);
    }
}
