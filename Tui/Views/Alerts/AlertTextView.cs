namespace ClusterMonitor.Tui.Views.Alerts;

/// <summary>Shows alerts without truncation. The text has no side borders, so that commands can be copied from the terminal.</summary>
internal sealed class AlertTextView : IView
{
    private IReadOnlyList<AlertInfo> _alerts = [];
    private string _summary = "";
    private int _scrollOffset;
    private int _height;

    public AlertTextView() => Keys = new KeyMap
    {
        { "", CommonKeys.Back, KeyboardShortcut.ForScrolling(Scroll, () => _height, 1) },
    };

    public string Name => "text";

    public string GetTitle(AppState state) => "full text";

    public KeyMap Keys { get; }

    public static KeyboardShortcut CreateKey(int position, Action<AppState> open) =>
        new('i', "full text", position, open) { ShortLabel = "text" };

    /// <summary>Draws the shortcut hint on a border, for views whose footer has no room for it.</summary>
    public static void DrawHint(Screen screen, int x, int y, Theme theme)
    {
        x = screen.DrawText(x, y, " i", new Style(theme.Accent).Bold);
        screen.DrawText(x, y, " full text ", new Style(theme.Muted));
    }

    /// <param name="summary">The text to show above the alerts.</param>
    public static void Open(AppState state, IEnumerable<AlertInfo> alerts, string summary = "")
    {
        var view = state.Views.OfType<AlertTextView>().First();
        view._alerts = [.. alerts];
        view._summary = summary;
        view._scrollOffset = 0;
        state.Show(view);
    }

    /// <summary>Alerts are always current. Other text comes from the previous view.</summary>
    public bool IgnoresSelectedTime(AppState state) =>
        _alerts.Count > 0 || state.BackStack is not [.., var previous] || previous.IgnoresSelectedTime(state);

    public bool IsReady(AppState state) => true;

    public void OnMouse(AppState state, Mouse mouse) => Scroll(Math.Sign(mouse.WheelDelta) * 3);

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        if (area.Y == screen.LiveTitleRow)
        {
            Panel.DrawLiveLabel(screen, area, theme);
            area = area.SplitTop(1).Below;
        }

        if (_alerts.Count == 0 && _summary.Length == 0)
        {
            Panel.DrawMessage(screen, area, "nothing is selected; press i on an alert to read its full text", theme);
            return;
        }

        var width = Math.Max(1, area.Width - 2);
        var lines = GetParagraphs(state, theme)
            .SelectMany(paragraph => TextWrapper.Wrap(paragraph.Text, width).DefaultIfEmpty("").Select(text => (text, paragraph.Style)))
            .ToList();
        _height = area.Height;
        _scrollOffset = Math.Clamp(_scrollOffset, 0, Math.Max(0, lines.Count - _height));
        foreach (var (i, (text, style)) in lines.Skip(_scrollOffset).Take(_height).Index())
        {
            screen.DrawField(area.X + 1, area.Y + i, text, width, style);
        }
    }

    private IEnumerable<(string Text, Style Style)> GetParagraphs(AppState state, Theme theme)
    {
        var text = new Style(theme.Text);
        var muted = new Style(theme.Muted);
        if (_summary.Length > 0)
        {
            yield return ("", text);
            yield return (_summary, text.Bold);
        }

        foreach (var selected in _alerts)
        {
            var alert = state.Alerts.Find(AlertListState.GetKey(selected)) ?? selected;
            yield return ("", text);
            yield return (AlertDetailPanel.FormatStatus(alert, state), new Style(AlertColors.GetColor(alert, theme)));
            yield return (AlertText.GetText(alert), text.Bold);
            if (AlertFormatter.HasRecoveryText(alert))
            {
                yield return ($"resolved: {alert.Text}", text);
            }

            foreach (var (index, line) in AlertFormatter.GetEvidence(alert).Index())
            {
                yield return (index == 0 ? $"when it fired: {line}" : line, text);
            }

            if (AlertDetailPanel.FormatNotificationStatus(alert, state) is { Length: > 0 } status)
            {
                yield return (status, muted);
            }

            foreach (var delivery in DeliveryFormatter.OrderByUrgency(alert))
            {
                var style = DeliveryFormatter.IsFailure(delivery) ? new Style(theme.Error) : muted;
                yield return (DeliveryFormatter.Format(alert, delivery, state.Clock), style);
            }

            yield return (AlertDetailPanel.FormatLabels(alert), muted);
        }
    }

    private void Scroll(int lineCount) => _scrollOffset = Math.Max(0, _scrollOffset + lineCount);
}
