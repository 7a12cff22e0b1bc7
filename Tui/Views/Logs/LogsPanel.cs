using ClusterMonitor.Tui.Views.Actions;

namespace ClusterMonitor.Tui.Views.Logs;

/// <summary>Draws the parameters, warnings and lines of a log search, with the newest line at the bottom.</summary>
internal sealed class LogsPanel
{
    private const int MaxWarningRows = 3;

    private int _rowsFromEnd;
    private Func<LogLine, IEnumerable<Row>> _wrap = _ => [];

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
        var width = Math.Max(2, inner.Width - 2);
        var header = CreateHeader(session, width, clock, theme);
        Height = Math.Max(1, inner.Height - header.Count);
        _wrap = line => WrapLine(line, width, clock, theme);
        var newestFirst = ShowsAllWarnings
            ? WrapWarnings(session, width, theme).Reverse()
            : session.Lines.AsEnumerable().Reverse().SelectMany(line => _wrap(line).Reverse());
        var rows = newestFirst.Take(_rowsFromEnd + Height).ToList();
        _rowsFromEnd = Math.Max(0, rows.Count - Height);
        if (rows.Count == 0 && session is { NextMessage: not LogSearch, Error: "" })
        {
            var message = ShowsAllWarnings ? "no warnings"
                : session.SearchedNodes == 0 ? "no nodes were searched"
                : $"no matching lines in the searched logs{session.NoMatchHint}";
            rows.AddRange(TextWrapper.Wrap(message, width).Select(text => new Row(text, theme.Muted)).Reverse());
        }

        foreach (var (i, row) in header.Concat(rows.Skip(_rowsFromEnd).Reverse()).Take(inner.Height).Index())
        {
            screen.DrawText(inner.X + 1, inner.Y + i, row.Text, new Style(row.Color), width);
            screen.DrawText(inner.X + 1, inner.Y + i, row.Text.AsSpan(0, row.PrefixLength), new Style(theme.Muted), width);
        }
    }

    private List<Row> CreateHeader(LogSearchSession session, int width, Clock clock, Theme theme)
    {
        var search = session.Search;
        var parameters = $"{(search.Sources.Count > 0 ? string.Join(',', search.Sources) : "allowed logs")} "
            + $"on {(search.Nodes.Count > 0 ? string.Join(',', search.Nodes) : "all nodes")}, "
            + $"{FormatTime(search.FromMs, clock)} to {(search.Follow ? "now" : FormatTime(search.ToMs, clock))}";
        var warnings = ShowsAllWarnings ? [] : WrapWarnings(session, width, theme).Take(MaxWarningRows + 2).ToList();
        if (warnings.Count > MaxWarningRows + 1)
        {
            warnings = [.. warnings.Take(MaxWarningRows), new Row("press w to show all warnings", theme.Warning)];
        }

        var errors = session.Error.Length > 0 ? TextWrapper.Wrap(session.Error, width) : [];
        return [new Row(parameters, theme.Accent), .. errors.Select(text => new Row(text, theme.Error)), .. warnings];
    }

    private static IEnumerable<Row> WrapWarnings(LogSearchSession session, int width, Theme theme) =>
        session.Warnings.SelectMany(w => TextWrapper.Wrap(LogSearchSession.Format(w), width)).Select(text => new Row(text, theme.Warning));

    private static IEnumerable<Row> WrapLine(LogLine line, int width, Clock clock, Theme theme)
    {
        var prefix = $"{(line.TimeEstimated ? "~" : "")}{FormatTime(line.TimeUs / 1000, clock)} {line.Node} {line.Source} ";
        return OutputView.WrapLine(prefix + line.Text, width)
            .Select((text, i) => new Row(text, theme.Text, i == 0 ? Math.Min(prefix.Length, text.Length) : 0));
    }

    private static string FormatTime(long timeMs, Clock clock) => clock.FormatTimestamp(timeMs, stackalloc char[48]).ToString();

    /// <param name="PrefixLength">The number of leading characters that show the time, node and source.</param>
    private readonly record struct Row(string Text, uint Color, int PrefixLength = 0);
}
