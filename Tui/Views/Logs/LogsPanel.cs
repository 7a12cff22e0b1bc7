namespace ClusterMonitor.Tui.Views.Logs;

/// <summary>Draws the parameters, warnings and lines of a log search, with the newest line at the bottom.</summary>
internal sealed class LogsPanel
{
    private const string WarningsHint = " (e for details)";

    private int _rowsFromEnd;
    private Func<LogLine, IEnumerable<LogRow>> _wrap = _ => [];

    public int Height { get; private set; }

    public bool ShowsAllWarnings { get; private set; }

    public void Reset()
    {
        _rowsFromEnd = 0;
        ShowsAllWarnings = false;
    }

    public void Scroll(int rowCount) => _rowsFromEnd = Math.Max(0, _rowsFromEnd - rowCount);

    public void ToggleWarnings()
    {
        ShowsAllWarnings = !ShowsAllWarnings;
        _rowsFromEnd = ShowsAllWarnings ? int.MaxValue / 2 : 0;
    }

    /// <summary>Keeps the visible rows in place if the user has scrolled up.</summary>
    public void OnAdded(LogResults added) =>
        _rowsFromEnd += _rowsFromEnd > 0 && !ShowsAllWarnings ? added.Lines.SelectMany(_wrap).Count() : 0;

    public void Draw(Screen screen, Rect area, LogSearchSession session, Clock clock, Theme theme)
    {
        var status = session.NextMessage switch { LogSearch => "searching", LogPoll => $"live, {session.Summary}", _ => session.Summary };
        var inner = Panel.Draw(screen, area, theme, session.Search.Text.Length > 0 ? $"logs: {session.Search.Text}" : "logs", status);
        Panel.DrawFooter(screen, area, FormatScope(session.Search, clock), theme.Accent, theme);
        var body = new Rect(inner.X + 1, inner.Y, Math.Max(2, inner.Width - 2), inner.Height);
        var width = body.Width;
        if (session.Error.Length > 0)
        {
            body = DrawRows(screen, body, LogRow.Wrap(session.Error, width, theme.Error), "", theme);
        }

        if (!ShowsAllWarnings && session.Warnings.Count > 0)
        {
            // Without lines, the warnings usually explain the result, and there is room for them.
            body = session.Lines.Count == 0 && WrapWarnings(session, width, theme).Take(body.Height).ToList() is var all
                && all.Count < body.Height - 1
                    ? DrawRows(screen, body, all, "", theme)
                    : DrawWarningSummary(screen, body, session.Warnings, theme);
        }

        Height = Math.Max(1, body.Height);
        _wrap = line => WrapLine(line, width, clock, theme);
        var newestFirst = ShowsAllWarnings
            ? WrapWarnings(session, width, theme).Reverse()
            : session.Lines.AsEnumerable().Reverse().SelectMany(line => _wrap(line).Reverse());
        var rows = newestFirst.Take(_rowsFromEnd + Height).ToList();
        _rowsFromEnd = Math.Max(0, rows.Count - Height);
        if (rows.Count > 0)
        {
            DrawRows(screen, body, rows.Skip(_rowsFromEnd).Reverse(), ShowsAllWarnings ? "" : session.Search.Text, theme);
        }
        else if (session is { NextMessage: not LogSearch, Error: "" })
        {
            var message = ShowsAllWarnings ? "no warnings"
                : session.SearchedNodes == 0 ? "no nodes were searched"
                : $"no matching lines in the searched logs{session.NoMatchHint}";
            Panel.DrawMessage(screen, body, message, theme);
        }
    }

    /// <summary>Draws as many rows as fit, and returns the area below them.</summary>
    private static Rect DrawRows(Screen screen, Rect area, IEnumerable<LogRow> rows, string match, Theme theme)
    {
        foreach (var row in rows.Take(area.Height))
        {
            row.Draw(screen, area, match, theme);
            area = area.SplitTop(1).Below;
        }

        return area;
    }

    private static Rect DrawWarningSummary(Screen screen, Rect area, List<LogWarning> warnings, Theme theme)
    {
        var text = warnings is [{ Nodes.Count: <= 1 } only]
            ? LogSearchSession.Format(only)
            : string.Join("; ", warnings.GroupBy(w => w.Kind).Select(kind => kind.SelectMany(w => w.Nodes).Distinct().ToList() switch
            {
                { Count: > 2 } nodes => $"{kind.Key}: {nodes.Count} nodes",
                var nodes => $"{kind.Key}: {string.Join(", ", nodes)}",
            }));
        var style = new Style(theme.Warning);
        var x = screen.DrawField(area.X, area.Y, text, Math.Min(DisplayWidth.GetTextWidth(text), area.Width - WarningsHint.Length), style);
        screen.DrawText(x, area.Y, WarningsHint, new Style(theme.Muted), area.Right - x);
        return area.SplitTop(1).Below;
    }

    private static string FormatScope(LogSearch search, Clock clock) =>
        $"{(search.Sources.Count > 0 ? string.Join(',', search.Sources) : "allowed logs")} "
            + $"on {(search.Nodes.Count > 0 ? string.Join(',', search.Nodes) : "all nodes")}, "
            + $"{FormatTime(search.FromMs, clock)} to {(search.Follow ? "now" : FormatTime(search.ToMs, clock))}";

    private static IEnumerable<LogRow> WrapWarnings(LogSearchSession session, int width, Theme theme) =>
        session.Warnings.SelectMany(w => LogRow.Wrap(LogSearchSession.Format(w), width, theme.Warning));

    private static List<LogRow> WrapLine(LogLine line, int width, Clock clock, Theme theme)
    {
        var prefix = $"{(line.TimeEstimated ? "~" : "")}{FormatTime(line.TimeUs / 1000, clock)} {line.Node} {line.Source} ";
        return LogRow.Wrap(prefix + line.Text, width, theme.Text, prefix.Length);
    }

    private static string FormatTime(long timeMs, Clock clock) => clock.FormatTimestamp(timeMs, stackalloc char[48]).ToString();
}
