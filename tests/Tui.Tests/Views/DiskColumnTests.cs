using ClusterMonitor.Tui.Views;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class DiskColumnTests : ViewTestBase
{
    [Theory]
    [InlineData(100, 1, 0.9, " 100%i ")]
    [InlineData(250, 1, 0, " inodes 100% ")]
    [InlineData(100, 0.9, 1, " 100%m ")]
    [InlineData(250, 0, 1, " meta 100% ")]
    public void The_node_list_names_the_fullest_resource(int width, float inodes, float metadata, string expected)
    {
        var metrics = _state.Fleet.Rows.First(row => row.HasCurrentMetrics).Metrics;
        metrics.Inodes = inodes;
        metrics.DiskMetadata = metadata;
        var screen = new Screen(width, 60);

        DashboardRenderer.Draw(screen, _state);

        Assert.Contains(expected, screen.Dump(trimRight: true), StringComparison.Ordinal);
    }
}
