namespace ClusterMonitor.Tui.Views.Actions;

/// <summary>
/// Shows a log, or the output and result of an action. An action keeps running when the view is closed, and <c>:output</c> reopens the
/// view.
/// </summary>
internal sealed class OutputView : IView
{
    public const string LogCommand = "log";

    private ActionTarget? _target;
    private ActionSession? _session;
    private long _lastLineCount;
    private int _scrollOffset;
    private int _height;

    public OutputView() => Keys = new KeyMap
    {
        { "", CommonKeys.Back, new('/', "filter log", 3, BeginFilter) { IsVisible = _ => _session?.Command.Verb == LogCommand } },
        { "", KeyboardShortcut.ForScrolling(Scroll, () => _height, 2) },
    };

    public string Name => "output";

    public KeyMap Keys { get; }

    /// <summary>Starts an action or a log stream and switches to the output view.</summary>
    public static void Start(AppState state, ActionTarget target, string command)
    {
        var view = state.Views.OfType<OutputView>().First();
        view._target = target;
        view.StartSession(state, new RunAction
        {
            Node = target.Node.Id,
            Verb = command,
            Target = target.Process?.Pid.ToString(CultureInfo.InvariantCulture) ?? target.Target,
            StartedMs = target.Process?.StartedMs ?? 0,
            Alert = target.AlertId,
            User = state.User,
            Follow = command == LogCommand,
        });
        state.Form = null;
        state.Show(view);
    }

    public bool IsReady(AppState state) => _session is null or { HasStarted: true } or { Error.Length: > 0 };

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (_session?.CreateRequest() is { } request)
        {
            yield return request;
        }
    }

    public void OnMouse(AppState state, Mouse mouse) => Scroll(Math.Sign(mouse.WheelDelta) * 3);

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        if (_session is not { } session || _target is not { } target)
        {
            Panel.DrawMessage(
                screen, Panel.Draw(screen, area, theme, Name), "no output; press x to run an action on the selected item", theme);
            return;
        }

        var action = session.Command;
        var filter = action.Filter.Length > 0 ? $": {action.Filter}" : "";
        var title = $"{ActionVerbs.ToName(action.Verb)} {target.Name} on {target.Node.Name}{filter}";
        var inner = Panel.Draw(screen, area, theme, title, GetStatusLabel(session));
        _height = inner.Height;
        if (_scrollOffset > 0)
        {
            _scrollOffset += (int)(session.TotalLineCount - _lastLineCount); // Keep the scroll position.
        }

        _lastLineCount = session.TotalLineCount;
        _scrollOffset = Math.Clamp(_scrollOffset, 0, Math.Max(0, session.Lines.Count - 1));
        var resultLines = _scrollOffset > 0 ? [] : GetResultLines(session, state, theme).ToList();
        if (session is { HasStarted: true, Lines.Count: 0 } && resultLines.Count == 0)
        {
            Panel.DrawMessage(screen, inner, action.Filter.Length > 0 ? "no lines match the filter yet" : "no output yet", theme);
        }

        var rows = resultLines.AsEnumerable().Reverse()
            .Concat(session.Lines.AsEnumerable().Reverse().Skip(_scrollOffset).Select(line => (Text: line, Color: theme.Text)))
            .SelectMany(line => LogRow.Wrap(line.Text, inner.Width - 2, line.Color).AsEnumerable().Reverse())
            .Take(inner.Height)
            .Reverse();
        foreach (var (i, row) in rows.Index())
        {
            row.Draw(screen, new Rect(inner.X + 1, inner.Y + i, inner.Width - 2, 1), action.Filter, theme);
        }
    }

    private static string GetStatusLabel(ActionSession session) => session switch
    {
        { Result: not null } => "finished",
        { Error.Length: > 0 } => "error",
        { HasStarted: false } => "starting",
        { Command.Verb: LogCommand } => "live",
        _ => "running",
    };

    /// <summary>Returns the lines that describe the result of the action and the state of the related alert.</summary>
    private static IEnumerable<(string Text, uint Color)> GetResultLines(ActionSession session, AppState state, Theme theme)
    {
        if (session.Error.Length > 0)
        {
            yield return (session.Error, theme.Error);
        }

        if (session.Result is not { } result)
        {
            yield break;
        }

        var succeeded = result.ExitCode == 0;
        var exitCode = $"exit code {result.ExitCode}";
        var detail = result.Text == exitCode ? "" : $": {result.Text}";
        yield return succeeded ? ($"succeeded{detail}", theme.Success) : ($"failed with {exitCode}{detail}", theme.Error);
        if (state.Alerts.Alerts.FirstOrDefault(a => a.Id.Length > 0 && a.Id == session.Command.Alert) is { } alert)
        {
            yield return alert.State == AlertState.Resolved
                ? ($"{alert.Id} is resolved: {alert.Text}", theme.Success)
                : ($"{alert.Id} is still firing: {alert.Text}", theme.Warning);
        }
    }

    private void StartSession(AppState state, RunAction action)
    {
        _session = new ActionSession(action, state.Clock.Time);
        _lastLineCount = 0;
        _scrollOffset = 0;
    }

    /// <param name="lineCount">The number of lines to scroll down. Negative values scroll up.</param>
    private void Scroll(int lineCount) => _scrollOffset = Math.Max(0, _scrollOffset - lineCount);

    private void BeginFilter(AppState state)
    {
        if (_session?.Command is { Verb: LogCommand } action)
        {
            var prompt = new Prompt(
                "filter", "show only lines that contain this text")
            { OnSubmit = text => ApplyFilter(state, action, text) };
            state.ShowPrompt(prompt, action.Filter);
        }
    }

    private string? ApplyFilter(AppState state, RunAction action, string text)
    {
        StartSession(state, new RunAction(action) { Ticket = 0, Filter = text });
        return null;
    }
}
