using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Writes the containers of all local engines as JSON lines (see <see cref="ContainerInfo"/>). If the arguments specify an
/// <see cref="EngineQuery"/>, the response is a complete <see cref="EngineReport"/>. With the arguments <c>watch SOCKET...</c>, the task
/// runs <see cref="PodmanEventWatcher"/> instead.
/// </summary>
internal static class ListContainersTask
{
    public const string Name = "containers";
    public const string WatchArgument = "watch";

    public static async Task RunAsync(HelperRequest request)
    {
        var cancellationToken = request.CancellationToken;
        if (request.Arguments is [WatchArgument, .. var sockets])
        {
            await PodmanEventWatcher.RunAsync(request.Root, sockets, request.WriteLineAsync, cancellationToken).ConfigureAwait(false);
            return;
        }

        var report = request.Arguments.IsEmpty
            ? new EngineReport(await ContainerEngineScanner.ListAsync(request.Root, cancellationToken).ConfigureAwait(false))
            : await ContainerEngineScanner.GetReportAsync(request.Root, EngineQuery.Parse(request.Arguments), cancellationToken)
                .ConfigureAwait(false);
        foreach (var line in report.ToLines())
        {
            await request.WriteLineAsync(line).ConfigureAwait(false);
        }
    }
}

/// <summary>A TCP port of a container that the engine forwards from the host.</summary>
internal sealed record PublishedPort(int ContainerPort, string Host, int HostPort);

/// <summary>Container information reported by a container engine.</summary>
/// <param name="Engine">The engine name: docker, podman, or quadlet for a failed unit whose container has been removed.</param>
/// <param name="Id">The 64-digit hexadecimal container ID, or the invocation ID of a Quadlet unit.</param>
/// <param name="State">The state reported by the engine, such as running, exited or paused.</param>
/// <param name="Health">One of healthy, unhealthy or starting, or empty if the container has no health check.</param>
internal sealed record ContainerInfo(string Engine, string Id, string Name, string Image, string State, string Health)
{
    /// <summary>Gets the engine socket path, or an empty string if unknown.</summary>
    public string Socket { get; init; } = "";

    /// <summary>Gets the API version segment for engine URLs, such as <c>v1.47/</c>, or an empty string if unknown.</summary>
    public string ApiPrefix { get; init; } = "";

    /// <summary>Gets whether the engine is older than Podman 4, whose native API sends log lines without a line feed.</summary>
    public bool IsLegacyPodman { get; init; }

    /// <summary>
    /// Gets the number of restarts triggered by the restart policy. The value is null if the count is unavailable, or if the query was
    /// skipped because the count cannot have changed.
    /// </summary>
    public long? RestartCount { get; init; }

    /// <summary>Gets why a service container is not running. Null for other containers and after a normal exit.</summary>
    public ContainerExit? Exit { get; init; }

    /// <summary>Gets the memory limit, or 0 if there is none. It is read only for stopped and OOM-killed containers.</summary>
    public long MemoryLimitBytes { get; init; }

    /// <summary>Gets the <c>prometheus.io/*</c> labels. Other labels are omitted because they can contain secrets.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = ImmutableDictionary<string, string>.Empty;

    public IReadOnlyList<PublishedPort> PublishedPorts { get; init; } = [];

    public bool IsLive => State is "running" or "restarting" or "paused";

    /// <summary>Gets whether the container has exited. Podman reports "stopped" until it has cleaned up the container.</summary>
    public bool IsExited => State == "stopped" || State.StartsWith("exited", StringComparison.Ordinal);

    public string ToJson() => new JsonObject
    {
        ["engine"] = Engine,
        ["id"] = Id,
        ["name"] = Name,
        ["image"] = Image,
        ["state"] = State,
        ["health"] = Health,
        ["restarts"] = RestartCount,
        ["socket"] = Socket,
        ["exit"] = Exit is null ? null : new JsonArray((int)Exit.Kind, Exit.Reason),
        ["memory_limit"] = MemoryLimitBytes,
        ["labels"] = Labels.Count == 0 ? null : new JsonObject(Labels.Select(l => KeyValuePair.Create(l.Key, (JsonNode?)l.Value))),
        ["ports"] = PublishedPorts.Count == 0
            ? null
            : new JsonArray([.. PublishedPorts.Select(p => (JsonNode)new JsonArray(p.ContainerPort, p.Host, p.HostPort))]),
    }.ToJsonString();

    public static ContainerInfo FromJson(JsonNode? fields)
    {
        return new ContainerInfo(
            GetString("engine"), GetString("id"), GetString("name"), GetString("image"), GetString("state"), GetString("health"))
        {
            RestartCount = (long?)fields?["restarts"],
            Socket = GetString("socket"),
            Exit = fields?["exit"] is { } exit ? new ContainerExit((ExitKind)(int)exit[0]!, (string)exit[1]!) : null,
            MemoryLimitBytes = (long?)fields?["memory_limit"] ?? 0,
            Labels = fields?["labels"]?.AsObject().ToImmutableDictionary(l => l.Key, l => (string?)l.Value ?? "")
                ?? ImmutableDictionary<string, string>.Empty,
            PublishedPorts =
                fields?["ports"]?.AsArray().Select(p => new PublishedPort((int)p![0]!, (string)p[1]!, (int)p[2]!)).ToArray() ?? [],
        };

        string GetString(string key) => (string?)fields?[key] ?? "";
    }
}
