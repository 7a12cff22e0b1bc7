using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>The period whose events are requested, in Unix seconds. The start is inclusive, the end exclusive.</summary>
internal readonly record struct EventWindow(long Since, long Until)
{
    /// <summary>The first request has an empty window: it only establishes the restart counts.</summary>
    public bool IsEmpty => Since >= Until;
}

internal enum ContainerAction
{
    Start,

    /// <summary>A user or an orchestrator asked the engine to stop or signal the container.</summary>
    Stop,

    /// <summary>The main process exited with an error.</summary>
    Fail,

    /// <summary>Podman only: SIGKILL ended the main process. That is a failure unless it is part of a forced removal.</summary>
    Killed,

    /// <summary>Podman only: the container was removed.</summary>
    Remove,
}

/// <param name="Time">Unix seconds.</param>
internal sealed record ContainerEvent(long Time, ContainerAction Action, string Id, string Name);

/// <summary>The result of one poll of all container engines.</summary>
internal sealed record EngineReport(IReadOnlyCollection<ContainerInfo> Containers)
{
    public static EngineReport Empty { get; } = new([]);

    /// <summary>In chronological order for each engine.</summary>
    public IReadOnlyList<ContainerEvent> Events { get; init; } = [];

    /// <summary>Host names of Proxmox containers, by guest id.</summary>
    public IReadOnlyDictionary<string, string> Guests { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>One JSON object for each container, event and guest.</summary>
    public IEnumerable<string> ToLines() =>
    [
        .. Containers.Select(c => c.ToJson()),
        .. Events.Select(e =>
            new JsonObject { ["event"] = (int)e.Action, ["time"] = e.Time, ["id"] = e.Id, ["name"] = e.Name }.ToJsonString()),
        .. Guests.Select(g => new JsonObject { ["guest"] = g.Key, ["name"] = g.Value }.ToJsonString()),
    ];

    /// <exception cref="System.Text.Json.JsonException">A line is malformed.</exception>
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
                containers.Add(ContainerInfo.From(fields));
            }
        }

        return new EngineReport(containers) { Events = events, Guests = guests };
    }
}
