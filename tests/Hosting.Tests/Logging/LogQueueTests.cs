using System.Collections.Concurrent;
using ClusterMonitor.Hosting.Logging;

namespace ClusterMonitor.Hosting.Tests.Logging;

public sealed class LogQueueTests
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void A_blocked_output_drops_and_counts_lines_without_blocking_the_caller()
    {
        using var output = new BlockingWriter();
        var queue = new LogQueue(output, count => $"dropped {count}");
        var line = new string('x', LogQueue.MaxLength / 4);
        for (var i = 0; i < 10; i++)
        {
            queue.Add(line);
        }

        Assert.Equal(6, queue.DroppedCount);
        Assert.False(queue.Flush(TimeSpan.FromMilliseconds(1)));

        output.Unblocked.Set();
        Assert.True(queue.Flush(TestTimeout));
        queue.Add("later");
        Assert.True(queue.Flush(TestTimeout));
        Assert.Equal([line, line, line, line, "dropped 6", "later"], output.Lines);
        queue.Complete();
    }

    [Fact]
    public void A_failed_write_is_counted()
    {
        using var output = new BlockingWriter { Error = new IOException("No space left on device") };
        output.Unblocked.Set();
        var queue = new LogQueue(output, count => $"dropped {count}");

        queue.Add("lost");

        Assert.True(queue.Flush(TestTimeout));
        Assert.Equal(1, queue.DroppedCount);
        queue.Complete();
    }

    private sealed class BlockingWriter : StringWriter
    {
        public ManualResetEventSlim Unblocked { get; } = new();

        public ConcurrentQueue<string?> Lines { get; } = new();

        public IOException? Error { get; init; }

        public override void WriteLine(string? value)
        {
            Unblocked.Wait();
            Lines.Enqueue(Error is null ? value : throw Error);
        }
    }
}
