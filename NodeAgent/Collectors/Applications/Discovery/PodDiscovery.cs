using System.Text.Json;
using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;
using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;

/// <param name="IsExpectedUp">True if the pod has been ready for so long that a failed scrape is an outage.</param>
internal sealed record DiscoveredPod(string Uid, bool IsExpectedUp);

/// <summary>Finds the pods of one Kubernetes node that have a <c>prometheus.io/scrape</c> annotation. Scans must not overlap.</summary>
/// <param name="listPods">Returns the targets from <see cref="ParsePod"/> for all pods.</param>
internal sealed class PodDiscovery(Func<CancellationToken, Task<List<ApplicationTarget>>> listPods, TimeProvider time)
{
    public const string KeepAnnotation = "clustermonitor/keep";
    public const string MaxSeriesAnnotation = "clustermonitor/max-series";

    /// <summary>Allows two endpoints per pod at the kubelet's default limit of 110 pods.</summary>
    public const int MaxTargets = 220;

    private const string ParameterPrefix = "prometheus.io/param_";
    private const string PathAnnotation = "prometheus.io/path";
    private const string SchemeAnnotation = "prometheus.io/scheme";

    private static readonly string[] Annotations = ["prometheus.io/scrape", SchemeAnnotation, KeepAnnotation, MaxSeriesAnnotation];

    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(20);

    /// <summary>A pod without a readiness probe is ready before its server listens.</summary>
    private static readonly TimeSpan StartupGracePeriod = TimeSpan.FromMinutes(5);

    /// <summary>Prevents an alert for every node when the API server restarts.</summary>
    private static readonly TimeSpan ErrorGracePeriod = TimeSpan.FromMinutes(5);

    private Dictionary<string, string> _namesByKey = [];
    private long? _lastSuccessTimestamp;

    /// <summary>Gets the result of the last successful scan, so that scraping continues while the API server is down.</summary>
    public IReadOnlyList<ApplicationTarget> Targets { get; private set; } = [];

    public string? Error { get; private set; }

    public static PodDiscovery Create(string nodeName, ApplicationContext context)
    {
        return new PodDiscovery(ListAsync, context.Time);

        async Task<List<ApplicationTarget>> ListAsync(CancellationToken cancellationToken)
        {
            var now = context.Time.GetUtcNow();
            var pods = await NodePods.ListAsync(nodeName, context, pod => ParsePod(pod, now), cancellationToken).ConfigureAwait(false);
            return [.. pods.SelectMany(targets => targets)];
        }
    }

    /// <summary>Returns a target for each port to scrape, and one without an address if an annotation is invalid.</summary>
    public static List<ApplicationTarget> ParsePod(JsonElement pod, DateTimeOffset now)
    {
        var metadata = pod.Get("metadata");
        var status = pod.Get("status");
        var annotations = Annotations.ToDictionary(key => key, key => metadata.Get("annotations").GetText(key));
        if (!EndpointLocator.HasScrapeLabel(annotations) || metadata.GetText("deletionTimestamp").Length > 0
            || status.GetText("phase") != "Running" || !IPAddress.TryParse(status.GetText("podIP"), out var address))
        {
            return [];
        }

        annotations[PathAnnotation] = GetPathAndQuery(metadata.Get("annotations"));
        var name = $"{metadata.GetText("namespace")}/{ContainerNameResolver.GetWorkloadName(metadata.GetText("name"))}";
        var patterns = annotations[KeepAnnotation].Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var process = new DiscoveredProcess(Pid: 0, Program: "", StartTicks: 0, CommandLine: [])
        {
            Container = name,
            Labels = annotations,
            Pod = new DiscoveredPod(metadata.GetText("uid"), now - GetReadyTime(pod) >= StartupGracePeriod),
        };
        var defaultPort = annotations[SchemeAnnotation] == Uri.UriSchemeHttps ? 443 : 80;
        var (ports, error) = PodPortSelector.Select(pod, defaultPort);
        var maxSeries = ParseMaxSeries(annotations[MaxSeriesAnnotation]);
        if (maxSeries is null && annotations[MaxSeriesAnnotation].Length > 0)
        {
            error ??= $"the {MaxSeriesAnnotation} annotation must be a number from 1 to {ApplicationSettings.MaxTotalSeriesLimit}";
        }

        var targets = new List<ApplicationTarget>();
        foreach (var port in ports)
        {
            // Each of several ports has a suffix, so that names do not depend on the order of ports or containers.
            var targetName = FormatName(name, ports.Count > 1 || error is not null ? $":{port}" : "");
            targets.Add(new ApplicationTarget(targetName, PrometheusReader.Type, [new ApplicationAddress(address.ToString(), port)])
            {
                Options = new FamilyFilter([.. patterns]),
                MaxSharedSeries = maxSeries,
                Process = process,
            });
        }

        if (error is not null)
        {
            targets.Add(new ApplicationTarget(FormatName(name), PrometheusReader.Type, [])
            {
                Process = process with { AddressError = error },
            });
        }

        return targets;
    }

    /// <param name="reservedNames">The names of the other applications.</param>
    /// <param name="ignoredNames">The names and types that are turned off.</param>
    public async Task ScanAsync(IEnumerable<string> reservedNames, IReadOnlySet<string> ignoredNames)
    {
        using var timeout = new CancellationTokenSource(ListTimeout, time);
        List<ApplicationTarget> found;
        try
        {
            found = await listPods(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            var status = timeout.IsCancellationRequested ? ApplicationStatus.TimedOut(ListTimeout) : ApplicationStatus.FromException(e);
            _lastSuccessTimestamp ??= time.GetTimestamp();
            var isPermanent = status.State is ApplicationState.ApplicationLoginRefused or ApplicationState.ApplicationNeedsSetup;
            if (isPermanent || time.GetElapsedTime(_lastSuccessTimestamp.Value) >= ErrorGracePeriod)
            {
                Error = $"cannot find annotated pods: {status.Message}";
            }

            return;
        }

        _lastSuccessTimestamp = time.GetTimestamp();
        found.RemoveAll(target => ignoredNames.Overlaps([target.Name, FormatName(target.Process!.Container!), target.Type.Name]));
        Error = found.Count > MaxTargets ? $"annotated pods have {found.Count} endpoints, but only {MaxTargets} are scraped" : null;
        Targets = AssignNames(found, reservedNames);
    }

    private static int? ParseMaxSeries(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var count) && count is > 0 and <= ApplicationSettings.MaxTotalSeriesLimit
            ? count
            : null;

    private static string FormatName(string workload, string suffix = "") =>
        NameSanitizer.Sanitize(workload, ApplicationSettings.MaxNameLength - suffix.Length) + suffix;

    /// <summary>Appends the query parameters, as the kubernetes-pods job of the Prometheus Helm chart does.</summary>
    private static string GetPathAndQuery(JsonElement annotations)
    {
        var path = annotations.GetText(PathAnnotation) is { Length: > 0 } annotatedPath ? annotatedPath : ScrapeClient.DefaultPath;
        foreach (var annotation in annotations.EnumerateObject())
        {
            if (annotation.Name.StartsWith(ParameterPrefix, StringComparison.Ordinal))
            {
                var separator = path.Contains('?', StringComparison.Ordinal) ? '&' : '?';
                path += $"{separator}{annotation.Name[ParameterPrefix.Length..]}={Uri.EscapeDataString(annotation.Value.ToString())}";
            }
        }

        return path;
    }

    private static DateTimeOffset? GetReadyTime(JsonElement pod)
    {
        var condition = pod.GetCondition("Ready");
        return condition.GetText("status") == "True" ? condition.GetTime("lastTransitionTime") : null;
    }

    private static string GetKey(ApplicationTarget target) => $"{target.Process!.Pod!.Uid}/{target.Name}";

    /// <summary>A pod keeps its name, and a new pod takes the first free name of its workload, so rollouts reuse the same series.</summary>
    private List<ApplicationTarget> AssignNames(List<ApplicationTarget> found, IEnumerable<string> reservedNames)
    {
        var previousNames = _namesByKey;
        _namesByKey = [];
        var usedNames = reservedNames.ToHashSet(StringComparer.Ordinal);
        var targets = new List<ApplicationTarget>();
        foreach (var target in found.OrderByDescending(item => previousNames.ContainsKey(GetKey(item))).Take(MaxTargets))
        {
            var key = GetKey(target);
            var name = previousNames.GetValueOrDefault(key) ?? NameSanitizer.MakeUnique(target.Name, usedNames);
            _namesByKey[key] = name;
            usedNames.Add(name);
            targets.Add(target with { Name = name });
        }

        return targets;
    }
}
