using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Tests.Collectors;

namespace ClusterMonitor.NodeAgent.Tests.Sampling;

public sealed class RunRecorderTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory().FullName;
    private readonly List<string> _warnings = [];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("a", "b", 10, 10)]
    [InlineData("a", "a", 60_000, 0)]
    [InlineData("", "", 60_000, 60_000)]
    [InlineData("", "", 10, 0)]
    public void A_reboot_is_recognized_by_the_boot_ID_or_else_the_boot_time(string firstId, string secondId, long bootedMs, long expected)
    {
        Run(firstId, bootedMs: 1, startedMs: 1_000);

        Assert.Equal(
            new AgentInterruption { LastSampleMs = 2_000, BootedMs = expected, StartedMs = 70_000, IsClean = true },
            Assert.Single(Run(secondId, bootedMs, startedMs: 70_000)));
    }

    [Theory]
    [InlineData(true, 120_000)]
    [InlineData(false, 148_000)]
    public void The_last_sample_is_saved_less_often_while_the_seeds_receive_it(bool isDelivered, long expectedMs)
    {
        var saved = new AgentRun();
        var recorder = new RunRecorder(null, new MachineInfo("", "", 1, 1, 0), 0, run => saved = run);
        for (var timeMs = 0; timeMs <= 150_000; timeMs += 1_000)
        {
            recorder.RecordSample(timeMs, isDelivered);
        }

        Assert.Equal(expectedMs, saved.LastSampleMs);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    [InlineData(100_000)]
    public void A_damaged_file_is_reported_and_replaced(int length)
    {
        File.WriteAllBytes(Path.Combine(_directory, "last-run"), new byte[length]);

        Assert.Empty(Run("a", 1, 1_000));
        Assert.Single(Run("a", 1, 9_000));
        Assert.Contains("last-run", Assert.Single(_warnings));
    }

    [Theory]
    [InlineData("var/lib/systemd/pstore/1700000100/001/dmesg.txt", 100, true)]
    [InlineData("var/crash/202311142215/dmesg.202311142215", 100, true)]
    [InlineData("var/lib/systemd/pstore/dmesg-ramoops-0", -100, false)]
    [InlineData("var/lib/systemd/pstore/console-ramoops-0", 100, false)]
    public void Unclean_reboot_is_a_kernel_crash_if_a_new_crash_log_exists(string path, int secondsAfterLastSample, bool expected)
    {
        const long LastSampleMs = 1_700_000_000_000;
        using var host = new KernelTree().WithFile(path, "");
        var writtenAt = DateTime.UnixEpoch.AddMilliseconds(LastSampleMs).AddSeconds(secondsAfterLastSample);
        File.SetLastWriteTimeUtc($"{host.Root}/{path}", writtenAt);
        var recorder = new RunRecorder(
            new AgentRun { BootId = "a", LastSampleMs = LastSampleMs },
            new MachineInfo("", "", 1, 1, LastSampleMs + 90_000) { BootId = "b" },
            LastSampleMs + 120_000,
            _ => { },
            sinceMs => KernelCrashDetector.HasCrashedSince(host.Root, sinceMs));
        Assert.Equal(expected, Assert.Single(recorder.Interruptions).IsKernelCrash);
    }

    [Fact]
    [LinuxOnly]
    public void The_record_is_overwritten_in_place_if_no_new_file_can_be_created()
    {
        // Within PATH_MAX (4,096 bytes), there is room for the name of the record, but not for that of a temporary file.
        var directory = _directory;
        while (directory.Length < 4_080)
        {
            directory = Path.Combine(directory, new string('d', Math.Clamp(4_080 - directory.Length - 1, 1, 200)));
        }

        Directory.CreateDirectory(directory);
        File.WriteAllBytes(Path.Combine(directory, "last-run"), new byte[100]);
        var file = new RunFile(directory, _warnings.Add);

        file.Save(new AgentRun { LastSampleMs = 5_000, IsStopped = true });

        Assert.Equal(5_000, file.Load()?.LastSampleMs);
        Assert.Empty(_warnings);
    }

    private IReadOnlyList<AgentInterruption> Run(string bootId, long bootedMs, long startedMs)
    {
        var file = new RunFile(_directory, _warnings.Add);
        var recorder = new RunRecorder(file.Load(), new MachineInfo("", "", 1, 1, bootedMs) { BootId = bootId }, startedMs, file.Save);
        recorder.RecordStop(startedMs + 1_000);
        return recorder.Interruptions;
    }
}
