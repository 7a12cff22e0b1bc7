namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>Applies restart and health information from the container engines and the kubelet to the tracked containers.</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class ContainerStatusReader(string root, CgroupTree tree, EnginePoller engines)
{
    /// <summary>Bounds memory usage on hosts where uniquely named containers fail continuously.</summary>
    private const int MaxContainersWithoutCgroup = 2 * ContainerSelector.MaxContainers;

    /// <summary>The time that an engine has to record the exit of an OOM-killed container.</summary>
    private const int OomPollDelayTicks = 10;

    private readonly KubeletRestartReader _kubeletRestartReader = new(root);
    private EngineSnapshot? _appliedSnapshot;
    private long _nextPollTick;
    private long _oomKills;
    private long? _oomPollTick;

    /// <summary>Gets whether a poll has completed since the last call to <see cref="Apply"/>.</summary>
    public bool HasUpdate => !ReferenceEquals(_appliedSnapshot, engines.Latest);

    public bool HasPodUpdate => _kubeletRestartReader.HasChanged;

    /// <inheritdoc cref="EngineSnapshot.Errors"/>
    public IReadOnlyList<CollectorError> Errors { get; private set; } = [];

    /// <summary>Returns the UIDs of the pods that have started a container. Must be called before <see cref="Apply"/>.</summary>
    public HashSet<string> ReadChangedPods() => _kubeletRestartReader.ReadLinks();

    public void PollIfDue(long tick, List<TrackedContainer> containers)
    {
        if (tick >= _nextPollTick)
        {
            _nextPollTick = tick + EnginePoller.IntervalSeconds;
            engines.Poll([.. containers.Where(c => c.ExitedAt is null && c.Cgroup.Name.HasEngine).Select(c => c.Cgroup.Name.Id)]);
        }
    }

    /// <summary>Queries even idle engines after an OOM kill, because only they can name a short-lived container.</summary>
    /// <param name="oomKills">The number of OOM kills on the host.</param>
    public void PollAfterOomKill(long tick, long oomKills)
    {
        if (oomKills != _oomKills)
        {
            _oomKills = oomKills;
            _oomPollTick ??= tick + OomPollDelayTicks;
        }

        if (tick >= _oomPollTick && engines.PendingPoll.IsCompleted)
        {
            _oomPollTick = null;
            engines.Refresh(TimeSpan.Zero);
        }
    }

    /// <summary>Ensures that the next poll happens no later than the given tick.</summary>
    public void SchedulePoll(long tick) => _nextPollTick = Math.Min(_nextPollTick, tick);

    /// <param name="snapshot">The snapshot that was current when container names were resolved.</param>
    /// <param name="containers">
    /// The tracked containers. An entry is added for each restarting container that exits before its cgroup is discovered.
    /// </param>
    /// <param name="now">Seconds since the agent started.</param>
    public void Apply(EngineSnapshot? snapshot, List<TrackedContainer> containers, long now)
    {
        _appliedSnapshot = snapshot;
        var restarts = _kubeletRestartReader.Update();
        while (engines.TryDequeueRestart(out var restart))
        {
            restarts.Add(restart);
        }

        foreach (var restart in restarts)
        {
            FindOrAdd(restart.Id, restart.Name, containers, now)?.AddRestarts(restart.Count, now);
        }

        foreach (var dead in snapshot?.Containers.Values.Where(c => c.State == "dead") ?? [])
        {
            TrackDeadContainer(dead.Id, ContainerNameResolver.Normalize(dead.Name), containers, now);
        }

        while (engines.TryDequeueOomKill(out var kill))
        {
            FindOrAdd(kill.Id, kill.Name, containers, now)?.AddEngineOomKill(kill, now);
        }

        // Match by name as well as by ID, because a replacement can crash before its cgroup is discovered.
        var crashes = (snapshot?.CrashedContainers ?? [])
            .ToLookup(c => FindOrAdd(c.Id, ContainerNameResolver.Normalize(c.Name), containers, now));
        foreach (var container in containers)
        {
            container.UpdateCrashState(crashes[container].FirstOrDefault(), now);
            var name = container.Cgroup.Name;
            if (container.ExitedAt is null && !name.HasEngine)
            {
                container.HasExternalRestartCount = _kubeletRestartReader.HasRestartCount(name.Id);
            }
            else if (container.ExitedAt is null && snapshot is not null)
            {
                container.HasExternalRestartCount = snapshot.IdsWithRestartCount.Contains(name.Id);
            }

            if (name.HasEngine && snapshot is not null)
            {
                container.UpdateHealth(snapshot, now);
            }
        }

        Errors = snapshot?.Errors ?? [];
    }

    public bool IsPodContainer(TrackedContainer container) => _kubeletRestartReader.HasRestartCount(container.Cgroup.Name.Id);

    /// <summary>Records the OOM kill of a pod container that has no series yet.</summary>
    public void AddOomKill(string id, List<TrackedContainer> containers, long now)
    {
        if (_kubeletRestartReader.FindName(id) is { } name)
        {
            FindOrAdd(id, name, containers, now)?.AddOomKill(now);
        }
    }

    /// <summary>Tracks a dead container, which usually has no cgroup and might have died before it was discovered or named.</summary>
    private void TrackDeadContainer(string id, string name, List<TrackedContainer> containers, long now)
    {
        if (containers.Find(c => c.Cgroup.Name.Id == id) is { } existing)
        {
            existing.Name ??= CreateUniqueName();
        }
        else if (containers.Count(c => c.Cgroup.Path.Length == 0) < MaxContainersWithoutCgroup)
        {
            containers.Add(TrackedContainer.CreateWithoutCgroup(tree, CreateUniqueName(), now, id));
        }

        string CreateUniqueName() => NameSanitizer.MakeUnique(
            name.Length > 0 ? name : new CgroupName(CgroupKind.Docker, id).FallbackName,
            [.. containers.Select(c => c.Name).OfType<string>()]);
    }

    private TrackedContainer? FindOrAdd(string id, string name, List<TrackedContainer> containers, long now)
    {
        if (name.Length == 0)
        {
            return null;
        }

        var container = containers.Find(c => c.Cgroup.Name.Id == id && c.MatchesName(name))
            ?? containers.Find(c => c.ExitedAt is not null && c.MatchesName(name))
            ?? containers.Find(c => c.Name == name);
        if (container is null && containers.Count(c => c.Cgroup.Path.Length == 0) < MaxContainersWithoutCgroup)
        {
            containers.Add(container = TrackedContainer.CreateWithoutCgroup(tree, name, now));
        }

        return container;
    }
}
