namespace ClusterMonitor.Tui.Views.NodeDetails;

/// <summary>Describes the open node in short phrases, most important first.</summary>
internal static class NodeFacts
{
    private const int MaxClockSkewMs = 500;

    private static readonly string[] LoadMetrics =
        ["system.cpu.load_average.1m", "system.cpu.load_average.5m", "system.cpu.load_average.15m"];

    private static readonly SummaryColumn LoadColumn = SummaryColumn.Find("load")!;

    /// <summary>Returns the uptime and load at the selected time. Of all other facts, only the current value is known.</summary>
    public static List<string> GetActivity(FleetRow row, AppState state)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var uptimeMs = row.Identity.BootedMs > 0 && row.IsReporting ? state.Clock.ViewTimeMs - row.Identity.BootedMs : 0;
        return WithoutEmpty(
            uptimeMs > 0 ? $"uptime {Durations.Write(TimeSpan.FromMilliseconds(uptimeMs), buffer)}" : "", FormatLoad(row, state));
    }

    /// <summary>Returns the size of the node, followed by its software and address.</summary>
    public static List<string> GetIdentity(FleetRow row)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var identity = row.Identity;
        return WithoutEmpty(
            identity.Cores switch { <= 0 => "", 1 => "1 core", var cores => $"{cores} cores" },
            identity.MemoryBytes > 0 ? Quantity.Size(identity.MemoryBytes, buffer).ToString() : "",
            row.Status.Ephemeral ? $"ephemeral (pool {row.Status.Pool})" : "",
            identity.Os,
            identity.Kernel,
            identity.AgentVersion.Length > 0 ? $"agent {identity.AgentVersion}" : "",
            identity.Address[(identity.Address.LastIndexOf('@') + 1)..]);
    }

    /// <summary>Returns the warnings, such as clock skew or a version mismatch, followed by the labels.</summary>
    public static List<string> GetNotes(FleetRow row, AppState state)
    {
        var identity = row.Identity;
        var skewMs = row.Status.ClockSkewMs;
        var skew = string.Create(
            CultureInfo.InvariantCulture, $"clock is {Math.Abs(skewMs) / 1000.0:0.0} s {(skewMs > 0 ? "ahead" : "behind")}");
        return WithoutEmpty(
        [
            Math.Abs(skewMs) > MaxClockSkewMs ? skew : "",
            Release.Differs(identity.AgentVersion, state.Fleet.Seed.Version)
                ? $"version mismatch: install {state.Fleet.Seed.Version} to match the seed"
                : "",
            state.Node.Metrics?.UpdateStatus ?? "",
            state.Node.Detail is { SeedShedSamples: > 0 } detail
                ? $"{Quantity.Format(detail.SeedShedSamples, "{sample}")} dropped by the seed"
                : "",
            .. identity.Labels.OrderBy(label => label.Key, StringComparer.Ordinal).Select(label => $"{label.Key}={label.Value}"),
        ]);
    }

    private static List<string> WithoutEmpty(params string[] facts) => [.. facts.Where(fact => fact.Length > 0)];

    /// <summary>Historical data has only the one-minute average.</summary>
    private static string FormatLoad(FleetRow row, AppState state)
    {
        double[] averages = state.TimeTravel.IsActive || state.Node.Metrics is not { } metrics
            ? [row.GetMetricValue(LoadColumn)]
            : Array.ConvertAll(LoadMetrics, name => metrics.Find(name));
        if (double.IsNaN(averages[0]))
        {
            return "";
        }

        var values = averages.Where(double.IsFinite).Select(average => average.ToString("0.00", CultureInfo.InvariantCulture));
        return $"{(row.HasCurrentMetrics ? "load" : "last load")} {string.Join(' ', values)}";
    }
}
