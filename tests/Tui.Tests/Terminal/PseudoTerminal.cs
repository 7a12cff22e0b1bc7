using System.Runtime.InteropServices;
using ClusterMonitor.Tui.Terminal;

namespace ClusterMonitor.Tui.Tests.Terminal;

/// <summary>
/// A pseudoterminal pair. The program under test uses <see cref="Slave"/>, and the test acts as the terminal emulator on
/// <see cref="Master"/>.
/// </summary>
internal sealed partial class PseudoTerminal : IDisposable
{
    public PseudoTerminal(int width, int height)
    {
        Span<ushort> size = [(ushort)height, (ushort)width, 0, 0];
        if (OpenPty(out var master, out var slave, 0, 0, ref MemoryMarshal.GetReference(size)) != 0)
        {
            throw new IOException("openpty failed: " + Marshal.GetLastPInvokeError());
        }

        (Master, Slave) = (master, slave);
    }

    public int Master { get; private set; }

    public int Slave { get; }

    /// <summary>Returns the terminal attributes in the format of <c>stty -g</c>.</summary>
    public unsafe string GetSttyAttributes()
    {
        var termios = stackalloc byte[Libc.TermiosSize];
        Assert.Equal(0, Libc.GetAttributes(Slave, termios));
        return SttyFormatter.Format(new ReadOnlySpan<byte>(termios, Libc.TermiosSize));
    }

    public unsafe void Type(ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
        {
            Assert.Equal(bytes.Length, (int)Libc.Write(Master, start, bytes.Length));
        }
    }

    /// <summary>Returns the program output as soon as any is available, or an empty array on timeout.</summary>
    public unsafe byte[] Receive(int timeoutMs)
    {
        var poll = new Libc.PollDescriptor { Descriptor = Master, Events = Libc.PollIn };
        if (Libc.Poll(&poll, 1, timeoutMs) <= 0)
        {
            return [];
        }

        var buffer = new byte[65536];
        fixed (byte* start = buffer)
        {
            var count = (int)Libc.Read(Master, start, buffer.Length);
            return count > 0 ? buffer[..count] : [];
        }
    }

    public void HangUp()
    {
        if (Master >= 0)
        {
            _ = Libc.Close(Master);
            Master = -1;
        }
    }

    public void Dispose()
    {
        HangUp();
        _ = Libc.Close(Slave);
    }

    [LibraryImport("libc", EntryPoint = "openpty", SetLastError = true)]
    private static partial int OpenPty(out int master, out int slave, nint name, nint termios, ref ushort size);
}
