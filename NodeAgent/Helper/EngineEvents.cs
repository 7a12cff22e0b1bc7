using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Builds the query for an engine's <c>/events</c> endpoint and parses the response.</summary>
internal static class EngineEvents
{
    // Exit codes of a process that a signal ended: 128 + the signal's number.
    private const string Interrupted = "130";
    private const string Killed = "137";
    private const string Terminated = "143";

    // Podman's name for "die" is "died".
    private static readonly string Filters =
        Uri.EscapeDataString("""{"type":["container"],"event":["start","die","died","kill","stop","restart","remove"]}""");

    /// <summary>Docker ends the response at <c>until</c>. Podman 4.3 drops events with that parameter, but has <c>stream</c>.</summary>
    public static string Query(EventWindow window, bool isPodman) =>
        $"events?since={window.Since}&{(isPodman ? "stream=false" : $"until={window.Until}")}&filters={Filters}";

    /// <param name="response">One JSON object in each line.</param>
    /// <exception cref="JsonException">A line is malformed.</exception>
    /// <exception cref="KeyNotFoundException">An event lacks a field.</exception>
    /// <exception cref="InvalidOperationException">A field has another type.</exception>
    public static List<ContainerEvent> Parse(string response, EventWindow window, bool isPodman)
    {
        var events = new List<ContainerEvent>();
        foreach (var line in response.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            using var document = JsonDocument.Parse(line);
            var message = document.RootElement;
            if (ContainerEngines.Text(message, "Type") != "container")
            {
                continue;
            }

            var actor = message.GetProperty("Actor");
            var attributes = actor.GetProperty("Attributes");
            var exitCode = ContainerEngines.Text(attributes, "exitCode");
            var isOomKilled = ContainerEngines.Text(attributes, "oomKilled") == "true"; // recent Podman versions only
            if (message.GetProperty("time").TryGetInt64(out var time) && time >= window.Since && time < window.Until
                && ActionOf(ContainerEngines.Text(message, "Action"), exitCode, isPodman, isOomKilled) is { } action)
            {
                events.Add(new ContainerEvent(time, action, ContainerEngines.Text(actor, "ID"), ContainerEngines.Text(attributes, "name")));
            }
        }

        return events;
    }

    private static ContainerAction? ActionOf(string action, string exitCode, bool isPodman, bool isOomKilled) => (action, exitCode) switch
    {
        ("start", _) => ContainerAction.Start,
        ("kill" or "stop", _) => ContainerAction.Stop,

        // Podman logs "restart" before it stops the container, Docker after it has started it again.
        ("restart", _) when isPodman => ContainerAction.Stop,
        ("die", "0" or Interrupted or Terminated) => null,

        // "podman rm --force", with which Quadlet stops a container, may log no "stop". Docker logs a "kill" for each signal.
        ("die", Killed) when isPodman && !isOomKilled => ContainerAction.Killed,
        ("remove", _) when isPodman => ContainerAction.Remove,
        ("die", _) => ContainerAction.Fail,
        _ => null,
    };
}
