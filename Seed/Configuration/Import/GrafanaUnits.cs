namespace ClusterMonitor.Seed.Configuration.Import;

internal static class GrafanaUnits
{
    /// <summary>Returns our unit for the ID of a Grafana unit, or null if there is none.</summary>
    /// <returns>The name of the unit, and the number by which values must be divided.</returns>
    public static (string Name, double Divisor)? Find(string id) => id switch
    {
        "" or "short" or "none" or "locale" or "sishort" or "bool" or "bool_yes_no" or "bool_on_off" => ("", 1),
        "percentunit" => ("percent", 1),
        "percent" => ("percent", 100),
        "bytes" or "decbytes" => ("bytes", 1),
        "bits" or "decbits" => ("bytes", 8),
        "kbytes" => ("bytes", 1.0 / 1024),
        "mbytes" => ("bytes", 1.0 / 1024 / 1024),
        "Bps" or "binBps" => ("bytes/s", 1),
        "bps" or "binbps" => ("bytes/s", 8),
        "s" or "dtdurations" or "dthms" => ("seconds", 1),
        "ms" or "dtdurationms" => ("seconds", 1e3),
        "µs" => ("seconds", 1e6),
        "ns" => ("seconds", 1e9),
        "ops" or "reqps" or "rps" or "wps" or "iops" or "pps" or "eps" or "cps" or "mps" or "recps" or "rowsps" => ("/s", 1),
        "celsius" => ("celsius", 1),
        "hertz" => ("Hz", 1),
        "rotrpm" => ("rpm", 1),
        "watt" => ("W", 1),
        "volt" => ("V", 1),
        _ when id.StartsWith("suffix:", StringComparison.Ordinal) => (id["suffix:".Length..].Trim(), 1),
        _ => null,
    };
}
