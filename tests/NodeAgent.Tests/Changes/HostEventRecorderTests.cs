using System.IO.Compression;
using ClusterMonitor.NodeAgent.Changes;
using ClusterMonitor.NodeAgent.Collectors.Jobs;

namespace ClusterMonitor.NodeAgent.Tests.Changes;

[LinuxOnly]
public sealed class HostEventRecorderTests : IDisposable
{
    // 02:40 in Berlin, in the second occurrence of that hour.
    private static readonly DateTimeOffset Now = new(2024, 10, 27, 1, 40, 0, TimeSpan.Zero);
    private static readonly long NowMs = Now.ToUnixTimeMilliseconds();

    private readonly TemporaryFolder _root = new();
    private readonly ManualTimeProvider _time = new(Now.AddMinutes(-30), TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"));
    private readonly List<string> _warnings = [];

    public HostEventRecorderTests()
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
    public void Missing_and_corrupt_logs_are_noted()
    {
        Assert.Equal(["Package changes are missing: the node has no dpkg log."], Read().Notes);
        File.WriteAllText(_root.File("var/log/dpkg.log.2.gz"), "this is not compressed");
        Assert.StartsWith("Package changes in dpkg.log.2.gz are missing", Assert.Single(Read().Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void Events_survive_a_restart_and_package_changes_in_between_are_added_once()
    {
        File.WriteAllText(_root.File("var/log/dpkg.log"), "2024-10-27 02:20:00 install curl:amd64 <none> 7.88\n");
        var first = Read();
        File.AppendAllText(_root.File("var/log/dpkg.log"), "2024-10-27 02:45:00 remove vim:amd64 2:9.0 <none>\n");
        _time.Advance(TimeSpan.FromMinutes(10));

        using var recorder = Start();
        Update(recorder);

        Assert.Equal(["curl", "vim"], recorder.ReadAfter(0).Events.Select(e => e.Subject));
        Assert.Equal(["vim"], recorder.ReadAfter(first.LastSequence).Events.Select(e => e.Subject));
        Assert.Empty(_warnings);
    }

    [Fact]
    public void An_incomplete_last_record_loses_no_earlier_event()
    {
        File.WriteAllText(_root.File("var/log/dpkg.log"), "2024-10-27 02:20:00 install curl:amd64 <none> 7.88\n");
        var expected = Read().Events;
        File.AppendAllBytes(_root.File(HostEventFile.FileName), [100, 1, 2]);

        using var recorder = Start();

        Assert.Equal(expected, recorder.ReadAfter(0).Events);
        Assert.Single(_warnings);
    }

    [Fact]
    public void Reported_jobs_are_recorded_without_their_output()
    {
        var jobs = new JobRegistry(null, _time, Assert.Fail);
        using var recorder = Start(jobs);
        jobs.Report("dump", isStart: true, 0, 0, "");
        _time.Advance(TimeSpan.FromSeconds(2));
        jobs.Report("dump", isStart: false, 3, 0, "secret");
        jobs.Report("vacuum", isStart: false, 0, 41_000, "secret");

        Assert.Equal(
            ["job dump started", "job dump failed with exit code 3", "job vacuum started", "job vacuum finished after 41s"],
            recorder.ReadAfter(0).Events.Select(e => e.Text));
    }

    [Theory]
    [InlineData(5_000, 5_000)]
    [InlineData(100, 9_000)]
    public void A_reboot_is_dated_between_the_two_agent_processes(long bootedMs, long expectedMs)
    {
        using var recorder = Start(interruption: new AgentInterruption { LastSampleMs = 1_000, BootedMs = bootedMs, StartedMs = 9_000 });

        var reboot = Assert.Single(recorder.ReadAfter(0).Events);
        Assert.Equal((ChangeEventKind.Reboot, expectedMs), (reboot.Kind, reboot.TimeMs));
    }

    [Fact]
    public void The_log_is_bounded_and_a_crash_loop_does_not_displace_other_events()
    {
        var log = new HostEventLog([], _time);
        for (var i = 0; i < 3 * HostEventLog.MaxEvents; i++)
        {
            log.Add(new ChangeEvent { TimeMs = NowMs + i, Subject = $"sshd@{i}.service", Text = "started" });
        }

        var events = log.ReadAfter(0).Events;
        Assert.Equal(HostEventLog.MaxEventsPerSubject, events.Count);
        Assert.EndsWith("further events are skipped)", events[^1].Text, StringComparison.Ordinal);

        for (var i = 0; i <= HostEventLog.MaxEvents; i++)
        {
            log.Add(new ChangeEvent { Subject = $"p{i}" });
        }

        var page = log.ReadAfter(0);
        Assert.Equal((HostEventLog.MaxEventsPerResponse, "p1"), (page.Events.Count, page.Events[0].Subject));
        Assert.Equal($"p{HostEventLog.MaxEventsPerResponse + 1}", log.ReadAfter(page.LastSequence).Events[0].Subject);
    }

    private static void Update(HostEventRecorder recorder)
    {
        recorder.Tick();
        recorder.PendingUpdate.Wait();
    }

    private HostEventRecorder Start(JobRegistry? jobs = null, AgentInterruption? interruption = null) => new(
        new LinuxMachine(_root.Path, _time),
        jobs ?? new JobRegistry(null, _time, Assert.Fail),
        new HostEventFile(_root.File(HostEventFile.FileName), _warnings.Add),
        interruption,
        _time);

    /// <summary>Returns what an agent records in 30 minutes.</summary>
    private HostEvents Read()
    {
        using var recorder = Start();
        _time.Advance(TimeSpan.FromMinutes(30));
        Update(recorder);
        return recorder.ReadAfter(0);
    }
}
