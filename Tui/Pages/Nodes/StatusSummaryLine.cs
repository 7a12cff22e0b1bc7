namespace ClusterMonitor.Tui;

internal sealed class StatusSummaryLine
{
    private StatusSummaryInput _facts;
    private StatusSummary _verdict;
    private string _text = "";

    public string Of(AppState state)
    {
        var facts = StatusSummaryInput.Of(state.Fleet, state.Past.Active ? null : state.Alerts);
        if (facts != _facts || _text.Length == 0)
        {
            _facts = facts;
            _verdict = StatusSummary.Of(facts);
            _text = _verdict.Say(state.Clock);
        }

        return _text;
    }

    /// <summary>Draws as much of the sentence as there is room for: the least important part is left out first.</summary>
    public void Draw(Screen screen, int y, int left, int right, AppState state, Theme theme)
    {
        ReadOnlySpan<char> text = Of(state);
        while (Width.OfText(text) > right - left - 2 && text.Length > 0)
        {
            text = text[..Math.Max(0, text.LastIndexOfAny(',', ';'))];
        }

        if (text.Length > 0)
        {
            screen.Put(left, y, ' ', default);
            var colour = _verdict.Level switch { StatusLevel.Good => theme.Good, StatusLevel.Warn => theme.Warn, _ => theme.Bad };
            var end = screen.Text(left + 1, y, text, new Style(state.Stale ? theme.Muted : colour));
            screen.Put(end, y, ' ', default);
        }
    }
}
