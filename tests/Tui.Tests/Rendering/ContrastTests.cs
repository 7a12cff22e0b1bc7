using ClusterMonitor.Tui.Forms.Settings;
using ClusterMonitor.Tui.Tests.Terminal;
using ClusterMonitor.Tui.Tests.Views;
using ClusterMonitor.Tui.Views;
using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Tests.Rendering;

/// <summary>Measures the contrast of the text on the screen, as defined by WCAG 2, on a black and on a white terminal.</summary>
public sealed class ContrastTests() : WindowTestBase(80, 24)
{
    /// <summary>The minimum of WCAG 2 for large text and for user interface components.</summary>
    private const double MinContrast = 3;

    /// <summary>The minimum of WCAG 2 for normal text.</summary>
    private const double MinTextContrast = 4.5;

    public static TheoryData<string, bool, bool> Terminals()
    {
        var data = new TheoryData<string, bool, bool>();
        foreach (var theme in ThemeCatalog.Default.Names)
        {
            foreach (var isWhite in new[] { false, true })
            {
                data.Add(theme, isWhite, false);
                data.Add(theme, isWhite, true);
            }
        }

        return data;
    }

    [Theory]
    [MemberData(nameof(Terminals))]
    public void Node_names_and_forms_are_readable_in_every_theme(string theme, bool isWhite, bool reportsBackground)
    {
        Assert.True(_state.TrySetTheme(theme));
        if (reportsBackground)
        {
            _state.SetBackground(isWhite ? Rgb.White : Rgb.Black);
        }

        var rows = ScreenText.Split('\n');
        var screen = new Screen(_app.Driver!.GetOutputBuffer());
        var names = rows.Select((row, y) => (X: row.IndexOf("gpu-a", StringComparison.Ordinal), Y: y)).Where(cell => cell.X >= 0).ToList();
        Assert.NotEmpty(names);
        Assert.All(names, cell => Assert.InRange(GetContrast(screen[cell.X, cell.Y], isWhite), MinTextContrast, 21));

        _window.Post(state => state.Form = new MaintenanceForm(state, nodes: "web-17"));
        Assert.Contains("web-17", ScreenText);
        Assert.Empty(FindUnreadableText(screen, isWhite));
    }

    [Theory]
    [MemberData(nameof(Terminals))]
    public void Every_view_is_readable_in_every_theme(string name, bool isWhite, bool reportsBackground)
    {
        var background = isWhite ? TerminalBackground.Light : TerminalBackground.Dark;
        var colors = ThemeCatalog.Default.Find(name, reportsBackground ? background : TerminalBackground.Unknown, ColorDepth.TrueColor);
        var theme = new Theme(ColorDepth.TrueColor, GlyphTier.Full, colors);
        var problems = new List<string>();
        foreach (string scene in GoldenTests.SceneNames())
        {
            var screen = new Screen(100, 30);
            DashboardRenderer.Draw(screen, GoldenTests.CreateState(scene, theme));
            if (theme.Canvas != Rgb.Default)
            {
                screen.ReplaceDefaultColors(theme.Text, theme.Canvas);
            }

            problems.AddRange(FindUnreadableText(screen, isWhite).Select(problem => $"{scene}: {problem}"));
        }

        Assert.True(problems.Count == 0, string.Join('\n', problems));
    }

    [Theory]
    [MemberData(nameof(Terminals))]
    public void Charts_are_visible_in_every_theme(string name, bool isWhite, bool reportsBackground)
    {
        var background = isWhite ? TerminalBackground.Light : TerminalBackground.Dark;
        var colors = ThemeCatalog.Default.Find(name, reportsBackground ? background : TerminalBackground.Unknown, ColorDepth.TrueColor)!;
        var theme = new Theme(ColorDepth.TrueColor, GlyphTier.Full, colors);
        var terminalColor = isWhite ? Rgb.White : Rgb.Black;
        var canvas = theme.Canvas == Rgb.Default ? terminalColor : theme.Canvas;

        var chartColors = Enumerable.Range(0, 7).Select(index => LineChart.GetLineColor(index, theme)).Concat(colors.HeatGradientStops);

        Assert.All(chartColors, color => Assert.InRange(ThemeTests.GetContrastRatio(theme.GetShade(color, 0), canvas), MinContrast, 21));
    }

    [Theory]
    [InlineData(0xFFFFFF, true)]
    [InlineData(0xFDF6E3, true)]
    [InlineData(0x000000, false)]
    [InlineData(0x300A24, false)]
    public void The_automatic_theme_follows_the_reported_background(int background, bool isLight)
    {
        _state.UpdateTheme();
        Assert.Equal((Rgb.Default, Rgb.Default), (_state.Theme.Text, _state.Theme.Canvas));

        _state.SetBackground(Rgb.FromHex((uint)background));

        Assert.Equal(((isLight ? ThemeColors.Light : ThemeColors.Dark).Text, Rgb.Default), (_state.Theme.Text, _state.Theme.Canvas));
        Assert.Empty(_state.GetPreferences().Theme);
    }

    private static IEnumerable<string> FindUnreadableText(Screen screen, bool isWhite) =>
        from y in Enumerable.Range(0, screen.Height)
        from cell in screen.GetRow(y).ToArray()
        where cell.Grapheme is [var character] && char.IsLetterOrDigit(character) && GetContrast(cell, isWhite) < MinContrast
        group cell.Grapheme by (Row: y, Contrast: GetContrast(cell, isWhite)) into text
        select $"\"{string.Concat(text)}\" in row {text.Key.Row} has a contrast of {text.Key.Contrast:F1}";

    private static double GetContrast(Cell cell, bool isWhite)
    {
        var attribute = cell.Attribute ?? default;
        return ThemeTests.GetContrastRatio(
            Resolve(attribute.Foreground, isWhite ? Rgb.Black : Rgb.White), Resolve(attribute.Background, isWhite ? Rgb.White : Rgb.Black));

        static uint Resolve(Color color, uint terminalColor) => Rgb.From(color) == Rgb.Default ? terminalColor : Rgb.From(color);
    }
}
