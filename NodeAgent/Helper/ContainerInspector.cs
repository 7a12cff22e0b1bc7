using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Reads the details that an engine's container list omits. Each container requires a request.</summary>
/// <param name="podmanVersion">The Podman version, or null for Docker.</param>
internal sealed class ContainerInspector(HttpClient client, string? podmanVersion, CancellationToken cancellationToken)
{
    /// <summary>Build hosts accumulate thousands of exited containers.</summary>
    private const int MaxStoppedContainers = 100;

    /// <summary>Returns null if the container cannot be inspected.</summary>
    public async Task<long?> ReadRestartCountAsync(ContainerInfo container)
    {
        var (_, details) = await InspectAsync(EngineClient.GetContainerUrl(container)).ConfigureAwait(false);
        return details is { ValueKind: JsonValueKind.Object } fields
            && fields.TryGetProperty("RestartCount", out var value) && value.TryGetInt64(out var count) ? count : null;
    }

    /// <summary>Adds the exits of stopped service containers and the memory limits of OOM-killed containers.</summary>
    /// <param name="containers">The containers in the order of the engine. Docker lists the newest first, and Podman last.</param>
    public async Task AddDetailsAsync(List<ContainerInfo> containers, List<ContainerEvent> events, DateTimeOffset bootTime)
    {
        var oomKilledIds = events.Where(e => e.Action == ContainerAction.OomKill).Select(e => e.Id).ToHashSet();
        var failedIds = events.Where(e => e.Action is ContainerAction.Fail or ContainerAction.Killed).Select(e => e.Id).ToHashSet();
        var candidates = containers.Index()
            .Where(c => MayBeDown(c.Item) || oomKilledIds.Contains(c.Item.Id))
            .OrderByDescending(c => oomKilledIds.Contains(c.Item.Id) || failedIds.Contains(c.Item.Id))
            .ThenBy(c => c.Item.State == "exited (0)")
            .ThenBy(c => podmanVersion is null ? c.Index : -c.Index)
            .ToList();
        foreach (var (index, container) in candidates.Skip(MaxStoppedContainers))
        {
            containers[index] = container with { Exit = new ContainerExit(ExitKind.Ambiguous, "it crashed") };
        }

        foreach (var (index, container) in candidates.Take(MaxStoppedContainers))
        {
            // Use the native API for Podman, because its Docker-compatible endpoint omits StoppedByUser.
            var url = podmanVersion is null ? EngineClient.GetContainerUrl(container) : EngineClient.GetPodmanContainerUrl(container);
            var (status, response) = await InspectAsync(url).ConfigureAwait(false);
            if (response is not { } details)
            {
                // A container can be removed after it was listed. Other errors indicate damaged storage, as after a power failure.
                if (status != HttpStatusCode.NotFound && !container.IsLive)
                {
                    var reason = $"the engine cannot inspect it (HTTP {(int)status})";
                    containers[index] = container with { Exit = new ContainerExit(ExitKind.Unknown, reason) };
                }

                continue;
            }

            containers[index] = container with
            {
                Exit = container.IsLive ? null : Classify(details, bootTime),
                MemoryLimitBytes = ContainerExitClassifier.GetMemoryLimit(details),
            };

            // Most Podman versions have no event for an OOM kill.
            if (podmanVersion is not null && ContainerExitClassifier.IsOomKilled(details) && !oomKilledIds.Contains(container.Id)
                && events.FindLast(e => e.Id == container.Id && e.Action == ContainerAction.Killed) is { } exit)
            {
                events.Add(exit with { Action = ContainerAction.OomKill });
            }
        }
    }

    /// <summary>The exit code can be 0, because both engines keep the code of the last exit if the restart fails.</summary>
    private static bool MayBeDown(ContainerInfo container) => container.State is "created" or "initialized" || container.IsExited;

    private ContainerExit? Classify(JsonElement details, DateTimeOffset bootTime) => podmanVersion is null
        ? ContainerExitClassifier.ClassifyDocker(details)
        : ContainerExitClassifier.ClassifyPodman(details, podmanVersion, bootTime);

    private async Task<(HttpStatusCode Status, JsonElement? Details)> InspectAsync(string containerUrl)
    {
        using var response = await client.GetAsync($"{containerUrl}/json", cancellationToken).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode)
        {
            return (response.StatusCode, null);
        }

        var body = await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
        return (response.StatusCode, JsonElement.Parse(body));
    }
}
