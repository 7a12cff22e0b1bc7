using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Tests.Widgets;

public sealed class LogRowTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("query timed out again", "query timed|  out again")]
    [InlineData("GET /a/very/long/path", "GET /a/very/|  long/path")]
    [InlineData("数据库数据库数据库", "数据库数据库|  数据库")]
    public void Wraps_at_spaces_with_an_indent_and_splits_long_words(string line, string expected) =>
        Assert.Equal(expected, string.Join('|', Draw(line, "").Dump(trimRight: true).Split('\n')[..^1]));

    [Fact]
    public void Highlights_matches_across_rows_but_not_in_the_prefix()
    {
        var screen = Draw("a b xxxxxx A b a B", "a b", prefixLength: 4);

        var highlighted = Enumerable.Range(0, screen.Height).Select(y => string.Concat(
            screen.GetRow(y).ToArray().Select(c => c.Attribute!.Value.Style.HasFlag(TextStyle.Reverse) ? c.Grapheme : "_")));
        Assert.Equal(["___________A", "__b_a B_____"], highlighted);
    }

    private static Screen Draw(string line, string match, int prefixLength = 0)
    {
        var rows = LogRow.Wrap(line, 12, 0, prefixLength);
        var screen = new Screen(12, rows.Count);
        foreach (var (y, row) in rows.Index())
        {
            row.Draw(screen, new Rect(0, y, 12, 1), match, new Theme(ColorDepth.None, GlyphTier.Full));
        }

        return screen;
    }
}
