namespace ClusterMonitor.Tui.Views.Nodes;

internal sealed class StatusSummaryLine
{
    private StatusSummaryInput _input;
    private StatusSummary _summary;
    private string _text = "";

    public string GetText(AppState state)
    {
        var input = StatusSummaryInput.From(state.Fleet, state.TimeTravel.IsActive ? null : state.Alerts);
        if (input != _input || _text.Length == 0)
        {
            _input = input;
            _summary = StatusSummary.From(input);
            _text = _summary.Format(state.Clock);
        }

        return _text;
    }

    /// <summary>
    /// Draws the summary. If the text does not fit, clauses are dropped from the end, where the least important ones appear.
    /// </summary>
    public void Draw(Screen screen, int y, int left, int right, AppState state, Theme theme)
    {
        ReadOnlySpan<char> text = GetText(state);
        while (DisplayWidth.GetTextWidth(text) > right - left - 2 && text.Length > 0)
        {
            var clauseStart = Math.Max(text.LastIndexOfAny(',', ';'), text.LastIndexOf(" since "));
            text = text[..Math.Max(0, clauseStart)].TrimEnd(',');
        }

        if (text.Length > 0)
        {
            screen.Put(left, y, ' ', default);
            var color = _summary.Level switch { StatusLevel.Ok => theme.Success, StatusLevel.Warning => theme.Warning, _ => theme.Error };
            var end = screen.DrawText(left + 1, y, text, new Style(state.IsStale ? theme.Muted : color));
            screen.Put(end, y, ' ', default);
        }
    }
}
