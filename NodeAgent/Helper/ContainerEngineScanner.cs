using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Queries Docker and Docker-compatible engines over their Unix sockets. If several engines list the same container, the first entry is
/// used.
/// </summary>
internal static class ContainerEngineScanner
{
    public const string PodmanContainersUrl = "http://engine/v4.0.0/libpod/containers";

    /// <summary>Podman includes container health in the response to this URL. Other engines return 404.</summary>
    private const string PodmanListUrl = $"{PodmanContainersUrl}/json?all=true";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    // Large enough for several thousand containers. A limit is required because any user can create a socket under /run/user.
    private const int MaxResponseBytes = 16 * 1024 * 1024;

    // Media servers publish ranges of thousands of ports.
    private const int MaxPortsPerRange = 100;

    /// <summary>The engine socket paths, relative to /run, or to /run/user/UID for rootless engines.</summary>
    private static readonly string[] SocketPaths = ["docker.sock", "podman/podman.sock"];

    /// <exception cref="IOException">At least one engine socket exists, but no engine responded.</exception>
    public static async Task<IReadOnlyCollection<ContainerInfo>> ListAsync(string root, CancellationToken cancellationToken) =>
        (await QueryAllAsync(FindSockets(root), window: null, cancellationToken).ConfigureAwait(false)).Containers;

    /// <summary>Returns the containers without starting a stopped Docker daemon, which makes it safe for polling.</summary>
    /// <returns>The containers, and an error for each engine that failed to respond.</returns>
    public static async Task<(List<ContainerInfo> Containers, List<string> Errors)> ListActiveAsync(
        string root, CancellationToken cancellationToken)
    {
        var sockets = FindSockets(root).Where(socket => !IsDockerDaemonStopped(root, socket)).ToList();
        var results = await Task.WhenAll(sockets.Select(s => TryQueryAsync(s, window: null, cancellationToken))).ConfigureAwait(false);
        var errors = results.Select(r => r.Error?.Message).OfType<string>().ToList();
        return ([.. results.SelectMany(r => r.Report?.Containers ?? []).DistinctBy(c => c.Id)], errors);
    }

    /// <summary>Returns the containers with their restart counts, the events in the window, and the Proxmox guest names.</summary>
    /// <exception cref="IOException">At least one engine socket exists, but no engine responded.</exception>
    public static async Task<EngineReport> GetReportAsync(string root, EventWindow window, CancellationToken cancellationToken)
    {
        var sockets = FindSockets(root).Where(socket => !IsDockerDaemonStopped(root, socket));
        return await QueryAllAsync(sockets, window, cancellationToken)
            .ConfigureAwait(false) with
        { ProxmoxHostnames = ProxmoxGuestReader.ReadHostnames(root) };
    }

    /// <summary>Returns true if a system-wide engine socket exists. Rootless engine sockets are not visible to the agent.</summary>
    public static bool HasSystemSocket(string root) =>
        SocketPaths.Select(s => $"{root}/run/{s}").Any(socket => File.Exists(socket) && !IsDockerDaemonStopped(root, socket));

    /// <summary>Returns the value of a string property, or an empty string if the property is missing.</summary>
    public static string GetString(JsonElement parent, string key) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(key, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()!
            : "";

    /// <summary>
    /// After <c>systemctl stop docker</c>, docker.socket remains active, and polling would restart Docker through socket activation.
    /// </summary>
    public static bool IsDockerDaemonStopped(string root, string socket) =>
        socket == $"{root}/run/docker.sock"
        && (File.Exists($"{root}/usr/lib/systemd/system/docker.socket") || File.Exists($"{root}/lib/systemd/system/docker.socket"))
        && !File.Exists($"{root}/run/docker.pid")
        && !Directory.Exists($"{root}/sys/fs/cgroup/system.slice/docker.service");

    /// <summary>Queries the engines concurrently so that an unresponsive engine does not delay the others.</summary>
    private static async Task<EngineReport> QueryAllAsync(
        IEnumerable<string> sockets, EventWindow? window, CancellationToken cancellationToken)
    {
        var results = await Task.WhenAll(sockets.Select(s => TryQueryAsync(s, window, cancellationToken))).ConfigureAwait(false);
        var reports = results.Select(r => r.Report).OfType<EngineReport>().ToList();
        if (reports.Count == 0 && results.Length > 0)
        {
            throw results[0].Error!;
        }

        // With podman-docker, both sockets connect to the same engine, so events must be deduplicated.
        var events = new List<ContainerEvent>();
        foreach (var report in reports)
        {
            var seenEvents = events.ToHashSet();
            events.AddRange(report.Events.Where(e => !seenEvents.Contains(e)));
        }

        return new EngineReport([.. reports.SelectMany(r => r.Containers).DistinctBy(c => c.Id)]) { Events = events };
    }

    private static async Task<(EngineReport? Report, IOException? Error)> TryQueryAsync(
        string socket, EventWindow? window, CancellationToken cancellationToken)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutCts.CancelAfter(RequestTimeout);
        try
        {
            return (await QueryAsync(socket, window, timeoutCts.Token).ConfigureAwait(false), null);
        }
        catch (Exception e) when (e is HttpRequestException or JsonException or InvalidOperationException or KeyNotFoundException
            || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            var reason = e is OperationCanceledException ? $"timed out after {RequestTimeout.TotalSeconds}s" : e.Message;
            return (null, new IOException($"failed to query the container engine at {socket}: {reason}", e));
        }
    }

    private static async Task<EngineReport> QueryAsync(string socket, EventWindow? window, CancellationToken cancellationToken)
    {
        using var client = EngineClient.Create(socket, RequestTimeout, MaxResponseBytes);

        // Docker has deprecated unversioned requests, so read the API version from the ping response.
        using var ping = await client.GetAsync("http://engine/_ping", cancellationToken).ConfigureAwait(false);
        var apiPrefix = ping.Headers.TryGetValues("Api-Version", out var values) && Version.TryParse(values.First(), out var version)
            ? $"v{version}/"
            : "";
        using var libpodResponse = apiPrefix.Length > 0 && !ping.Headers.Contains("Libpod-Api-Version")
            ? null
            : await client.GetAsync(PodmanListUrl, cancellationToken).ConfigureAwait(false);
        var isPodman = libpodResponse is { IsSuccessStatusCode: true };
        using var list = JsonDocument.Parse(isPodman
            ? await libpodResponse!.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false)
            : await client.GetByteArrayAsync($"http://engine/{apiPrefix}containers/json?all=true", cancellationToken)
                .ConfigureAwait(false));

        var podmanVersion = !isPodman ? null : ping.Headers.TryGetValues("Libpod-Api-Version", out var versions) ? versions.First() : "";
        var containers = new List<ContainerInfo>();
        foreach (var entry in list.RootElement.EnumerateArray().Where(c => !IsTrue(c, "IsInfra")))
        {
            var container = ParseContainer(isPodman ? "podman" : "docker", entry) with
            {
                Socket = socket,
                ApiPrefix = apiPrefix,
                IsLegacyPodman = podmanVersion is [< '4', '.', ..],
            };
            containers.Add(window is { } period && NeedsRestartCount(container, entry, period)
                ? container with { RestartCount = await ReadRestartCountAsync(client, container, cancellationToken).ConfigureAwait(false) }
                : container);
        }

        if (window is not { IsEmpty: false } requested)
        {
            return new EngineReport(containers);
        }

        // Podman rejects this request if events_logger is "none". Restart counts are still available in that case.
        using var events =
            await client.GetAsync($"http://engine/{apiPrefix}{EngineEventParser.BuildQuery(requested, isPodman)}", cancellationToken)
                .ConfigureAwait(false);
        var lines = events.IsSuccessStatusCode ? await events.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false) : "";
        var parsedEvents = EngineEventParser.Parse(lines, requested, isPodman);
        var failedIds = parsedEvents.Where(e => e.Action is ContainerAction.Fail or ContainerAction.Killed).Select(e => e.Id).ToHashSet();
        for (var i = 0; i < containers.Count; i++)
        {
            if (!containers[i].IsLive && failedIds.Contains(containers[i].Id)
                && await IsServiceFailureAsync(client, containers[i], podmanVersion, cancellationToken).ConfigureAwait(false))
            {
                containers[i] = containers[i] with { IsServiceFailure = true };
            }
        }

        return new EngineReport(containers) { Events = parsedEvents };
    }

    /// <param name="podmanVersion">The Podman version, or null for Docker.</param>
    private static async Task<bool> IsServiceFailureAsync(
        HttpClient client, ContainerInfo container, string? podmanVersion, CancellationToken cancellationToken)
    {
        // Use the native API for Podman, because its Docker-compatible endpoint omits StoppedByUser.
        var url = podmanVersion is null ? EngineClient.GetContainerUrl(container) : EngineClient.GetPodmanContainerUrl(container);
        using var details = await InspectAsync(client, url, cancellationToken).ConfigureAwait(false);
        return details is not null && (podmanVersion is null
            ? ContainerExitClassifier.IsDockerServiceFailure(details.RootElement)
            : ContainerExitClassifier.IsPodmanServiceFailure(details.RootElement, podmanVersion));
    }

    /// <summary>Inspects a container. Returns null if the container was removed after it was listed.</summary>
    private static async Task<JsonDocument?> InspectAsync(HttpClient client, string containerUrl, CancellationToken cancellationToken)
    {
        using var response = await client.GetAsync($"{containerUrl}/json", cancellationToken).ConfigureAwait(false);
        return response.IsSuccessStatusCode
            ? JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false))
            : null;
    }

    /// <summary>
    /// Reading the restart count requires one request per container. After the first poll, the count is read only for containers that
    /// recently started or exited.
    /// </summary>
    private static bool NeedsRestartCount(ContainerInfo container, JsonElement entry, EventWindow window)
    {
        if (window.IsEmpty || container.State == "created")
        {
            return container.IsLive;
        }

        if (entry.TryGetProperty("StartedAt", out var started) && started.TryGetInt64(out var seconds))
        {
            return seconds >= window.Since;
        }

        // Example values: "Up 5 seconds", "Up About a minute", "Restarting (1) Less than a second ago", "Up 3 hours".
        var status = GetString(entry, "Status");
        return status.Contains("second", StringComparison.Ordinal) || status.Contains("minute", StringComparison.Ordinal);
    }

    /// <summary>Returns null if the container was removed after it was listed.</summary>
    private static async Task<long?> ReadRestartCountAsync(HttpClient client, ContainerInfo container, CancellationToken cancellationToken)
    {
        using var details = await InspectAsync(client, EngineClient.GetContainerUrl(container), cancellationToken).ConfigureAwait(false);
        return details?.RootElement is { ValueKind: JsonValueKind.Object } fields
            && fields.TryGetProperty("RestartCount", out var value) && value.TryGetInt64(out var count) ? count : null;
    }

    /// <summary>Parses an entry from the Docker or Podman container list.</summary>
    private static ContainerInfo ParseContainer(string engine, JsonElement entry)
    {
        var state = GetString(entry, "State");
        var status = GetString(entry, "Status");
        return new ContainerInfo(
            engine,
            entry.GetProperty("Id").GetString() ?? "",
            ParseName(entry),
            GetString(entry, "Image"),
            state == "exited" ? $"exited ({ParseExitCode(entry, status)})" : state,
            ParseHealth(status))
        {
            Labels = entry.TryGetProperty("Labels", out var labels) && labels.ValueKind == JsonValueKind.Object
                ? labels.EnumerateObject()
                    .Where(l => l.Name.StartsWith("prometheus.io/", StringComparison.Ordinal))
                    .DistinctBy(l => l.Name)
                    .ToImmutableDictionary(l => l.Name, l => l.Value.ToString())
                : ImmutableDictionary<string, string>.Empty,
            PublishedPorts = entry.TryGetProperty("Ports", out var ports) && ports.ValueKind == JsonValueKind.Array
                ? ports.EnumerateArray().SelectMany(ParsePublishedPorts).ToArray()
                : [],
        };
    }

    /// <summary>Parses a port mapping in the Docker or Podman format. Podman merges consecutive ports into one mapping.</summary>
    internal static IEnumerable<PublishedPort> ParsePublishedPorts(JsonElement mapping)
    {
        var count = mapping.TryGetProperty("range", out var range) && int.TryParse(range.ToString(), out var length) ? length : 1;
        var host = Find("IP", "host_ip") is { Length: > 0 } text and not ("0.0.0.0" or "::") ? text : "127.0.0.1";
        return Find("Type", "protocol") == "tcp" && IPAddress.TryParse(host, out _)
            && ushort.TryParse(Find("PrivatePort", "container_port"), out var containerPort)
            && ushort.TryParse(Find("PublicPort", "host_port"), out var hostPort) && hostPort > 0
            ? Enumerable.Range(0, Math.Clamp(count, 1, MaxPortsPerRange))
                .Select(i => new PublishedPort(containerPort + i, host, hostPort + i))
            : [];

        string Find(string dockerKey, string podmanKey) =>
            mapping.TryGetProperty(dockerKey, out var value) || mapping.TryGetProperty(podmanKey, out value) ? value.ToString() : "";
    }

    /// <summary>
    /// Docker embeds the health in the status text, as in "Up 2 hours (healthy)" or "Up 3 seconds (health: starting)". Podman returns only
    /// the health value.
    /// </summary>
    private static string ParseHealth(string status) =>
        status.Contains("unhealthy", StringComparison.Ordinal) ? "unhealthy"
        : status.Contains("healthy", StringComparison.Ordinal) ? "healthy"
        : status == "starting" || status.EndsWith("(health: starting)", StringComparison.Ordinal) ? "starting"
        : "";

    /// <summary>Docker embeds the exit code in the status text, as in "Exited (137) 3 hours ago".</summary>
    private static string ParseExitCode(JsonElement container, string status) =>
        container.TryGetProperty("ExitCode", out var code) ? code.ToString() : status.Split('(', ')') is [_, var text, ..] ? text : "?";

    /// <summary>
    /// Returns the primary name without the leading slash. Names with additional slashes are link aliases from other containers.
    /// </summary>
    private static string ParseName(JsonElement container) =>
        container.TryGetProperty("Names", out var names) && names.ValueKind == JsonValueKind.Array
            ? names.EnumerateArray().Select(n => n.GetString()!.TrimStart('/')).MinBy(n => n.Count(c => c == '/')) ?? ""
            : "";

    private static bool IsTrue(JsonElement container, string key) =>
        container.TryGetProperty(key, out var value) && value.ValueKind == JsonValueKind.True;

    private static IEnumerable<string> FindSockets(string root)
    {
        var userRuntimeDirectory = $"{root}/run/user";
        return new[] { $"{root}/run" }
            .Concat(Directory.Exists(userRuntimeDirectory) ? Directory.EnumerateDirectories(userRuntimeDirectory) : [])
            .SelectMany(directory => SocketPaths.Select(s => $"{directory}/{s}"))
            .Where(File.Exists);
    }
}
