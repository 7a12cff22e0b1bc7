using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>The state of one container engine. All times are Unix seconds.</summary>
/// <param name="since">The start of the first event window.</param>
internal sealed class TrackedEngine(string socket, long since)
{
    /// <summary>Allows for an engine restart.</summary>
    private const int OutageDelaySeconds = 60;

    /// <summary>The poll interval of a Podman engine without events. A poll is the only way to detect that it hangs.</summary>
    private const int QuietIntervalSeconds = 5 * 60;

    /// <summary>The poll interval of a Podman engine without containers. Each poll starts its API service.</summary>
    private const int EmptyIntervalSeconds = 10 * 60;

    /// <summary>How long events are followed after the last container is gone. A Quadlet has none between its restarts.</summary>
    private const int WatchRetentionSeconds = 60 * 60;

    /// <summary>Podman can write an event before it has saved the new state.</summary>
    private const int SettleSeconds = 5;

    private EngineStatus? _status;
    private long? _failingSince;
    private long? _podmanContainersSeenAt;

    public string Socket => socket;

    /// <summary>Gets the end of the last event window that the engine answered.</summary>
    public long Since { get; private set; } = since;

    /// <summary>Gets the containers in the last answer.</summary>
    public IReadOnlyList<ContainerInfo> Containers { get; private set; } = [];

    public bool IsFailing => _failingSince is not null;

    /// <summary>Gets whether this is a Podman engine that is in use, so that its events should be followed.</summary>
    public bool ShouldWatch => Since - _podmanContainersSeenAt < WatchRetentionSeconds;

    public void Update(EngineStatus status, IEnumerable<ContainerInfo> containers, long now)
    {
        if (status.IsSkipped)
        {
            return;
        }

        _status = status;
        if (status.Error is not null)
        {
            _failingSince ??= now;
            return;
        }

        _failingSince = null;
        Containers = [.. containers];
        Since = now;
        if (Containers is [{ Engine: "podman" }, ..])
        {
            _podmanContainersSeenAt = now;
        }
    }

    /// <summary>Determines whether the last answer is still current.</summary>
    /// <param name="changedAt">The time of the last event, or null if events are not being received.</param>
    /// <param name="mayHaveNewContainers">Whether a container may have been started on an engine that had none.</param>
    public bool CanSkip(long? changedAt, bool mayHaveNewContainers, long now)
    {
        if (IsFailing || now < Since)
        {
            return false;
        }

        if (!ShouldWatch && Containers.Count == 0 && socket.EndsWith("/podman.sock", StringComparison.Ordinal))
        {
            return !mayHaveNewContainers && now - Since < EmptyIntervalSeconds;
        }

        return changedAt + SettleSeconds < Since && now - Since < QuietIntervalSeconds;
    }

    /// <summary>Returns why the engine or one of its containers cannot be queried. An unused, stale socket is not a fault.</summary>
    public CollectorError? GetError(bool hasCrashedContainers, long now)
    {
        var source = $"container engine {socket}";
        if (now - _failingSince >= OutageDelaySeconds
            && (_status!.IsTimeout || _status.IsHttpError || hasCrashedContainers || Containers.Any(c => c.IsLive)))
        {
            return new CollectorError(source, _status.Error);
        }

        return Containers.FirstOrDefault(c => c.Exit?.Kind == ExitKind.Unknown) is { } damaged
            ? new CollectorError(source, $"container {NameSanitizer.Sanitize(damaged.Name)}: {damaged.Exit!.Reason}; remove or recreate it")
            : null;
    }
}
