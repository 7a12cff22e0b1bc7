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
    private const int ShortPollIntervalMs = 4;
    private const int ReadBufferSize = 4096;

    /// <summary>
    /// Samples normally arrive within this many milliseconds after the start of each second. If none arrive, the displayed times are
    /// refreshed at this offset.
    /// </summary>
    private const int TickOffsetMs = 100;

    private readonly TimeProvider _time = options.Time;
    private readonly InputSplitter _splitter = new(options.Time);
    private readonly InputTranslator _translator = new(options.GetEnvironmentVariable("TERM") ?? "");
    private IApplication _app = null!;
    private TerminalKeyInput _input = null!;
    private DashboardWindow _window = null!;
    private FrameSender _frameSender = null!;
    private Action<Action>? _suspend;
    private readonly TaskCompletionSource<ExitReason> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);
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
        port.EnsureSize();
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
                DiscardResponses();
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

    /// <summary>Ends the loop. Can be called from any thread.</summary>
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
        _frameSender = new FrameSender(driver.GetOutputBuffer(), writer, port.Write, _time);
        SetTerminalModes();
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

    private void SetTerminalModes()
    {
        port.Write(TerminalModes.GetSetupSequence(options.EnableMouse));

        // Terminal.Gui asks only after it has received the foreground color, and reports a missing response as black. Consoles and
        // hardware terminals have at most 16 colors, and some would print the query.
        if (writer.Depth >= ColorDepth.Xterm256)
        {
            port.Write(TerminalModes.BackgroundQuery);
        }
    }

    private void ResetTerminalModes() => port.WriteWithTimeout(Encoding.ASCII.GetBytes(TerminalModes.ResetSequence));

    private void ExitOrSuspend()
    {
        if (_exit.Task.IsCompleted)
        {
            _app.RequestStop(_window);
            return;
        }

        _suspendRequested = false;
        if (_suspend is not null)
        {
            DiscardResponses();
            ResetTerminalModes();
            _suspend(port.SuspendJob);
            SetTerminalModes();
            RequestRedraw();
        }
    }

    /// <summary>
    /// Reads everything that the terminal has yet to send, because the shell would treat it as keyboard input. A terminal responds in
    /// order, so nothing follows the response to a last status request.
    /// </summary>
    private void DiscardResponses()
    {
        if (IsDisconnected || !port.IsWritable)
        {
            return;
        }

        port.WriteWithTimeout(TerminalModes.StopReportsSequence);
        SendStatusRequest();
        var flowControl = _frameSender.FlowControl;
        while (flowControl.GetRemainingDrainTime(_time.GetUtcNow()) is { Ticks: > 0 } remaining && ReadInput(ToMilliseconds(remaining)))
        {
            while (_splitter.Dequeue() is { } input)
            {
                if (input == TerminalFlowController.StatusResponse)
                {
                    flowControl.OnResponseReceived();
                }
            }
        }
    }

    private void SendStatusRequest()
    {
        port.WriteWithTimeout(TerminalFlowController.StatusRequest);
        _frameSender.FlowControl.OnRequestSent(_time.GetUtcNow());
    }

    /// <summary>Reads keyboard input, blocking if there is no other work to do.</summary>
    private void WaitForInput()
    {
        if (!_window.NeedsDraw)
        {
            _window.OnIdle();
        }

        ReadInput(GetWaitTimeMs());
        while (_splitter.Dequeue() is { } input)
        {
            if (input == TerminalFlowController.StatusResponse)
            {
                _frameSender.FlowControl.OnResponseReceived();
                continue;
            }

            var translated = _translator.Translate(input);
            if (TerminalModes.ParseBackgroundResponse(translated) is { } color)
            {
                // Apply it before the next frame is drawn, so that a local terminal never shows the theme for an unknown background.
                _window.Post(state => state.SetBackground(color));
                _window.ProcessPendingUpdates();
            }

            _input.Enqueue(translated);
        }
    }

    private int GetWaitTimeMs()
    {
        if (_window.NeedsDraw || _exit.Task.IsCompleted)
        {
            return 0;
        }

        var hasPendingWork = _app.Driver!.GetInputProcessor().GetParser().State != AnsiResponseParserState.Normal
            || _app.TimedEvents!.Timeouts.Count > 0;
        var timeoutMs = hasPendingWork ? ShortPollIntervalMs : 1000 + TickOffsetMs - _time.GetUtcNow().Millisecond;
        if (_frameSender.TimeUntilNextFrame is { } untilNextFrame)
        {
            timeoutMs = Math.Min(timeoutMs, ToMilliseconds(untilNextFrame));
        }

        if (_splitter.TimeUntilExpiration is { } untilExpiration)
        {
            timeoutMs = Math.Min(timeoutMs, ToMilliseconds(untilExpiration));
        }

        return timeoutMs;
    }

    /// <summary>Waits for input and passes it to the splitter. Returns false if the terminal has been disconnected.</summary>
    private bool ReadInput(int timeoutMs)
    {
        switch (port.Wait(timeoutMs))
        {
            case TerminalWaitResult.Input:
                Span<byte> bytes = stackalloc byte[ReadBufferSize];
                _splitter.Append(bytes[..port.Read(bytes)]);
                return true;
            case TerminalWaitResult.HangUp:
                port.Detach();
                RequestExit(ExitReason.Hangup);
                return false;
            default:
                if (_frameSender.FlowControl.IsResponsive && _splitter.TryAwaitResponse())
                {
                    SendStatusRequest();
                }

                _splitter.ExpirePending();
                return true;
        }
    }

    private static int ToMilliseconds(TimeSpan timeout) => Math.Max(0, (int)timeout.TotalMilliseconds) + 1;
}
