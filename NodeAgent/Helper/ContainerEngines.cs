using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// The engines of a machine: Docker and what speaks its API, on their Unix sockets. Of a container that several engines list, the first
/// counts.
/// </summary>
internal static class ContainerEngines
{
    /// <summary>Podman answers this with the health of each container, others with 404.</summary>
    private const string PodmansList = "http://engine/v4.0.0/libpod/containers/json?all=true";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    // Some thousand containers. Any user may listen below /run/user.
    private const int LongestAnswer = 16 * 1024 * 1024;

    /// <summary>Where an engine listens, below /run, and below /run/user/UID for those of ordinary users.</summary>
    private static readonly string[] Sockets = ["docker.sock", "podman/podman.sock"];

    /// <exception cref="IOException">No engine answers. It is no fault if there is none.</exception>
    public static async Task<IReadOnlyCollection<ContainerInfo>> ListAsync(string root, CancellationToken stop) =>
        (await QueryAllAsync(SocketsOf(root), window: null, stop).ConfigureAwait(false)).Containers;

    /// <summary>The containers with their restart counts, the events in the window, and the names of Proxmox guests.</summary>
    /// <exception cref="IOException">No engine answers. It is no fault if there is none.</exception>
    public static async Task<EngineReport> ReportAsync(string root, EventWindow window, CancellationToken stop)
    {
        var sockets = SocketsOf(root).Where(socket => !IsStoppedDocker(root, socket));
        return await QueryAllAsync(sockets, window, stop).ConfigureAwait(false) with { Guests = ProxmoxGuests.Read(root) };
    }

    /// <summary>Whether an engine of root listens. The sockets of other users are hidden from the agent.</summary>
    public static bool HasSystemSocket(string root) =>
        Sockets.Select(s => $"{root}/run/{s}").Any(socket => File.Exists(socket) && !IsStoppedDocker(root, socket));

    /// <summary>A string property; empty if there is none.</summary>
    public static string Text(JsonElement parent, string key) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(key, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()!
            : "";

    /// <summary>After <c>systemctl stop docker</c> docker.socket still listens, and a poll would start Docker again.</summary>
    private static bool IsStoppedDocker(string root, string socket) =>
        socket == $"{root}/run/docker.sock"
        && (File.Exists($"{root}/usr/lib/systemd/system/docker.socket") || File.Exists($"{root}/lib/systemd/system/docker.socket"))
        && !File.Exists($"{root}/run/docker.pid")
        && !Directory.Exists($"{root}/sys/fs/cgroup/system.slice/docker.service");

    /// <summary>Queries the engines concurrently, so that one that hangs doesn't use up the time of the others.</summary>
    private static async Task<EngineReport> QueryAllAsync(IEnumerable<string> sockets, EventWindow? window, CancellationToken stop)
    {
        var results = await Task.WhenAll(sockets.Select(TryQueryAsync)).ConfigureAwait(false);
        var reports = results.Select(r => r.Report).OfType<EngineReport>().ToList();
        if (reports.Count == 0 && results.Length > 0)
        {
            throw results[0].Error!;
        }

        // With podman-docker, both sockets lead to the same engine.
        var events = new List<ContainerEvent>();
        foreach (var report in reports)
        {
            var known = events.ToHashSet();
            events.AddRange(report.Events.Where(e => !known.Contains(e)));
        }

        return new EngineReport([.. reports.SelectMany(r => r.Containers).DistinctBy(c => c.Id)]) { Events = events };

        async Task<(EngineReport? Report, IOException? Error)> TryQueryAsync(string socket)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
            timeout.CancelAfter(Patience);
            try
            {
                return (await QueryAsync(socket, window, timeout.Token).ConfigureAwait(false), null);
            }
            catch (Exception e) when (e is HttpRequestException or JsonException or InvalidOperationException or KeyNotFoundException
                || (e is OperationCanceledException && !stop.IsCancellationRequested))
            {
                var reason = e is OperationCanceledException ? $"timeout after {Patience.TotalSeconds} s" : e.Message;
                return (null, new IOException($"the engine at {socket} does not answer: {reason}", e));
            }
        }
    }

    private static async Task<EngineReport> QueryAsync(string socket, EventWindow? window, CancellationToken stop)
    {
        using var client = EngineClient.Of(socket, Patience, LongestAnswer);

        // Docker has deprecated requests without an API version.
        using var ping = await client.GetAsync("http://engine/_ping", stop).ConfigureAwait(false);
        var prefix = ping.Headers.TryGetValues("Api-Version", out var values) && Version.TryParse(values.First(), out var version)
            ? $"v{version}/"
            : "";
        using var libpod = prefix.Length > 0 && !ping.Headers.Contains("Libpod-Api-Version")
            ? null
            : await client.GetAsync(PodmansList, stop).ConfigureAwait(false);
        var isPodman = libpod is { IsSuccessStatusCode: true };
        using var list = JsonDocument.Parse(isPodman
            ? await libpod!.Content.ReadAsByteArrayAsync(stop).ConfigureAwait(false)
            : await client.GetByteArrayAsync($"http://engine/{prefix}containers/json?all=true", stop).ConfigureAwait(false));

        var containers = new List<ContainerInfo>();
        foreach (var entry in list.RootElement.EnumerateArray().Where(c => !IsTrue(c, "IsInfra")))
        {
            var container = Parse(isPodman ? "podman" : "docker", entry) with { Socket = socket, ApiPrefix = prefix };
            containers.Add(window is { } period && NeedsRestartCount(container, entry, period)
                ? container with { RestartCount = await ReadRestartCountAsync(client, container, stop).ConfigureAwait(false) }
                : container);
        }

        if (window is not { IsEmpty: false } requested)
        {
            return new EngineReport(containers);
        }

        // Podman refuses this request if its events_logger is "none". Its restart counts still work.
        using var events = await client.GetAsync($"http://engine/{prefix}{EngineEvents.Query(requested, isPodman)}", stop)
            .ConfigureAwait(false);
        var lines = events.IsSuccessStatusCode ? await events.Content.ReadAsStringAsync(stop).ConfigureAwait(false) : "";
        return new EngineReport(containers) { Events = EngineEvents.Parse(lines, requested, isPodman) };
    }

    /// <summary>
    /// The count takes a request for each container, so after the first poll it is read only for those that started or exited lately.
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

        // "Up 5 seconds", "Up About a minute", "Restarting (1) Less than a second ago", "Up 3 hours"
        var status = Text(entry, "Status");
        return status.Contains("second", StringComparison.Ordinal) || status.Contains("minute", StringComparison.Ordinal);
    }

    /// <summary>Null if the container has been removed since the listing.</summary>
    private static async Task<long?> ReadRestartCountAsync(HttpClient client, ContainerInfo container, CancellationToken stop)
    {
        using var response = await client.GetAsync($"{EngineClient.UrlOf(container)}/json", stop).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode)
        {
            return null;
        }

        using var details = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(stop).ConfigureAwait(false));
        return details.RootElement is { ValueKind: JsonValueKind.Object } fields
            && fields.TryGetProperty("RestartCount", out var value) && value.TryGetInt64(out var count) ? count : null;
    }

    /// <summary>Reads an entry of Docker's or Podman's list.</summary>
    private static ContainerInfo Parse(string engine, JsonElement entry)
    {
        var state = Text(entry, "State");
        var status = Text(entry, "Status");
        return new ContainerInfo(
            engine,
            entry.GetProperty("Id").GetString() ?? "",
            NameOf(entry),
            Text(entry, "Image"),
            state == "exited" ? $"exited ({ExitCode(entry, status)})" : state,
            HealthOf(status));
    }

    /// <summary>
    /// Docker has it in its sentence: "Up 2 hours (healthy)", "Up 3 seconds (health: starting)". Podman has the word alone.
    /// </summary>
    private static string HealthOf(string status) =>
        status.Contains("unhealthy", StringComparison.Ordinal) ? "unhealthy"
        : status.Contains("healthy", StringComparison.Ordinal) ? "healthy"
        : status == "starting" || status.EndsWith("(health: starting)", StringComparison.Ordinal) ? "starting"
        : "";

    /// <summary>Docker has it in its sentence: "Exited (137) 3 hours ago".</summary>
    private static string ExitCode(JsonElement container, string status) =>
        container.TryGetProperty("ExitCode", out var code) ? code.ToString() : status.Split('(', ')') is [_, var text, ..] ? text : "?";

    /// <summary>Docker's names start with a slash. Further ones are links of other containers, and have several.</summary>
    private static string NameOf(JsonElement container) =>
        container.TryGetProperty("Names", out var names) && names.ValueKind == JsonValueKind.Array
            ? names.EnumerateArray().Select(n => n.GetString()!.TrimStart('/')).MinBy(n => n.Count(c => c == '/')) ?? ""
            : "";

    private static bool IsTrue(JsonElement container, string key) =>
        container.TryGetProperty(key, out var value) && value.ValueKind == JsonValueKind.True;

    private static IEnumerable<string> SocketsOf(string root)
    {
        var users = $"{root}/run/user";
        return new[] { $"{root}/run" }
            .Concat(Directory.Exists(users) ? Directory.EnumerateDirectories(users) : [])
            .SelectMany(folder => Sockets.Select(s => $"{folder}/{s}"))
            .Where(File.Exists);
    }
}
