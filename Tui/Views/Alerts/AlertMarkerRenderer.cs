using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.Views.Alerts;

internal static class AlertMarkerRenderer
{
    public static void Draw(Screen screen, Rect area, ChartDefinition chart, bool isFirstChart, AppState state, Theme theme)
    {
        var plotWidth = area.Width - 2 - AreaChart.AxisWidth;
        if (plotWidth < 4 || area.Height < 3 || !state.Alerts.IsLoaded)
        {
            return;
        }

        // Use two loops, because a single loop over either collection would box the enumerator on every frame.
        foreach (var alert in state.Alerts.Alerts)
        {
            DrawIfRelevant(alert);
        }

        if (state.TimeTravel.IsActive)
        {
            foreach (var alert in state.Alerts.History)
            {
                DrawIfRelevant(alert);
            }
        }

        void DrawIfRelevant(AlertInfo alert)
        {
            // Alerts that have no chart of their own are marked on the first chart.
            if (alert.NodeId == state.Node.Id && alert.FiredMs > 0
                && (alert.Metric == chart.Column.Metric || (isFirstChart && !IsCharted(alert.Metric, state))))
            {
                var endMs = state.Node.ChartEndMs ?? state.Clock.ViewTimeMs;
                DrawMarkers(screen, area, alert, endMs, (long)state.Node.DisplayedRange.Span.TotalMilliseconds, theme);
            }
        }
    }

    public static void DrawMarkers(Screen screen, Rect area, AlertInfo alert, long endMs, long spanMs, Theme theme)
    {
        DrawMarker(alert.FiredMs, AlertColors.GetGlyph(alert.Severity), AlertColors.GetColor(alert.Severity, theme));
        DrawMarker(alert.ResolvedMs, theme.ResolvedGlyph, theme.Success);

        void DrawMarker(long timeMs, char glyph, uint color)
        {
            var ageMs = endMs - timeMs;
            if (timeMs > 0 && ageMs >= 0 && ageMs < spanMs)
            {
                var x = area.Right - 2 - (int)(ageMs * (area.Width - 2 - AreaChart.AxisWidth) / spanMs);
                screen.Put(x, area.Bottom - 1, glyph, new Style(color).Bold);
            }
        }
    }

    private static bool IsCharted(string metric, AppState state)
    {
        foreach (var chart in state.Node.Charts)
        {
            if (chart.Column.Metric == metric)
            {
                return true;
            }
        }

        return false;
    }
}
