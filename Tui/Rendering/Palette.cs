namespace ClusterMonitor.Tui.Rendering;

internal enum ColorDepth
{
    None,
    Ansi16,
    Xterm256,
    TrueColor,
}

/// <summary>Maps RGB colors to the nearest xterm palette entry. Results are cached because a screen uses few distinct colors.</summary>
internal sealed class Palette(ColorDepth depth)
{
    private readonly Dictionary<uint, int> _cache = [];

    private static ReadOnlySpan<int> CubeLevels => [0, 95, 135, 175, 215, 255];

    /// <summary>The default xterm values for colors 0 to 15, as 0xRRGGBB.</summary>
    private static ReadOnlySpan<int> BasicColors =>
    [
        0x000000, 0xCD0000, 0x00CD00, 0xCDCD00, 0x3C3CEE, 0xCD00CD, 0x00CDCD, 0xE5E5E5,
        0x7F7F7F, 0xFF5050, 0x50FF50, 0xFFFF50, 0x7878FF, 0xFF50FF, 0x50FFFF, 0xFFFFFF,
    ];

    public int IndexOf(uint color)
    {
        if (!_cache.TryGetValue(color, out var index))
        {
            index = depth == ColorDepth.Ansi16 ? ToAnsi16(color) : ToXterm256(color);
            _cache[color] = index;
        }

        return index;
    }

    /// <summary>Returns the index of the nearest color in the 6x6x6 cube or the 24-step gray ramp.</summary>
    public static int ToXterm256(uint color)
    {
        int red = Rgb.Red(color), green = Rgb.Green(color), blue = Rgb.Blue(color);
        int cubeRed = FindNearestLevel(red), cubeGreen = FindNearestLevel(green), cubeBlue = FindNearestLevel(blue);
        var cubeDistance = SquaredDistance(red - CubeLevels[cubeRed], green - CubeLevels[cubeGreen], blue - CubeLevels[cubeBlue]);
        var grayIndex = Math.Clamp((((red + green + blue) / 3) - 3) / 10, 0, 23);
        var grayLevel = 8 + (10 * grayIndex);
        var grayDistance = SquaredDistance(red - grayLevel, green - grayLevel, blue - grayLevel);
        return grayDistance < cubeDistance ? 232 + grayIndex : 16 + (36 * cubeRed) + (6 * cubeGreen) + cubeBlue;
    }

    /// <summary>Maps grays by brightness and other colors by distance. Indexes 7 and 8 are reserved for grays.</summary>
    public static int ToAnsi16(uint color)
    {
        int red = Rgb.Red(color), green = Rgb.Green(color), blue = Rgb.Blue(color);
        var brightest = Math.Max(red, Math.Max(green, blue));
        if (brightest - Math.Min(red, Math.Min(green, blue)) < 40)
        {
            return brightest switch { < 40 => 0, < 125 => 8, < 200 => 7, _ => 15 };
        }

        int best = 1, bestDistance = int.MaxValue;
        for (var i = 1; i < 15; i++)
        {
            var distance = SquaredDistance(
                red - (BasicColors[i] >> 16), green - ((BasicColors[i] >> 8) & 255), blue - (BasicColors[i] & 255));
            if (i is not (7 or 8) && distance < bestDistance)
            {
                best = i;
                bestDistance = distance;
            }
        }

        return best;
    }

    private static int FindNearestLevel(int value)
    {
        var best = 0;
        for (var i = 1; i < CubeLevels.Length; i++)
        {
            if (Math.Abs(CubeLevels[i] - value) < Math.Abs(CubeLevels[best] - value))
            {
                best = i;
            }
        }

        return best;
    }

    private static int SquaredDistance(int red, int green, int blue) => (red * red) + (green * green) + (blue * blue);
}
