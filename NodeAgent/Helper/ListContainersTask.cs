using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Writes the containers of all local engines as JSON lines (see <see cref="ContainerInfo"/>). If the arguments specify an
/// <see cref="EventWindow"/>, the response is a complete <see cref="EngineReport"/>.
/// </summary>
internal static class ListContainersTask
{
    public static async Task RunAsync(HelperRequest request)
    {
        var report = request.Arguments switch
        {
            [] => new EngineReport(await ContainerEngineScanner.ListAsync(request.Root, request.CancellationToken).ConfigureAwait(false)),
            [var sinceText, var untilText] when TryParseTime(sinceText, out var since) && TryParseTime(untilText, out var until) =>
                await ContainerEngineScanner.GetReportAsync(request.Root, new EventWindow(since, until), request.CancellationToken)
                    .ConfigureAwait(false),
            _ => throw new IOException("invalid arguments: expected a start and an end time in Unix seconds"),
        };
        foreach (var line in report.ToLines())
        {
            await request.WriteLineAsync(line).ConfigureAwait(false);
        }
    }

    private static bool TryParseTime(string text, out long seconds) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out seconds);
}

/// <summary>A TCP port of a container that the engine forwards from the host.</summary>
internal sealed record PublishedPort(int ContainerPort, string Host, int HostPort);

/// <summary>Container information reported by a container engine.</summary>
/// <param name="Engine">The engine name, either docker or podman.</param>
/// <param name="Id">The 64-digit hexadecimal container ID.</param>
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

    /// <summary>
    /// Gets whether the container exited with an error during the event window and <see cref="ContainerExitClassifier"/> considers that a
    /// service failure.
    /// </summary>
    public bool IsServiceFailure { get; init; }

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
        ["service_failure"] = IsServiceFailure ? true : null,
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
            IsServiceFailure = (bool?)fields?["service_failure"] ?? false,
            Labels = fields?["labels"]?.AsObject().ToImmutableDictionary(l => l.Key, l => (string?)l.Value ?? "")
                ?? ImmutableDictionary<string, string>.Empty,
            PublishedPorts =
                fields?["ports"]?.AsArray().Select(p => new PublishedPort((int)p![0]!, (string)p[1]!, (int)p[2]!)).ToArray() ?? [],
        };

        string GetString(string key) => (string?)fields?[key] ?? "";
    }
}
