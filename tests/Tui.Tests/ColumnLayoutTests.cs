namespace ClusterMonitor.Tui.Tests;

public sealed class ColumnLayoutTests
{
    [Fact]
    public void A_table_drops_its_least_important_columns_and_never_grows_over_its_width()
    {
        Column[] columns = [new("A", 4, 8, 20, 0), new("B", 6, 6, 6, 2), new("C", 6, 6, 6, 1)];
        var placed = new ColumnPosition[3];
        for (var width = 0; width < 60; width++)
        {
            ColumnLayout.Place(columns, 10, width, placed);
            Assert.All(placed.Where(p => p.Shown), p => Assert.True(p.Right <= 10 + width, $"{width}: {p}"));
        }

        ColumnLayout.Place(columns, 0, 14, placed);
        Assert.Equal((true, false, true), (placed[0].Shown, placed[1].Shown, placed[2].Shown));
        ColumnLayout.Place(columns, 0, 20, placed);
        Assert.Equal((4, 6, 6), (placed[0].Width, placed[1].Width, placed[2].Width));
    }
}
