using Terminal.Gui.Drivers;

namespace ClusterMonitor.Tui.State;

/// <summary>
/// The command line opened with <c>:</c>, which runs commands and finds items by name. Suggestions for the typed text appear above the
/// line, and Tab accepts one.
/// </summary>
internal sealed class CommandLineInput(Func<AppState, IReadOnlyList<PaletteCommand>> getCommands)
{
    private const int MaxVisibleSuggestions = 8;
    private const int MaxSuggestions = 200;
    private const int MaxHistoryLength = 100;

    private readonly Prompt _prompt = new(":", "node, check, application, rule, view or command; Tab to complete");
    private readonly List<string> _history = [];
    private readonly NameFinder _finder = new();
    private List<Suggestion> _suggestions = [];
    private bool _isSearching;
    private int _historyIndex;

    public Prompt? Prompt => _prompt.IsActive ? _prompt : null;

    /// <summary>The index of the selected suggestion, or -1 if none is selected.</summary>
    public int SelectedIndex { get; private set; } = -1;

    public void Begin(AppState state)
    {
        _prompt.Begin("");
        _finder.Invalidate();
        _historyIndex = _history.Count;
        UpdateSuggestions(state);
    }

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (!_prompt.IsActive)
        {
            return [];
        }

        var requests = _isSearching ? _finder.GetRequests(state, () => OnNamesLoaded(state)) : [];
        return state.Metrics.CreateRequest(state.LiveFleet) is { } metrics ? requests.Append(metrics) : requests;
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
        var width = screen.Width - 2;
        var area = new Rect(1, screen.Height - 1 - rows, width, rows);
        if (theme.UsesReverseVideo)
        {
            // Without a background color, the suggestions would merge with the view.
            var frame = new Rect(0, area.Y - 2, width + 2, rows + 2);
            screen.Fill(frame);
            area = Panel.Draw(screen, frame, theme, "");
        }

        screen.Fill(area, theme.IsMonochrome ? Rgb.Default : theme.Panel);
        for (var i = 0; i < rows; i++)
        {
            var (text, description, _) = _suggestions[first + i];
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
        var selected = _suggestions.ElementAtOrDefault(SelectedIndex);
        if (SelectedIndex >= 0)
        {
            AcceptSuggestion(selected);
        }

        var text = _prompt.Text.Trim();
        if (text.Length == 0)
        {
            _prompt.Clear();
        }
        else if ((selected.Open is null ? Execute(state, text) : Open(state, selected)) is { } error)
        {
            _prompt.Error = error;
        }
        else
        {
            AddToHistory(text);
            _prompt.Clear();
        }
    }

    /// <summary>
    /// Tries a command name, an item name, a unique command prefix and the first suggestion, in that order. Returns an error message, or
    /// null on success.
    /// </summary>
    private string? Execute(AppState state, string text)
    {
        var (name, arguments) = Split(text);
        var available = getCommands(state);
        var first = _suggestions.FirstOrDefault();
        var command = available.FirstOrDefault(c => c.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        if (command is null && !(first.Open is not null && first.Text.Equals(text, StringComparison.OrdinalIgnoreCase)))
        {
            command = available.Where(c => c.Name.StartsWith(name, StringComparison.Ordinal)).ToArray() is [var only]
                ? only
                : available.FirstOrDefault(c => c.IsView && first.Open is null && c.Name == first.Text);
        }

        return command is not null ? command.Run(state, arguments)
            : first.Open is not null ? Open(state, first)
            : _suggestions.Count > 0 ? "press Tab to complete, or select a suggestion"
            : $"unknown command or name \"{name}\"{SpellingSuggester.FormatHint(name, available.Select(c => c.Name))}";
    }

    private static string? Open(AppState state, Suggestion item)
    {
        item.Open!(state);
        return null;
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

    private void AcceptSuggestion(Suggestion suggestion) => _prompt.SetText(
        suggestion.Open is null ? _prompt.Text[..(_prompt.Text.LastIndexOf(' ') + 1)] + suggestion.Text + " " : suggestion.Text);

    private void UpdateSuggestions(AppState state)
    {
        SelectedIndex = -1;
        _isSearching = false;
        _suggestions = _prompt.IsActive ? [.. GetSuggestions(state, _prompt.Text)] : [];
    }

    private void OnNamesLoaded(AppState state)
    {
        var selected = _suggestions.ElementAtOrDefault(SelectedIndex);
        var wasNotFound = _isSearching && _suggestions.Count == 0 && _prompt.Error.Length > 0;
        UpdateSuggestions(state);
        SelectedIndex = _suggestions.FindIndex(s => (s.Text, s.Description) == (selected.Text, selected.Description));

        // Enter was pressed before the names arrived.
        if (wasNotFound && _suggestions.Count > 0)
        {
            Run(state);
            UpdateSuggestions(state);
        }
    }

    private IEnumerable<Suggestion> GetSuggestions(AppState state, string text)
    {
        var available = getCommands(state);
        var (name, _) = Split(text);
        var hasArguments = text.Contains(' ', StringComparison.Ordinal);
        if (!hasArguments || available.FirstOrDefault(c => c.Name == name) is not { } command)
        {
            // A single character matches too many names to be worth the requests.
            text = text.Trim();
            _isSearching = text.Length > 1;
            var commands = available.Select(
                c => new Suggestion(c.Name, c.Arguments.Length > 0 ? $"{c.Arguments}  {c.Description}" : c.Description));
            return FilterSuggestions(commands.Concat(text.Length > 0 ? _finder.Find(state, text) : []), text);
        }

        var parts = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var partialArg = text.EndsWith(' ') ? "" : parts[^1];
        var completedArgs = parts[1..(text.EndsWith(' ') ? parts.Length : parts.Length - 1)];
        return FilterSuggestions(command.GetCompletions(state, completedArgs).Select(c => new Suggestion(c, "")), partialArg)
            .Where(s => s.Text != partialArg);
    }

    private static IEnumerable<Suggestion> FilterSuggestions(IEnumerable<Suggestion> suggestions, string input) => suggestions
        .Where(s => s.Matches(input))
        .OrderBy(s => !s.Text.Equals(input, StringComparison.OrdinalIgnoreCase))
        .ThenBy(s => !s.Text.StartsWith(input, StringComparison.OrdinalIgnoreCase))
        .Take(MaxSuggestions);

    private static (string Name, string Arguments) Split(string text) =>
        text.Split(' ', 2, StringSplitOptions.TrimEntries) is [var name, var rest] ? (name, rest) : (text, "");
}

/// <param name="Open">Opens the item that was found by name. Null for commands and their arguments.</param>
internal readonly record struct Suggestion(string Text, string Description, Action<AppState>? Open = null)
{
    /// <summary>Gets another name by which the suggestion is found.</summary>
    public string Alias { get; init; } = "";

    public bool Matches(string input) =>
        Text.Contains(input, StringComparison.OrdinalIgnoreCase) || Alias.Contains(input, StringComparison.OrdinalIgnoreCase);
}
