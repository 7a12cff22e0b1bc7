using System.Runtime.InteropServices;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>
/// Handles POSIX signals. Terminal.Gui does not handle them, so a signal would leave the alternate screen and mouse reporting enabled.
/// Dispose this object only after the loop has ended, because the terminal can disconnect during shutdown.
/// </summary>
internal sealed class TerminalSignalHandler : IDisposable
{
    private readonly List<PosixSignalRegistration> _registrations = [];
    private readonly TerminalLoop _loop;
    private PosixSignalRegistration? _stopRegistration;

    public TerminalSignalHandler(TerminalLoop loop, TerminalDevice port, bool allowSuspend)
    {
        _loop = loop;
        if (!OperatingSystem.IsWindows())
        {
            AddHandler(PosixSignal.SIGWINCH, loop.RequestRedraw);
            AddHandler(PosixSignal.SIGCONT, loop.RequestRedraw);
        }

        foreach (var signal in new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGQUIT })
        {
            AddHandler(signal, () =>
            {
                port.BeginShutdown();
                loop.RequestExit(ExitReason.Terminated);
            });
        }

        AddHandler(PosixSignal.SIGHUP, () =>
        {
            port.Detach();
            loop.RequestExit(ExitReason.Hangup);
        });
        if (allowSuspend)
        {
            RegisterStopHandler();
        }
    }

    /// <summary>
    /// Gets whether a shell is available to resume this job. A process started with <c>ssh -t HOST COMMAND</c> is the session leader and
    /// would never be resumed.
    /// </summary>
    public static bool HasJobControl => OperatingSystem.IsLinux() && Libc.GetProcessGroupId(0) != Libc.GetSessionId(0);

    /// <summary>Runs the suspend action with the SIGTSTP handler removed, because the action raises that signal.</summary>
    public void Suspend(Action suspendProcess)
    {
        _stopRegistration?.Dispose();
        suspendProcess();
        RegisterStopHandler();
    }

    public void Dispose()
    {
        _stopRegistration?.Dispose();
        foreach (var registration in _registrations)
        {
            registration.Dispose();
        }
    }

    private void RegisterStopHandler()
    {
        if (!OperatingSystem.IsWindows())
        {
            _stopRegistration = Register(PosixSignal.SIGTSTP, _loop.RequestSuspend);
        }
    }

    private void AddHandler(PosixSignal signal, Action handler) => _registrations.Add(Register(signal, handler));

    private static PosixSignalRegistration Register(PosixSignal signal, Action handler) => PosixSignalRegistration.Create(signal, context =>
    {
        context.Cancel = true;
        handler();
    });
}
