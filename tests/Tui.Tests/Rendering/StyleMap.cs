using System.Text;
using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Tests.Rendering;

/// <summary>Renders the 16-color style of each cell as one letter, followed by a legend, so that color changes show in a diff.</summary>
internal static class StyleMap
{
    private const string Symbols = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

    public static string Render(Screen screen)
    {
        var styles = new List<string>();
        var text = new StringBuilder();
        for (var y = 0; y < screen.Height; y++)
        {
            foreach (var cell in screen.GetRow(y))
            {
                var attribute = cell.Attribute!.Value;
                var (foreground, background) = (Rgb.From(attribute.Foreground), Rgb.From(attribute.Background));
                if (foreground == Rgb.Default && background == Rgb.Default && attribute.Style == TextStyle.None)
                {
                    text.Append('.');
                    continue;
                }

                var style = $"fg={FormatColor(foreground)} bg={FormatColor(background)} style={attribute.Style}";
                if (!styles.Contains(style))
                {
                    styles.Add(style);
                }

                text.Append(Symbols[styles.IndexOf(style)]);
            }

            text.Append('\n');
        }

        return text + "\n" + string.Concat(styles.Select((style, i) => $"{Symbols[i]}: {style}\n"));
    }

    private static string FormatColor(uint color) => color == Rgb.Default ? "default" : $"{Palette.ToAnsi16(color)}";
}
