using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>The time range for an event query, in Unix seconds. The start is inclusive and the end is exclusive.</summary>
internal readonly record struct EventWindow(long Since, long Until)
{
    /// <summary>Gets whether the window is empty. The first request uses an empty window to establish baseline restart counts.</summary>
    public bool IsEmpty => Since >= Until;
}

/// <summary>The parameters of a poll.</summary>
/// <param name="Window">The event window for engines without an entry in <see cref="SinceBySocket"/>.</param>
internal sealed record EngineQuery(EventWindow Window)
{
    private const string Skip = "skip";

    /// <summary>Gets the end of the last event window that each known engine answered.</summary>
    public IReadOnlyDictionary<string, long> SinceBySocket { get; init; } = ImmutableDictionary<string, long>.Empty;

    /// <summary>Gets the engines that must not be queried.</summary>
    public IReadOnlyCollection<string> SkippedSockets { get; init; } = [];

    public EventWindow GetWindow(string socket) => Window with { Since = SinceBySocket.GetValueOrDefault(socket, Window.Since) };

    public IEnumerable<string> ToArguments() =>
    [
        $"{Window.Since}", $"{Window.Until}",
        .. SinceBySocket.Select(engine => $"{engine.Value}={engine.Key}"),
        .. SkippedSockets.Select(socket => $"{Skip}={socket}"),
    ];

    /// <exception cref="IOException">The arguments are invalid.</exception>
    public static EngineQuery Parse(ImmutableArray<string> arguments)
    {
        var engines = arguments.Skip(2).Select(argument => argument.Split('=', 2)).DistinctBy(p => (p[0] == Skip, p[^1])).ToList();
        return new EngineQuery(new EventWindow(ParseTime(arguments[0]), ParseTime(arguments.ElementAtOrDefault(1))))
        {
            SinceBySocket = engines.Where(pair => pair[0] != Skip).ToDictionary(pair => pair[^1], pair => ParseTime(pair[0])),
            SkippedSockets = [.. engines.Where(pair => pair[0] == Skip).Select(pair => pair[^1])],
        };
    }

    private static long ParseTime(string? text) => uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
        ? seconds
        : throw new IOException("invalid arguments: expected a start and an end time in Unix seconds");
}

/// <summary>The outcome of querying one engine.</summary>
/// <param name="Error">The reason why the query failed, or null.</param>
internal sealed record EngineStatus(string Socket, string? Error = null)
{
    public bool IsSkipped { get; init; }

    public bool IsTimeout { get; init; }

    /// <summary>Gets whether the engine responded with an error status.</summary>
    public bool IsHttpError { get; init; }

    public string FormatError() => $"failed to query the container engine at {Socket}: {Error}";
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

    /// <summary>A process was OOM-killed. The container may still be running.</summary>
    OomKill,
}

/// <param name="Time">The event time in Unix seconds.</param>
internal sealed record ContainerEvent(long Time, ContainerAction Action, string Id, string Name);

/// <summary>The combined result of polling all container engines.</summary>
internal sealed record EngineReport(IReadOnlyCollection<ContainerInfo> Containers)
{
    public static EngineReport Empty { get; } = new([]);

    public IReadOnlyList<EngineStatus> Engines { get; init; } = [];

    /// <summary>Gets the events, in chronological order per engine.</summary>
    public IReadOnlyList<ContainerEvent> Events { get; init; } = [];

    /// <summary>Gets the host names of Proxmox containers, keyed by guest ID.</summary>
    public IReadOnlyDictionary<string, string> ProxmoxHostnames { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Serializes the report as one JSON line per container, event, guest and engine.</summary>
    public IEnumerable<string> ToLines() =>
    [
        .. Containers.Select(c => c.ToJson()),
        .. Events.Select(e =>
            new JsonObject { ["event"] = (int)e.Action, ["time"] = e.Time, ["id"] = e.Id, ["name"] = e.Name }.ToJsonString()),
        .. ProxmoxHostnames.Select(g => new JsonObject { ["guest"] = g.Key, ["name"] = g.Value }.ToJsonString()),
        .. Engines.Select(e => new JsonObject
        {
            ["status"] = e.Socket,
            ["error"] = e.Error,
            ["skipped"] = e.IsSkipped,
            ["timeout"] = e.IsTimeout,
            ["http_error"] = e.IsHttpError,
        }.ToJsonString()),
    ];

    /// <exception cref="System.Text.Json.JsonException">A line is not valid JSON.</exception>
    public static EngineReport Parse(IEnumerable<string> lines)
    {
        var containers = new List<ContainerInfo>();
        var events = new List<ContainerEvent>();
        var engines = new List<EngineStatus>();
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
            else if ((string?)fields?["status"] is { } socket)
            {
                engines.Add(new EngineStatus(socket, (string?)fields["error"])
                {
                    IsSkipped = (bool?)fields["skipped"] ?? false,
                    IsTimeout = (bool?)fields["timeout"] ?? false,
                    IsHttpError = (bool?)fields["http_error"] ?? false,
                });
            }
            else
            {
                containers.Add(ContainerInfo.FromJson(fields));
            }
        }

        return new EngineReport(containers) { Engines = engines, Events = events, ProxmoxHostnames = guests };
    }
}
