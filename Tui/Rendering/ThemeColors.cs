namespace ClusterMonitor.Tui.Rendering;

/// <summary>The colors of a theme by role, in <see cref="Rgb"/> format.</summary>
internal record ThemeColors
{
    public static ThemeColors Dark { get; } = new();

    public static ThemeColors Light { get; } = new()
    {
        Text = Rgb.FromHex(0x1C2230),
        Muted = Rgb.FromHex(0x5A6178),
        Faint = Rgb.FromHex(0xA8AEC0),
        Accent = Rgb.FromHex(0x1D4FBF),
        Selection = Rgb.FromHex(0xC9D7F8),
        Panel = Rgb.FromHex(0xE4E7F0),
        Success = Rgb.FromHex(0x00705A),
        Warning = Rgb.FromHex(0x8A5A00),
        SevereWarning = Rgb.FromHex(0xB04A00),
        Error = Rgb.FromHex(0xC01F3C),
        Mauve = Rgb.FromHex(0x7A3FB0),
        Cyan = Rgb.FromHex(0x006E96),
        GradientBase = Rgb.FromHex(0xA8AEC0),
        HeatGradientStops = FromHex(0x2B6CB0, 0x00796B, 0x4E7A12, 0x8A6A00, 0xB04A00, 0xC01F3C),
        TileColors = FromHex(0xDADADA, 0xAFD7D7, 0xAFD7D7, 0xAFD7AF, 0xD7D7AF, 0xD7D787, 0xFFD787, 0xFFAF87, 0xFF8787),
    };

    /// <summary>
    /// The colors for a terminal with an unknown background. Text has the terminal's default color. The other colors are the entries of
    /// the xterm palette that have about the same contrast on black as on white.
    /// </summary>
    public static ThemeColors Neutral { get; } = new()
    {
        Text = Rgb.Default,
        Muted = Rgb.FromHex(0x767676),
        Faint = Rgb.FromHex(0x808080),
        Accent = Rgb.FromHex(0x5F5FFF),
        Selection = Rgb.Default,
        Panel = Rgb.Default,
        Success = Rgb.FromHex(0x00875F),
        Warning = Rgb.FromHex(0xAF5F00),
        SevereWarning = Rgb.FromHex(0xD75F00),
        Error = Rgb.FromHex(0xFF0000),
        Mauve = Rgb.FromHex(0x875FD7),
        Cyan = Rgb.FromHex(0x008787),
        GradientBase = Rgb.FromHex(0x767676),
        HeatGradientStops = FromHex(0x0087AF, 0x00875F, 0x5F8700, 0x878700, 0xD75F00, 0xFF0000),
    };

    /// <summary>The variant of <see cref="Neutral"/> for 16 colors, whose actual values are set by the terminal's own palette.</summary>
    public static ThemeColors NeutralAnsi16 { get; } = Neutral with
    {
        Muted = Rgb.Default,
        Faint = Rgb.FromHex(0x6C6C6C),
        Accent = Rgb.FromHex(0x7878FF),
        Success = Rgb.FromHex(0x00CD00),
        Warning = Rgb.FromHex(0xCDCD00),
        SevereWarning = Rgb.FromHex(0xFF5050),
        Error = Rgb.FromHex(0xCD0000),
        Mauve = Rgb.FromHex(0xCD00CD),
        Cyan = Rgb.FromHex(0x00CDCD),
        HeatGradientStops = FromHex(0x00CDCD, 0x00CD00, 0xCDCD00, 0xFF5050),
    };

    /// <summary>A high-contrast theme with no dim colors, for low vision, poor displays and bright rooms.</summary>
    public static ThemeColors HighContrast { get; } = new()
    {
        Text = Rgb.FromHex(0xFFFFFF),
        Muted = Rgb.FromHex(0xD0D0D0),
        Faint = Rgb.FromHex(0x9E9E9E),
        Accent = Rgb.FromHex(0x5FD7FF),
        Selection = Rgb.FromHex(0x0000AF),
        Panel = Rgb.FromHex(0x262626),
        Success = Rgb.FromHex(0x5FFF87),
        Warning = Rgb.FromHex(0xFFFF00),
        SevereWarning = Rgb.FromHex(0xFFAF00),
        Error = Rgb.FromHex(0xFF8787),
        Mauve = Rgb.FromHex(0xFFAFFF),
        Cyan = Rgb.FromHex(0x5FFFFF),
        GradientBase = Rgb.FromHex(0x6C6C6C),
        HeatGradientStops = FromHex(0x87D7FF, 0x5FFFD7, 0x87FF5F, 0xFFFF5F, 0xFFAF00, 0xFF8787),
        TileColors = FromHex(0x000000, 0x005F5F, 0x005F5F, 0x005F00, 0x5F5F00, 0x5F5F00, 0x875F00, 0xAF0000, 0xD70000),
    };

    /// <summary>
    /// A blue-to-orange theme that is distinguishable with all types of color blindness. State colors are a lightened version of the
    /// Okabe-Ito palette (https://jfly.uni-koeln.de/color/).
    /// </summary>
    public static ThemeColors ColorBlind { get; } = new()
    {
        Success = Rgb.FromHex(0x56B4E9),
        Warning = Rgb.FromHex(0xF0E442),
        SevereWarning = Rgb.FromHex(0xE69F00),
        Error = Rgb.FromHex(0xE0561B),
        Mauve = Rgb.FromHex(0xCC79A7),
        Cyan = Rgb.FromHex(0x8FD0C0),
        HeatGradientStops = FromHex(0x3D8FD1, 0x8FC7E8, 0xDDD6B0, 0xF0E442, 0xE69F00, 0xE0561B),
        TileColors = FromHex(0x303030, 0x303030, 0x005F87, 0x005F87, 0x005FAF, 0x5F5F5F, 0x875F00, 0x875F00, 0xAF5F00),
    };

    /// <summary>The background of the whole screen, which is set only if the terminal's own background may not suit the theme.</summary>
    public uint Canvas { get; init; } = Rgb.Default;

    public uint Text { get; init; } = Rgb.FromHex(0xD5D9E6);
    public uint Muted { get; init; } = Rgb.FromHex(0x7A83A3);
    public uint Faint { get; init; } = Rgb.FromHex(0x3B4261);
    public uint Accent { get; init; } = Rgb.FromHex(0x7AA2F7);
    public uint Selection { get; init; } = Rgb.FromHex(0x283457);

    /// <summary>The background color of overlays.</summary>
    public uint Panel { get; init; } = Rgb.FromHex(0x1F2335);
    public uint Success { get; init; } = Rgb.FromHex(0x73DACA);
    public uint Warning { get; init; } = Rgb.FromHex(0xE0AF68);
    public uint SevereWarning { get; init; } = Rgb.FromHex(0xFF9E64);
    public uint Error { get; init; } = Rgb.FromHex(0xF7768E);
    public uint Mauve { get; init; } = Rgb.FromHex(0xBB9AF7);
    public uint Cyan { get; init; } = Rgb.FromHex(0x7DCFFF);

    /// <summary>The color at the bottom of chart gradients.</summary>
    public uint GradientBase { get; init; } = Rgb.FromHex(0x2A2F45);

    /// <summary>The gradient stops from low to high load. Intermediate colors are interpolated.</summary>
    public IReadOnlyList<uint> HeatGradientStops { get; init; } = FromHex(0x3D8FD1, 0x2AC3A2, 0x9ECE6A, 0xE0C068, 0xFF9E64, 0xF7506E);

    /// <summary>
    /// The tile backgrounds from low to high load, chosen to contrast with <see cref="Text"/> and to be unobtrusive at low load. All values
    /// are in the xterm 256-color palette, because other dark colors would be mapped to gray.
    /// </summary>
    public IReadOnlyList<uint> TileColors { get; init; } = FromHex(
        0x303030, 0x005F5F, 0x005F5F, 0x005F00, 0x5F5F00, 0x5F5F00, 0x875F00, 0xAF5F00, 0xD70000);

    private static uint[] FromHex(params ReadOnlySpan<int> values)
    {
        var colors = new uint[values.Length];
        for (var i = 0; i < colors.Length; i++)
        {
            colors[i] = Rgb.FromHex((uint)values[i]);
        }

        return colors;
    }
}
