namespace ClusterMonitor.Tui.Views.Nodes;

internal static class EmptyNodeListMessage
{
    public static void Draw(Screen screen, Rect inner, AppState state, Theme theme)
    {
        if (!state.Fleet.IsLoaded && StoppedSeedHints.IsSeedStopped(state.StartHints, state.ConnectionError))
        {
            DrawMessage(screen, inner, theme, StoppedSeedHints.Title, state.StartHints);
            return;
        }

        var (title, hint) = state switch
        {
            { TimeTravel.Fleet: not null } => ("no nodes existed at this time", "press n to return to live data"),
            { Fleet.IsLoaded: false } => ($"connecting to seed {state.SeedAddress} {theme.Ellipsis}", state.ConnectionError.Text),
            _ => ("no nodes yet", "press N to add a node, or run `clustermonitor node add`"),
        };
        DrawMessage(screen, inner, theme, title, hint);
    }

    public static void DrawMessage(Screen screen, Rect inner, Theme theme, string title, params string[] hints)
    {
        var y = inner.Y + Math.Max(0, (inner.Height / 2) - 1);
        DrawCentered(title, y, new Style(theme.Text).Bold);
        foreach (var hint in hints)
        {
            DrawCentered(hint, ++y, new Style(theme.Muted));
        }

        void DrawCentered(string text, int row, Style style)
        {
            if (row < inner.Bottom)
            {
                var width = Math.Min(inner.Width, DisplayWidth.GetTextWidth(text));
                screen.DrawField(inner.X + ((inner.Width - width) / 2), row, text, width, style);
            }
        }
    }
}
