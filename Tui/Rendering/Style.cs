using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Rendering;

/// <summary>The colors and attributes used to draw text. A background of 0 preserves the cell's existing background.</summary>
internal readonly record struct Style(uint Foreground, uint Background = 0, TextStyle Attributes = TextStyle.None)
{
    public Style Bold => this with { Attributes = Attributes | TextStyle.Bold };
}

/// <summary>Helpers for colors encoded as 0xFFRRGGBB. The value 0 represents the terminal's default color.</summary>
internal static class Rgb
{
    public const uint Default = 0;
    public const uint Black = 0xFF00_0000;
    public const uint White = 0xFFFF_FFFF;

    /// <summary>Converts a color to a Terminal.Gui color, mapping the default color to <c>Color.None</c>.</summary>
    public static Color ToGuiColor(uint color) => color == Default ? Color.None : new Color(color);

    /// <summary>Converts a Terminal.Gui color, mapping fully transparent colors to the default color.</summary>
    public static uint From(Color color) => color.A == 0 ? Default : color.Argb;

    public static uint FromHex(uint rrggbb) => 0xFF00_0000u | rrggbb;

    public static uint From(int red, int green, int blue) => 0xFF00_0000u | ((uint)red << 16) | ((uint)green << 8) | (uint)blue;

    public static int Red(uint color) => (int)(color >> 16) & 255;

    public static int Green(uint color) => (int)(color >> 8) & 255;

    public static int Blue(uint color) => (int)color & 255;

    /// <summary>Returns whether black text has more contrast on the color than white text, by the relative luminance of WCAG 2.</summary>
    public static bool IsLight(uint color)
    {
        const double EqualContrastLuminance = 0.179;
        return (0.2126 * ToLinear(Red(color))) + (0.7152 * ToLinear(Green(color))) + (0.0722 * ToLinear(Blue(color)))
            > EqualContrastLuminance;

        static double ToLinear(int channel) => Math.Pow(channel / 255.0, 2.2);
    }

    /// <summary>Interpolates linearly between <paramref name="a"/> (t = 0) and <paramref name="b"/> (t = 1).</summary>
    public static uint Mix(uint a, uint b, double t)
    {
        return From(Channel(16), Channel(8), Channel(0));

        int Channel(int shift) => (int)Math.Round((((a >> shift) & 255) * (1 - t)) + (((b >> shift) & 255) * t));
    }
}

internal readonly record struct Rect(int X, int Y, int Width, int Height)
{
    public int Right => X + Width;
    public int Bottom => Y + Height;
    public bool IsEmpty => Width <= 0 || Height <= 0;

    /// <summary>The area inside a one-cell border.</summary>
    public Rect Inner => new(X + 1, Y + 1, Math.Max(0, Width - 2), Math.Max(0, Height - 2));

    public (Rect Top, Rect Below) SplitTop(int height)
    {
        var cut = Math.Clamp(height, 0, Math.Max(0, Height));
        return (this with { Height = cut }, new Rect(X, Y + cut, Width, Height - cut));
    }

    public (Rect Left, Rect Right) SplitLeft(int width)
    {
        var cut = Math.Clamp(width, 0, Math.Max(0, Width));
        return (this with { Width = cut }, new Rect(X + cut, Y, Width - cut, Height));
    }

    public bool Contains(int x, int y) => x >= X && x < Right && y >= Y && y < Bottom;
}
