using System.Runtime.InteropServices;

namespace ClusterMonitor.Tui;

/// <summary>
/// POSIX signals, which the library does not know: without this they would leave the terminal in its alternate screen, with the mouse on.
/// To be disposed of after the loop has ended: the terminal may go away while it does.
/// </summary>
internal sealed class TerminalSignals : IDisposable
{
    private readonly List<PosixSignalRegistration> _registrations = [];
    private readonly TerminalLoop _loop;
    private PosixSignalRegistration? _stop;

    public TerminalSignals(TerminalLoop loop, TerminalPort port, bool suspends)
    {
        _loop = loop;
        if (!OperatingSystem.IsWindows())
        {
            On(PosixSignal.SIGWINCH, loop.Redraw);
            On(PosixSignal.SIGCONT, loop.Redraw);
        }

        foreach (var signal in new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGQUIT })
        {
            On(signal, () =>
            {
                port.Abandon();
                loop.End(ExitReason.Ended);
            });
        }

        On(PosixSignal.SIGHUP, () =>
        {
            port.Detach();
            loop.End(ExitReason.Hangup);
        });
        if (suspends)
        {
            ListenForStop();
        }
    }

    /// <summary>
    /// Whether there is a shell that can continue this job. A program started by <c>ssh -t HOST COMMAND</c> leads its session: once
    /// stopped, it would never run again.
    /// </summary>
    public static bool HasJobControl => OperatingSystem.IsWindows() || Libc.ProcessGroup(0) != Libc.Session(0);

    /// <summary>Does what stops this process by the same signal that is listened for.</summary>
    public void Suspend(Action stop)
    {
        _stop?.Dispose();
        stop();
        ListenForStop();
    }

    public void Dispose()
    {
        _stop?.Dispose();
        _registrations.ForEach(r => r.Dispose());
    }

    private void ListenForStop()
    {
        if (!OperatingSystem.IsWindows())
        {
            _stop = Register(PosixSignal.SIGTSTP, _loop.Stop);
        }
    }

    private void On(PosixSignal signal, Action action) => _registrations.Add(Register(signal, action));

    private static PosixSignalRegistration Register(PosixSignal signal, Action action) => PosixSignalRegistration.Create(signal, context =>
    {
        context.Cancel = true;
        action();
    });
}
