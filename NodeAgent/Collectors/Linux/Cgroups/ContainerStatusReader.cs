namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>Applies the restarts and the health that engines and the kubelet report to the tracked containers.</summary>
/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
internal sealed class ContainerStatusReader(string root, CgroupTree tree, EnginePoller engines)
{
    /// <summary>Bounds the memory for a machine on which containers with ever new names fail.</summary>
    private const int MaxWithoutCgroup = 2 * ContainerColumns.Most;

    private readonly KubeletRestarts _kubelet = new(root);
    private EngineSnapshot? _applied;
    private long _nextPoll;

    /// <summary>Whether a poll has completed since the last <see cref="Apply"/>.</summary>
    public bool HasUpdate => !ReferenceEquals(_applied, engines.Latest);

    /// <summary>Names an engine that no longer answers while its containers run.</summary>
    public IReadOnlyList<string> Faults { get; private set; } = [];

    public void PollIfDue(long tick, List<TrackedContainer> containers)
    {
        if (tick >= _nextPoll)
        {
            _nextPoll = tick + EnginePoller.Interval;
            engines.Poll(HasEngineContainers(containers));
        }
    }

    /// <summary>Brings the next poll forward.</summary>
    public void PollBy(long tick) => _nextPoll = Math.Min(_nextPoll, tick);

    /// <param name="snapshot">The latest one when the containers were named.</param>
    /// <param name="containers">Gets an entry for each restarted container that is never up long enough for its cgroup to be found.</param>
    /// <param name="now">Seconds since the agent's start.</param>
    public void Apply(EngineSnapshot? snapshot, List<TrackedContainer> containers, long now)
    {
        _applied = snapshot;
        var restarts = _kubelet.Update();
        while (engines.TryTakeRestart(out var restart))
        {
            restarts.Add(restart);
        }

        foreach (var restart in restarts.Where(r => r.Name.Length > 0))
        {
            FindOrAdd(restart, containers, now)?.AddRestarts(restart.Count, now);
        }

        foreach (var dead in snapshot?.Containers.Values.Where(c => c.State == "dead") ?? [])
        {
            TrackDead(dead.Id, ContainerNames.Normalize(dead.Name), containers, now);
        }

        foreach (var container in containers)
        {
            var name = container.Cgroup.Name;
            if (container.Ended is null)
            {
                container.HasRestartSource = name.HasEngine
                    ? snapshot is { Error: null } ? snapshot.Counted.Contains(name.Id) : container.HasRestartSource
                    : _kubelet.IsCounted(name.Id);
            }

            if (name.HasEngine && snapshot is not null)
            {
                container.UpdateHealth(snapshot, now);
            }
        }

        Faults = engines.Outage is { } outage && HasEngineContainers(containers) ? [$"container engine ({outage})"] : [];
    }

    private static bool HasEngineContainers(List<TrackedContainer> containers) =>
        containers.Exists(c => c.Ended is null && c.Cgroup.Name.HasEngine);

    /// <summary>A dead container usually has no cgroup, and may have died before it was found or named.</summary>
    private void TrackDead(string id, string name, List<TrackedContainer> containers, long now)
    {
        if (containers.Find(c => c.Cgroup.Name.Id == id) is { } known)
        {
            known.Name ??= UniqueName();
        }
        else if (containers.Count(c => c.Cgroup.Path.Length == 0) < MaxWithoutCgroup)
        {
            containers.Add(TrackedContainer.WithoutCgroup(tree, UniqueName(), now, id));
        }

        string UniqueName() => SafeName.Unlike(
            name.Length > 0 ? name : new CgroupName(CgroupKind.Docker, id).FallbackName,
            [.. containers.Select(c => c.Name).OfType<string>()]);
    }

    private TrackedContainer? FindOrAdd(ContainerRestart restart, List<TrackedContainer> containers, long now)
    {
        var container = containers.Find(c => c.Cgroup.Name.Id == restart.Id && c.IsCalled(restart.Name))
            ?? containers.Find(c => c.Ended is not null && c.IsCalled(restart.Name))
            ?? containers.Find(c => c.Name == restart.Name);
        if (container is null && containers.Count(c => c.Cgroup.Path.Length == 0) < MaxWithoutCgroup)
        {
            containers.Add(container = TrackedContainer.WithoutCgroup(tree, restart.Name, now));
        }

        return container;
    }
}
