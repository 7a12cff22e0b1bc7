using Terminal.Gui.App;
using Terminal.Gui.Drivers;

namespace ClusterMonitor.Tui;

internal enum ExitReason
{
    Quit,
    Hangup,
    Ended,
}

/// <summary>
/// Runs the window in the library's loop, on the terminal of this process. By itself that loop looks 25 times a second for something to do;
/// here it sleeps until something was typed or posted.
/// </summary>
internal sealed class TerminalLoop(TerminalPort port, AnsiWriter writer, DashboardOptions options)
{
    private const string AnswerTerminator = "n";

    private static readonly TimeSpan LateAnswers = TimeSpan.FromMilliseconds(600);
    private const int StepMs = 4;

    /// <summary>Into a second, by when its numbers have come. Without any, times on the screen change then.</summary>
    private const int SecondMs = 100;

    private readonly TimeProvider _time = options.Time;
    private IApplication _app = null!;
    private KeyFeed _keys = null!;
    private DashboardWindow _window = null!;
    private Frames _frames = null!;
    private Action<Action>? _suspend;
    private readonly TaskCompletionSource<ExitReason> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _leftAt;
    private volatile bool _stop;
    private volatile bool _redraw;

    private bool IsGone => _end.Task is { IsCompletedSuccessfully: true, Result: ExitReason.Hangup };

    /// <summary>Runs until <see cref="End"/>. The terminal is left as it was found.</summary>
    /// <param name="suspend">Called with what stops the process as Ctrl-Z does, and comes back with it; null: it may not be
    /// stopped.</param>
    public ExitReason Run(DashboardWindow window, Action<Action>? suspend)
    {
        _window = window;
        _suspend = suspend;

        // The system is asked for the size, not the terminal itself: it answers at once, also through a slow line.
        Driver.SizeDetection = SizeDetectionMode.Polling;
        Application.MaximumIterationsPerSecond = ushort.MaxValue;
        _keys = new KeyFeed();
        using (_app = KeyFeedDriver.CreateApplication(_keys))
        {
            _app.AppModel = AppModel.FullScreen;
            _app.Init(DriverRegistry.Names.ANSI);
            try
            {
                Prepare(_app.Driver!);
                _app.Run(window);
            }
            finally
            {
                SayFarewell();
                if (!port.TakesBytes)
                {
                    port.Detach();
                }
            }
        }

        return _end.Task.IsCompleted ? _end.Task.Result : ExitReason.Ended;
    }

    /// <summary>From any thread: the loop ends when the terminal has answered, or soon.</summary>
    public void End(ExitReason how)
    {
        _end.TrySetResult(how);
        port.Wake();
    }

    /// <summary>From any thread: the terminal may show anything, and have another size.</summary>
    public void Redraw()
    {
        _redraw = true;
        port.Wake();
    }

    /// <summary>From any thread: stops the process, as soon as the terminal is in order.</summary>
    public void Stop()
    {
        _stop = true;
        port.Wake();
    }

    private void Prepare(IDriver driver)
    {
        if (driver.Cols == 0 || driver.Rows == 0)
        {
            driver.SetScreenSize(80, 24); // `ssh -tt` without a local terminal reports 0x0
        }

        _frames = new Frames(driver.GetOutputBuffer(), writer, port.Write, _time);
        driver
            .GetInputProcessor()
            .GetParser()
            .ExpectResponse(AnswerTerminator, FlowControl.AnswerValue, _ => _frames.Answered(), null, persistent: true);
        port.Write(TerminalModes.Setup(options.Mouse));
        _window.DrawComplete += (_, _) =>
        {
            _frames.Drawn();
            driver.SetCursorNeedsUpdate(false); // cursors are painted, as the other cells are
        };
        _app.TimedEvents!.Added += (_, _) => port.Wake();
        _app.Iteration += (_, _) => Turn();
    }

    /// <summary>Once in each turn of the library's loop, before it takes keys and draws.</summary>
    private void Turn()
    {
        _app.Driver!.SetCursorNeedsUpdate(false);
        _window.TakePosted();
        if (_redraw)
        {
            _redraw = false;
            _frames.Invalidate();
            _window.SetNeedsDraw();
        }

        if (_end.Task.IsCompleted || _stop)
        {
            Leave();
        }
        else if (_frames.Send())
        {
            _window.Shown();
        }

        Rest();
    }

    private void SayFarewell() => port.TryWrite(Encoding.ASCII.GetBytes(TerminalModes.Farewell));

    /// <summary>For good or for a while, once the terminal has answered: the shell would take a late answer for typing.</summary>
    private void Leave()
    {
        _leftAt = _leftAt == 0 ? _time.GetTimestamp() : _leftAt;
        if (!IsGone && _frames.Waiting && _time.GetElapsedTime(_leftAt) < LateAnswers)
        {
            return;
        }

        if (_end.Task.IsCompleted)
        {
            _app.RequestStop(_window);
            return;
        }

        _stop = false;
        _leftAt = 0;
        if (_suspend is not null)
        {
            SayFarewell();
            _suspend(port.StopJob);
            port.Write(TerminalModes.Setup(options.Mouse));
            Redraw();
        }
    }

    /// <summary>Reads keys, and waits for them if there is nothing else to do.</summary>
    private void Rest()
    {
        var halfway = _app.Driver!.GetInputProcessor().GetParser().State != AnsiResponseParserState.Normal
            || _app.TimedEvents!.Timeouts.Count > 0;
        var wait = _window.NeedsDraw ? 0 : halfway || _leftAt != 0 ? StepMs : 1000 + SecondMs - _time.GetUtcNow().Millisecond;
        if (_frames.DueIn is { } due)
        {
            wait = Math.Min(wait, (int)due.TotalMilliseconds + 1);
        }

        if (!_window.NeedsDraw)
        {
            _window.Rest();
        }

        switch (port.Wait(wait))
        {
            case PortEvent.Input:
                _keys.ReadFrom(port);
                break;
            case PortEvent.HangUp:
                port.Detach();
                End(ExitReason.Hangup);
                break;
        }
    }
}
