namespace ClusterMonitor.Tui.Views.Explorer;

/// <summary>Edits one field of the explorer in the footer, below the completions that the seed suggests.</summary>
internal sealed class ExplorerPrompt
{
    private const int MaxRows = 12;
    private const int MaxLength = 8000;

    private readonly Prompt _prompt;
    private readonly string _metric;
    private ExplorerResult _result = new();
    private string? _completedPrefix;
    private int _selected = -1;

    /// <param name="field">The name of the field in <see cref="ExplorerQuery.Complete"/>.</param>
    /// <param name="metric">The current metric, which determines the labels.</param>
    public ExplorerPrompt(AppState state, string field, string hint, string text, string metric, Action<string> onSubmit)
    {
        _metric = metric;
        _prompt = new Prompt(field, hint)
        {
            MaxLength = MaxLength,
            SubmitsEmptyText = field is "nodes" or "query",
            OnKeyDown = HandleKey,
            OnSubmit = value =>
            {
                onSubmit(value);
                return null;
            },
        };
        state.ShowPrompt(_prompt, text);
    }

    public bool IsActive => _prompt.IsActive;

    private string Prefix => _prompt.Text[.._prompt.Cursor];

    /// <summary>Gets whether the completions belong to the current text. Until then, keys act on the text as typed.</summary>
    private bool IsCurrent => _completedPrefix == Prefix;

    public SeedRequest CreateRequest(long fromMs)
    {
        var prefix = Prefix;
        var query = new BoardQuery { FromMs = fromMs, Explorer = new() { Complete = _prompt.Label, Prefix = prefix, Metric = _metric } };
        return new SeedRequest($"complete {_prompt.Label} {prefix}", query, response =>
        {
            if (prefix == Prefix)
            {
                _result = (response as BoardFrame)?.Explorer ?? new ExplorerResult();
                _completedPrefix = prefix;

                // A metric or combination is chosen from the list, so Enter takes the best match.
                _selected = !_prompt.SubmitsEmptyText && _result is { CompletionStart: 0, Completions.Count: > 0 } ? 0 : -1;
            }
        })
        { Timeout = TimeSpan.FromSeconds(10), QueueName = "complete" };
    }

    public void Draw(Screen screen, Rect area, Theme theme)
    {
        var completions = _result.Completions;
        var rows = Math.Min(Math.Min(MaxRows, completions.Count), area.Height - 2);
        if (rows <= 0)
        {
            return;
        }

        var frame = area.SplitTop(area.Height - rows - 2).Below;
        screen.Fill(frame);
        var inner = Panel.Draw(screen, frame, theme, _prompt.Label, "Down select  Tab complete  Enter apply", highlighted: true);
        var first = Math.Clamp(_selected - rows + 1, 0, completions.Count - rows);
        var shown = completions.Skip(first).Take(rows).ToList();
        var textWidth = Math.Min(inner.Width * 2 / 3, shown.Max(completion => DisplayWidth.GetTextWidth(completion.Text)));
        foreach (var (i, completion) in shown.Index())
        {
            var isSelected = first + i == _selected;
            var style = isSelected ? new Style(theme.Text, theme.Selection, theme.SelectionAttributes) : new Style(theme.Text);
            var y = inner.Y + i;
            screen.DrawField(inner.X, y, "", inner.Width, style);
            screen.DrawField(inner.X + 1, y, completion.Text, textWidth, style.Bold);
            var descriptionWidth = Math.Max(0, inner.Width - textWidth - 4);
            screen.DrawField(inner.X + textWidth + 3, y, completion.Description, descriptionWidth, isSelected ? style : new(theme.Muted));
        }

        var hidden = completions.Count - first - rows;
        Panel.DrawFooter(screen, frame, hidden > 0 ? $"{hidden} more" : "", theme.Muted, theme);
    }

    private bool HandleKey(Key key)
    {
        var count = IsCurrent ? _result.Completions.Count : 0;
        var offset = key == Key.CursorDown ? 1 : key == Key.CursorUp ? -1
            : key == Key.PageDown ? MaxRows : key == Key.PageUp ? -MaxRows : 0;
        if (offset != 0)
        {
            _selected = Math.Clamp(_selected + offset, -1, count - 1);
            return true;
        }

        if (count == 0 || !(key == Key.Tab || (key == Key.Enter && _selected >= 0)))
        {
            return false;
        }

        var completed = Prefix[.._result.CompletionStart] + _result.Completions[Math.Max(0, _selected)].Text;
        _prompt.SetText(completed, _prompt.Text[_prompt.Cursor..]);
        _selected = -1;

        // A query is rarely finished after a completion.
        return key == Key.Tab || _prompt.Label == "query";
    }
}
