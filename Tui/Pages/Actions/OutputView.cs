namespace ClusterMonitor.Tui;

/// <summary>
/// The output of an action and its outcome, or a log. An action goes on when the page is left, and <c>:output</c> shows it again.
/// </summary>
internal sealed class OutputView : IView
{
    public const string Log = "log";

    private ActionTarget? _subject;
    private ActionSession? _talk;
    private IView? _before;
    private long _seen;
    private int _back;
    private int _height;

    public OutputView() => Keys = new KeyMap
    {
        { "", new(Key.Esc, "back", 1, Leave), new('/', "filter a log", 3, BeginFilter) },
        { "", PageKey.Scroll(Scroll, () => _height, 2), PageKeys.Help.At(4), PageKeys.Quit.At(5) },
    };

    public string Name => "output";

    public bool IsTab => false;

    public KeyMap Keys { get; }

    /// <summary>Begins an action, or reads a log, and shows the output.</summary>
    public static void Begin(AppState state, ActionTarget subject, string verb)
    {
        var view = state.Views.OfType<OutputView>().First();
        view._before = state.View is OutputView ? view._before : state.View;
        view._subject = subject;
        view.Talk(state, new DoAction
        {
            Node = subject.Node.Id,
            Verb = verb,
            Target = subject.Process?.Pid.ToString(CultureInfo.InvariantCulture) ?? subject.Target,
            StartedMs = subject.Process?.StartedMs ?? 0,
            Alert = subject.Alert,
            Who = state.Who,
            Follow = verb == Log,
        });
        state.Form = null;
        state.Show(view);
    }

    public bool IsReady(AppState state) => _talk is null or { HasBegun: true } or { Problem.Length: > 0 };

    public IEnumerable<SeedRequest> Questions(AppState state)
    {
        if (_talk?.Question() is { } question)
        {
            yield return question;
        }
    }

    public void OnMouse(AppState state, Mouse mouse) => Scroll(Math.Sign(mouse.Wheel) * 3);

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        if (_talk is not { } talk || _subject is not { } subject)
        {
            Panel.Say(screen, Panel.Draw(screen, area, theme, Name), "nothing was begun here: x acts on what is selected", theme);
            return;
        }

        var order = talk.Order;
        var filter = order.Filter.Length > 0 ? $": {order.Filter}" : "";
        var inner = Panel.Draw(screen, area, theme, $"{order.Verb} {subject.Name} on {subject.Node.Name}{filter}", Progress(talk));
        _height = inner.Height;
        if (_back > 0)
        {
            _back += (int)(talk.Printed - _seen); // what is read stays where it is
        }

        _seen = talk.Printed;
        _back = Math.Clamp(_back, 0, Math.Max(0, talk.Lines.Count - 1));
        var outcome = _back > 0 ? [] : Outcome(talk, state, theme).ToList();
        var rows = outcome.AsEnumerable().Reverse()
            .Concat(talk.Lines.AsEnumerable().Reverse().Skip(_back).Select(line => (Text: line, Colour: theme.Text)))
            .SelectMany(line => Rows(line.Text, inner.Width - 2).AsEnumerable().Reverse().Select(part => line with { Text = part }))
            .Take(inner.Height)
            .Reverse();
        foreach (var (i, row) in rows.Index())
        {
            screen.Text(inner.X + 1, inner.Y + i, row.Text, new Style(row.Colour), inner.Width - 2);
        }
    }

    private static string Progress(ActionSession talk) => talk switch
    {
        { End: not null } or { Problem.Length: > 0 } => "ended",
        { HasBegun: false } => "asking",
        { Order.Verb: Log } => "live",
        _ => "goes on",
    };

    /// <summary>How it ended, and what has become of the alert.</summary>
    private static IEnumerable<(string Text, uint Colour)> Outcome(ActionSession talk, AppState state, Theme theme)
    {
        if (talk.Problem.Length > 0)
        {
            yield return (talk.Problem, theme.Bad);
        }

        if (talk.End is not { } end)
        {
            yield break;
        }

        var isDone = end.ExitCode == 0;
        yield return (isDone ? $"done: {end.Text}" : $"failed with exit code {end.ExitCode}: {end.Text}", isDone ? theme.Good : theme.Bad);
        if (state.Alerts.Alerts.FirstOrDefault(a => a.Id.Length > 0 && a.Id == talk.Order.Alert) is { } alert)
        {
            yield return alert.State == AlertState.Resolved
                ? ($"{alert.Id} is over: {alert.Text}", theme.Good)
                : ($"{alert.Id} still fires: {alert.Text}", theme.Warn);
        }
    }

    /// <summary>A line in pieces that are no wider than this.</summary>
    private static List<string> Rows(string line, int width)
    {
        var rows = new List<string>();
        var from = 0;
        var used = 0;
        for (var i = 0; i < line.Length && width > 1;)
        {
            var length = StringInfo.GetNextTextElementLength(line, i);
            var columns = Math.Max(0, Width.OfText(line.AsSpan(i, length)));
            if (used + columns > width)
            {
                rows.Add(line[from..i]);
                from = i;
                used = 0;
            }

            used += columns;
            i += length;
        }

        rows.Add(line[from..]);
        return rows;
    }

    private void Talk(AppState state, DoAction order)
    {
        _talk = new ActionSession(order, state.Clock.Time);
        _seen = 0;
        _back = 0;
    }

    /// <param name="by">Lines down.</param>
    private void Scroll(int by) => _back = Math.Max(0, _back - by);

    private void BeginFilter(AppState state)
    {
        if (_talk?.Order is { Verb: Log } order)
        {
            var prompt = new Prompt("filter", "only lines with these words") { Entered = text => Filter(state, order, text) };
            state.Type(prompt, order.Filter);
        }
    }

    private string? Filter(AppState state, DoAction order, string text)
    {
        Talk(state, new DoAction(order) { Ticket = 0, Filter = text });
        return null;
    }

    private void Leave(AppState state) => state.Show(_before ?? state.Views[0]);
}
