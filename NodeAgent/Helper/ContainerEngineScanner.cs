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
    public static async Task<IReadOnlyCollection<ContainerInfo>> ListAsync(string root, CancellationToken cancellationToken)
    {
        var report = await ListAllAsync(FindSockets(root), cancellationToken).ConfigureAwait(false);
        return report.Engines.Count > 0 && report.Engines.All(engine => engine.Error is not null)
            ? throw new IOException(report.Engines[0].FormatError())
            : report.Containers;
    }

    /// <summary>Returns the containers without starting a stopped Docker daemon, which makes it safe for polling.</summary>
    /// <returns>The containers, and an error for each engine that failed to respond.</returns>
    public static async Task<(List<ContainerInfo> Containers, List<string> Errors)> ListActiveAsync(
        string root, CancellationToken cancellationToken)
    {
        var report = await ListAllAsync(FindActiveSockets(root), cancellationToken).ConfigureAwait(false);
        return ([.. report.Containers], [.. report.Engines.Where(engine => engine.Error is not null).Select(e => e.FormatError())]);
    }

    /// <summary>Returns the status of each engine, the containers with their details, the events, and the Proxmox guest names.</summary>
    public static async Task<EngineReport> GetReportAsync(string root, EngineQuery query, CancellationToken cancellationToken)
    {
        var engines = FindActiveSockets(root).Select(socket => query.SkippedSockets.Contains(socket)
            ? Task.FromResult(EngineReport.Empty with { Engines = [new EngineStatus(socket) { IsSkipped = true }] })
            : TryQueryAsync(socket, token => QueryAsync(root, socket, query.GetWindow(socket), token), cancellationToken));
        var quadlets = QuadletReader.FindSockets(root)
            .Select(socket => TryQueryAsync(socket, token => QuadletReader.QueryAsync(root, socket, token), cancellationToken));
        var reports = await Task.WhenAll(engines.Concat(quadlets)).ConfigureAwait(false);
        return Merge(reports) with { ProxmoxHostnames = ProxmoxGuestReader.ReadHostnames(root) };
    }

    /// <summary>Returns the engine sockets. With podman-docker, docker.sock is a link to the socket of Podman.</summary>
    public static IEnumerable<string> FindSockets(string root) => FindUserDirectories(root).Prepend($"{root}/run")
        .SelectMany(directory => SocketPaths.Select(s => $"{directory}/{s}"))
        .Where(File.Exists)
        .DistinctBy(socket => new FileInfo(socket).LinkTarget is { } target ? root + target : socket);

    public static IEnumerable<string> FindUserDirectories(string root) =>
        Directory.Exists($"{root}/run/user") ? Directory.EnumerateDirectories($"{root}/run/user") : [];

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

    private static IEnumerable<string> FindActiveSockets(string root) =>
        FindSockets(root).Where(socket => !IsDockerDaemonStopped(root, socket));

    /// <summary>Queries the engines concurrently so that an unresponsive engine does not delay the others.</summary>
    private static async Task<EngineReport> ListAllAsync(IEnumerable<string> sockets, CancellationToken cancellationToken)
    {
        var queries = sockets.Select(s => TryQueryAsync(s, token => QueryAsync(root: "", s, window: null, token), cancellationToken));
        return Merge(await Task.WhenAll(queries).ConfigureAwait(false));
    }

    private static EngineReport Merge(EngineReport[] reports)
    {
        // Two sockets can connect to the same engine, so events must be deduplicated.
        var events = new List<ContainerEvent>();
        foreach (var report in reports)
        {
            var seenEvents = events.ToHashSet();
            events.AddRange(report.Events.Where(e => !seenEvents.Contains(e)));
        }

        return new EngineReport([.. reports.SelectMany(r => r.Containers).DistinctBy(c => c.Id)])
        {
            Events = events,
            Engines = [.. reports.SelectMany(r => r.Engines)],
        };
    }

    private static async Task<EngineReport> TryQueryAsync(
        string socket, Func<CancellationToken, Task<EngineReport>> query, CancellationToken cancellationToken)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutCts.CancelAfter(RequestTimeout);
        try
        {
            var report = await query(timeoutCts.Token).ConfigureAwait(false);
            return report with { Engines = [new EngineStatus(socket)] };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            var status = new EngineStatus(socket, $"timed out after {RequestTimeout.TotalSeconds}s") { IsTimeout = true };
            return EngineReport.Empty with { Engines = [status] };
        }
        catch (Exception e)
            when (e is HttpRequestException or IOException or JsonException or InvalidOperationException or KeyNotFoundException)
        {
            var status = new EngineStatus(socket, e.Message) { IsHttpError = e is HttpRequestException { StatusCode: not null } };
            return EngineReport.Empty with { Engines = [status] };
        }
    }

    /// <param name="window">The range of events to read, or null to only list the containers.</param>
    private static async Task<EngineReport> QueryAsync(string root, string socket, EventWindow? window, CancellationToken cancellationToken)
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
        var inspector = new ContainerInspector(client, podmanVersion, cancellationToken);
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
                ? container with { RestartCount = await inspector.ReadRestartCountAsync(container).ConfigureAwait(false) }
                : container);
        }

        if (window is not { } requested)
        {
            return new EngineReport(containers);
        }

        List<ContainerEvent> events = [];
        if (!requested.IsEmpty)
        {
            // Podman rejects this request if events_logger is "none". The state is still available in that case.
            var url = $"http://engine/{apiPrefix}{EngineEventParser.BuildQuery(requested, isPodman)}";
            using var response = await client.GetAsync(url, cancellationToken).ConfigureAwait(false);
            if (response.IsSuccessStatusCode)
            {
                var lines = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
                events = EngineEventParser.Parse(lines, requested, isPodman);
            }
        }

        var uptimeMs = isPodman ? KernelUptime.ReadMs($"{root}/proc") : 0;
        var bootTime = DateTimeOffset.FromUnixTimeSeconds(requested.Until).AddMilliseconds(-uptimeMs);
        await inspector.AddDetailsAsync(containers, events, bootTime).ConfigureAwait(false);
        return new EngineReport(containers) { Events = events };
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
}
