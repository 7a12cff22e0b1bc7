using System.Collections.Immutable;
using Hocon;

namespace ClusterMonitor.Tui.Rendering;

internal sealed class ThemeCatalog
{
    /// <summary>The theme name that selects light or dark based on the terminal background.</summary>
    public const string Auto = "auto";

    private const string ConfigKey = "monitor.dashboard.themes";
    private const string ThemeKey = "monitor.dashboard.theme";
    private const string ColorBlindThemeName = "color-blind";

    private static readonly ImmutableSortedDictionary<string, ThemeColors> BuiltInThemes =
        ImmutableSortedDictionary<string, ThemeColors>.Empty
            .Add("dark", ThemeColors.Dark)
            .Add("light", ThemeColors.Light)
            .Add("contrast", ThemeColors.HighContrast)
            .Add(ColorBlindThemeName, ThemeColors.ColorBlind);

    private static readonly (string Name, Func<ThemeColors, uint, ThemeColors> Set)[] ColorRoles =
    [
        ("text", (c, v) => c with { Text = v }), ("muted", (c, v) => c with { Muted = v }), ("faint", (c, v) => c with { Faint = v }),
        ("accent", (c, v) => c with { Accent = v }), ("selection", (c, v) => c with { Selection = v }),
        ("panel", (c, v) => c with { Panel = v }),
        ("good", (c, v) => c with { Success = v }), ("warn", (c, v) => c with { Warning = v }),
        ("serious", (c, v) => c with { SevereWarning = v }),
        ("bad", (c, v) => c with { Error = v }), ("mauve", (c, v) => c with { Mauve = v }), ("cyan", (c, v) => c with { Cyan = v }),
        ("base", (c, v) => c with { GradientBase = v }),
    ];

    private readonly ImmutableSortedDictionary<string, ThemeColors> _themes;

    private ThemeCatalog(ImmutableSortedDictionary<string, ThemeColors> themes) => _themes = themes;

    public static ThemeCatalog Default { get; } = new(BuiltInThemes);

    public IEnumerable<string> Names => _themes.Keys.Prepend(Auto);

    /// <exception cref="UserError">A theme definition is invalid.</exception>
    public static ThemeCatalog Read(MonitorSettings settings)
    {
        var themes = BuiltInThemes;
        foreach (var (name, value) in settings.GetObject(ConfigKey).Fields)
        {
            themes = value is HoconObject config
                ? themes.SetItem(name, ParseTheme(name, config, themes))
                : throw CreateInvalidValueError(value, name, "an object such as { good = \"#73daca\" }");
        }

        return new ThemeCatalog(themes);
    }

    /// <summary>Returns the colors of a theme for a terminal, or null if the theme does not exist.</summary>
    public ThemeColors? Find(string name, TerminalBackground background, ColorDepth depth)
    {
        if (name == Auto)
        {
            return background switch
            {
                TerminalBackground.Dark => ThemeColors.Dark,
                TerminalBackground.Light => ThemeColors.Light,
                _ => depth == ColorDepth.Ansi16 ? ThemeColors.NeutralAnsi16 : ThemeColors.Neutral,
            };
        }

        if (!_themes.TryGetValue(name, out var colors))
        {
            return null;
        }

        var (expected, canvas) = Rgb.IsLight(colors.Text) ? (TerminalBackground.Dark, Rgb.Black) : (TerminalBackground.Light, Rgb.White);
        return background == expected || depth == ColorDepth.None ? colors : colors with { Canvas = canvas };
    }

    /// <exception cref="UserError">The configured theme does not exist.</exception>
    public string GetConfiguredName(MonitorSettings settings) =>
        settings.GetString(ThemeKey) is var name && Names.Contains(name) ? name : settings.GetChoice(ThemeKey, [.. Names]);

    /// <summary>Translates the name that earlier releases saved in the preferences, unless a custom theme has that name.</summary>
    public string ResolveSavedName(string name) => name == "colour-blind" && !_themes.ContainsKey(name) ? ColorBlindThemeName : name;

    private static ThemeColors ParseTheme(string name, HoconObject config, ImmutableSortedDictionary<string, ThemeColors> themes)
    {
        var colors = ThemeColors.Dark;
        if (config.TryGet("extends", out var baseTheme))
        {
            colors = baseTheme is HoconScalar { Text: var baseName } && themes.TryGetValue(baseName, out var found)
                ? found
                : throw CreateInvalidValueError(baseTheme, $"{name}.extends", $"one of {string.Join(", ", themes.Keys)}");
        }

        foreach (var (role, value) in config.Fields.Where(f => f.Key != "extends"))
        {
            colors = role switch
            {
                "heat" => colors with { HeatGradientStops = ParseColorList(value, $"{name}.heat") },
                "tiles" => colors with { TileColors = ParseColorList(value, $"{name}.tiles") },
                _ when ColorRoles.FirstOrDefault(r => r.Name == role) is { Set: { } set } =>
                    set(colors, ParseColor(value, $"{name}.{role}")),
                _ => throw new UserError(
                    $"{value.Origin}: unknown theme key "
                        + $"\"{role}\""
                        + SpellingSuggester.FormatHint(role, [.. ColorRoles.Select(r => r.Name), "heat", "tiles", "extends"]))
                {
                    ExitCode = ExitCodes.Usage,
                },
            };
        }

        return colors;
    }

    private static uint[] ParseColorList(HoconValue value, string key) => value is HoconArray { Items.Count: >= 2 and <= 32 } list
        ? [.. list.Items.Select(i => ParseColor(i, key))]
        : throw CreateInvalidValueError(value, key, "a list of 2 to 32 colors, ordered from low to high load");

    private static uint ParseColor(HoconValue value, string key) =>
        value is HoconScalar { Text: ['#', _, _, _, _, _, _] text }
            && uint.TryParse(text.AsSpan(1), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var rgb)
            ? Rgb.FromHex(rgb)
            : throw CreateInvalidValueError(value, key, "a quoted color such as \"#73daca\"");

    private static UserError CreateInvalidValueError(HoconValue value, string key, string expected) =>
        new($"{value.Origin}: invalid value {(value is HoconScalar scalar ? $"\"{scalar.Text}\"" : value.Kind)} for "
            + $"{ConfigKey}.{key}; expected {expected}")
        {
            ExitCode = ExitCodes.Usage,
        };
}
