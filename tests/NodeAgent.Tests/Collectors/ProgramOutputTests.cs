using System.IO.Pipelines;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class ProgramOutputTests
{
    [Fact]
    public async Task Buffered_output_is_not_lost_when_the_read_completes_after_the_grace_period()
    {
        var pipe = new Pipe();
        var graceEnded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var output = new ProgramOutput(pipe.Reader.AsStream(), Task.CompletedTask, graceEnded.TrySetResult);
        var text = output.ReadPrefixAsync(100, CancellationToken.None);
        await graceEnded.Task;
        await pipe.Writer.WriteAsync("late 1"u8.ToArray());
        Assert.Equal("late 1", await text);
    }

    [Fact]
    public async Task Read_after_the_grace_period_returns_the_remaining_output_without_polling()
    {
        var pipe = new Pipe();
        using var output = new ProgramOutput(pipe.Reader.AsStream(), Task.CompletedTask);
        var buffer = new byte[4];
        var first = output.ReadAsync(buffer, CancellationToken.None);
        await pipe.Writer.WriteAsync("full"u8.ToArray());
        Assert.Equal(4, await first);

        // A read from an idle open pipe returns after its own grace period, so the first grace period has also expired by then.
        using var idleOutput = new ProgramOutput(new Pipe().Reader.AsStream(), Task.CompletedTask);
        Assert.Equal(0, await idleOutput.ReadAsync(buffer, CancellationToken.None));

        var second = output.ReadAsync(buffer, CancellationToken.None);
        await pipe.Writer.WriteAsync("end"u8.ToArray());
        Assert.Equal(3, await second);
    }
}
