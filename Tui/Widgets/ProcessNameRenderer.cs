using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Tui.Widgets;

internal static class ProcessNameRenderer
{
    /// <summary>Draws the name of a program and its number of processes. If they do not fit, the name is truncated.</summary>
    public static void Draw(TableCell cell, string name, string script, int count, Style style, int indent = 0)
    {
        var text = ProcessSample.FormatName(name, script, count);
        var (x, width) = (cell.Position.X + indent, cell.Position.Width - indent);
        var suffixLength = DisplayWidth.GetTextWidth(text) > width ? text.Length - ProcessSample.FormatName(name, script).Length : 0;
        if (cell.Position.IsVisible)
        {
            var end = cell.Screen.DrawField(x, cell.Y, text.AsSpan(..^suffixLength), width - suffixLength, style);
            cell.Screen.DrawText(end, cell.Y, text.AsSpan(^suffixLength), style);
        }
    }
}
