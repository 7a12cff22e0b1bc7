namespace ClusterMonitor.Tui.Views.NodeDetails;

/// <summary>Wraps components instead of truncating them, because users need the whole device name for commands.</summary>
internal static class HardwareTable
{
    private const int Gap = 2;

    /// <summary>Returns one item per line, with the parts of a component that fit on that line.</summary>
    public static List<HardwareLine> Wrap(IEnumerable<HardwareComponent> hardware, int width)
    {
        List<HardwareLine> components = [.. hardware.Select(HardwareLine.From)];
        var nameWidth = components.Select(c => c.Name.Length).DefaultIfEmpty().Max();
        List<HardwareLine> aligned = [.. components.Select(c => c with { Name = c.Name.PadRight(nameWidth) })];
        if (aligned.TrueForAll(line => Measure(line) <= width))
        {
            return aligned;
        }

        return [.. components.SelectMany(component => WrapComponent(component, width))];
    }

    public static void Draw(Screen screen, Rect inner, IEnumerable<HardwareLine> lines, Theme theme)
    {
        foreach (var (i, line) in lines.Take(inner.Height).Index())
        {
            var y = inner.Y + i;
            var style = new Style(GetSeverityColor(line.SeverityLevel, theme));
            var x = screen.DrawText(inner.X, y, line.Name, new Style(theme.Text), inner.Width) + Gap;
            screen.DrawText(x, y, line.Readings, new Style(theme.Muted), Math.Max(0, inner.Right - x));
            screen.DrawText(Math.Max(inner.X, inner.Right - line.State.Length), y, line.State, style, inner.Width);
        }
    }

    private static List<HardwareLine> WrapComponent(HardwareLine component, int width)
    {
        if (Measure(component) <= width)
        {
            return [component];
        }

        var empty = component with { Name = "", Readings = "", State = "" };
        List<HardwareLine> lines = [.. TextWrapper.Wrap(component.Name, width).Select(name => empty with { Name = name })];
        var lastNameIndex = Math.Max(0, lines.Count - 1);
        lines.AddRange(TextWrapper.Wrap(component.Readings, width - Gap).Select(readings => empty with { Readings = readings }));
        var index = lines.FindIndex(lastNameIndex, line => Measure(line with { State = component.State }) <= width);
        if (index >= 0)
        {
            lines[index] = lines[index] with { State = component.State };
        }
        else
        {
            lines.Add(empty with { State = component.State });
        }

        return lines;
    }

    private static int Measure(HardwareLine line) =>
        DisplayWidth.GetTextWidth(line.Name) + MeasureWithGap(line.Readings) + MeasureWithGap(line.State);

    private static int MeasureWithGap(string text) => text.Length > 0 ? Gap + text.Length : 0;

    private static uint GetSeverityColor(int severity, Theme theme) => severity switch
    {
        0 => theme.Muted,
        1 => theme.Warning,
        2 => theme.SevereWarning,
        _ => theme.Error,
    };
}
