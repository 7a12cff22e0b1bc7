using System.IO.Compression;
using ClusterMonitor.NodeAgent.Changes;
using ClusterMonitor.NodeAgent.Collectors.Jobs;

namespace ClusterMonitor.NodeAgent.Tests.Changes;

[LinuxOnly]
public sealed class HostEventReaderTests : IDisposable
{
    // 02:40 in Berlin, in the second occurrence of that hour.
    private static readonly DateTimeOffset Now = new(2024, 10, 27, 1, 40, 0, TimeSpan.Zero);
    private static readonly long NowMs = Now.ToUnixTimeMilliseconds();

    private readonly TemporaryFolder _root = new();

    public HostEventReaderTests()
    {
        Directory.CreateDirectory(_root.File("var/log"));
        Directory.CreateDirectory(_root.File("proc"));
        File.WriteAllText(_root.File("proc/uptime"), "100.00 100.00\n");
    }

    public void Dispose() => _root.Dispose();

    [Fact]
    public void Reads_current_rotated_and_compressed_logs_in_local_time()
    {
        using (var gzip = new GZipStream(File.Create(_root.File("var/log/dpkg.log.2.gz")), CompressionMode.Compress))
        {
            gzip.Write("2024-10-27 01:30:00 install old:all <none> 1\n2024-10-27 02:20:00 install curl:amd64 <none> 7.88\n"u8);
        }

        using (var zstd = new ZstandardStream(File.Create(_root.File("var/log/dpkg.log.1.zst")), CompressionMode.Compress))
        {
            zstd.Write("2024-10-27 02:25:00 remove vim:amd64 2:9.0 <none>\n"u8);
        }

        File.WriteAllText(
            _root.File("var/log/dpkg.log"),
            $"{new string('x', 100_000)}\n\0\02024-10-27 02:30:00 upgrade nginx:amd64 1.22 1.24\n"
                + "2024-10-27 02:30:01 status installed nginx:amd64 1.24\n2024-10-27 02:31:00 upgrade partial:all 1 2");
        var result = Read();
        Assert.Empty(result.Notes);
        Assert.Equal(
            ["20 package curl 7.88 installed", "15 package vim 2:9.0 removed", "10 package nginx upgraded from 1.22 to 1.24"],
            result.Events.OrderBy(e => e.TimeMs).Select(e => $"{(NowMs - e.TimeMs) / 60_000} {e.Text}"));
    }

    [Fact]
    public void Distinguishes_downgrades_which_dpkg_also_logs_as_upgrades()
    {
        string[] versions = ["1.9~rc1", "1.9", "1.9-1~bpo1", "1.9-1", "1.9-1+deb12u1", "1.9a", "1.9+git", "1.9.1", "1.010", "1.11", "1:0"];
        var pairs = versions.Zip(versions.Skip(1)).ToList();
        File.WriteAllLines(_root.File("var/log/dpkg.log"), pairs.Select(p =>
            $"2024-10-27 02:30:00 upgrade a:all {p.First} {p.Second}\n2024-10-27 02:30:00 upgrade a:all {p.Second} {p.First}"));
        Assert.Equal(
            string.Join(' ', pairs.Select(_ => "upgraded downgraded")), string.Join(' ', Read().Events.Select(e => e.Text.Split(' ')[2])));
    }

    [Fact]
    public void Missing_truncated_and_corrupt_logs_are_noted()
    {
        Assert.Equal(["Package changes are missing: the node has no dpkg log."], Read().Notes);
        File.WriteAllLines(_root.File("var/log/dpkg.log"), Enumerable.Range(0, 500).Select(i => $"2024-10-27 02:30:00 upgrade p{i} 1 2"));
        var result = Read();
        Assert.Equal((HostEventReader.MaxEventsPerSource, "p499", 1), (result.Events.Count, result.Events[^1].Subject, result.Notes.Count));
        File.WriteAllText(_root.File("var/log/dpkg.log.2.gz"), "this is not compressed");
        Assert.StartsWith("Events from the dpkg log are missing", Assert.Single(Read().Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void Jobs_are_described_as_of_the_requested_time_without_their_output()
    {
        var job = new Job(
            "dump", [new(NowMs - 90_000, NowMs - 80_000, 3, "secret"), new(NowMs - 60_000, NowMs + 5_000, 0), new(NowMs + 9_000, 0, 0)]);
        Assert.Equal(["job dump failed with exit code 3", "job dump running for 1m"], Read(job).Events.Select(e => e.Text));
    }

    private HostEvents Read(params Job[] jobs)
    {
        var time = new ManualTimeProvider(Now, TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"));
        var request = new HostEventsRequest { FromMs = NowMs - 1_800_000, ToMs = NowMs };
        return new HostEventReader(request, time).Read(new LinuxMachine(_root.Path, time), jobs);
    }
}
