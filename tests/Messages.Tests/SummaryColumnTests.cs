using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Messages.Tests;

public sealed class SummaryColumnTests
{
    [Fact]
    public void Each_column_maps_to_a_distinct_field()
    {
        var summary = SummaryColumn.NothingKnown();
        for (var i = 0; i < SummaryColumn.All.Count; i++)
        {
            Assert.True(double.IsNaN(SummaryColumn.All[i].Get(summary)), SummaryColumn.All[i].Title);
            SummaryColumn.All[i].Set(summary, i + 1);
        }

        Assert.Equal(Enumerable.Range(1, SummaryColumn.All.Count).Select(i => (double)i), SummaryColumn.All.Select(c => c.Get(summary)));
    }

    [Fact]
    public void Every_NodeVitals_metric_field_has_a_column()
    {
        // The disk column also shows inode and btrfs metadata usage.
        string[] excludedFields =
        [
            "time_ms", "taken_to_seed_ms", "containers", "applications", "inodes", "disk_metadata", "reboot_required", "disk_full_in_s",
            "filling_mountpoint",
        ];
        Assert.Equal(NodeSummary.Descriptor.Fields.InDeclarationOrder().Count - excludedFields.Length, SummaryColumn.All.Count);
    }

    [Fact]
    public void Column_names_are_unique()
    {
        var names = SummaryColumn.All.SelectMany(c => new[] { c.FilterWord, c.Title }.Distinct()).ToList();
        Assert.Equal(names.Distinct(), names);
        Assert.All(
            SummaryColumn.All,
            c => Assert.Equal([c, c], [SummaryColumn.Find(c.FilterWord.ToUpperInvariant())!, SummaryColumn.Find(c.Title)!]));
        Assert.Equal(SummaryColumn.All.Count, SummaryColumn.All.Select(c => c.JsonName).Distinct().Count());
    }

    [Theory]
    [InlineData("disk used", "system.filesystem.utilization", "type", "ext4", true)]
    [InlineData("disk used", "system.filesystem.utilization", "type", "nfs4", false)]
    [InlineData("disk used", "system.filesystem.utilization", "type", "squashfs", false)]
    [InlineData("memory", "system.memory.utilization", "state", "used", true)]
    [InlineData("memory", "system.memory.utilization", "state", "cached", false)]
    [InlineData("net rx", "system.network.io", "direction", "receive", true)]
    [InlineData("net rx", "system.network.io", "direction", "transmit", false)]
    [InlineData("cpu", "system.cpu.utilization", "state", "user", true)]
    [InlineData("cpu", "system.cpu.utilization", "state", "iowait", false)]
    public void Column_includes_only_metrics_with_matching_attributes(
        string column, string metric, string key, string value, bool expected) =>
            Assert.Equal(
                expected, SummaryColumn.Find(column)!.Counts(MetricDescriptor.Of(metric, "1", MetricKind.Gauge, -4, (key, value))));
}
