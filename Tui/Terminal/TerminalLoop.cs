using Terminal.Gui.App;
using Terminal.Gui.Drivers;

namespace ClusterMonitor.Tui.Terminal;

internal enum ExitReason
{
    Quit,
    Hangup,
    Terminated,
}

/// <summary>
/// Runs the window in the Terminal.Gui main loop on this process's terminal. The loop sleeps until input arrives or an update is posted,
/// instead of polling 25 times per second.
/// </summary>
internal sealed class TerminalLoop(TerminalDevice port, AnsiWriter writer, DashboardOptions options)
{
    private const string StatusResponseTerminator = "n";

    private static readonly TimeSpan ResponseDrainTimeout = TimeSpan.FromMilliseconds(600);
    private const int ShortPollIntervalMs = 4;

    /// <summary>
    /// Samples normally arrive within this many milliseconds after the start of each second. If none arrive, the displayed times are
    /// refreshed at this offset.
    /// </summary>
    private const int TickOffsetMs = 100;

    private readonly TimeProvider _time = options.Time;
    private IApplication _app = null!;
    private TerminalKeyInput _input = null!;
    private DashboardWindow _window = null!;
    private FrameSender _frameSender = null!;
    private Action<Action>? _suspend;
    private readonly TaskCompletionSource<ExitReason> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _exitStartTimestamp;
    private volatile bool _suspendRequested;
    private volatile bool _redrawRequested;

    private bool IsDisconnected => _exit.Task is { IsCompletedSuccessfully: true, Result: ExitReason.Hangup };

    /// <summary>Runs until <see cref="RequestExit"/> is called and then restores the terminal.</summary>
    /// <param name="suspend">
    /// Runs the supplied action, which suspends the process, and returns when the process resumes. Null if suspending is not allowed.
    /// </param>
    public ExitReason Run(DashboardWindow window, Action<Action>? suspend)
    {
        _window = window;
        _suspend = suspend;

        // Get the size from the OS instead of querying the terminal, to avoid a round trip over a slow connection.
        Driver.SizeDetection = SizeDetectionMode.Polling;
        Application.MaximumIterationsPerSecond = ushort.MaxValue;
        _input = new TerminalKeyInput();
        using (_app = ApplicationFactory.Create(new TerminalKeyInputFactory(_input)))
        {
            _app.AppModel = AppModel.FullScreen;
            _app.Init(DriverRegistry.Names.ANSI);
            try
            {
                ConfigureDriver(_app.Driver!);
                _app.Run(window);
            }
            finally
            {
                ResetTerminalModes();
                if (!port.IsWritable)
                {
                    port.Detach();
                }
            }
        }

        return _exit.Task.IsCompleted ? _exit.Task.Result : ExitReason.Terminated;
    }

    /// <summary>Ends the loop after the terminal has responded or a short timeout has elapsed. Can be called from any thread.</summary>
    public void RequestExit(ExitReason reason)
    {
        _exit.TrySetResult(reason);
        port.Wake();
    }

    /// <summary>Requests a full redraw after the terminal contents or size may have changed. Can be called from any thread.</summary>
    public void RequestRedraw()
    {
        _redrawRequested = true;
        port.Wake();
    }

    /// <summary>Suspends the process after the terminal has been restored. Can be called from any thread.</summary>
    public void RequestSuspend()
    {
        _suspendRequested = true;
        port.Wake();
    }

    private void ConfigureDriver(IDriver driver)
    {
        if (driver.Cols == 0 || driver.Rows == 0)
        {
            driver.SetScreenSize(80, 24); // `ssh -tt` without a local terminal reports 0x0.
        }

        _frameSender = new FrameSender(driver.GetOutputBuffer(), writer, port.Write, _time);
        driver
            .GetInputProcessor()
            .GetParser()
            .ExpectResponse(
                StatusResponseTerminator,
                TerminalFlowController.StatusOkValue,
                _ => _frameSender.OnResponseReceived(),
                null,
                persistent: true);
        port.Write(TerminalModes.GetSetupSequence(options.EnableMouse));
        _window.DrawComplete += (_, _) =>
        {
            _frameSender.OnDrawComplete();
            driver.SetCursorNeedsUpdate(false); // The terminal cursor is not used, because the dashboard draws its own cursor.
        };
        _app.TimedEvents!.Added += (_, _) => port.Wake();
        _app.Iteration += (_, _) => OnIteration();
    }

    /// <summary>Called once per main loop iteration, before input is processed and the screen is drawn.</summary>
    private void OnIteration()
    {
        _app.Driver!.SetCursorNeedsUpdate(false);
        _window.ProcessPendingUpdates();
        if (_redrawRequested)
        {
            _redrawRequested = false;
            _frameSender.Invalidate();
            _window.SetNeedsDraw();
        }

        if (_exit.Task.IsCompleted || _suspendRequested)
        {
            ExitOrSuspend();
        }
        else if (_frameSender.TrySend())
        {
            _window.OnFrameSent();
        }

        WaitForInput();
    }

    private void ResetTerminalModes() => port.WriteWithTimeout(Encoding.ASCII.GetBytes(TerminalModes.ResetSequence));

    /// <summary>
    /// Exits or suspends after the outstanding status response has arrived, because the shell would treat a late response as keyboard
    /// input.
    /// </summary>
    private void ExitOrSuspend()
    {
        if (_exitStartTimestamp == 0)
        {
            _exitStartTimestamp = _time.GetTimestamp();
        }

        if (!IsDisconnected && _frameSender.IsAwaitingResponse && _time.GetElapsedTime(_exitStartTimestamp) < ResponseDrainTimeout)
        {
            return;
        }

        if (_exit.Task.IsCompleted)
        {
            _app.RequestStop(_window);
            return;
        }

        _suspendRequested = false;
        _exitStartTimestamp = 0;
        if (_suspend is not null)
        {
            ResetTerminalModes();
            _suspend(port.SuspendJob);
            port.Write(TerminalModes.GetSetupSequence(options.EnableMouse));
            RequestRedraw();
        }
    }

    /// <summary>Reads keyboard input, blocking if there is no other work to do.</summary>
    private void WaitForInput()
    {
        var hasPendingWork = _app.Driver!.GetInputProcessor().GetParser().State != AnsiResponseParserState.Normal
            || _app.TimedEvents!.Timeouts.Count > 0;
        var timeoutMs = _window.NeedsDraw
            ? 0
            : hasPendingWork || _exitStartTimestamp != 0 ? ShortPollIntervalMs : 1000 + TickOffsetMs - _time.GetUtcNow().Millisecond;
        if (_frameSender.TimeUntilNextFrame is { } untilNextFrame)
        {
            timeoutMs = Math.Min(timeoutMs, (int)untilNextFrame.TotalMilliseconds + 1);
        }

        if (!_window.NeedsDraw)
        {
            _window.OnIdle();
        }

        switch (port.Wait(timeoutMs))
        {
            case TerminalWaitResult.Input:
                _input.ReadFrom(port);
                break;
            case TerminalWaitResult.HangUp:
                port.Detach();
                RequestExit(ExitReason.Hangup);
                break;
        }
    }
}
