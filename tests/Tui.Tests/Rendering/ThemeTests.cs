using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Help;
using Hocon;

namespace ClusterMonitor.Tui.Tests.Rendering;

public sealed class ThemeTests
{
    /// <summary>
    /// Linear RGB matrices that simulate deuteranopia and protanopia (Machado, Oliveira and Fernandes 2009, severity 1.0).
    /// </summary>
    private static readonly double[][,] ColorVisionMatrices =
    [
        new[,] { { 0.367322, 0.860646, -0.227968 }, { 0.280085, 0.672501, 0.047413 }, { -0.011820, 0.042940, 0.968881 } },
        new[,] { { 0.152286, 1.052583, -0.204868 }, { 0.114503, 0.786281, 0.099216 }, { -0.003882, -0.048116, 1.051998 } },
    ];

    [Theory]
    [InlineData("dark", 0x000000, 4.4)]
    [InlineData("light", 0xFFFFFF, 4.5)]
    [InlineData("contrast", 0x000000, 7)]
    [InlineData("color-blind", 0x000000, 4.4)]
    public void Text_colors_meet_the_minimum_contrast_against_backgrounds_and_tiles(string name, int background, double minContrast)
    {
        var c = Find(ThemeCatalog.Default, name);
        Assert.All(
            [c.Text, c.Muted, c.Accent, c.Success, c.Warning, c.SevereWarning, c.Error, c.Mauve, c.Cyan],
            foreground => Assert.InRange(GetContrastRatio(foreground, Rgb.FromHex((uint)background)), minContrast, 21));
        Assert.All(c.TileColors, tile => Assert.InRange(GetContrastRatio(c.Text, tile), 3, 21));
        Assert.InRange(GetContrastRatio(c.Text, c.Selection), 7, 21);
    }

    [Fact]
    public void Combined_arrow_keys_have_ASCII_names() =>
        Assert.Equal("Lt/Rt Up/Dn", new Theme(ColorDepth.None, GlyphTier.Ascii).FormatKeyName("←→ ↑↓"));

    [Fact]
    public void Each_status_symbol_has_one_meaning_and_is_in_the_legend()
    {
        foreach (var tier in Enum.GetValues<GlyphTier>())
        {
            var theme = new Theme(ColorDepth.None, tier);
            char[] symbols =
            [
                .. Enum.GetValues<AvailabilityState>().Where(state => state != default).Select(theme.GetStateGlyph),
                .. Enum.GetValues<Severity>().Where(severity => severity != default).Select(AlertColors.GetGlyph),
                theme.ResolvedGlyph, theme.MarkGlyph, theme.StateTimelineGlyph, theme.DotGlyph, theme.Ellipsis, '-', '>',
            ];

            Assert.Distinct(symbols);
            var legend = SymbolLegend.Create(theme).SelectMany(section => section.Lines).SelectMany(line => line.Key.Split(' ')).ToList();
            Assert.All(symbols, symbol => Assert.Contains($"{symbol}", legend));
        }
    }

    [Fact]
    public void State_colors_are_distinguishable_with_deuteranopia_and_protanopia()
    {
        uint[] states =
        [
            ThemeColors.ColorBlind.Success,
            ThemeColors.ColorBlind.Warning,
            ThemeColors.ColorBlind.SevereWarning,
            ThemeColors.ColorBlind.Error,
        ];
        foreach (var matrix in ColorVisionMatrices)
        {
            foreach (var (i, a) in states.Index())
            {
                Assert.All(states[(i + 1)..], b => Assert.InRange(GetDeltaE(a, b, matrix), 15, 200));
            }
        }
    }

    [Fact]
    public void A_custom_theme_overrides_only_the_specified_colors_of_its_base()
    {
        var themes = ThemeCatalog.Read(
            LoadSettings("mine { extends = light, good = \"#010203\", heat = [\"#000000\", \"#ffffff\"] }"));
        var custom = Find(themes, "mine");
        Assert.Equal((Rgb.FromHex(0x010203), ThemeColors.Light.Error, 2), (custom.Success, custom.Error, custom.HeatGradientStops.Count));
        Assert.Contains("mine", themes.Names);
    }

    [Theory]
    [InlineData("mine { goood = \"#010203\" }", "did you mean good?")]
    [InlineData("mine { good = green }", "expected a quoted color such as")]
    [InlineData("mine { extends = plaid }", "expected one of")]
    [InlineData("mine = 3", "expected an object")]
    [InlineData("mine { heat = [\"#010203\"] }", "2 to 32 colors")]
    public void An_invalid_theme_fails_with_the_error_and_the_file_name(string theme, string expectedError)
    {
        var e = Assert.Throws<UserError>(() => ThemeCatalog.Read(LoadSettings(theme)));
        Assert.Contains(expectedError, e.Message, StringComparison.Ordinal);
        Assert.Contains("themes.conf", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_former_theme_name_is_accepted_only_in_saved_preferences()
    {
        Assert.Equal("color-blind", ThemeCatalog.Default.ResolveSavedName("colour-blind"));
        Assert.Equal("colour-blind", ThemeCatalog.Read(LoadSettings("colour-blind {}")).ResolveSavedName("colour-blind"));

        var settings = SettingsLoader.Load(
            new Dictionary<string, string> { ["MONITOR_DASHBOARD_THEME"] = "colour-blind" }, HoconObject.Empty);
        var error = Assert.Throws<UserError>(() => ThemeCatalog.Default.GetConfiguredName(settings));
        Assert.Contains("color-blind", error.Message, StringComparison.Ordinal);
    }

    private static ThemeColors Find(ThemeCatalog themes, string name) => themes.Find(name, TerminalBackground.Dark, ColorDepth.TrueColor)!;

    private static MonitorSettings LoadSettings(string themes)
    {
        var path = Path.Combine(Directory.CreateTempSubdirectory("tui-themes-").FullName, "themes.conf");
        File.WriteAllText(path, $"monitor.dashboard.themes {{ {themes} }}");
        try
        {
            return SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_CONFIG"] = path }, HoconObject.Empty);
        }
        finally
        {
            Directory.Delete(Path.GetDirectoryName(path)!, recursive: true);
        }
    }

    /// <summary>Returns the contrast ratio as defined by WCAG 2.</summary>
    internal static double GetContrastRatio(uint a, uint b)
    {
        var (x, y) = (GetLuminance(a), GetLuminance(b));
        return (Math.Max(x, y) + 0.05) / (Math.Min(x, y) + 0.05);
    }

    private static double GetLuminance(uint color) =>
        (0.2126 * ToLinear(Rgb.Red(color))) + (0.7152 * ToLinear(Rgb.Green(color))) + (0.0722 * ToLinear(Rgb.Blue(color)));

    private static double ToLinear(int channel) =>
        channel / 255.0 is var c && c <= 0.04045 ? c / 12.92 : Math.Pow((c + 0.055) / 1.055, 2.4);

    /// <summary>Returns the CIE 1976 color difference. A value of 2.3 is a just-noticeable difference.</summary>
    private static double GetDeltaE(uint a, uint b, double[,] matrix)
    {
        var (x, y) = (ToLab(a, matrix), ToLab(b, matrix));
        return Math.Sqrt(Math.Pow(x.L - y.L, 2) + Math.Pow(x.A - y.A, 2) + Math.Pow(x.B - y.B, 2));
    }

    private static (double L, double A, double B) ToLab(uint color, double[,] matrix)
    {
        double[] linear = [ToLinear(Rgb.Red(color)), ToLinear(Rgb.Green(color)), ToLinear(Rgb.Blue(color))];
        var simulated = Enumerable.Range(0, 3).Select(i => Math.Clamp(Enumerable.Range(0, 3).Sum(j => matrix[i, j] * linear[j]), 0, 1))
            .ToArray();
        var x = LabTransfer(((0.4124 * simulated[0]) + (0.3576 * simulated[1]) + (0.1805 * simulated[2])) / 0.9505);
        var y = LabTransfer((0.2126 * simulated[0]) + (0.7152 * simulated[1]) + (0.0722 * simulated[2]));
        var z = LabTransfer(((0.0193 * simulated[0]) + (0.1192 * simulated[1]) + (0.9505 * simulated[2])) / 1.089);
        return ((116 * y) - 16, 500 * (x - y), 200 * (y - z));

        static double LabTransfer(double t) => t > 0.008856 ? Math.Cbrt(t) : (7.787 * t) + (16.0 / 116);
    }
}
