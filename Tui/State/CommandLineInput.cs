using Terminal.Gui.Drivers;

namespace ClusterMonitor.Tui.State;

/// <summary>The command line opened with <c>:</c>. Suggestions for the typed text appear above the line, and Tab accepts one.</summary>
internal sealed class CommandLineInput(Func<AppState, IReadOnlyList<PaletteCommand>> getCommands)
{
    private const int MaxVisibleSuggestions = 8;
    private const int MaxHistoryLength = 100;

    /// <summary>The command names of earlier releases, mapped to the current names. Legacy names are never suggested.</summary>
    private static readonly Dictionary<string, string> LegacyNames = new(StringComparer.Ordinal)
    {
        ["act"] = "action",
        ["add-a-machine"] = "add-node",
        ["all-of-the-message"] = "ack-group",
        ["by"] = "rank",
        ["filter-a-log"] = "filter-log",
        ["node-then"] = "node-history",
        ["warn-me"] = "new-alert",
        ["why-this-state"] = "state-details",
    };

    private readonly Prompt _prompt = new(":", "enter a view or command; Tab to complete, Esc to cancel");
    private readonly List<string> _history = [];
    private List<Suggestion> _suggestions = [];
    private int _historyIndex;

    public Prompt? Prompt => _prompt.IsActive ? _prompt : null;

    /// <summary>The index of the selected suggestion, or -1 if none is selected.</summary>
    public int SelectedIndex { get; private set; } = -1;

    public void Begin(AppState state)
    {
        _prompt.Begin("");
        _historyIndex = _history.Count;
        UpdateSuggestions(state);
    }

    public void OnKey(AppState state, Key key)
    {
        switch (key.WithoutModifiers.KeyCode)
        {
            case KeyCode.Enter:
                Run(state);
                break;
            case KeyCode.Tab when !key.IsShift && _suggestions.Count > 0:
                AcceptSuggestion(_suggestions[Math.Max(0, SelectedIndex)]);
                break;
            case KeyCode.CursorDown when SelectedIndex < 0 && _historyIndex < _history.Count:
                NavigateHistory(1);
                break;
            case KeyCode.CursorDown:
                MoveSelection(1);
                return;
            case KeyCode.CursorUp or KeyCode.Tab when SelectedIndex >= 0:
                MoveSelection(-1);
                return;
            case KeyCode.CursorUp:
                NavigateHistory(-1);
                break;
            default:
                _historyIndex = _history.Count;
                _prompt.OnKey(key);
                break;
        }

        UpdateSuggestions(state);
    }

    public void Draw(Screen screen, Theme theme)
    {
        var rows = Math.Min(Math.Min(MaxVisibleSuggestions, _suggestions.Count), screen.Height - 4);
        if (rows <= 0)
        {
            return;
        }

        var first = Math.Clamp(SelectedIndex - rows + 1, 0, _suggestions.Count - rows);
        var nameWidth = Math.Min(screen.Width / 2, _suggestions.Max(s => DisplayWidth.GetTextWidth(s.Text)) + 1);
        var width = Math.Min(screen.Width - 2, nameWidth + _suggestions.Max(s => DisplayWidth.GetTextWidth(s.Description)) + 3);
        var area = new Rect(1, screen.Height - 1 - rows, width, rows);
        screen.Fill(area, theme.IsMonochrome ? Rgb.Default : theme.Panel);
        for (var i = 0; i < rows; i++)
        {
            var (text, description) = _suggestions[first + i];
            var isSelected = first + i == SelectedIndex;
            var style = isSelected ? new Style(theme.Text, theme.Selection, theme.SelectionAttributes) : new Style(theme.Text);
            screen.Fill(
                new Rect(area.X, area.Y + i, width, 1),
                isSelected ? theme.Selection : theme.IsMonochrome ? Rgb.Default : theme.Panel,
                isSelected ? theme.SelectionAttributes : default);
            screen.DrawField(area.X + 1, area.Y + i, text, nameWidth, style.Bold);
            screen.DrawField(
                area.X + nameWidth + 2, area.Y + i, description, width - nameWidth - 3, isSelected ? style : new Style(theme.Muted));
        }
    }

    private void Run(AppState state)
    {
        if (SelectedIndex >= 0)
        {
            AcceptSuggestion(_suggestions[SelectedIndex]);
        }

        var text = _prompt.Text.Trim();
        if (text.Length == 0)
        {
            _prompt.Clear();
            return;
        }

        var (name, arguments) = Split(text);
        var available = getCommands(state);
        var command = available.FirstOrDefault(c => c.Name == name)
            ?? available.FirstOrDefault(c => c.Name == LegacyNames.GetValueOrDefault(name))
            ?? (available.Where(c => c.Name.StartsWith(name, StringComparison.Ordinal)).ToArray() is [var only] ? only : null);
        if (command is null)
        {
            _prompt.Error =
                $"unknown command \"{name}\"{Hosting.CommandLine.SpellingSuggester.FormatHint(name, available.Select(c => c.Name))}";
        }
        else if (command.Run(state, arguments) is { } error)
        {
            _prompt.Error = error;
        }
        else
        {
            AddToHistory(text);
            _prompt.Clear();
        }
    }

    private void AddToHistory(string text)
    {
        _history.Remove(text);
        _history.Add(text);
        if (_history.Count > MaxHistoryLength)
        {
            _history.RemoveAt(0);
        }
    }

    private void NavigateHistory(int offset)
    {
        _historyIndex = Math.Clamp(_historyIndex + offset, 0, _history.Count);
        _prompt.SetText(_historyIndex < _history.Count ? _history[_historyIndex] : "");
    }

    private void MoveSelection(int offset) =>
        SelectedIndex = _suggestions.Count == 0
            ? -1
            : SelectedIndex < 0 ? 0 : (SelectedIndex + offset + _suggestions.Count) % _suggestions.Count;

    private void AcceptSuggestion(Suggestion suggestion) =>
        _prompt.SetText(_prompt.Text[..(_prompt.Text.LastIndexOf(' ') + 1)] + suggestion.Text + " ");

    private void UpdateSuggestions(AppState state)
    {
        SelectedIndex = -1;
        _suggestions = _prompt.IsActive ? [.. GetSuggestions(state, _prompt.Text)] : [];
    }

    private IEnumerable<Suggestion> GetSuggestions(AppState state, string text)
    {
        var available = getCommands(state);
        var (name, _) = Split(text);
        if (!text.Contains(' ', StringComparison.Ordinal))
        {
            return FilterSuggestions(available.Select(
                c => new Suggestion(c.Name, c.Arguments.Length > 0 ? $"{c.Arguments}  {c.Description}" : c.Description)), text);
        }

        if (available.FirstOrDefault(c => c.Name == name) is not { } command)
        {
            return [];
        }

        var parts = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var partialArg = text.EndsWith(' ') ? "" : parts[^1];
        var completedArgs = parts[1..(text.EndsWith(' ') ? parts.Length : parts.Length - 1)];
        return FilterSuggestions(command.GetCompletions(state, completedArgs).Select(c => new Suggestion(c, "")), partialArg)
            .Where(s => s.Text != partialArg);
    }

    private static IEnumerable<Suggestion> FilterSuggestions(IEnumerable<Suggestion> suggestions, string input) => suggestions
        .Where(s => s.Text.Contains(input, StringComparison.OrdinalIgnoreCase))
        .OrderBy(s => !s.Text.StartsWith(input, StringComparison.OrdinalIgnoreCase))
        .Take(200);

    private static (string Name, string Arguments) Split(string text) =>
        text.Split(' ', 2, StringSplitOptions.TrimEntries) is [var name, var rest] ? (name, rest) : (text, "");
}

internal readonly record struct Suggestion(string Text, string Description);
