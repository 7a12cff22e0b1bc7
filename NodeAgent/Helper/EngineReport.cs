using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>The time range for an event query, in Unix seconds. The start is inclusive and the end is exclusive.</summary>
internal readonly record struct EventWindow(long Since, long Until)
{
    /// <summary>Gets whether the window is empty. The first request uses an empty window to establish baseline restart counts.</summary>
    public bool IsEmpty => Since >= Until;
}

internal enum ContainerAction
{
    Start,

    /// <summary>A user or an orchestrator requested that the container be stopped or signaled.</summary>
    Stop,

    /// <summary>The main process exited with an error.</summary>
    Fail,

    /// <summary>
    /// The main process was terminated by SIGKILL (Podman only). This counts as a failure unless it is part of a forced removal.
    /// </summary>
    Killed,

    /// <summary>The container was removed (Podman only).</summary>
    Remove,
}

/// <param name="Time">The event time in Unix seconds.</param>
internal sealed record ContainerEvent(long Time, ContainerAction Action, string Id, string Name);

/// <summary>The combined result of polling all container engines.</summary>
internal sealed record EngineReport(IReadOnlyCollection<ContainerInfo> Containers)
{
    public static EngineReport Empty { get; } = new([]);

    /// <summary>Gets the events, in chronological order per engine.</summary>
    public IReadOnlyList<ContainerEvent> Events { get; init; } = [];

    /// <summary>Gets the host names of Proxmox containers, keyed by guest ID.</summary>
    public IReadOnlyDictionary<string, string> ProxmoxHostnames { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Serializes the report as one JSON line per container, event and guest.</summary>
    public IEnumerable<string> ToLines() =>
    [
        .. Containers.Select(c => c.ToJson()),
        .. Events.Select(e =>
            new JsonObject { ["event"] = (int)e.Action, ["time"] = e.Time, ["id"] = e.Id, ["name"] = e.Name }.ToJsonString()),
        .. ProxmoxHostnames.Select(g => new JsonObject { ["guest"] = g.Key, ["name"] = g.Value }.ToJsonString()),
    ];

    /// <exception cref="System.Text.Json.JsonException">A line is not valid JSON.</exception>
    public static EngineReport Parse(IEnumerable<string> lines)
    {
        var containers = new List<ContainerInfo>();
        var events = new List<ContainerEvent>();
        var guests = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var fields in lines.Select(line => JsonNode.Parse(line)))
        {
            var name = (string?)fields?["name"] ?? "";
            if (fields?["event"] is { } action)
            {
                events.Add(new ContainerEvent((long?)fields["time"] ?? 0, (ContainerAction)(int)action, (string?)fields["id"] ?? "", name));
            }
            else if ((string?)fields?["guest"] is { } guest)
            {
                guests[guest] = name;
            }
            else
            {
                containers.Add(ContainerInfo.FromJson(fields));
            }
        }

        return new EngineReport(containers) { Events = events, ProxmoxHostnames = guests };
    }
}
