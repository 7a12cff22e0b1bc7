namespace ClusterMonitor.Tui.Tests.Widgets;

public sealed class ColumnLayoutTests
{
    [Fact]
    public void Drops_the_lowest_priority_columns_to_fit_the_available_width()
    {
        Column[] columns = [new("A", 4, 8, 20, 0), new("B", 6, 6, 6, 2), new("C", 6, 6, 6, 1)];
        var positions = new ColumnPosition[3];
        for (var width = 0; width < 60; width++)
        {
            ColumnLayout.Arrange(columns, 10, width, positions);
            Assert.All(positions.Where(p => p.IsVisible), p => Assert.True(p.Right <= 10 + width, $"{width}: {p}"));
        }

        ColumnLayout.Arrange(columns, 0, 14, positions);
        Assert.Equal((true, false, true), (positions[0].IsVisible, positions[1].IsVisible, positions[2].IsVisible));
        ColumnLayout.Arrange(columns, 0, 20, positions);
        Assert.Equal((4, 6, 6), (positions[0].Width, positions[1].Width, positions[2].Width));
    }
}
