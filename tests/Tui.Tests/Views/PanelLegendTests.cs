using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Tui.Views.Boards;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class PanelLegendTests
{
    [Fact]
    public void A_truncated_legend_names_the_highest_line_and_the_axis_fits_it()
    {
        var series = Enumerable.Range(1, 8)
            .Select(n => new PanelSeries { Name = $"web-{n}", Text = "30%", Values = { double.NaN, n == 7 ? 2.05 : 0.3, 0.3 } });
        var panel = new BoardPanel { Type = BoardFormat.Line, Unit = "1", Data = new PanelData { Series = { series } } };
        var screen = new Screen(40, 9);

        new PanelRenderer(screen, new Theme(ColorDepth.None, GlyphTier.Ascii), TimeSpan.FromHours(1), "now")
            .Draw(new Rect(0, 0, 40, 9), panel, isSelected: false, isFolded: false);

        Assert.Matches(@"(?s)300%.*web-7 30% .*web-1 30% +\+6", screen.Dump(trimRight: true));
    }
}
