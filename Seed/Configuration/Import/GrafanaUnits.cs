namespace ClusterMonitor.Seed.Configuration.Import;

internal static class GrafanaUnits
{
    private static readonly string[] UnsupportedPrefixes = ["bool", "currency", "dateTime", "hex", "prefix:", "sci", "time:"];

    public static bool IsBits(string id) =>
        id is "bps" or "binbps" || (id.EndsWith("bits", StringComparison.Ordinal) && Find(id)?.Name is "bytes" or "bytes/s");

    /// <summary>Returns our unit for the ID of a Grafana unit, or null if there is none.</summary>
    /// <remarks>Grafana shows an unknown ID after the number (getValueFormat in valueFormats.ts), and so does a board.</remarks>
    /// <returns>The name of the unit, and the number by which values must be divided.</returns>
    public static (string Name, double Divisor)? Find(string id) => id switch
    {
        "" or "short" or "none" or "locale" or "sishort" or "string" => ("", 1),
        "percentunit" => ("percent", 1),
        "percent" => ("percent", 100),
        "bytes" or "decbytes" => ("bytes", 1),
        "bits" or "decbits" => ("bytes", 8),
        "kbytes" => ("bytes", 1.0 / 1024),
        "mbytes" => ("bytes", 1.0 / 1024 / 1024),
        "gbytes" => ("bytes", 1.0 / 1024 / 1024 / 1024),
        "tbytes" => ("bytes", Math.Pow(1024, -4)),
        "pbytes" => ("bytes", Math.Pow(1024, -5)),
        "deckbytes" => ("bytes", 1e-3),
        "decmbytes" => ("bytes", 1e-6),
        "decgbytes" => ("bytes", 1e-9),
        "dectbytes" => ("bytes", 1e-12),
        "decpbytes" => ("bytes", 1e-15),
        [var prefix, 'B', 's'] when GetPower(prefix) > 0 => ("bytes/s", Math.Pow(1000, -GetPower(prefix))),
        [var prefix, 'i', 'B', 's'] when GetPower(prefix) > 0 => ("bytes/s", Math.Pow(1024, -GetPower(prefix))),
        [var prefix, .. "bits"] when GetPower(prefix) > 0 => ("bytes/s", 8 / Math.Pow(1000, GetPower(prefix))),
        [var prefix, .. "ibits"] when GetPower(prefix) > 0 => ("bytes/s", 8 / Math.Pow(1024, GetPower(prefix))),
        "Bps" or "binBps" => ("bytes/s", 1),
        "bps" or "binbps" => ("bytes/s", 8),
        "s" or "dtdurations" or "dthms" or "dtdhms" or "clocks" => ("seconds", 1),
        "ms" or "dtdurationms" or "clockms" => ("seconds", 1e3),
        "µs" => ("seconds", 1e6),
        "ns" => ("seconds", 1e9),
        "ops" or "reqps" or "rps" or "wps" or "iops" or "pps" or "eps" or "cps" or "mps" or "recps" or "rowsps" => ("/s", 1),
        "opm" or "reqpm" or "rpm" or "wpm" or "cpm" or "mpm" or "epm" or "recpm" or "rowspm" => ("/min", 1),
        "timeticks" => ("seconds", 100),
        "m" => ("seconds", 1.0 / 60),
        "h" => ("seconds", 1.0 / 3600),
        "d" => ("seconds", 1.0 / 86_400),
        "amp" => ("A", 1),
        "joule" => ("J", 1),
        "celsius" => ("celsius", 1),
        "fahrenheit" => ("°F", 1),
        "kelvin" => ("K", 1),
        "humidity" => ("%H", 1),
        "hertz" or "rothz" => ("Hz", 1),
        "rotrpm" => ("rpm", 1),
        "watt" => ("W", 1),
        "volt" => ("V", 1),
        "kwatt" => ("kW", 1),
        "mwatt" => ("mW", 1),
        "watth" => ("Wh", 1),
        "kwatth" => ("kWh", 1),
        "voltamp" => ("VA", 1),
        "mvolt" => ("mV", 1),
        "mamp" => ("mA", 1),
        "pressurehpa" => ("hPa", 1),

        // As a suffix, the text does not scale the value, whereas our unit of the same name does.
        "suffix:percent" or "suffix: percent" => ("%", 1),
        _ when id.Split(':', 2) is ["suffix" or "count" or "si", var text] => (text.Trim(), 1),
        _ when Array.Exists(UnsupportedPrefixes, prefix => id.StartsWith(prefix, StringComparison.Ordinal)) => null,
        _ => (id, 1),
    };

    public static string Scale(string expression, double divisor)
    {
        var closing = expression.Contains('#', StringComparison.Ordinal) ? "\n)" : ")";
        return divisor == 1 ? expression : $"({expression}{closing} / {divisor.ToString("R", CultureInfo.InvariantCulture)}";
    }

    private static int GetPower(char prefix) => "KMGTP".IndexOf(prefix, StringComparison.Ordinal) + 1;
}
