namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class MeminfoCollectorTests
{
    [Fact]
    public void Used_memory_excludes_available_memory_and_huge_pages_and_states_sum_to_the_total()
    {
        var values = ProcFixture.Collect(new MeminfoCollector(ProcFixture.GetProcPath("server-4.14")), ticks: 2);
        var total = values["system.memory.limit"];
        Assert.Equal(791_234_560L * 1024, total);
        Assert.Equal(2L << 30, values["system.memory.usage{state=huge_pages}"]);
        Assert.Equal(((791_234_560L - 456_789_012) * 1024) - (2L << 30), values["system.memory.usage{state=used}"]);
        Assert.Equal(total, values.Where(v => v.Key.StartsWith("system.memory.usage", StringComparison.Ordinal)).Sum(v => v.Value));
        Assert.Equal(4212, values["system.memory.utilization{state=used}"]);
        Assert.Equal((33_554_428L - 20_971_520) * 1024, values["system.paging.usage{state=used}"]);
        Assert.Equal(3750, values["system.paging.utilization{state=used}"]);
    }

    [Fact]
    public void Reclaimable_ZFS_cache_is_not_counted_as_used()
    {
        // Total memory is 64 GiB with 2.5 GiB available. The ZFS ARC uses 50 GiB and has a minimum size of 2 GiB.
        using var tree = new KernelTree()
            .WithFile(
                "proc/meminfo",
                "MemTotal: 67108864 kB\nMemFree: 1258291 kB\nMemAvailable: 2621440 kB\nBuffers: 2048 kB\nCached: 1048576 kB\n")
            .WithFile(
                "proc/spl/kstat/zfs/arcstats",
                "13 1 0x01 147 39984 6 7\nname type data\nhits 4 1\nc 4 53687091200\nc_min 4 2147483648\nsize 4 53687091200\narc_meta_size "
                    + "4 9\n");
        var values = ProcFixture.Collect(new MeminfoCollector(tree.Proc));
        Assert.Equal(2109, values["system.memory.utilization{state=used}"]);
        Assert.Equal((2_621_440L * 1024) + (48L << 30), values["system.linux.memory.available"]);
        Assert.Equal(
            values["system.memory.limit"],
            values.Where(v => v.Key.StartsWith("system.memory.usage", StringComparison.Ordinal)).Sum(v => v.Value));

        // Under lxcfs, meminfo describes the container but the ARC statistics describe the host.
        tree.WithFile("proc/self/mountinfo", "1 2 0:50 /proc/meminfo /proc/meminfo rw - fuse.lxcfs lxcfs rw\n");
        Assert.Equal(9609, ProcFixture.Collect(new MeminfoCollector(tree.Proc))["system.memory.utilization{state=used}"]);
    }

    [Fact]
    public void Swap_values_are_missing_when_there_is_no_swap()
    {
        var values = ProcFixture.Collect(new MeminfoCollector(ProcFixture.GetProcPath("vm-6.18")));
        Assert.Equal(MetricValue.Missing, values["system.paging.utilization{state=used}"]);
        Assert.Equal(MetricValue.Missing, values["system.paging.usage{state=used}"]);
        Assert.NotEqual(MetricValue.Missing, values["system.memory.utilization{state=used}"]);
    }

    [Fact]
    public void Estimates_available_memory_when_MemAvailable_is_absent() =>
        Assert.Equal(
            (1024 + 128 + 256 - 64) * 1024,
            ProcFixture.Collect(new MeminfoCollector(ProcFixture.GetProcPath("container-5.15")))["system.linux.memory.available"]);
}
