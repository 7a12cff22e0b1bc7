namespace ClusterMonitor.Tui.Terminal;

/// <summary>Combines the device, main loop, signal handlers and guard process of a Unix terminal.</summary>
internal sealed class UnixTerminal : IDashboardTerminal
{
    private readonly TerminalDevice _device = new();
    private readonly TerminalGuard _guard = new();
    private readonly TerminalLoop _loop;
    private readonly TerminalSignalHandler _signals;
    private readonly bool _allowSuspend;

    public UnixTerminal(AnsiWriter writer, DashboardOptions options)
    {
        _allowSuspend = options.AllowSuspend;
        _loop = new TerminalLoop(_device, writer, options);
        _signals = new TerminalSignalHandler(_loop, _device, options.AllowSuspend);
        AppDomain.CurrentDomain.UnhandledException += OnUnhandledException;
    }

    public ExitReason Run(DashboardWindow window)
    {
        // Start the guard in the background, because launching its shell takes longer than drawing the first frame.
        _ = Task.Run(() => _guard.Start(_device.Attributes));
        return _loop.Run(window, _allowSuspend ? _signals.Suspend : null);
    }

    public void RequestExit(ExitReason reason)
    {
        if (reason == ExitReason.Terminated)
        {
            _device.BeginShutdown(); // Release any write that is blocked on the terminal.
        }

        _loop.RequestExit(reason);
    }

    public void RequestRedraw() => _loop.RequestRedraw();

    public void RequestSuspend() => _loop.RequestSuspend();

    public void Wake() => _device.Wake();

    public void CopyToClipboard(string text) => _device.Write(TerminalModes.GetClipboardSequence(text));

    public void Dispose()
    {
        AppDomain.CurrentDomain.UnhandledException -= OnUnhandledException;
        _signals.Dispose();
        _guard.Dispose();
        _device.Dispose();
    }

    /// <summary>Restores the terminal before the exception is printed.</summary>
    private void OnUnhandledException(object sender, UnhandledExceptionEventArgs e) => _guard.Restore();
}
