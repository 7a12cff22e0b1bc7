using System.Runtime.InteropServices;

namespace ClusterMonitor.Tui.Terminal;

internal enum TerminalWaitResult
{
    None,
    Woken,
    Input,
    HangUp,
}

/// <summary>
/// Reads keys from and writes frames to the process's terminal. The terminal is reopened in non-blocking mode, so a stalled terminal cannot
/// block the process.
/// </summary>
internal sealed unsafe class TerminalDevice : IDisposable
{
    private const int PollIntervalMs = 50;
    private const int MaxShutdownPolls = 10;

    private readonly int _terminalDescriptor;
    private readonly bool _ownsDescriptor;
    private readonly byte[] _originalTermios = new byte[Libc.TermiosSize];
    private readonly int _wakePipeReadDescriptor;
    private readonly int _wakePipeWriteDescriptor;
    private volatile bool _isShuttingDown;

    /// <exception cref="IOException">The descriptor is not a terminal, or initialization failed.</exception>
    public TerminalDevice(int descriptor = Libc.StandardOutput)
    {
        if (Libc.IsTerminal(descriptor) != 1)
        {
            throw new IOException("output is not a terminal");
        }

        // Reopen the terminal so that writes cannot block indefinitely on a stalled connection. Making the shared file description
        // non-blocking would cause the parent shell to get EAGAIN.
        var reopened = Libc.Open(
            string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{descriptor}"),
            Libc.OpenReadWrite | Libc.OpenNonBlocking | Libc.OpenNoControllingTerminal | Libc.OpenCloseOnExec);
        _ownsDescriptor = reopened >= 0;
        _terminalDescriptor = reopened >= 0 ? reopened : descriptor;
        fixed (byte* original = _originalTermios)
        {
            if (Libc.GetAttributes(_terminalDescriptor, original) != 0)
            {
                throw new IOException("cannot read terminal attributes: errno " + Marshal.GetLastPInvokeError());
            }
        }

        var wakePipe = stackalloc int[2];
        if (Libc.Pipe(wakePipe, Libc.OpenNonBlocking | Libc.OpenCloseOnExec) != 0)
        {
            throw new IOException("cannot create pipe: errno " + Marshal.GetLastPInvokeError());
        }

        _wakePipeReadDescriptor = wakePipe[0];
        _wakePipeWriteDescriptor = wakePipe[1];
    }

    /// <summary>The terminal attributes at construction time, in <c>stty -g</c> format.</summary>
    public string Attributes => SttyFormatter.Format(_originalTermios);

    /// <summary>Gets whether the terminal can accept output. False if the terminal is stalled or disconnected.</summary>
    public bool IsWritable
    {
        get
        {
            var descriptor = new Libc.PollDescriptor { Descriptor = _terminalDescriptor, Events = Libc.PollOut };
            return Libc.Poll(&descriptor, 1, 0) > 0 && descriptor.ReturnedEvents == Libc.PollOut;
        }
    }

    /// <summary>Blocks until an event occurs or the timeout elapses.</summary>
    public TerminalWaitResult Wait(int timeoutMs)
    {
        var descriptors = stackalloc Libc.PollDescriptor[2];
        descriptors[0] = new Libc.PollDescriptor { Descriptor = _wakePipeReadDescriptor, Events = Libc.PollIn };
        descriptors[1] = new Libc.PollDescriptor { Descriptor = _terminalDescriptor, Events = Libc.PollIn };
        if (Libc.Poll(descriptors, 2, timeoutMs) <= 0)
        {
            return TerminalWaitResult.None;
        }

        if (descriptors[0].ReturnedEvents != 0)
        {
            var discard = stackalloc byte[64];
            while (Libc.Read(_wakePipeReadDescriptor, discard, 64) == 64)
            {
            }
        }

        return (descriptors[1].ReturnedEvents & (Libc.PollHangUp | Libc.PollError)) != 0 ? TerminalWaitResult.HangUp
            : (descriptors[1].ReturnedEvents & Libc.PollIn) != 0 ? TerminalWaitResult.Input
            : TerminalWaitResult.Woken;
    }

    /// <returns>The number of bytes read, or 0 if no input is available.</returns>
    public int Read(Span<byte> bytes)
    {
        var descriptor = new Libc.PollDescriptor { Descriptor = _terminalDescriptor, Events = Libc.PollIn };
        if (Libc.Poll(&descriptor, 1, 0) <= 0 || descriptor.ReturnedEvents != Libc.PollIn)
        {
            return 0;
        }

        fixed (byte* start = bytes)
        {
            return Math.Max(0, (int)Libc.Read(_terminalDescriptor, start, bytes.Length));
        }
    }

    /// <summary>Interrupts a pending <see cref="Wait"/>. Can be called from any thread.</summary>
    public void Wake()
    {
        byte signal = 1;
        _ = Libc.Write(_wakePipeWriteDescriptor, &signal, 1);
    }

    /// <summary>
    /// Writes all bytes, waiting for a slow terminal if necessary. Returns false if the terminal is disconnected or the port was abandoned.
    /// </summary>
    public bool Write(ReadOnlySpan<byte> bytes) => WriteCore(bytes, int.MaxValue);

    /// <summary>Writes as many bytes as the terminal accepts within 500 ms.</summary>
    public void WriteWithTimeout(ReadOnlySpan<byte> bytes) => WriteCore(bytes, MaxShutdownPolls);

    /// <summary>
    /// Sets a size of 80x24 if the terminal reports none, as with <c>ssh -tt</c> without a local terminal or on a serial line. Terminal.Gui
    /// would assume 24 columns and 80 rows.
    /// </summary>
    public void EnsureSize()
    {
        // struct winsize: rows, columns, and the width and height in pixels.
        var size = stackalloc ushort[4];
        if (Libc.ControlDevice(_terminalDescriptor, Libc.GetWindowSize, size) == 0 && (size[0] == 0 || size[1] == 0))
        {
            (size[0], size[1]) = (24, 80);
            _ = Libc.ControlDevice(_terminalDescriptor, Libc.SetWindowSize, size);
        }
    }

    /// <summary>Suspends the whole process group, as Ctrl-Z does in cooked mode, and returns when the shell resumes the job.</summary>
    /// <remarks>
    /// The Terminal.Gui implementation is not used because it starts <c>stty</c>. When that process exits, the runtime reapplies the
    /// terminal attributes, possibly after the job has resumed.
    /// </remarks>
    public void SuspendJob()
    {
        var rawTermios = stackalloc byte[Libc.TermiosSize];
        _ = Libc.GetAttributes(_terminalDescriptor, rawTermios);
        fixed (byte* original = _originalTermios)
        {
            _ = Libc.SetAttributes(_terminalDescriptor, Libc.SetAttributesNow, original);
        }

        // Another thread can receive the signal for the group, so this one could run on and restore raw mode before the process stops. It
        // therefore gets a signal of its own, which stops it when it is unblocked, unless resuming the job has already discarded it.
        var signals = stackalloc ulong[Libc.SignalSetLength];
        new Span<ulong>(signals, Libc.SignalSetLength).Clear();
        signals[0] = 1UL << (Libc.SignalTerminalStop - 1);
        _ = Libc.SetSignalMask(Libc.BlockSignals, signals, null);
        _ = Libc.Raise(Libc.SignalTerminalStop);
        _ = Libc.Kill(0, Libc.SignalTerminalStop);
        _ = Libc.SetSignalMask(Libc.UnblockSignals, signals, null);
        _ = Libc.SetAttributes(_terminalDescriptor, Libc.SetAttributesNow, rawTermios);
    }

    /// <summary>Stops writes from waiting for a stalled terminal during shutdown.</summary>
    public void BeginShutdown()
    {
        _isShuttingDown = true;
        Wake();
    }

    /// <summary>Redirects standard output to /dev/null, so that a stalled or closed terminal cannot block Terminal.Gui writes.</summary>
    public void Detach()
    {
        BeginShutdown();
        var devNull = Libc.Open("/dev/null", Libc.OpenReadWrite | Libc.OpenCloseOnExec);
        _ = Libc.Duplicate(devNull, Libc.StandardOutput);
        _ = Libc.Close(devNull);
    }

    public void Dispose()
    {
        _ = Libc.Close(_wakePipeReadDescriptor);
        _ = Libc.Close(_wakePipeWriteDescriptor);
        if (_ownsDescriptor)
        {
            _ = Libc.Close(_terminalDescriptor);
        }
    }

    private bool WriteCore(ReadOnlySpan<byte> bytes, int remainingPolls)
    {
        fixed (byte* start = bytes)
        {
            var position = start;
            nint remaining = bytes.Length;
            while (remaining > 0)
            {
                var written = Libc.Write(_terminalDescriptor, position, remaining);
                if (written >= 0)
                {
                    position += written;
                    remaining -= written;
                    continue;
                }

                switch (Marshal.GetLastPInvokeError())
                {
                    case Libc.ErrorInterrupted:
                        continue;
                    case Libc.ErrorTryAgain when remainingPolls-- > 0 && (!_isShuttingDown || remainingPolls < MaxShutdownPolls):
                        var descriptor = new Libc.PollDescriptor { Descriptor = _terminalDescriptor, Events = Libc.PollOut };
                        _ = Libc.Poll(&descriptor, 1, PollIntervalMs);
                        continue;
                    default:
                        return false;
                }
            }
        }

        return true;
    }
}
