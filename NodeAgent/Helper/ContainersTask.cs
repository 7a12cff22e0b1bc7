using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Answers with the containers of all engines on the machine, a JSON object in each line (see <see cref="ContainerInfo"/>). With the two
/// times of an <see cref="EventWindow"/> as arguments, the answer is a complete <see cref="EngineReport"/>.
/// </summary>
internal static class ContainersTask
{
    public static async Task RunAsync(HelperRequest request)
    {
        var report = request.Arguments switch
        {
            [] => new EngineReport(await ContainerEngines.ListAsync(request.Root, request.Stop).ConfigureAwait(false)),
            [var first, var second] when TryParseTime(first, out var since) && TryParseTime(second, out var until) =>
                await ContainerEngines.ReportAsync(request.Root, new EventWindow(since, until), request.Stop).ConfigureAwait(false),
            _ => throw new IOException("the arguments must be a start and an end time in Unix seconds"),
        };
        foreach (var line in report.ToLines())
        {
            await request.AnswerAsync(line).ConfigureAwait(false);
        }
    }

    private static bool TryParseTime(string text, out long seconds) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out seconds);
}

/// <summary>Facts about a container that only its engine knows.</summary>
/// <param name="Engine">docker or podman.</param>
/// <param name="Id">64 hexadecimal digits.</param>
/// <param name="State">The engine's word: running, exited, paused, …</param>
/// <param name="Health">healthy, unhealthy, starting, or empty: it has no health check.</param>
internal sealed record ContainerInfo(string Engine, string Id, string Name, string Image, string State, string Health)
{
    /// <summary>Socket of its engine; empty: not known here.</summary>
    public string Socket { get; init; } = "";

    /// <summary>The version segment of its engine's URLs, such as <c>v1.47/</c>; empty: not known here.</summary>
    public string ApiPrefix { get; init; } = "";

    /// <summary>Restarts by the engine's restart policy. Null: not requested, as it can't have changed, or not available.</summary>
    public long? RestartCount { get; init; }

    public bool IsLive => State is "running" or "restarting" or "paused";

    public string ToJson() => new JsonObject
    {
        ["engine"] = Engine,
        ["id"] = Id,
        ["name"] = Name,
        ["image"] = Image,
        ["state"] = State,
        ["health"] = Health,
        ["restarts"] = RestartCount,
    }.ToJsonString();

    public static ContainerInfo From(JsonNode? fields)
    {
        return new ContainerInfo(Text("engine"), Text("id"), Text("name"), Text("image"), Text("state"), Text("health"))
        {
            RestartCount = (long?)fields?["restarts"],
        };

        string Text(string key) => (string?)fields?[key] ?? "";
    }
}
