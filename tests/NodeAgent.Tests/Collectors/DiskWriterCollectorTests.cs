using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class DiskWriterCollectorTests : IDisposable
{
    private readonly KernelTree _tree = new KernelTree()
        .WithFile("sys/fs/cgroup/cgroup.controllers", "io\n")
        .WithFile("sys/dev/block/253:0/dm/name", "vg-data\n");

    private readonly DiskWriterCollector _collector;
    private long _tick;

    public DiskWriterCollectorTests()
    {
        File.CreateSymbolicLink($"{_tree.Sys}/dev/block/8:0", "../../devices/pci0/block/sda");
        _collector = new DiskWriterCollector(_tree.Root, ContainerNameResolver.Create(_tree.Root, TimeProvider.System, null));
    }

    [Fact]
    public void Counts_only_the_writes_of_the_last_ten_minutes_even_if_the_unit_has_exited()
    {
        SetWritten("system.slice/db.service", 9000);
        Assert.Empty(Collect(1));

        SetWritten("system.slice/db.service", 9002);
        SetWritten("system.slice/export.service", 700, "7:0 253:0");
        SetWritten("lxc.payload.web", 30);
        string[] expected = ["db.service sda 2", "export.service vg-data 700", "web sda 30"];
        Assert.Equal(expected, Collect(30));

        Directory.Delete($"{_tree.Sys}/fs/cgroup/system.slice/export.service", recursive: true);
        _collector.Dispose(); // Unlike a cgroup file, a regular file remains readable after it is deleted.
        Assert.Equal(expected, Collect(500));

        SetWritten("system.slice/export.service", 800, "253:0");
        Assert.Equal(["db.service sda 0", "export.service vg-data 800", "web sda 0"], Collect(100));
    }

    [Fact]
    public void Units_without_accounting_are_counted_by_their_slice()
    {
        _tree.WithFile("sys/fs/cgroup/system.slice/system-postgresql.slice/postgresql@15.service/cpu.stat", "")
            .WithFile("sys/fs/cgroup/system.slice/cron.service/cpu.stat", "");
        foreach (var total in new[] { 100, 140 })
        {
            SetWritten("system.slice", total);
            SetWritten("system.slice/system-postgresql.slice", total);
            SetWritten("user.slice", total / 2);
            Collect(5);
        }

        Assert.Equal(["system-postgresql.slice sda 40", "user.slice sda 20"], Collect(1));
    }

    [Fact]
    public void A_new_top_writer_replaces_an_old_series_at_the_limit()
    {
        Collect(1);
        for (var i = 1; i <= 2 * RecentWrites.MaxSeries; i++)
        {
            SetWritten($"system.slice/run-{i}.service", i);
            Assert.Contains($"run-{i}.service sda {i}", Collect(5));
        }

        Assert.Equal(RecentWrites.MaxSeries, _collector.Descriptors.Length);
    }

    public void Dispose()
    {
        _collector.Dispose();
        _tree.Dispose();
    }

    private void SetWritten(string cgroup, long mebibytes, string device = "8:0") =>
        _tree.WithFile($"sys/fs/cgroup/{cgroup}/io.stat", $"{device} rbytes=5 wbytes={mebibytes << 20} rios=1 wios=1 dbytes=0 dios=0\n");

    private string[] Collect(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _collector.Read(new CollectorTick(_tick++, TimeSpan.FromSeconds(1)));
        }

        var values = new long[_collector.Descriptors.Length];
        _collector.Write(values);
        return
        [
            .. _collector.Descriptors
                .Select((d, i) => $"{d.Attribute("unit") ?? d.Attribute("container")} {d.Attribute("device")} {values[i] >> 20}")
                .Order(StringComparer.Ordinal),
        ];
    }
}
