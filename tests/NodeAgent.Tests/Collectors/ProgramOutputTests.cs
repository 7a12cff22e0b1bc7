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

    [Fact]
    public async Task Without_polling_a_read_after_the_grace_period_still_gets_the_rest_of_the_output()
    {
        var pipe = new Pipe();
        using var output = new ProgramOutput(pipe.Reader.AsStream(), Task.CompletedTask);
        var buffer = new byte[4];
        var first = output.ReadAsync(buffer, CancellationToken.None);
        await pipe.Writer.WriteAsync("full"u8.ToArray());
        Assert.Equal(4, await first);

        // A silent pipe that stays open ends too, after the grace period of the first one.
        using var silent = new ProgramOutput(new Pipe().Reader.AsStream(), Task.CompletedTask);
        Assert.Equal(0, await silent.ReadAsync(buffer, CancellationToken.None));

        var second = output.ReadAsync(buffer, CancellationToken.None);
        await pipe.Writer.WriteAsync("end"u8.ToArray());
        Assert.Equal(3, await second);
    }
}
