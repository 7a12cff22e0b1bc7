using System.Text.Json;
using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;
using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;

/// <param name="IsExpectedUp">True if the pod has been ready for so long that a failed scrape is an outage.</param>
internal sealed record DiscoveredPod(string Uid, bool IsExpectedUp);

/// <summary>Finds the pods of one Kubernetes node that have a <c>prometheus.io/scrape</c> annotation. Scans must not overlap.</summary>
/// <param name="listPods">Returns the result of <see cref="ParsePod"/> for each annotated pod.</param>
internal sealed class PodDiscovery(Func<CancellationToken, Task<List<ApplicationTarget>>> listPods, TimeProvider time)
{
    public const string ConfigKey = "monitor.agent.kubernetes-node";
    public const string KeepAnnotation = "clustermonitor/keep";

    /// <summary>The default pod limit of the kubelet.</summary>
    public const int MaxPods = 110;

    private const string ParameterPrefix = "prometheus.io/param_";
    private const string PathAnnotation = "prometheus.io/path";
    private const string PortAnnotation = "prometheus.io/port";
    private const string SchemeAnnotation = "prometheus.io/scheme";

    private static readonly string[] Annotations = ["prometheus.io/scrape", PortAnnotation, SchemeAnnotation, KeepAnnotation];

    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(20);

    /// <summary>A pod without a readiness probe is ready before its server listens.</summary>
    private static readonly TimeSpan StartupGracePeriod = TimeSpan.FromMinutes(5);

    /// <summary>Prevents an alert for every node when the API server restarts.</summary>
    private static readonly TimeSpan ErrorGracePeriod = TimeSpan.FromMinutes(5);

    private long? _lastSuccessTimestamp;

    /// <summary>Gets the result of the last successful scan, so that scraping continues while the API server is down.</summary>
    public IReadOnlyList<ApplicationTarget> Targets { get; private set; } = [];

    public string? Error { get; private set; }

    public static PodDiscovery Create(string nodeName, ApplicationContext context)
    {
        // With resourceVersion=0, the API server uses its cache, which is indexed by node, instead of reading every pod from etcd.
        var query = $"fieldSelector={Uri.EscapeDataString($"spec.nodeName={nodeName}")}&resourceVersion=0";
        return new PodDiscovery(ListAsync, context.Time);

        async Task<List<ApplicationTarget>> ListAsync(CancellationToken cancellationToken)
        {
            using var client = KubernetesClient.CreateInCluster(context);
            var now = context.Time.GetUtcNow();
            return await client.ListAsync("api/v1/pods", query, pod => ParsePod(pod, now), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Returns a target that is named after the pod's workload, or null if the pod should not be scraped.</summary>
    public static ApplicationTarget? ParsePod(JsonElement pod, DateTimeOffset now)
    {
        var metadata = pod.Get("metadata");
        var status = pod.Get("status");
        var annotations = Annotations.ToDictionary(key => key, key => metadata.Get("annotations").GetText(key));
        if (!EndpointLocator.HasScrapeLabel(annotations) || metadata.GetText("deletionTimestamp").Length > 0
            || status.GetText("phase") != "Running" || !IPAddress.TryParse(status.GetText("podIP"), out var address))
        {
            return null;
        }

        annotations[PathAnnotation] = GetPathAndQuery(metadata.Get("annotations"));
        var name = $"{metadata.GetText("namespace")}/{ContainerNameResolver.GetWorkloadName(metadata.GetText("name"))}";
        var addresses = GetPorts(pod, annotations).Select(port => new ApplicationAddress(address.ToString(), port));
        var patterns = annotations[KeepAnnotation].Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return new ApplicationTarget(NameSanitizer.Sanitize(name, ApplicationSettings.MaxNameLength), PrometheusReader.Type, [.. addresses])
        {
            Options = new FamilyFilter([.. patterns]),
            Process = new DiscoveredProcess(Pid: 0, Program: "", StartTicks: 0, CommandLine: [])
            {
                Container = name,
                Labels = annotations,
                Pod = new DiscoveredPod(metadata.GetText("uid"), now - GetReadyTime(pod) >= StartupGracePeriod),
            },
        };
    }

    /// <param name="reservedNames">The names of the other applications.</param>
    /// <param name="ignoredNames">The names and types that are turned off.</param>
    public async Task ScanAsync(IEnumerable<string> reservedNames, IReadOnlySet<string> ignoredNames)
    {
        using var timeout = new CancellationTokenSource(ListTimeout, time);
        List<ApplicationTarget> pods;
        try
        {
            pods = await listPods(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            var status = timeout.IsCancellationRequested ? ApplicationStatus.TimedOut(ListTimeout) : ApplicationStatus.FromException(e);
            _lastSuccessTimestamp ??= time.GetTimestamp();
            var isDenied = status.State == ApplicationState.ApplicationLoginRefused;
            if (isDenied || time.GetElapsedTime(_lastSuccessTimestamp.Value) >= ErrorGracePeriod)
            {
                Error = $"cannot find annotated pods: {status.Message}";
            }

            return;
        }

        _lastSuccessTimestamp = time.GetTimestamp();
        pods.RemoveAll(pod => ignoredNames.Contains(pod.Name) || ignoredNames.Contains(pod.Type.Name));
        Error = pods.Count > MaxPods ? $"{pods.Count} pods are annotated, but only {MaxPods} are scraped" : null;
        Targets = AssignNames(pods, reservedNames);
    }

    /// <summary>Returns the candidate ports. <see cref="EndpointLocator"/> reports an error if there are several.</summary>
    private static List<int> GetPorts(JsonElement pod, Dictionary<string, string> annotations)
    {
        var annotation = annotations[PortAnnotation];
        if (EndpointLocator.ParsePort(annotation) is { } annotatedPort)
        {
            return [annotatedPort];
        }

        var spec = pod.Get("spec");
        var sidecars = spec.GetItems("initContainers").Where(container => container.GetText("restartPolicy") == "Always");
        var ports = spec.GetItems("containers").Concat(sidecars)
            .SelectMany(container => container.GetItems("ports"))
            .Where(port => port.GetText("protocol") == "TCP")
            .ToList();
        if (ports.Count == 0)
        {
            return [annotations[SchemeAnnotation] == Uri.UriSchemeHttps ? 443 : 80];
        }

        // As in Prometheus, an invalid annotation leaves the declared ports.
        if (ports.FindAll(port => IsPreferred(port.GetText("name"))) is { Count: > 0 } preferredPorts)
        {
            ports = preferredPorts;
        }

        return [.. ports.Select(port => port.Get("containerPort").GetInt32()).Distinct()];

        bool IsPreferred(string name) => annotation.Length > 0 ? name == annotation : name.EndsWith("metrics", StringComparison.Ordinal);
    }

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

    private static string GetUid(ApplicationTarget target) => target.Process!.Pod!.Uid;

    /// <summary>A pod keeps its name, and a new pod takes the first free name of its workload, so rollouts reuse the same series.</summary>
    private List<ApplicationTarget> AssignNames(List<ApplicationTarget> pods, IEnumerable<string> reservedNames)
    {
        var previousNames = Targets.ToDictionary(GetUid, target => target.Name);
        var usedNames = reservedNames.ToHashSet(StringComparer.Ordinal);
        var targets = new List<ApplicationTarget>();
        foreach (var pod in pods.OrderByDescending(pod => previousNames.ContainsKey(GetUid(pod))).Take(MaxPods))
        {
            var name = previousNames.GetValueOrDefault(GetUid(pod)) ?? NameSanitizer.MakeUnique(pod.Name, usedNames);
            usedNames.Add(name);
            targets.Add(pod with { Name = name });
        }

        return targets;
    }
}
