using ClusterMonitor.Tui.Views.NodeDetails;

namespace ClusterMonitor.Tui.Tests.State;

public sealed class FilesystemUsageTests
{
    [Fact]
    public void Lists_faulty_file_systems_first_and_shows_the_fullest_resource()
    {
        var detail = new NodeDetail();
        (string Name, string Mountpoint, double Value)[] series =
        [
            ("utilization", "/", 0.5), ("inodes.utilization", "/", 0.1), ("utilization", "/srv", 0.01),
            ("inodes.utilization", "/srv", 0.99), ("missing", "/srv", 0), ("missing", "/data", 1),
            ("utilization", "/pool", 0.6), ("metadata.utilization", "/pool", 0.95),
            ("utilization", "/new", 0), ("metadata.utilization", "/new", 0.2),
        ];
        foreach (var (name, mountpoint, value) in series)
        {
            var attribute = new MetricAttribute { Key = "mountpoint", Value = mountpoint };
            detail.Metrics.Add(new MetricDescriptorProto { Name = $"system.filesystem.{name}", Attributes = { attribute } });
            detail.Current.Add(value);
        }

        Assert.Equal(
            [
                ("/data", double.NaN, "", "unmounted"), ("/srv", 0.99, "inodes", ""), ("/pool", 0.95, "metadata", ""), ("/", 0.5, "", ""),
                ("/new", 0, "", ""),
            ],
            new NodeDetailMetrics(detail).Filesystems.Select(f => (f.Mount, f.Utilization, f.LimitedBy, f.Fault)));
    }

    [Fact]
    public void Shows_the_data_and_metadata_usage_of_a_thin_pool()
    {
        var pool = Assert.Single(HardwareComponent.FromMetrics([(Describe("data"), 0.98), (Describe("metadata"), 0.25)]));

        Assert.Equal(("thin pool pve-data", "98% data  25% metadata"), (pool.Name, HardwareLine.From(pool).Readings));

        static MetricDescriptorProto Describe(string resource) => new()
        {
            Name = "hw.thin_pool.utilization",
            Attributes =
            {
                new MetricAttribute { Key = "type", Value = "thin pool" },
                new MetricAttribute { Key = "device", Value = "pve-data" },
                new MetricAttribute { Key = "resource", Value = resource },
            },
        };
    }

    [Theory]
    [InlineData(0.125f, 0, 0.25)]
    [InlineData(0.75f, 0.625f, 0.75)]
    [InlineData(0.625f, 0.75f, 0.75)]
    [InlineData(0, 0.375f, 0.25)]
    public void The_disk_column_shows_the_fullest_resource(float inodes, float metadata, double expected)
    {
        var summary = new NodeSummary { Disk = 0.25f, Inodes = inodes, DiskMetadata = metadata };

        Assert.Equal(expected, FleetRow.GetValue(SummaryColumn.Disk, summary));
    }
}
