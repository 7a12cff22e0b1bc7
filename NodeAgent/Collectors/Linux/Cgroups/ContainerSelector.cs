namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <param name="FirstSeenAt">The time the container was first seen, in seconds.</param>
/// <param name="ExitedAt">The exit time in seconds, or null if the container is running.</param>
/// <param name="RecentCpuMicroseconds">The recent CPU time, used for ranking.</param>
internal readonly record struct ContainerCandidate(string Name, long FirstSeenAt, long? ExitedAt, long RecentCpuMicroseconds)
{
    /// <summary>Gets whether the container restarted, crashed or was unhealthy within the last hour.</summary>
    public bool WasRecentlyUnhealthy { get; init; }
}

/// <summary>
/// Selects the containers to report. A container is reported from one minute after it starts until one hour after it exits. The delay is
/// needed because build hosts start a container every few seconds. Restarting or unhealthy containers are included regardless of age and
/// rank so that alert rules can match them.
/// </summary>
/// <param name="limit">The number of containers that are selected by their CPU usage.</param>
internal sealed class ContainerSelector(int limit = ContainerSelector.MaxContainers)
{
    public const int MaxContainers = 50;

    private const int SecondsPerMinute = 60;
    private const int SecondsPerHour = 3600;

    private ImmutableArray<string> _unhealthyContainerNames = [];
    private ImmutableArray<string> _healthyContainerNames = [];
    private long _lastRankedAt;

    public ImmutableArray<string> Names { get; private set; } = [];

    /// <summary>Gets the number of running containers that are not selected because of the limit.</summary>
    public int OmittedCount { get; private set; }

    /// <summary>Gets the number of containers that were recently unhealthy and are not selected, so that no rule can match them.</summary>
    public int OmittedUnhealthyCount { get; private set; }

    /// <summary>Updates the selection and returns true if it changed.</summary>
    /// <param name="now">Seconds since the agent started. Containers found at startup are selected immediately.</param>
    public bool Update(IEnumerable<ContainerCandidate> containers, long now)
    {
        var candidates = containers.ToList();
        var eligible = candidates.FindAll(c => IsEligible(c, now));
        _healthyContainerNames = [.. (eligible.Count > limit ? SelectTop(eligible, now) : eligible).Select(c => c.Name)];

        var problems = candidates
            .Where(c => c.WasRecentlyUnhealthy
                && (_unhealthyContainerNames.Contains(c.Name) || !_healthyContainerNames.Contains(c.Name)))
            .OrderByDescending(c => _unhealthyContainerNames.Contains(c.Name));
        _unhealthyContainerNames = [.. problems.Take(MaxContainers).Select(c => c.Name)];

        var previous = Names;
        Names = [.. _healthyContainerNames.Union(_unhealthyContainerNames).Order(StringComparer.Ordinal)];
        OmittedCount = eligible.Count(c => c.ExitedAt is null && !Names.Contains(c.Name));
        OmittedUnhealthyCount = candidates.Count(c => c.WasRecentlyUnhealthy && !Names.Contains(c.Name));
        return !Names.SequenceEqual(previous);
    }

    private bool IsEligible(ContainerCandidate candidate, long now) => candidate.ExitedAt is { } exitedAt
        ? _healthyContainerNames.Contains(candidate.Name) && now - exitedAt < SecondsPerHour
        : _healthyContainerNames.Contains(candidate.Name) || candidate.FirstSeenAt == 0
            || now - candidate.FirstSeenAt >= SecondsPerMinute;

    /// <summary>
    /// Selects the containers with the highest CPU usage. To limit churn, the current selection is re-ranked at most once per hour.
    /// </summary>
    private List<ContainerCandidate> SelectTop(List<ContainerCandidate> candidates, long now)
    {
        var isDue = now - _lastRankedAt >= SecondsPerHour;
        if (isDue)
        {
            _lastRankedAt = now;
        }

        return [.. candidates
            .OrderByDescending(c => c.ExitedAt is null)
            .ThenByDescending(c => !isDue && _healthyContainerNames.Contains(c.Name))
            .ThenByDescending(c => c.RecentCpuMicroseconds)
            .Take(limit)];
    }
}
