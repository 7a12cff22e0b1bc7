namespace ClusterMonitor.Tui.Views.NodeDetails;

/// <summary>Lists the current collector errors and warnings of a node, and the coverage of a device.</summary>
internal static class CollectorErrorLines
{
    /// <summary>Limits the list to a quarter of the height, to leave room for the charts.</summary>
    private const int RowsPerLine = 4;

    /// <summary>Draws the list at the top of the area and returns the number of lines used.</summary>
    public static int Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var maxLines = area.Height / RowsPerLine;
        if (maxLines == 0 || state.TimeTravel.IsActive || state.Node.Detail is not { } detail)
        {
            return 0;
        }

        var width = Math.Max(1, area.Width - 2);
        List<string> messages =
        [
            .. detail.CollectorErrors.Select(error => $"collector error: {error}"),
            .. detail.CollectorWarnings.Select(warning => $"warning: {warning}"),
        ];
        var lines = messages.SelectMany(message => TextWrapper.Wrap(message, width)).ToList();
        if (lines.Count > maxLines)
        {
            lines = messages.Count <= maxLines
                ? messages
                : [.. messages[..(maxLines - 1)], $"+{messages.Count - maxLines + 1} more errors or warnings"];
        }

        foreach (var (i, line) in lines.Index())
        {
            screen.DrawField(area.X + 1, area.Y + i, line, width, new Style(state.IsStale ? theme.Muted : theme.Warning));
        }

        var coverage = detail.Coverage.Length == 0 ? [] : TextWrapper.Wrap(detail.Coverage, width).Take(maxLines - lines.Count).ToList();
        foreach (var (i, line) in coverage.Index())
        {
            screen.DrawField(area.X + 1, area.Y + lines.Count + i, line, width, new Style(theme.Muted));
        }

        return lines.Count + coverage.Count;
    }
}
