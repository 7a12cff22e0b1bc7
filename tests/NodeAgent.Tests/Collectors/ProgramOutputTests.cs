using System.IO.Pipelines;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class ProgramOutputTests
{
    [Fact]
    public async Task Output_that_is_in_the_pipe_is_not_lost_when_its_read_completes_after_the_grace_period()
    {
        var pipe = new Pipe();
        var graceEnded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var output = new ProgramOutput(pipe.Reader.AsStream(), Task.CompletedTask, graceEnded.TrySetResult);
        var text = output.ReadStartAsync(100, CancellationToken.None);
        await graceEnded.Task;
        await pipe.Writer.WriteAsync("late 1"u8.ToArray());
        Assert.Equal("late 1", await text);
    }
}
