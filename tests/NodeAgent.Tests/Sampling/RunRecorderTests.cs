using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Sampling;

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

    [Fact]
    public void A_damaged_file_is_reported_and_replaced()
    {
        File.WriteAllBytes(Path.Combine(_directory, "last-run"), new byte[20]);

        Assert.Empty(Run("a", 1, 1_000));
        Assert.Single(Run("a", 1, 9_000));
        Assert.Contains("last-run", Assert.Single(_warnings));
    }

    private IReadOnlyList<AgentInterruption> Run(string bootId, long bootedMs, long startedMs)
    {
        var file = new RunFile(_directory, _warnings.Add);
        var recorder = new RunRecorder(file.Load(), new MachineInfo("", "", 1, 1, bootedMs) { BootId = bootId }, startedMs, file.Save);
        recorder.RecordStop(startedMs + 1_000);
        return recorder.Interruptions;
    }
}
