using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>
/// Wraps piped standard output and throws <see cref="BrokenPipeException"/> once the reader has closed the pipe, as in <c>… | head -1</c>.
/// .NET ignores broken pipe errors, so the command would otherwise keep running.
/// </summary>
public sealed class PipedOutputWriter(TextWriter pipe, Func<bool> isPipeClosed) : TextWriter
{
    private const int StdoutDescriptor = 1;

    // POLLERR and POLLHUP from poll(2). The values are the same on all architectures that .NET supports.
    private const short PipeClosedEvents = 0x8 | 0x10;

    public override Encoding Encoding => pipe.Encoding;

    private TextWriter Pipe => isPipeClosed() ? throw new BrokenPipeException() : pipe;

    public static bool IsStandardOutputClosed()
    {
        var output = new PollDescriptor { Descriptor = StdoutDescriptor };
        return Poll(ref output, 1, 0) > 0 && (output.Returned & PipeClosedEvents) != 0;
    }

    public override void Write(char value) => Pipe.Write(value);

    public override void Write(char[] buffer, int index, int count) => Pipe.Write(buffer, index, count);

    public override void Write(ReadOnlySpan<char> buffer) => Pipe.Write(buffer);

    public override void Write(string? value) => Pipe.Write(value);

    public override void WriteLine(string? value) => Pipe.WriteLine(value);

    public override Task WriteAsync(string? value) => Pipe.WriteAsync(value);

    public override Task WriteLineAsync(string? value) => Pipe.WriteLineAsync(value);

    public override void Flush() => pipe.Flush();

    public override Task FlushAsync() => pipe.FlushAsync();

    // All parameters are blittable, so no marshalling code is needed.
#pragma warning disable SYSLIB1054
    [DllImport("libc", EntryPoint = "poll")]
    private static extern int Poll(ref PollDescriptor descriptors, nuint count, int milliseconds);
#pragma warning restore SYSLIB1054

    // Mirrors the native pollfd structure.
    private struct PollDescriptor
    {
        public int Descriptor;
        public short Events;
        public short Returned;
    }
}

/// <summary>The exception that is thrown when the reader closes the output pipe. The command stops without reporting a failure.</summary>
public sealed class BrokenPipeException() : Exception("the output pipe was closed");
