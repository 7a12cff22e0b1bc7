namespace ClusterMonitor.Tui.Views.Map;

/// <summary>A contiguous range of map tiles whose nodes have the same label value.</summary>
/// <param name="Value">The label value, or an empty string for nodes without the label.</param>
/// <param name="StartIndex">The index of the first tile in the group.</param>
internal readonly record struct MapGroup(string Value, int StartIndex, int Count);

internal sealed class FleetMapLayout
{
    // Wide tiles show the node name, medium tiles show the value, and the narrowest tiles show only a color.
    private static readonly int[] TileWidths = [28, 24, 20, 16, 13, 5, 4, 3, 2, 1];

    private const int MaxIndent = 18;

    private readonly List<FleetRow> _tiles = [];
    private readonly List<MapGroup> _groups = [];

    public IReadOnlyList<FleetRow> Tiles => _tiles;

    public IReadOnlyList<MapGroup> Groups => _groups;

    /// <summary>The label used to group nodes, or null if the nodes are not grouped.</summary>
    public string? GroupLabel { get; private set; }

    public int TileWidth { get; private set; } = 1;
    public int TilesPerLine { get; private set; } = 1;
    public int LineCount { get; private set; }

    /// <summary>The number of columns reserved for group names to the left of the tiles.</summary>
    public int Indent { get; private set; }

    public void Arrange(IEnumerable<FleetRow> rows, string? label)
    {
        GroupLabel = label;
        _tiles.Clear();
        _tiles.AddRange(rows);
        _tiles.Sort((a, b) =>
        {
            var order = NaturalOrder.Compare(GetGroupValue(a), GetGroupValue(b));
            if (order == 0)
            {
                order = NaturalOrder.Compare(a.Name, b.Name);
            }

            return order != 0 ? order : string.CompareOrdinal(a.Id, b.Id);
        });
        _groups.Clear();
        for (var i = 0; i < _tiles.Count; i++)
        {
            if (i == 0 || GetGroupValue(_tiles[i]) != _groups[^1].Value)
            {
                _groups.Add(new MapGroup(GetGroupValue(_tiles[i]), i, 0));
            }

            _groups[^1] = _groups[^1] with { Count = _groups[^1].Count + 1 };
        }
    }

    /// <summary>
    /// Selects the largest tile width at which all tiles fit. If they do not fit at any width, selects the largest width that uses the
    /// minimum number of lines.
    /// </summary>
    public void Fit(int width, int height)
    {
        Indent = GroupLabel is null ? 0 : Math.Min(MaxIndent, width / 4);
        var availableWidth = Math.Max(1, width - Indent);
        var maxLines = Math.Max(height, CountLines(availableWidth));
        foreach (var tileWidth in TileWidths)
        {
            TileWidth = tileWidth;
            TilesPerLine = Math.Max(1, availableWidth / tileWidth);
            LineCount = CountLines(TilesPerLine);
            if (LineCount <= maxLines && tileWidth <= availableWidth)
            {
                return;
            }
        }
    }

    public (int Column, int Line) GetPosition(int tile)
    {
        var line = 0;
        foreach (var group in _groups)
        {
            if (tile < group.StartIndex + group.Count)
            {
                return ((tile - group.StartIndex) % TilesPerLine, line + ((tile - group.StartIndex) / TilesPerLine));
            }

            line += CountGroupLines(group, TilesPerLine);
        }

        return (0, line);
    }

    /// <summary>Returns the index of the tile at the given position, or null if the position is empty.</summary>
    public int? GetTileAt(int column, int line)
    {
        var top = 0;
        foreach (var group in _groups)
        {
            var lines = CountGroupLines(group, TilesPerLine);
            if (line < top + lines)
            {
                var index = ((line - top) * TilesPerLine) + column;
                return column < TilesPerLine && index < group.Count ? group.StartIndex + index : null;
            }

            top += lines;
        }

        return null;
    }

    /// <summary>Returns the nearest tile that is the given number of lines above or below, or the same tile if there is none.</summary>
    public int GetTileAtLineOffset(int tile, int lines)
    {
        var (column, line) = GetPosition(tile);
        for (var targetLine = line + lines; targetLine >= 0 && targetLine < LineCount; targetLine += Math.Sign(lines))
        {
            for (var c = column; c >= 0; c--)
            {
                if (GetTileAt(c, targetLine) is { } found)
                {
                    return found;
                }
            }
        }

        return tile;
    }

    public static IReadOnlyList<string> GetLabelNames(IEnumerable<FleetRow> rows) =>
        [.. rows.SelectMany(r => r.Identity.Labels.Keys).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    private static int CountGroupLines(MapGroup group, int tilesPerLine) => (group.Count + tilesPerLine - 1) / tilesPerLine;

    private int CountLines(int tilesPerLine)
    {
        var lines = 0;
        foreach (var group in _groups)
        {
            lines += CountGroupLines(group, tilesPerLine);
        }

        return lines;
    }

    private string GetGroupValue(FleetRow row) =>
        GroupLabel is { } label && row.Identity.Labels.TryGetValue(label, out var value) ? value : "";
}
