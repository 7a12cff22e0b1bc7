using System.ComponentModel;
using System.Diagnostics;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>
/// Runs a shell that waits on a pipe and restores the terminal if this process terminates abruptly (SIGKILL, out of memory or a native
/// crash).
/// </summary>
internal sealed class TerminalGuard : IDisposable
{
    private static readonly string Script =
        "trap '' INT HUP TERM QUIT TSTP; read -r word || { stty \"$1\" </dev/tty; "
        + $"printf '{TerminalModes.ResetSequence.Replace("\e", "\\033", StringComparison.Ordinal)}' >/dev/tty; }} 2>/dev/null";

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Process? _shell;
    private bool _isStopped;

    /// <summary>Starts the guard process. Does nothing if no shell is available.</summary>
    /// <param name="attributes">The terminal attributes to restore, in <c>stty -g</c> format.</param>
    public void Start(string attributes)
    {
        // Redirect all three streams, because the runtime changes the terminal attributes for a child process that shares the terminal.
        var startInfo = new ProcessStartInfo("/bin/sh")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        startInfo.ArgumentList.Add("-c");
        startInfo.ArgumentList.Add(Script);
        startInfo.ArgumentList.Add("clustermonitor-terminal-guard");
        startInfo.ArgumentList.Add(attributes);
        lock (_lock)
        {
            // The user can quit before the shell starts. A guard that started late would reset the terminal while the next program is using
            // it.
            if (_isStopped)
            {
                return;
            }

            try
            {
                _shell = ProcessLauncher.Start(startInfo);
            }
            catch (Win32Exception)
            {
                // The guard is optional, so continue without a shell.
            }
        }
    }

    /// <summary>Restores the terminal immediately so that an error can be printed.</summary>
    public void Restore()
    {
        lock (_lock)
        {
            _isStopped = true;
            _shell?.StandardInput.Close();
            _shell?.WaitForExit(ExitTimeout);
        }
    }

    /// <summary>Signals the guard process to exit without modifying the terminal.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isStopped = true;
            if (_shell is null)
            {
                return;
            }

            try
            {
                _shell.StandardInput.WriteLine("ok");
                _shell.StandardInput.Close();
            }
            catch (Exception e) when (e is IOException or ObjectDisposedException)
            {
                // The guard process has already exited.
            }

            _shell.Dispose();
            _shell = null;
        }
    }
}
