using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Handles SIGTERM, SIGINT and SIGHUP in place of the runtime. The first signal requests a graceful shutdown, and a second SIGTERM or
/// SIGINT exits the process immediately.
/// </summary>
public sealed class ProgramSignals : IDisposable
{
    private readonly List<PosixSignalRegistration> _registrations = [];
    private readonly Action<string> _onStop;
    private readonly Action? _onHangup;
    private readonly Action<int> _forceExit;
    private readonly ManualResetEventSlim _disposed = new();
    private int _stopSignalCount;

    /// <param name="onStop">Invoked once on a thread pool thread with the name of the signal.</param>
    /// <param name="onHangup">Invoked on SIGHUP, for example when an SSH session drops. If null, SIGHUP requests a shutdown.</param>
    /// <param name="forceExit">Exits the process with the given code. Defaults to <see cref="Environment.Exit"/>.</param>
    public ProgramSignals(Action<string> onStop, Action? onHangup = null, Action<int>? forceExit = null)
    {
        _onStop = onStop;

        // Windows ends all processes of a console that is closed.
        _onHangup = OperatingSystem.IsWindows() ? null : onHangup;
        _forceExit = forceExit ?? Environment.Exit;
        List<PosixSignal> signals = [PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGHUP];
        if (OperatingSystem.IsWindows())
        {
            signals.Add(PosixSignal.SIGQUIT); // Ctrl-Break.
        }

        foreach (var signal in signals)
        {
            _registrations.Add(PosixSignalRegistration.Create(signal, context =>
            {
                context.Cancel = true;
                HandleSignal(context.Signal);
                if (OperatingSystem.IsWindows() && context.Signal is PosixSignal.SIGTERM or PosixSignal.SIGHUP)
                {
                    // On console close or system shutdown, Windows terminates the process when this handler returns, or after 5 seconds.
                    _disposed.Wait(TimeSpan.FromSeconds(5));
                }
            }));
        }
    }

    public void Dispose()
    {
        _disposed.Set();
        foreach (var registration in _registrations)
        {
            registration.Dispose();
        }
    }

    /// <summary>Handles a signal. This method is internal so that tests can simulate signals.</summary>
    internal void HandleSignal(PosixSignal signal)
    {
        if (signal == PosixSignal.SIGHUP && _onHangup is not null)
        {
            _onHangup();
            return;
        }

        if (Interlocked.Increment(ref _stopSignalCount) == 1)
        {
            _onStop(signal.ToString());
        }
        else if (signal != PosixSignal.SIGHUP)
        {
            // By shell convention, the exit code is 128 plus the signal number.
            _forceExit(signal == PosixSignal.SIGINT ? 130 : 143);
        }
    }
}
