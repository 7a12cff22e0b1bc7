using System.Text;
using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Tests.Rendering;

/// <summary>Renders a screen as text with SGR color sequences, similar to the output of <c>tmux capture-pane -e</c>.</summary>
internal static class SgrText
{
    public static string Render(Screen screen, ColorDepth depth)
    {
        var text = new StringBuilder();
        var palette = new Palette(depth);
        for (var y = 0; y < screen.Height; y++)
        {
            foreach (var cell in screen.GetRow(y))
            {
                if (cell.Grapheme == GraphemeCache.WideGlyphContinuation)
                {
                    continue;
                }

                var style = cell.Attribute!.Value;
                text.Append("\e[0");
                text.Append(style.Style.HasFlag(TextStyle.Bold) ? ";1" : "").Append(style.Style.HasFlag(TextStyle.Reverse) ? ";7" : "");
                AppendColor(Rgb.From(style.Foreground), 38);
                AppendColor(Rgb.From(style.Background), 48);
                text.Append('m').Append(cell.Grapheme);
            }

            text.Append('\n');
        }

        return text.ToString();

        void AppendColor(uint color, int code)
        {
            if (color != Rgb.Default && depth != ColorDepth.None)
            {
                text.Append(depth == ColorDepth.TrueColor
                    ? $";{code};2;{Rgb.Red(color)};{Rgb.Green(color)};{Rgb.Blue(color)}"
                    : $";{code};5;{palette.IndexOf(color)}");
            }
        }
    }
}
