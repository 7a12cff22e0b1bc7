using ClusterMonitor.Messages;

namespace ClusterMonitor.Hosting.Tests;

public sealed class LogDeduplicatorTests
{
    [Theory]
    [InlineData("file:/app.log.1")]
    [InlineData("file:/app.log.2.gz")]
    [InlineData("file:/app.log-20260131.gz")]
    [InlineData("file:/app.log.2026-01-31")]
    [InlineData("file:/app.log-1")]
    [InlineData("file:/app2.1", "file:/app2")]
    [InlineData("file:/app.log.2", "file:/app.log.1")]
    public void Skips_lines_that_moved_to_a_rotated_file_before_the_restart(string rotated, string log = "file:/app.log")
    {
        var deduplicator = new LogDeduplicator();
        deduplicator.Filter([CreateLine(log, 1), CreateLine(log, 2)]);
        deduplicator.Restart();

        var added = deduplicator.Filter([CreateLine(rotated, 1), CreateLine(rotated, 2), CreateLine(rotated, 3), CreateLine(log, 4)]);

        Assert.Equal([3L, 4L], added.Select(line => line.TimeUs));
    }

    [Theory]
    [InlineData("file:/hosts/10.0.0.1", "file:/hosts/10.0.0.2")]
    [InlineData("file:/worker-1", "file:/worker-2")]
    [InlineData("file:/worker.1", "file:/worker.2")]
    [InlineData("container:web", "container:web.2")]
    [InlineData("container:web.1", "container:web.2")]
    public void Tracks_numbered_sources_separately(string first, string second)
    {
        var deduplicator = new LogDeduplicator();
        deduplicator.Filter([CreateLine(first, 2)]);
        deduplicator.Restart();

        var added = deduplicator.Filter([CreateLine(second, 1), CreateLine(first, 2)]);

        Assert.Equal(second, Assert.Single(added).Source);
    }

    private static LogLine CreateLine(string source, long timeUs) => new() { Node = "web-1", Source = source, TimeUs = timeUs };
}
