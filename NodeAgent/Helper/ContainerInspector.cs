using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Reads the details that an engine's container list omits. Each container requires a request.</summary>
/// <param name="podmanVersion">The Podman version, or null for Docker.</param>
internal sealed class ContainerInspector(HttpClient client, string? podmanVersion, CancellationToken cancellationToken)
{
    /// <summary>Build hosts accumulate thousands of exited containers.</summary>
    private const int MaxStoppedContainers = 100;

    /// <summary>Returns null if the container was removed after it was listed.</summary>
    public async Task<long?> ReadRestartCountAsync(ContainerInfo container)
    {
        using var details = await InspectAsync(EngineClient.GetContainerUrl(container)).ConfigureAwait(false);
        return details?.RootElement is { ValueKind: JsonValueKind.Object } fields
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
            using var document = await InspectAsync(url).ConfigureAwait(false);
            if (document?.RootElement is not { } details)
            {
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

    /// <summary>After a failed start, Docker replaces an exit code of 0, whereas Podman keeps it.</summary>
    private bool MayBeDown(ContainerInfo container) =>
        container.State == "created" || (container.IsExited && (podmanVersion is not null || container.State != "exited (0)"));

    private ContainerExit? Classify(JsonElement details, DateTimeOffset bootTime) => podmanVersion is null
        ? ContainerExitClassifier.ClassifyDocker(details)
        : ContainerExitClassifier.ClassifyPodman(details, podmanVersion, bootTime);

    /// <summary>Returns null if the container was removed after it was listed.</summary>
    private async Task<JsonDocument?> InspectAsync(string containerUrl)
    {
        using var response = await client.GetAsync($"{containerUrl}/json", cancellationToken).ConfigureAwait(false);
        if (response.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }

        response.EnsureSuccessStatusCode();
        return JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false));
    }
}
