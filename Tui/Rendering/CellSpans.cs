using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Rendering;

internal static class CellSpans
{
    public static int CountEqual(ReadOnlySpan<Cell> a, ReadOnlySpan<Cell> b, int start)
    {
        var i = start;
        while (i < a.Length && a[i].Grapheme == b[i].Grapheme && a[i].Attribute == b[i].Attribute)
        {
            i++;
        }

        return i - start;
    }

    public static int FindBlankTailStart(ReadOnlySpan<Cell> row)
    {
        var start = row.Length;
        while (start > 0 && IsBlank(row[start - 1]))
        {
            start--;
        }

        return start;
    }

    public static int CountNonBlank(ReadOnlySpan<Cell> cells)
    {
        var count = 0;
        foreach (ref readonly var cell in cells)
        {
            count += IsBlank(cell) ? 0 : 1;
        }

        return count;
    }

    /// <summary>Returns true if the cell is a space with the default background and no text style.</summary>
    private static bool IsBlank(in Cell cell) =>
        cell.Grapheme == " " && cell.Attribute is { Style: TextStyle.None } attribute && Rgb.From(attribute.Background) == Rgb.Default;
}
