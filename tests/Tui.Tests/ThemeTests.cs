using ClusterMonitor.Hosting;
using Hocon;

namespace ClusterMonitor.Tui.Tests;

public sealed class ThemeTests
{
    /// <summary>How deuteranopes and protanopes see, in linear RGB (Machado, Oliveira and Fernandes 2009, severity 1.0).</summary>
    private static readonly double[][,] Sights =
    [
        new[,] { { 0.367322, 0.860646, -0.227968 }, { 0.280085, 0.672501, 0.047413 }, { -0.011820, 0.042940, 0.968881 } },
        new[,] { { 0.152286, 1.052583, -0.204868 }, { 0.114503, 0.786281, 0.099216 }, { -0.003882, -0.048116, 1.051998 } },
    ];

    [Theory]
    [InlineData("dark", 0x000000, 4.4)]
    [InlineData("light", 0xFFFFFF, 4.5)]
    [InlineData("contrast", 0x000000, 7)]
    [InlineData("colour-blind", 0x000000, 4.4)]
    public void Words_stand_out_from_the_terminal_and_from_tiles(string name, int background, double least)
    {
        var c = ThemeCatalog.Default.Find(name)!;
        Assert.All(
            [c.Text, c.Muted, c.Accent, c.Good, c.Warn, c.Serious, c.Bad, c.Mauve, c.Cyan],
            ink => Assert.InRange(Contrast(ink, Rgb.Hex((uint)background)), least, 21));
        Assert.All(c.Tiles, tile => Assert.InRange(Contrast(c.Text, tile), 3, 21));
        Assert.InRange(Contrast(c.Text, c.Selection), 7, 21);
    }

    [Fact]
    public void Who_sees_no_red_or_no_green_still_tells_the_states_apart()
    {
        uint[] states = [Colours.ColourBlind.Good, Colours.ColourBlind.Warn, Colours.ColourBlind.Serious, Colours.ColourBlind.Bad];
        foreach (var sight in Sights)
        {
            foreach (var (i, a) in states.Index())
            {
                Assert.All(states[(i + 1)..], b => Assert.InRange(Distance(a, b, sight), 15, 200));
            }
        }
    }

    [Fact]
    public void A_theme_of_ones_own_differs_from_another_in_what_it_says()
    {
        var themes = ThemeCatalog.Read(Settings("mine { like = light, good = \"#010203\", heat = [\"#000000\", \"#ffffff\"] }"), _ => null);
        var mine = themes.Find("mine")!;
        Assert.Equal((Rgb.Hex(0x010203), Colours.Light.Bad, 2), (mine.Good, mine.Bad, mine.HeatSteps.Count));
        Assert.Contains("mine", themes.Names);
        Assert.Equal(Colours.Light, ThemeCatalog.Read(Settings(""), _ => "0;15").Find("auto"));
        Assert.Equal(Colours.Dark, themes.Find("auto"));
    }

    [Theory]
    [InlineData("mine { goood = \"#010203\" }", "did you mean good?")]
    [InlineData("mine { good = green }", "it must be a colour such as")]
    [InlineData("mine { like = plaid }", "it must be one of")]
    [InlineData("mine = 3", "it must be a group")]
    [InlineData("mine { heat = [\"#010203\"] }", "2 to 32 colours")]
    public void What_is_wrong_with_a_theme_is_said_with_its_place(string theme, string problem)
    {
        var e = Assert.Throws<UserError>(() => ThemeCatalog.Read(Settings(theme), _ => null));
        Assert.Contains(problem, e.Message, StringComparison.Ordinal);
        Assert.Contains("themes.conf", e.Message, StringComparison.Ordinal);
    }

    private static MonitorSettings Settings(string themes)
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

    /// <summary>WCAG 2, "contrast ratio".</summary>
    private static double Contrast(uint a, uint b)
    {
        var (x, y) = (Luminance(a), Luminance(b));
        return (Math.Max(x, y) + 0.05) / (Math.Min(x, y) + 0.05);
    }

    private static double Luminance(uint colour) =>
        (0.2126 * Linear(Rgb.Red(colour))) + (0.7152 * Linear(Rgb.Green(colour))) + (0.0722 * Linear(Rgb.Blue(colour)));

    private static double Linear(int channel) => channel / 255.0 is var c && c <= 0.04045 ? c / 12.92 : Math.Pow((c + 0.055) / 1.055, 2.4);

    /// <summary>How far apart two colours look (CIE 1976, 2.3 is just to be seen).</summary>
    private static double Distance(uint a, uint b, double[,] sight)
    {
        var (x, y) = (Lab(a, sight), Lab(b, sight));
        return Math.Sqrt(Math.Pow(x.L - y.L, 2) + Math.Pow(x.A - y.A, 2) + Math.Pow(x.B - y.B, 2));
    }

    private static (double L, double A, double B) Lab(uint colour, double[,] sight)
    {
        double[] linear = [Linear(Rgb.Red(colour)), Linear(Rgb.Green(colour)), Linear(Rgb.Blue(colour))];
        var seen = Enumerable.Range(0, 3).Select(i => Math.Clamp(Enumerable.Range(0, 3).Sum(j => sight[i, j] * linear[j]), 0, 1)).ToArray();
        var x = Root(((0.4124 * seen[0]) + (0.3576 * seen[1]) + (0.1805 * seen[2])) / 0.9505);
        var y = Root((0.2126 * seen[0]) + (0.7152 * seen[1]) + (0.0722 * seen[2]));
        var z = Root(((0.0193 * seen[0]) + (0.1192 * seen[1]) + (0.9505 * seen[2])) / 1.089);
        return ((116 * y) - 16, 500 * (x - y), 200 * (y - z));

        static double Root(double t) => t > 0.008856 ? Math.Cbrt(t) : (7.787 * t) + (16.0 / 116);
    }
}
