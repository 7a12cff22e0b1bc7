namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>Recognizes Prometheus endpoints and determines their URL from container labels or command-line flags.</summary>
internal static class EndpointLocator
{
    private const string LabelPrefix = "prometheus.io/";

    /// <summary>Matches exporters, except for node_exporter, whose metrics the agent already collects.</summary>
    public static bool IsExporter(string program) => program.Contains("exporter", StringComparison.OrdinalIgnoreCase)
        && !program.Replace('-', '_').Contains("node_exporter", StringComparison.OrdinalIgnoreCase);

    public static bool HasScrapeLabel(IReadOnlyDictionary<string, string> labels) => HasScrapeLabel(labels, "true");

    /// <exception cref="ApplicationStatusException">The URL cannot be determined, or a label disables scraping.</exception>
    public static Uri GetUrl(ApplicationTarget target)
    {
        if (target.Process is not { } process)
        {
            return ScrapeClient.WithDefaultPath(target.Addresses[0].Url!);
        }

        var scheme = GetLabel(process, "scheme") ?? Uri.UriSchemeHttp;
        if (scheme is not ("http" or "https"))
        {
            throw CreateSetupError($"the {(process.Pod is null ? "label" : "annotation")} {LabelPrefix}scheme must be http or https");
        }

        // The path is appended after a slash so that it cannot change the host.
        return new Uri($"{scheme}://{SelectAddress(target, process)}/{GetPathAndQuery(process).TrimStart('/')}");
    }

    /// <summary>Returns whether a configured target has the path of a discovered endpoint, ignoring the query.</summary>
    public static bool HasSamePath(ApplicationTarget configured, DiscoveredProcess process) =>
        GetUrl(configured).AbsolutePath.Trim('/') == GetPathAndQuery(process).Split('?')[0].Trim('/');

    private static string GetPathAndQuery(DiscoveredProcess process) =>
        GetLabel(process, "path") ?? GetFlag(process, "web.telemetry-path") ?? ScrapeClient.DefaultPath;

    private static bool HasScrapeLabel(IReadOnlyDictionary<string, string> labels, string value) =>
        value.Equals(labels.GetValueOrDefault(LabelPrefix + "scrape"), StringComparison.OrdinalIgnoreCase);

    private static ApplicationAddress SelectAddress(ApplicationTarget target, DiscoveredProcess process)
    {
        if (HasScrapeLabel(process.Labels, "false"))
        {
            throw CreateSetupError($"scraping is disabled by the label {LabelPrefix}scrape");
        }

        if (process.Pod is not null)
        {
            return target.Addresses[0];
        }

        var listeners = target.Addresses.Where(a => a.SocketPath is null).ToList();
        if (GetLabel(process, "port") is { } label)
        {
            var port = ParsePort(label) ?? throw CreateSetupError($"the label {LabelPrefix}port must be a port number");
            return listeners.Find(a => a.ListenPort == port) ?? throw new ApplicationStatusException(
                ApplicationStatus.Unreachable($"the container has no reachable listener on port {port} (label {LabelPrefix}port)"));
        }

        // Try only one port, because an exporter's other ports may use other protocols, such as StatsD or Graphite.
        var flagPort = ParsePort(GetFlag(process, "web.listen-address")?.Split(':')[^1]);
        return listeners.Find(a => a.ListenPort == flagPort) ?? listeners switch
        {
            [] => throw CreateSetupError("the process has no reachable TCP listener"),
            [_, _, ..] when !IsExporter(process.Program) =>
                throw CreateSetupError($"the container listens on multiple ports; set the {LabelPrefix}port label"),
            [var lowest, ..] => lowest,
        };
    }

    private static string? GetLabel(DiscoveredProcess process, string name) =>
        process.Labels.GetValueOrDefault(LabelPrefix + name) is { Length: > 0 } value ? value : null;

    /// <summary>Returns the value of <c>--name=value</c> or <c>--name value</c>. Go programs also accept a single dash.</summary>
    private static string? GetFlag(DiscoveredProcess process, string name)
    {
        foreach (var (index, argument) in process.CommandLine.Index())
        {
            if (argument.StartsWith('-') && argument.TrimStart('-').Split('=', 2) is var parts && parts[0] == name)
            {
                return parts.Length == 2 ? parts[1] : process.CommandLine.ElementAtOrDefault(index + 1);
            }
        }

        return null;
    }

    public static int? ParsePort(string? text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : null;

    private static ApplicationStatusException CreateSetupError(string message) => new(ApplicationStatus.NeedsSetup(message));
}
