namespace ClusterMonitor.EndToEnd.Terminal;

public sealed class PipeTests
{
    [FactRequires("bash")]
    public async Task Sample_command_exits_cleanly_when_the_pipe_reader_closes()
    {
        string[] sample = [.. Programs.GetCommand(Programs.NodeAgent), "agent", "sample", "--json", "--count", "3600"];
        var result = await RunningProgram.RunAsync(
            "bash", Path.GetTempPath(), ["-c", "\"$@\" | head -1; exit ${PIPESTATUS[0]}", "pipe", .. sample]);
        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Single(result.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }
}
