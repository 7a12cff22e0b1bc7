using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Formatting;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Client.Tests;

public sealed class DiskUsageFormatterTests
{
    [Theory]
    [InlineData(DiskScanStates.Complete, 49, "not found: 46.0 MiB on /srv")]
    [InlineData(DiskScanStates.Complete, 4, "largest: /srv/small 3.00 MiB")]
    [InlineData(DiskScanStates.Running, 49, "largest (partial scan): /srv/small 3.00 MiB")]
    [InlineData(DiskScanStates.Partial, 49, "not scanned: 46.0 MiB on /srv")]
    [InlineData(DiskScanStates.Complete, 1, "sizes are overstated: the total of 3.00 MiB exceeds the 1.00 MiB in use")]
    public void A_difference_from_the_used_space_comes_first(string state, long usedMebibytes, string expected)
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

    [Fact]
    public void A_partial_result_leads_with_what_could_not_be_read()
    {
        var file = new DiskEntry { Path = "/srv/small", Bytes = 2 << 20 };
        var usage = new DiskUsage
        {
            State = DiskScanStates.Partial,
            Total = file,
            Largest = { file },
            Unreadable = { "/srv/private" },
            UnreadableCount = 2,
            Snapshots = { "/srv/daily" },
            SnapshotCount = 1,
            UsedBytes = 20 << 20,
            SizeBytes = 20 << 20,
        };

        Assert.Equal(
            [
                "could not read 2 paths, which may hold 18.0 MiB: /srv/private, …",
                "1 snapshot not counted: /srv/daily",
                "largest (partial scan): /srv/small 2.00 MiB",
            ],
            DiskUsageFormatter.Summarize(usage));
        Assert.Equal(["could not read 2 paths: /srv/private, …"], DiskUsageFormatter.SummarizeFiles(usage));
    }

    [Theory]
    [InlineData(true, 4096, 1, "unknown", null)]
    [InlineData(true, 0, 2, "unknown", null)]
    [InlineData(true, 8192, 2, ">8.00 KiB", 8192L)]
    [InlineData(false, 0, 1, "0 B", 0L)]
    public void An_unreadable_directory_has_no_size(bool isPartial, long bytes, long files, string text, long? jsonBytes)
    {
        var entry = new DiskEntryDto(new() { Kind = DiskEntryKinds.Directory, IsPartial = isPartial, Bytes = bytes, Files = files });

        Assert.Equal((text, jsonBytes), (entry.SizeText, entry.Bytes));
    }
}
