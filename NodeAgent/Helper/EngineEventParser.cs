using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Builds requests for the container engine <c>/events</c> endpoint and parses the responses.</summary>
internal static class EngineEventParser
{
    // Podman's event filter uses the name "died" for the event that Docker calls "die".
    private static readonly string Filters =
        Uri.EscapeDataString("""{"type":["container"],"event":["start","die","died","oom","kill","stop","restart","remove"]}""");

    /// <summary>
    /// Docker ends the response at <c>until</c>. Podman 4.3 drops events if that parameter is set, so <c>stream=false</c> is used instead.
    /// </summary>
    public static string BuildQuery(EventWindow window, bool isPodman) =>
        $"events?since={window.Since}&{(isPodman ? "stream=false" : $"until={window.Until}")}&filters={Filters}";

    /// <param name="response">The response body, with one JSON object per line.</param>
    /// <exception cref="JsonException">A line is not valid JSON.</exception>
    /// <exception cref="KeyNotFoundException">A required field is missing.</exception>
    /// <exception cref="InvalidOperationException">A field has an unexpected type.</exception>
    public static List<ContainerEvent> Parse(string response, EventWindow window, bool isPodman)
    {
        var events = new List<ContainerEvent>();
        foreach (var line in response.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            using var document = JsonDocument.Parse(line);
            var message = document.RootElement;
            if (ContainerEngineScanner.GetString(message, "Type") != "container")
            {
                continue;
            }

            var actor = message.GetProperty("Actor");
            var attributes = actor.GetProperty("Attributes");
            if (!message.GetProperty("time").TryGetInt64(out var time) || time < window.Since || time >= window.Until)
            {
                continue;
            }

            var action = ContainerEngineScanner.GetString(message, "Action");
            var id = ContainerEngineScanner.GetString(actor, "ID");
            var name = ContainerEngineScanner.GetString(attributes, "name");
            var exitCode = long.TryParse(ContainerEngineScanner.GetString(attributes, "exitCode"), out var code) ? code : -1;

            // Only recent Podman versions set this attribute.
            var isOomKilled = action == "die" && ContainerEngineScanner.GetString(attributes, "oomKilled") == "true";
            if (isOomKilled)
            {
                events.Add(new ContainerEvent(time, ContainerAction.OomKill, id, name));
            }

            if (MapAction(action, exitCode, isPodman, isOomKilled) is { } mapped)
            {
                events.Add(new ContainerEvent(time, mapped, id, name));
            }
        }

        return events;
    }

    private static ContainerAction? MapAction(string action, long exitCode, bool isPodman, bool isOomKilled) => (action, exitCode) switch
    {
        ("start", _) => ContainerAction.Start,
        ("oom", _) => ContainerAction.OomKill,
        ("kill" or "stop", _) => ContainerAction.Stop,

        // Podman emits "restart" before stopping the container, whereas Docker emits it after the container has started again.
        ("restart", _) when isPodman => ContainerAction.Stop,
        ("die", _) when !ContainerExitClassifier.IsErrorCode(exitCode) => null,

        // Quadlet stops containers with "podman rm --force", which might not emit a "stop" event. Docker emits a "kill" event for every
        // signal.
        ("die", ContainerExitClassifier.SigKillExitCode) when isPodman && !isOomKilled => ContainerAction.Killed,
        ("remove", _) when isPodman => ContainerAction.Remove,
        ("die", _) => ContainerAction.Fail,
        _ => null,
    };
}
