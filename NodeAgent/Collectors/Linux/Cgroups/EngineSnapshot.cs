using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>The result of polling the container engines.</summary>
/// <param name="Timestamp">The monotonic timestamp at which the poll completed.</param>
/// <param name="Containers">The containers of the engines that respond, keyed by ID.</param>
/// <param name="HasFailed">Whether no engine responded.</param>
internal sealed record EngineSnapshot(long Timestamp, IReadOnlyDictionary<string, ContainerInfo> Containers, bool HasFailed = false)
{
    public IReadOnlyDictionary<string, string> ProxmoxHostnames { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Gets the IDs of the containers whose engine does not respond.</summary>
    public IReadOnlySet<string> UnknownIds { get; init; } = ImmutableHashSet<string>.Empty;

    /// <summary>Gets the IDs of the containers for which an engine reports a restart count.</summary>
    public IReadOnlySet<string> IdsWithRestartCount { get; init; } = ImmutableHashSet<string>.Empty;

    public IReadOnlyList<CrashedContainer> CrashedContainers { get; init; } = [];

    /// <summary>Gets an error for each engine that has stopped responding, and one if the crashed containers cannot be saved.</summary>
    public IReadOnlyList<CollectorError> Errors { get; init; } = [];
}

/// <param name="Name">The container name as used in metric labels.</param>
/// <param name="LimitBytes">The memory limit, or 0 if there is none or the container has been removed.</param>
internal readonly record struct ContainerOomKill(string Id, string Name, long LimitBytes);
