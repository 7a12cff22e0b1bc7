using System.Text.Encodings.Web;

namespace ClusterMonitor.Seed.Web.Public;

/// <summary>A small picture for other websites: a name with a state or an availability.</summary>
internal static class Badge
{
    /// <summary>Pixels. The letters are 11 high in a font where all have the same width.</summary>
    private const double Column = 6.65;
    private const int Margin = 7;

    /// <summary>
    /// White is readable on each of them, and they are visible on light and on dark pages. They are attributes and no style, which some
    /// websites forbid.
    /// </summary>
    private static readonly Dictionary<string, string> s_colours = new()
    {
        ["up"] = "#0b6e62",
        ["suspect"] = "#855700",
        ["down"] = "#bf1f45",
        ["expected-off"] = "#7040c4",
        ["unknown"] = "#5a6280",
    };

    /// <summary>The state of a service.</summary>
    /// <param name="service">Null: of the whole page.</param>
    public static byte[] OfState(PublicState state, PublicService? service)
    {
        var (now, text) = service is null ? state.Summary() : (state.StateOf(service), PublicState.Shown(state.StateOf(service)).Word);
        return Write(service?.Name ?? state.Page.Title, text, s_colours[PublicState.Shown(now).Look]);
    }

    /// <summary>The availability of a service in the last days.</summary>
    /// <param name="service">Null: the mean of all services.</param>
    public static byte[] OfAvailability(PublicState state, PublicService? service, int days)
    {
        var shares = (service is null ? state.Page.Services : [service])
            .Select(s => state.Availability(state.Of(s), days))
            .Where(double.IsFinite)
            .ToList();
        var text = shares.Count == 0 ? "not watched" : $"{PublicStateNames.Percent(shares.Average())} in {days} days";
        return Write(service?.Name ?? state.Page.Title, text, "#2a5bc8");
    }

    private static byte[] Write(string name, string text, string colour)
    {
        var left = Columns(name);
        var right = Columns(text);
        var begin = left + (2 * Margin);
        var all = left + right + (4 * Margin);
        return Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"""
            <svg xmlns="http://www.w3.org/2000/svg" width="{all:0.#}" height="20" role="img" aria-label="{Say(name)}: {Say(text)}">
              <title>{Say(name)}: {Say(text)}</title>
              <rect width="{all:0.#}" height="20" rx="3" fill="{colour}"/>
              <path d="M3 0h{begin - 3:0.#}v20H3a3 3 0 0 1-3-3V3a3 3 0 0 1 3-3z" fill="#3b4261"/>
              <g fill="#fff" font-family="ui-monospace,Menlo,Consolas,'DejaVu Sans Mono',monospace" font-size="11">
                <text x="{Margin}" y="14" textLength="{left:0.#}">{Say(name)}</text>
                <text x="{begin + Margin:0.#}" y="14" textLength="{right:0.#}">{Say(text)}</text>
              </g>
            </svg>

            """));
    }

    private static double Columns(string text) => Math.Max(1, Width.OfText(text)) * Column;

    private static string Say(string text) => HtmlEncoder.Default.Encode(AtomFeed.Text(text));
}
