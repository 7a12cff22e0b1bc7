using System.Collections.Concurrent;
using Terminal.Gui.Input;
using Terminal.Gui.ViewBase;
using Terminal.Gui.Views;

namespace ClusterMonitor.Tui;

/// <summary>
/// The library's window over the whole terminal. Keys, mouse and pastes come from the library, data from <see cref="Post"/>; each changes
/// the state, and all changes since the last frame are drawn together.
/// </summary>
internal sealed class DashboardWindow : Runnable
{
    private readonly AppState _state;
    private readonly ConcurrentQueue<Action<AppState>> _posted = new();
    private readonly WindowCallbacks _links;
    private FormView? _form;
    private long _second;
    private bool _isTold;

    public DashboardWindow(AppState state, WindowCallbacks links)
    {
        _state = state;
        _links = links;
        Border.Settings &= ~BorderSettings.TerminalTitle; // the person's own stays
        TellQuestions();
    }

    /// <summary>Queues a change to the state, from any thread, without waiting.</summary>
    public void Post(Action<AppState> change)
    {
        _posted.Enqueue(change);
        _links.Wake();
    }

    /// <summary>Does all that was posted, and all that a new second brings, to be drawn together.</summary>
    public void TakePosted()
    {
        var second = _state.Clock.Now.ToUnixTimeSeconds();
        if (_posted.IsEmpty && second == _second)
        {
            return;
        }

        if (second != _second && _links.Remember(_state.Preferences()) is { Length: > 0 } problem)
        {
            _state.Notice = (problem, false);
        }

        _second = second;
        while (_posted.TryDequeue(out var change))
        {
            change(_state);
        }

        ShowForm();
        SetNeedsDraw();
        _isTold = false;
    }

    /// <summary>All that was drawn is on the terminal: more may be asked for.</summary>
    public void Shown()
    {
        // The questions also depend on what there was room for.
        _state.FrameOwed = false;
        _isTold = false;
    }

    /// <summary>Nothing is left to draw: passes on the questions to the seed, if they may be others than before.</summary>
    public void Rest()
    {
        if (!_isTold)
        {
            TellQuestions();
        }
    }

    protected override bool OnKeyDown(Key key)
    {
        Press(key);
        return true; // none is left for what the library's own configuration binds to keys
    }

    protected override bool OnMouseEvent(Mouse mouse)
    {
        if (_form is not null)
        {
            return true;
        }

        var at = mouse.ScreenPosition;
        if (mouse.IsPress && at.Y == Frame.Height - 1 && Footer.KeyAt(at.X, Frame.Width, _state, _state.Theme) is { } key)
        {
            Press(key);
        }
        else
        {
            Input.OnMouse(_state, mouse, Frame.Width);
            Changed();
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
        // Every cell is painted, and before the views that lie over the page.
        Page.Draw(new Screen(App!.Driver!.GetOutputBuffer()), _state);
        return true;
    }

    private void OnPaste(object? sender, PasteEventArgs e)
    {
        if (_form is not null)
        {
            return; // into the field that has the focus
        }

        Input.OnPaste(_state, e.Text);
        Changed();
        e.Handled = true;
    }

    private void Press(Key key)
    {
        Input.OnKey(_state, key);
        Changed();
    }

    private void Changed()
    {
        Obey();
        ShowForm();
        TellQuestions();
        SetNeedsDraw();
    }

    private void ShowForm()
    {
        if (_form is { } old && old.Form != _state.Form)
        {
            _form = null;
            Remove(old);
            App?.Invoke(old.Dispose); // it may be its own key that ended it
        }

        if (_state.Form is { } form && _form is null)
        {
            _form = new FormView(form, _state, _state.Theme, Changed);
            _form.Arrange(Frame.Width, Frame.Height);
            Add(_form);
            _form.SetFocus();
        }

        _form?.Arrange(Frame.Width, Frame.Height);
    }

    private void Obey()
    {
        if (_state.Quit)
        {
            _links.Quit();
        }

        if (_state.RedrawRequested)
        {
            _state.RedrawRequested = false;
            _links.Redraw();
        }

        if (_state.ToCopy is { } text)
        {
            _state.ToCopy = null;
            _links.Copy(text);
        }

        if (_state.SuspendRequested)
        {
            _state.SuspendRequested = false;
            _links.Suspend();
        }
    }

    private void TellQuestions()
    {
        _isTold = true;
        _links.ToSeed(new ActiveRequests([.. _state.Questions()], _state.Handled));
        while (_state.Requests.TryDequeue(out var order))
        {
            _links.ToSeed(order);
        }
    }
}

/// <param name="ToSeed">Takes questions to the seed: the whole list, or a single order.</param>
internal sealed record WindowCallbacks(Action<object> ToSeed, Action Quit, Action Redraw, Action Suspend)
{
    /// <summary>Something was posted: the loop is to look. From any thread.</summary>
    public Action Wake { get; init; } = static () => { };

    /// <summary>Puts a text into the clipboard of the terminal, if it lets programs do that.</summary>
    public Action<string> Copy { get; init; } = static _ => { };

    /// <summary>Takes what the person has chosen, each second; gives why it can't be kept, or nothing.</summary>
    public Func<Preferences, string> Remember { get; init; } = static _ => "";
}
