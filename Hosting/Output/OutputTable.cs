namespace ClusterMonitor.Hosting.Output;

/// <summary>Describes what the destination of a table can display.</summary>
/// <param name="Width">The number of columns, or null to print every cell in full.</param>
/// <param name="IsStyled">Whether bold text and colors are available.</param>
public sealed record OutputFormat(int? Width = null, bool IsStyled = false, string Ellipsis = "...");

/// <param name="Columns">The columns that are shown.</param>
/// <param name="IsComplete">False if text was shortened, or if a column was dropped for lack of space.</param>
public sealed record FormattedTable(IReadOnlyList<string> Lines, IReadOnlyList<OutputColumn> Columns, bool IsComplete);

/// <summary>
/// Lays out the tables of all commands. To fit a width, it drops columns by priority and shortens free text. If the required columns do not
/// fit, the free text at their end moves to a second line. If that is not enough, each row is printed as a list of fields.
/// </summary>
public sealed class OutputTable(IReadOnlyList<OutputColumn> columns, IEnumerable<string[]> rows)
{
    private const int Gap = 2;

    private readonly List<string[]> _rows = [.. rows.Select(row => Array.ConvertAll(row, ControlCharEscaper.Escape))];

    public bool HasHeadings { get; init; } = true;

    public int Indent { get; init; }

    public bool IsEmpty => _rows.Count == 0;

    public FormattedTable Format(OutputFormat format)
    {
        var fullWidths = columns.Select((_, index) => GetFullWidth(index)).ToArray();
        if (format.Width is not { } width)
        {
            return new FormattedTable(FormatRows(fullWidths, format), columns, IsComplete: true);
        }

        var candidates = Enumerable.Range(0, columns.Count).Where(IsWorthShowing).ToList();
        if (Fit(candidates, fullWidths, width - Indent) is { } widths)
        {
            return CreateResult(FormatRows(widths, format), widths, candidates, fullWidths);
        }

        var last = candidates.FindLast(index => columns[index].Priority == OutputColumn.Required);
        if (columns[last].Kind == OutputColumnKind.Text && Fit([.. candidates.Except([last])], fullWidths, width - Indent) is { } rowWidths)
        {
            var textWidth = Math.Min(fullWidths[last], width - Indent - Gap);
            var lines = FormatRows(rowWidths, format, row => LineFitter.Shorten(row[last], textWidth, format.Ellipsis));
            rowWidths[last] = textWidth;
            return CreateResult(lines, rowWidths, candidates, fullWidths);
        }

        return new FormattedTable(FormatRecords(candidates, width), [.. candidates.Select(index => columns[index])], IsComplete: true);
    }

    private static int GetTotalWidth(int[] widths) => widths.Where(width => width > 0).Sum(width => width + Gap) - Gap;

    private FormattedTable CreateResult(List<string> lines, int[] widths, List<int> candidates, int[] fullWidths) => new(
        lines,
        [.. columns.Where((_, index) => widths[index] > 0)],
        IsComplete: candidates.All(index => widths[index] == fullWidths[index]));

    private string GetHeading(int column) => HasHeadings ? ControlCharEscaper.Escape(columns[column].Heading) : "";

    private int GetFullWidth(int column) =>
        _rows.Select(row => row[column]).Append(GetHeading(column)).Max(cell => DisplayWidth.GetTextWidth(cell));

    private int GetMinWidth(int column) => columns[column].Kind == OutputColumnKind.Text
        ? Math.Max(columns[column].MinTextWidth, DisplayWidth.GetTextWidth(GetHeading(column)))
        : int.MaxValue;

    private bool IsWorthShowing(int column) => columns[column].Priority switch
    {
        OutputColumn.Required => true,
        OutputColumn.WideOnly => false,
        _ => IsEmpty || _rows.Exists(row => row[column].Length > 0),
    };

    /// <summary>Returns the width of each column, which is 0 if it is dropped, or null if the required columns do not fit.</summary>
    private int[]? Fit(List<int> candidates, int[] fullWidths, int availableWidth)
    {
        var widths = new int[columns.Count];
        foreach (var group in candidates.GroupBy(index => columns[index].Priority).OrderBy(group => group.Key))
        {
            int[] extended = [.. widths];
            foreach (var index in group)
            {
                extended[index] = Math.Min(fullWidths[index], GetMinWidth(index));
            }

            if (GetTotalWidth(extended) <= availableWidth)
            {
                widths = extended;
            }
            else if (group.Key == OutputColumn.Required)
            {
                return null;
            }
        }

        foreach (var index in candidates.Where(index => widths[index] > 0).OrderBy(index => columns[index].Priority))
        {
            widths[index] = Math.Min(fullWidths[index], widths[index] + availableWidth - GetTotalWidth(widths));
        }

        return widths;
    }

    private List<string> FormatRows(int[] widths, OutputFormat format, Func<string[], string>? getSecondLine = null)
    {
        var lines = new List<string>(_rows.Count + 1);
        if (HasHeadings)
        {
            var headings = FormatRow([.. columns.Select((_, index) => GetHeading(index))], widths, format with { IsStyled = false });
            lines.Add(format.IsStyled ? TextStyles.Bold(headings) : headings);
        }

        foreach (var row in _rows)
        {
            lines.Add(FormatRow(row, widths, format));
            if (getSecondLine?.Invoke(row) is { Length: > 0 } text)
            {
                lines.Add(new string(' ', Indent + Gap) + text);
            }
        }

        return lines;
    }

    private string FormatRow(string[] row, int[] widths, OutputFormat format)
    {
        var line = new StringBuilder().Append(' ', Indent);
        foreach (var (index, column) in columns.Index().Where(column => widths[column.Index] > 0))
        {
            var text = column.Shorten(row[index], widths[index], format.Ellipsis);
            var padding = widths[index] - DisplayWidth.GetTextWidth(text);
            if (column.Kind == OutputColumnKind.Number)
            {
                line.Append(' ', padding).Append(text).Append(' ', Gap);
            }
            else
            {
                var isColored = format.IsStyled && column.Kind == OutputColumnKind.Status;
                line.Append(isColored ? TextStyles.ColorState(text) : text).Append(' ', padding + Gap);
            }
        }

        return line.ToString().TrimEnd();
    }

    private List<string> FormatRecords(List<int> shown, int width)
    {
        var lines = new List<string>();
        foreach (var row in _rows)
        {
            if (lines.Count > 0)
            {
                lines.Add("");
            }

            lines.AddRange(LineFitter.FormatFields(shown.Select(index => (columns[index].Heading, row[index])), width));
        }

        return lines;
    }
}
