using ClusterMonitor.Tui.Views.Map;

namespace ClusterMonitor.Tui.Tests.Views.Map;

public sealed class FleetMapLayoutTests
{
    [Theory]
    [InlineData(1, 100, 30, null)]
    [InlineData(26, 100, 30, "rack")]
    [InlineData(300, 76, 20, "rack")]
    [InlineData(1000, 116, 34, null)]
    [InlineData(1000, 116, 34, "role")]
    [InlineData(5000, 38, 4, "nobody has this")]
    public void Each_node_has_a_unique_position_that_maps_back_to_its_tile(int nodes, int width, int height, string? label)
    {
        var map = CreateMap(nodes, label);
        map.Fit(width, height);
        var positions = Enumerable.Range(0, nodes).Select(map.GetPosition).ToList();
        Assert.Equal(nodes, positions.Distinct().Count());
        Assert.All(positions, (position, tile) => Assert.Equal(tile, map.GetTileAt(position.Column, position.Line)));
        Assert.All(positions, p => Assert.InRange(map.Indent + ((p.Column + 1) * map.TileWidth), 1, width));
        Assert.Equal(map.LineCount, positions.Max(p => p.Line) + 1);
    }

    [Fact]
    public void Uses_the_largest_tile_width_that_fits_all_nodes()
    {
        var map = CreateMap(1000, null);
        map.Fit(116, 34);
        Assert.Equal(3, map.TileWidth);
        map.Fit(116, 35);
        Assert.Equal(4, map.TileWidth);
        map.Fit(116, 1000);
        Assert.Equal(28, map.TileWidth);
    }

    [Fact]
    public void Vertical_movement_skips_gaps_and_stays_within_the_map()
    {
        var map = CreateMap(26, "rack");
        map.Fit(116, 34);
        for (var tile = 0; tile < 26; tile++)
        {
            var (column, line) = map.GetPosition(tile);
            var below = map.GetPosition(map.GetTileAtLineOffset(tile, 1));
            Assert.True(
                below.Line > line && below.Column <= column || map.GetTileAtLineOffset(tile, 1) == tile && line == map.LineCount - 1,
                $"{tile}: {line} to {below}");
        }

        Assert.Equal(0, map.GetTileAtLineOffset(0, -1));
    }

    [Fact]
    public void Groups_are_sorted_by_label_value_and_include_unlabeled_nodes()
    {
        var map = CreateMap(26, "rack");
        Assert.Equal(["a0", "a1", "a2", "a3"], map.Groups.Select(g => g.Value));
        Assert.Equal(26, map.Groups.Sum(g => g.Count));
        Assert.Equal([""], CreateMap(3, "nobody has this").Groups.Select(g => g.Value));
    }

    private static FleetMapLayout CreateMap(int nodes, string? label)
    {
        var fleet = new FleetState();
        fleet.Apply(SampleFleet.CreateFrame(nodes));
        var map = new FleetMapLayout();
        map.Arrange(fleet.Rows, label);
        return map;
    }
}
