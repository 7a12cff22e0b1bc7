using System.Collections.Concurrent;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Views;
using Terminal.Gui.Input;
using Terminal.Gui.ViewBase;
using Terminal.Gui.Views;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>
/// The full-screen Terminal.Gui window. Input events and updates from <see cref="Post"/> modify the state, and all changes since the last
/// frame are drawn together.
/// </summary>
internal sealed class DashboardWindow : Runnable
{
    private readonly AppState _state;
    private readonly ConcurrentQueue<Action<AppState>> _pendingUpdates = new();
    private readonly WindowCallbacks _callbacks;
    private FormView? _form;
    private long _lastUpdateSecond;
    private bool _requestsPublished;

    public DashboardWindow(AppState state, WindowCallbacks callbacks)
    {
        _state = state;
        _callbacks = callbacks;
        Border.Settings &= ~BorderSettings.TerminalTitle; // Keep the user's terminal title.
        PublishRequests();
    }

    /// <summary>Queues a state update. This method is thread-safe and does not block.</summary>
    public void Post(Action<AppState> update)
    {
        _pendingUpdates.Enqueue(update);
        _callbacks.Wake();
    }

    /// <summary>Applies all queued updates and schedules a single redraw. Preferences are saved at most once per second.</summary>
    public void ProcessPendingUpdates()
    {
        var second = _state.Clock.Now.ToUnixTimeSeconds();
        if (_pendingUpdates.IsEmpty && second == _lastUpdateSecond)
        {
            return;
        }

        if (second != _lastUpdateSecond && _callbacks.SavePreferences(_state.GetPreferences()) is { Length: > 0 } error)
        {
            _state.Notice = (error, false);
        }

        _lastUpdateSecond = second;
        while (_pendingUpdates.TryDequeue(out var update))
        {
            update(_state);
        }

        SyncFormView();
        SetNeedsDraw();
        _requestsPublished = false;
    }

    /// <summary>Called when the latest frame has been sent to the terminal, which allows the next fleet frame to be requested.</summary>
    public void OnFrameSent()
    {
        // Publish the active requests again, because they also depend on which panels fit on the screen.
        _state.IsFramePending = false;
        _requestsPublished = false;
    }

    /// <summary>Called when there is nothing left to draw. Publishes the active requests if they may have changed.</summary>
    public void OnIdle()
    {
        if (!_requestsPublished)
        {
            PublishRequests();
        }
    }

    protected override bool OnKeyDown(Key key)
    {
        HandleKey(key);
        return true; // Suppress default key bindings.
    }

    protected override bool OnMouseEvent(Mouse mouse)
    {
        if (_form is not null)
        {
            return true;
        }

        var position = mouse.ScreenPosition;
        if (mouse.IsLeftPress && position.Y == Frame.Height - 1
            && Footer.GetKeyAt(position.X, Frame.Width, _state, _state.Theme) is { } key)
        {
            HandleKey(key);
        }
        else
        {
            InputDispatcher.OnMouse(_state, mouse);
            OnStateChanged();
        }

        return true;
    }

    protected override void OnIsRunningChanged(bool newIsRunning)
    {
        base.OnIsRunningChanged(newIsRunning);
        if (newIsRunning)
        {
            App!.Paste += OnPaste;
        }
    }

    protected override bool OnClearingViewport()
    {
        // Draw here so that the active view is painted in full before any overlays.
        DashboardRenderer.Draw(new Screen(App!.Driver!.GetOutputBuffer()), _state);
        return true;
    }

    protected override void OnDrawComplete(DrawContext? context)
    {
        if (_state.Theme.Canvas != Rgb.Default)
        {
            new Screen(App!.Driver!.GetOutputBuffer()).ReplaceDefaultColors(_state.Theme.Text, _state.Theme.Canvas);
        }
    }

    private void OnPaste(object? sender, PasteEventArgs e)
    {
        if (_form is not null)
        {
            return; // The focused form field handles the paste event.
        }

        InputDispatcher.OnPaste(_state, e.Text);
        OnStateChanged();
        e.Handled = true;
    }

    private void HandleKey(Key key)
    {
        InputDispatcher.OnKey(_state, key);
        OnStateChanged();
    }

    private void OnStateChanged()
    {
        RunRequestedActions();
        SyncFormView();
        PublishRequests();
        SetNeedsDraw();
    }

    private void SyncFormView()
    {
        if (_form is { } previous && previous.Form != _state.Form)
        {
            _form = null;
            Remove(previous);
            App?.Invoke(previous.Dispose); // Defer disposal because a key handler may still be running.
        }

        if (_state.Form is { } form && _form is null)
        {
            _form = new FormView(form, _state, _state.Theme, OnStateChanged);
            _form.Arrange(Frame.Width, Frame.Height);
            Add(_form);
            _form.SetFocus();
        }

        _form?.Arrange(Frame.Width, Frame.Height);
    }

    private void RunRequestedActions()
    {
        if (_state.QuitRequested)
        {
            _callbacks.Quit();
        }

        if (_state.RedrawRequested)
        {
            _state.RedrawRequested = false;
            _callbacks.Redraw();
        }

        if (_state.PendingClipboardText is { } text)
        {
            _state.PendingClipboardText = null;
            _callbacks.CopyToClipboard(text);
        }

        if (_state.SuspendRequested)
        {
            _state.SuspendRequested = false;
            _callbacks.Suspend();
        }
    }

    private void PublishRequests()
    {
        _requestsPublished = true;
        _callbacks.SendToPoller(new ActiveRequests([.. _state.GetRequests()], _state.HandledResponseCount));
        while (_state.PendingCommands.TryDequeue(out var command))
        {
            _callbacks.SendToPoller(command);
        }
    }
}

/// <param name="SendToPoller">Sends the list of active requests, or a single command, to the seed poller.</param>
internal sealed record WindowCallbacks(Action<object> SendToPoller, Action Quit, Action Redraw, Action Suspend)
{
    /// <summary>Wakes the main loop after an update is posted. Can be called from any thread.</summary>
    public Action Wake { get; init; } = static () => { };

    /// <summary>Copies text to the terminal clipboard, if the terminal allows it.</summary>
    public Action<string> CopyToClipboard { get; init; } = static _ => { };

    /// <summary>Saves the preferences. Called once per second; returns an error message, or an empty string on success.</summary>
    public Func<Preferences, string> SavePreferences { get; init; } = static _ => "";
}
