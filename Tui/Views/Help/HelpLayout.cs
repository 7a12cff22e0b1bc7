namespace ClusterMonitor.Tui.Views.Help;

internal readonly record struct HelpSpan(int Column, int Row, string Text, Style Style);

/// <summary>Positions the text of help sections. A section has two columns if all its lines fit, and wraps its lines otherwise.</summary>
internal sealed class HelpLayout
{
    private const int MinKeyWidth = 8;
    private const int MaxColumnWidth = 48;

    private readonly List<HelpSpan> _spans = [];
    private readonly int _width;
    private readonly Theme _theme;

    public HelpLayout(IEnumerable<HelpSection> sections, int width, Theme theme)
    {
        _width = width;
        _theme = theme;
        foreach (var section in sections.Where(section => section.Lines.Count > 0))
        {
            AddSection(section);
        }
    }

    public IReadOnlyList<HelpSpan> Spans => _spans;

    public int RowCount { get; private set; }

    private void AddSection(HelpSection section)
    {
        if (RowCount > 0)
        {
            RowCount++;
        }

        if (section.Title.Length > 0)
        {
            _spans.Add(new HelpSpan(0, RowCount++, section.Title, new Style(_theme.Text).Bold));
        }

        var keyWidth = Math.Max(MinKeyWidth, section.Lines.Max(line => DisplayWidth.GetTextWidth(line.Key)) + 1);
        var columnWidth = Math.Min(_width / 2, MaxColumnWidth);
        if (section.Lines.All(line => keyWidth + line.Text.Length < columnWidth))
        {
            AddInTwoColumns(section.Lines, keyWidth, columnWidth);
        }
        else
        {
            AddWrapped(section.Lines, keyWidth);
        }
    }

    private void AddInTwoColumns(IReadOnlyList<HelpLine> lines, int keyWidth, int columnWidth)
    {
        var rowCount = (lines.Count + 1) / 2;
        foreach (var (i, line) in lines.Index())
        {
            var column = i / rowCount * columnWidth;
            var row = RowCount + (i % rowCount);
            AddKey(column, row, line);
            _spans.Add(new HelpSpan(column + keyWidth, row, line.Text, new Style(_theme.Muted)));
        }

        RowCount += rowCount;
    }

    private void AddWrapped(IReadOnlyList<HelpLine> lines, int keyWidth)
    {
        foreach (var line in lines)
        {
            AddKey(0, RowCount, line);
            foreach (var text in TextWrapper.Wrap(line.Text, Math.Max(1, _width - keyWidth)))
            {
                _spans.Add(new HelpSpan(keyWidth, RowCount++, text, new Style(_theme.Muted)));
            }
        }
    }

    private void AddKey(int column, int row, HelpLine line) =>
        _spans.Add(new HelpSpan(column, row, line.Key, new Style(line.Color == 0 ? _theme.Accent : line.Color).Bold));
}
