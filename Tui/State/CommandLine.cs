using Terminal.Gui.Drivers;

namespace ClusterMonitor.Tui;

/// <summary>
/// <c>:</c> and a command, for everything that has a key or a verb. Suggestions for the typed letters appear above the line; Tab accepts
/// one.
/// </summary>
internal sealed class CommandLine(Func<AppState, IReadOnlyList<PaletteCommand>> commands)
{
    private const int MostShown = 8;
    private const int MostRemembered = 100;

    private readonly Prompt _prompt = new(":", "a page, a key's word or a verb; Tab completes, Esc leaves");
    private readonly List<string> _before = [];
    private List<Suggestion> _fitting = [];
    private int _recalled;

    public Prompt? Prompt => _prompt.Active ? _prompt : null;

    /// <summary>Index of the suggestion chosen with the arrows; -1: none.</summary>
    public int Chosen { get; private set; } = -1;

    public void Begin(AppState state)
    {
        _prompt.Begin("");
        _recalled = _before.Count;
        Look(state);
    }

    public void OnKey(AppState state, Key key)
    {
        switch (key.Bare.KeyCode)
        {
            case KeyCode.Enter:
                Run(state);
                break;
            case KeyCode.Tab when !key.IsShift && _fitting.Count > 0:
                Take(_fitting[Math.Max(0, Chosen)]);
                break;
            case KeyCode.CursorDown when Chosen < 0 && _recalled < _before.Count:
                Recall(1);
                break;
            case KeyCode.CursorDown:
                Step(1);
                return;
            case KeyCode.CursorUp or KeyCode.Tab when Chosen >= 0:
                Step(-1);
                return;
            case KeyCode.CursorUp:
                Recall(-1);
                break;
            default:
                _recalled = _before.Count;
                _prompt.OnKey(key);
                break;
        }

        Look(state);
    }

    public void Draw(Screen screen, Theme theme)
    {
        var rows = Math.Min(Math.Min(MostShown, _fitting.Count), screen.Height - 4);
        if (rows <= 0)
        {
            return;
        }

        var first = Math.Clamp(Chosen - rows + 1, 0, _fitting.Count - rows);
        var left = Math.Min(screen.Width / 2, _fitting.Max(s => Width.OfText(s.Text)) + 1);
        var width = Math.Min(screen.Width - 2, left + _fitting.Max(s => Width.OfText(s.Meaning)) + 3);
        var area = new Rect(1, screen.Height - 1 - rows, width, rows);
        screen.Fill(area, theme.Mono ? Rgb.Default : theme.Panel);
        for (var i = 0; i < rows; i++)
        {
            var (text, meaning) = _fitting[first + i];
            var on = first + i == Chosen;
            var style = on ? new Style(theme.Text, theme.Selection, theme.SelectionAttributes) : new Style(theme.Text);
            screen.Fill(
                new Rect(area.X, area.Y + i, width, 1),
                on ? theme.Selection : theme.Mono ? Rgb.Default : theme.Panel,
                on ? theme.SelectionAttributes : default);
            screen.Field(area.X + 1, area.Y + i, text, left, style.Bold);
            screen.Field(area.X + left + 2, area.Y + i, meaning, width - left - 3, on ? style : new Style(theme.Muted));
        }
    }

    private void Run(AppState state)
    {
        if (Chosen >= 0)
        {
            Take(_fitting[Chosen]);
        }

        var text = _prompt.Text.Trim();
        if (text.Length == 0)
        {
            _prompt.Clear();
            return;
        }

        var (name, arguments) = Split(text);
        var words = commands(state);
        var found = words.FirstOrDefault(w => w.Name == name)
            ?? (words.Where(w => w.Name.StartsWith(name, StringComparison.Ordinal)).ToArray() is [var only] ? only : null);
        if (found is null)
        {
            _prompt.Complaint = $"there is no command {name}{Hosting.DidYouMean.Hint(name, words.Select(w => w.Name))}";
        }
        else if (found.Run(state, arguments) is { } complaint)
        {
            _prompt.Complaint = complaint;
        }
        else
        {
            Remember(text);
            _prompt.Clear();
        }
    }

    private void Remember(string text)
    {
        _before.Remove(text);
        _before.Add(text);
        if (_before.Count > MostRemembered)
        {
            _before.RemoveAt(0);
        }
    }

    private void Recall(int by)
    {
        _recalled = Math.Clamp(_recalled + by, 0, _before.Count);
        _prompt.Set(_recalled < _before.Count ? _before[_recalled] : "");
    }

    private void Step(int by) =>
        Chosen = _fitting.Count == 0 ? -1 : Chosen < 0 ? 0 : (Chosen + by + _fitting.Count) % _fitting.Count;

    private void Take(Suggestion suggestion) => _prompt.Set(_prompt.Text[..(_prompt.Text.LastIndexOf(' ') + 1)] + suggestion.Text + " ");

    private void Look(AppState state)
    {
        Chosen = -1;
        _fitting = _prompt.Active ? [.. Suggest(state, _prompt.Text)] : [];
    }

    private IEnumerable<Suggestion> Suggest(AppState state, string text)
    {
        var words = commands(state);
        var (name, _) = Split(text);
        if (!text.Contains(' ', StringComparison.Ordinal))
        {
            return Fit(words.Select(w => new Suggestion(w.Name, w.Arguments.Length > 0 ? $"{w.Arguments}  {w.Meaning}" : w.Meaning)), text);
        }

        if (words.FirstOrDefault(w => w.Name == name) is not { } word)
        {
            return [];
        }

        var parts = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var begun = text.EndsWith(' ') ? "" : parts[^1];
        var done = parts[1..(text.EndsWith(' ') ? parts.Length : parts.Length - 1)];
        return Fit(word.Choices(state, done).Select(c => new Suggestion(c, "")), begun).Where(s => s.Text != begun);
    }

    private static IEnumerable<Suggestion> Fit(IEnumerable<Suggestion> all, string letters) => all
        .Where(s => s.Text.Contains(letters, StringComparison.OrdinalIgnoreCase))
        .OrderBy(s => !s.Text.StartsWith(letters, StringComparison.OrdinalIgnoreCase))
        .Take(200);

    private static (string Name, string Arguments) Split(string text) =>
        text.Split(' ', 2, StringSplitOptions.TrimEntries) is [var name, var rest] ? (name, rest) : (text, "");
}

internal readonly record struct Suggestion(string Text, string Meaning);
