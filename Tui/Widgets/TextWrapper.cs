namespace ClusterMonitor.Tui.Widgets;

internal static class TextWrapper
{
    /// <summary>
    /// Wraps text at spaces and omits empty lines. Words longer than a line are split instead of truncated so that they can be copied in
    /// full.
    /// </summary>
    /// <param name="maxLines">The last line gets the remaining text, so that it ends with an ellipsis when it is drawn.</param>
    public static List<string> Wrap(string text, int width, int maxLines = int.MaxValue)
    {
        var lines = new List<string>();
        foreach (var paragraph in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (lines.Count > 0 && lines.Count >= maxLines)
            {
                lines[^1] += $" {paragraph}";
                continue;
            }

            var remaining = paragraph;
            while (remaining.Length > width && width > 0 && lines.Count < maxLines - 1)
            {
                var space = remaining.LastIndexOf(' ', width);
                var breakIndex = space > 0 ? space : width;
                lines.Add(remaining[..breakIndex]);
                remaining = remaining[breakIndex..].TrimStart(' ');
            }

            lines.Add(remaining);
        }

        return lines;
    }
}
