using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Terminal.Gui.App;
using Terminal.Gui.Drawing;
using Terminal.Gui.Drivers;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>
/// Runs the window with the Windows driver of Terminal.Gui, which reads keys and the mouse, tracks the size and switches screen buffers.
/// As on Linux, only changed cells are written.
/// </summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsTerminal : IDashboardTerminal
{
    /// <summary>The driver polls for input at this rate.</summary>
    private const ushort IterationsPerSecond = 50;

    private readonly AnsiWriter _writer;
    private readonly WindowsInputFactory _input = new();
    private readonly Theme _theme;
    private readonly DashboardOptions _options;
    private readonly TaskCompletionSource<ExitReason> _exit = new();
    private readonly PosixSignalRegistration[] _signals;
    private IApplication _app = null!;
    private ConsoleCellWriter? _cellWriter;
    private bool _isFramePending;
    private volatile bool _redrawRequested;

    public WindowsTerminal(AnsiWriter writer, Theme theme, DashboardOptions options)
    {
        _writer = writer;
        _theme = theme;
        _options = options;

        // Ctrl-C arrives as a key while the driver is running, but Ctrl-Break is always a signal.
        _signals = [ExitOn(PosixSignal.SIGINT), ExitOn(PosixSignal.SIGQUIT)];
    }

    public ExitReason Run(DashboardWindow window)
    {
        // The driver chooses between escape sequences and the console API by the mode that it finds.
        using var modes = new ConsoleModes();
        Application.MaximumIterationsPerSecond = IterationsPerSecond;
        using (_app = ApplicationFactory.Create(_input))
        {
            _app.AppModel = AppModel.FullScreen;
            _app.Init(DriverRegistry.Names.WINDOWS);
            using var cellWriter = _cellWriter = modes.HasEscapeSequences ? null : new ConsoleCellWriter(_theme.IsMonochrome);
            if (!_options.EnableMouse)
            {
                ConsoleModes.DisableMouse();
            }

            DetectBackground(window);
            window.DrawComplete += (_, _) => OnDrawComplete();
            _app.Iteration += (_, _) => OnIteration(window);
            WriteSequence("\e[?25l\e[?7l");
            try
            {
                _app.Run(window);
            }
            finally
            {
                WriteSequence("\e[0m\e[?7h\e[?25h");

                // Wine does not redraw the previous screen buffer.
                cellWriter?.WriteFrame(new Screen(_app.Driver!.Cols, _app.Driver.Rows));
            }
        }

        return _exit.Task.IsCompleted ? _exit.Task.Result : ExitReason.Terminated;
    }

    public void RequestExit(ExitReason reason) => _exit.TrySetResult(reason);

    public void RequestRedraw() => _redrawRequested = true;

    public void RequestSuspend()
    {
        // Windows has no job control.
    }

    public void Wake()
    {
        // The main loop never blocks.
    }

    public void CopyToClipboard(string text)
    {
        if (CurrentUser.MayBeRemote(_options.GetEnvironmentVariable))
        {
            WriteSequence(Encoding.ASCII.GetString(TerminalModes.GetClipboardSequence(text)));
        }
        else
        {
            _app.Clipboard?.TrySetClipboardData(text);
        }
    }

    public void Dispose()
    {
        foreach (var registration in _signals)
        {
            registration.Dispose();
        }
    }

    private PosixSignalRegistration ExitOn(PosixSignal signal) => PosixSignalRegistration.Create(signal, context =>
    {
        context.Cancel = true;
        RequestExit(ExitReason.Terminated);
    });

    private void DetectBackground(DashboardWindow window)
    {
        if (_cellWriter is not null)
        {
            var isLight = Console.BackgroundColor is ConsoleColor.White or ConsoleColor.Gray;
            SetBackground(new Color(isLight ? Rgb.White : Rgb.Black));
        }
        else
        {
            _app.Driver!.DefaultAttributeChanged += (_, e) => SetBackground(e.NewValue?.Background);
        }

        void SetBackground(Color? color)
        {
            if (color is { } background)
            {
                window.Post(state => state.SetBackground(background.Argb));
            }
        }
    }

    /// <summary>Clears the dirty lines, so that Terminal.Gui neither writes the frame nor moves the cursor.</summary>
    private void OnDrawComplete()
    {
        Array.Clear(_app.Driver!.GetOutputBuffer().DirtyLines);
        _app.Driver.SetCursorNeedsUpdate(false);
        _isFramePending = true;
    }

    private void OnIteration(DashboardWindow window)
    {
        _app.Driver!.SetCursorNeedsUpdate(false);
        _input.ForwardInput();
        window.ProcessPendingUpdates();
        if (_exit.Task.IsCompleted)
        {
            _app.RequestStop(window);
            return;
        }

        if (_redrawRequested)
        {
            _redrawRequested = false;
            _writer.Invalidate();
            _cellWriter?.Invalidate();
            window.SetNeedsDraw();
        }

        if (_isFramePending)
        {
            _isFramePending = false;
            WriteFrame(new Screen(_app.Driver.GetOutputBuffer()));
            window.OnFrameSent();
        }

        if (!window.NeedsDraw)
        {
            window.OnIdle();
        }
    }

    private void WriteFrame(Screen screen)
    {
        if (_cellWriter is not null)
        {
            _cellWriter.WriteFrame(screen);
            return;
        }

        _writer.Reset();
        _writer.ForgetCursor();
        if (_writer.WriteFrame(screen))
        {
            WriteSequence(Encoding.UTF8.GetString(_writer.Bytes));
        }
    }

    private void WriteSequence(string text)
    {
        if (_cellWriter is null)
        {
            ConsoleModes.Write(text);
        }
    }
}
