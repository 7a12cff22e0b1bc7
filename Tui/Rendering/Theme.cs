using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Rendering;

internal enum GlyphTier
{
    /// <summary>Uses braille, eighth blocks and rounded corners.</summary>
    Full,

    /// <summary>Uses only the glyphs available on the Linux console: line drawing, half blocks and shades.</summary>
    Basic,

    /// <summary>Uses only ASCII characters.</summary>
    Ascii,
}

/// <summary>Provides colors and glyphs by role. Each state has a distinct glyph, so that color is never the only indicator.</summary>
internal sealed record Theme : ThemeColors
{
    // The number of shades is kept small because each color change adds bytes to the terminal output.
    private readonly uint[] _heatColors = new uint[9];
    private readonly char[] _stateGlyphs;

    public Theme(ColorDepth depth, GlyphTier tier, ThemeColors? colors = null)
        : base(colors ?? Dark)
    {
        Depth = depth;
        Tier = tier;
        for (var i = 0; i < _heatColors.Length; i++)
        {
            _heatColors[i] = GetGradientColor(i / (double)(_heatColors.Length - 1));
        }

        // The state glyphs are ordered as unspecified, joining, up, suspect, unreachable, down, left, expected-off, unknown.
        (var stateGlyphs, LevelGlyphs, SparklineGlyphs, BoxGlyphs) = tier switch
        {
            GlyphTier.Full => ("?◌●◐▲▼○◇?", "▁▂▃▄▅▆▇█", "▁▂▃▄▅▆▇", "╭╮╰╯─│"),
            GlyphTier.Basic => ("?+•s▲▼○m?", "·░▒▓█", "_.-=■", "┌┐└┘─│"),
            _ => ("?+osxX<m?", "_.-=+*#", "_.-=+*#", "++++-|"),
        };
        _stateGlyphs = stateGlyphs.ToCharArray();
    }

    public ColorDepth Depth { get; }
    public GlyphTier Tier { get; }
    public bool IsMonochrome => Depth == ColorDepth.None;
    public bool IsAscii => Tier == GlyphTier.Ascii;

    /// <summary>The glyphs that show a value in a single cell, ordered from lowest to highest.</summary>
    public string LevelGlyphs { get; }

    /// <summary>The sparkline glyphs, from lowest to highest. None fills its cell, so that adjacent rows do not merge.</summary>
    public string SparklineGlyphs { get; }

    /// <summary>The border glyphs in this order: top left, top right, bottom left, bottom right, horizontal, vertical.</summary>
    public string BoxGlyphs { get; }

    public char FullBarGlyph => Tier switch { GlyphTier.Full => '━', GlyphTier.Basic => '█', _ => '#' };

    /// <summary>The glyph for a half-filled bar cell. Equal to <see cref="EmptyBarGlyph"/> in ASCII mode.</summary>
    public char HalfBarGlyph => Tier switch { GlyphTier.Full => '╸', GlyphTier.Basic => '▌', _ => '-' };

    public char EmptyBarGlyph => Tier switch { GlyphTier.Full => '─', GlyphTier.Basic => '·', _ => '-' };

    /// <summary>The glyph for one interval in the state history strip.</summary>
    public char StateTimelineGlyph => Tier == GlyphTier.Ascii ? '=' : '■';

    public char Ellipsis => IsAscii ? '~' : '…';
    public char MarkGlyph => IsAscii ? '&' : '▌';
    public char ResolvedGlyph => IsAscii ? 'r' : 'o';
    public char SortAscendingGlyph => IsAscii ? '^' : '▲';
    public char SortDescendingGlyph => IsAscii ? 'v' : '▼';
    public string EnterKeyLabel => IsAscii ? "Enter" : Tier == GlyphTier.Basic ? "Enter" : "↵";
    public string UpDownKeysLabel => IsAscii ? "Up/Dn" : "↑↓";
    public string LeftRightKeysLabel => IsAscii ? "Lt/Rt" : "←→";

    public string FormatKeyName(string name) => name switch
    {
        "Enter" => EnterKeyLabel,
        "↑↓" => UpDownKeysLabel,
        "←→" => LeftRightKeysLabel,
        _ when IsAscii => name.Replace("…", "..", StringComparison.Ordinal)
            .Replace("↑↓", UpDownKeysLabel, StringComparison.Ordinal)
            .Replace("←→", LeftRightKeysLabel, StringComparison.Ordinal),
        _ => name,
    };

    public char DotGlyph => IsAscii ? '.' : '·';
    public char BreadcrumbGlyph => Tier == GlyphTier.Full ? '›' : '>';
    public char DegreeGlyph => IsAscii ? ' ' : '°';

    /// <summary>Gets whether selections and overlays have no background color, so that they need reverse video or a border.</summary>
    public bool UsesReverseVideo => IsMonochrome || Selection == Rgb.Default;

    public TextStyle SelectionAttributes => UsesReverseVideo ? TextStyle.Reverse : TextStyle.None;

    /// <summary>The text color on <see cref="ThemeColors.TileColors"/>, which the terminal's default color may not contrast with.</summary>
    public uint TileText => Text == Rgb.Default ? Rgb.White : Text;

    public Style HeadingStyle => new(Muted, 0, TextStyle.Bold);

    /// <summary>Returns the style of a label on a colored background.</summary>
    public Style GetBadgeStyle(uint color) => UsesReverseVideo
        ? new Style(Rgb.Default, Rgb.Default, TextStyle.Reverse | TextStyle.Bold)
        : new Style(Panel, color, TextStyle.Bold);

    /// <summary>Returns the heat color for a fraction between 0 and 1.</summary>
    public uint GetHeatColor(double fraction) =>
        double.IsNaN(fraction) ? Muted : _heatColors[Math.Clamp((int)(fraction * _heatColors.Length), 0, _heatColors.Length - 1)];

    /// <summary>Returns the tile background color for a fraction between 0 and 1.</summary>
    public uint GetTileColor(double fraction) =>
        double.IsNaN(fraction) ? Panel : TileColors[Math.Clamp((int)(fraction * TileColors.Count), 0, TileColors.Count - 1)];

    /// <summary>Returns the warning color at 75% or above, the error color at 90% or above, and the normal text color otherwise.</summary>
    public uint GetLevelColor(double fraction) => fraction switch
    {
        double.NaN => Muted,
        >= 0.9 => Error,
        >= 0.75 => Warning,
        _ => Text,
    };

    public char GetStateGlyph(AvailabilityState state) => _stateGlyphs[(int)state < _stateGlyphs.Length ? (int)state : 0];

    public uint GetStateColor(AvailabilityState state) => state switch
    {
        AvailabilityUp => Success,
        AvailabilityJoining => Accent,
        AvailabilitySuspect => Warning,
        AvailabilityUnreachable => SevereWarning,
        AvailabilityDown => Error,
        AvailabilityExpectedOff => Mauve,
        _ => Muted,
    };

    /// <param name="depth">The color depth, or null to detect it.</param>
    /// <param name="tier">The glyph tier, or null to detect it.</param>
    public static Theme Detect(Func<string, string?> getEnvironmentVariable, ColorDepth? depth = null, GlyphTier? tier = null)
    {
        var term = getEnvironmentVariable("TERM") ?? "";
        var isUtf8 = TerminalStatus.IsUtf8(getEnvironmentVariable);
        return new Theme(depth ?? DetectDepth(getEnvironmentVariable, term), tier ?? DetectTier(term, isUtf8));
    }

    private static ColorDepth DetectDepth(Func<string, string?> getEnvironmentVariable, string term)
    {
        if (!string.IsNullOrEmpty(getEnvironmentVariable("NO_COLOR")) || term is "" or "dumb" or "vt100" or "vt220")
        {
            return ColorDepth.None;
        }

        if (getEnvironmentVariable("COLORTERM") is "truecolor" or "24bit" || term.EndsWith("-direct", StringComparison.Ordinal))
        {
            return ColorDepth.TrueColor;
        }

        // Assume 256 colors because sshd does not forward COLORTERM. All modern terminals except consoles support 256 colors.
        return term is "linux" or "xterm-color" or "ansi" or "screen" or "cygwin" ? ColorDepth.Ansi16 : ColorDepth.Xterm256;
    }

    private static GlyphTier DetectTier(string term, bool utf8) =>
        !utf8 || term is "" or "dumb" or "vt100" or "vt220" ? GlyphTier.Ascii : term == "linux" ? GlyphTier.Basic : GlyphTier.Full;

    /// <summary>Returns the interpolated heat color for a value between 0 and 1.</summary>
    public uint GetGradientColor(double t)
    {
        var stops = HeatGradientStops;
        var position = Math.Clamp(t, 0, 1) * (stops.Count - 1);
        var stop = Math.Min((int)position, stops.Count - 2);
        return Rgb.Mix(stops[stop], stops[stop + 1], position - stop);
    }

    /// <summary>Returns the shade of a chart color at a relative height, from 0 (bottom) to 1 (top).</summary>
    public uint GetShade(uint color, double height) => Rgb.Mix(GradientBase, color, 0.55 + (0.45 * height));
}
