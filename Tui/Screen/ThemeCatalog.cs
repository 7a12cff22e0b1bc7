using System.Collections.Immutable;
using Hocon;

namespace ClusterMonitor.Tui;

internal sealed class ThemeCatalog
{
    /// <summary>The terminal decides.</summary>
    public const string Auto = "auto";

    private const string Key = "monitor.dashboard.themes";

    private static readonly ImmutableSortedDictionary<string, Colours> Shipped = ImmutableSortedDictionary<string, Colours>.Empty
        .Add("dark", Colours.Dark)
        .Add("light", Colours.Light)
        .Add("contrast", Colours.Contrast)
        .Add("colour-blind", Colours.ColourBlind);

    private static readonly (string Name, Func<Colours, uint, Colours> Set)[] Roles =
    [
        ("text", (c, v) => c with { Text = v }), ("muted", (c, v) => c with { Muted = v }), ("faint", (c, v) => c with { Faint = v }),
        ("accent", (c, v) => c with { Accent = v }), ("selection", (c, v) => c with { Selection = v }),
        ("panel", (c, v) => c with { Panel = v }),
        ("good", (c, v) => c with { Good = v }), ("warn", (c, v) => c with { Warn = v }), ("serious", (c, v) => c with { Serious = v }),
        ("bad", (c, v) => c with { Bad = v }), ("mauve", (c, v) => c with { Mauve = v }), ("cyan", (c, v) => c with { Cyan = v }),
        ("base", (c, v) => c with { Base = v }),
    ];

    private readonly ImmutableSortedDictionary<string, Colours> _all;
    private readonly bool _lightTerminal;

    private ThemeCatalog(ImmutableSortedDictionary<string, Colours> all, bool lightTerminal)
    {
        _all = all;
        _lightTerminal = lightTerminal;
    }

    public static ThemeCatalog Default { get; } = new(Shipped, lightTerminal: false);

    public IEnumerable<string> Names => _all.Keys.Prepend(Auto);

    /// <exception cref="UserError">One of them is wrong: place, key and what is allowed.</exception>
    public static ThemeCatalog Read(MonitorSettings settings, Func<string, string?> environment)
    {
        var all = Shipped;
        foreach (var (name, value) in settings.Group(Key).Fields)
        {
            all = value is HoconObject own
                ? all.SetItem(name, Own(name, own, all))
                : throw Wrong(value, name, "a group { good = \"#73daca\" }");
        }

        return new ThemeCatalog(all, IsLight(environment("COLORFGBG")));
    }

    public Colours? Find(string name) => name == Auto ? _lightTerminal ? Colours.Light : Colours.Dark : _all.GetValueOrDefault(name);

    /// <summary>Some terminals report their colours as <c>15;0</c>, with the background last: 7 and 15 are white.</summary>
    private static bool IsLight(string? colours) => colours?.Split(';')[^1] is "7" or "15";

    private static Colours Own(string name, HoconObject own, ImmutableSortedDictionary<string, Colours> known)
    {
        var colours = Colours.Dark;
        if (own.TryGet("like", out var like))
        {
            colours = like is HoconScalar { Text: var other } && known.TryGetValue(other, out var found)
                ? found
                : throw Wrong(like, $"{name}.like", $"one of {string.Join(", ", known.Keys)}");
        }

        foreach (var (role, value) in own.Fields.Where(f => f.Key != "like"))
        {
            colours = role switch
            {
                "heat" => colours with { HeatSteps = List(value, $"{name}.heat") },
                "tiles" => colours with { Tiles = List(value, $"{name}.tiles") },
                _ when Roles.FirstOrDefault(r => r.Name == role) is { Set: { } set } => set(colours, Colour(value, $"{name}.{role}")),
                _ => throw new UserError(
                    $"{value.Origin}: a theme has no colour "
                        + $"{role}{DidYouMean.Hint(role, [.. Roles.Select(r => r.Name), "heat", "tiles", "like"])}")
                {
                    ExitCode = ExitCodes.Usage,
                },
            };
        }

        return colours;
    }

    private static uint[] List(HoconValue value, string key) => value is HoconArray { Items.Count: >= 2 and <= 32 } list
        ? [.. list.Items.Select(i => Colour(i, key))]
        : throw Wrong(value, key, "a list of 2 to 32 colours, cool to hot");

    private static uint Colour(HoconValue value, string key) =>
        value is HoconScalar { Text: ['#', _, _, _, _, _, _] text }
            && uint.TryParse(text.AsSpan(1), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var rgb)
            ? Rgb.Hex(rgb)
            : throw Wrong(value, key, "a colour such as \"#73daca\", in quotes");

    private static UserError Wrong(HoconValue value, string key, string expected) =>
        new($"{value.Origin}: {Key}.{key} is {(value is HoconScalar scalar ? $"\"{scalar.Text}\"" : value.Kind)}; it must be {expected}")
        {
            ExitCode = ExitCodes.Usage,
        };
}
