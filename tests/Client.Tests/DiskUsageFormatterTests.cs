using ClusterMonitor.Client.Formatting;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Client.Tests;

public sealed class DiskUsageFormatterTests
{
    [Theory]
    [InlineData(DiskScanStates.Complete, 49, "not found: 46.0 MiB on /srv")]
    [InlineData(DiskScanStates.Complete, 4, "largest: /srv/small 3.00 MiB")]
    [InlineData(DiskScanStates.Running, 49, "largest (partial scan): /srv/small 3.00 MiB")]
    public void Space_that_a_complete_scan_does_not_find_comes_first(string state, long usedMebibytes, string expected)
    {
        var file = new DiskEntry { Path = "/srv/small", Bytes = 3 << 20 };
        var usage = new DiskUsage
        {
            Path = "/srv",
            State = state,
            Total = file,
            Largest = { file },
            UsedBytes = usedMebibytes << 20,
            SizeBytes = 50 << 20,
        };

        Assert.StartsWith(expected, DiskUsageFormatter.SummarizeSpace(usage)[0], StringComparison.Ordinal);
    }
}
