using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <param name="Name">The container name as used in metric labels.</param>
internal readonly record struct ContainerRestart(string Id, string Name, long Count);

/// <summary>
/// Detects unplanned restarts from successive engine reports. Restarts triggered by a restart policy are read from the engine's restart
/// count. Restarts triggered by systemd or Swarm usually create a new container. They are detected as a failure event followed by a start
/// event with the same container name.
/// </summary>
internal sealed class RestartTracker
{
    /// <summary>
    /// The maximum time in seconds between an exit and a start that counts as a restart. The longest backoff, used by Kubernetes, is 5
    /// minutes.
    /// </summary>
    public const int MaxRestartDelaySeconds = 6 * 60;

    /// <summary>
    /// Failures within this many seconds of a stop request are treated as intentional. The window is limited because a signal can also
    /// request a config reload rather than a stop.
    /// </summary>
    private const int MaxStopDurationSeconds = 2 * 60;

    /// <summary>A SIGKILL followed by removal within this many seconds is attributed to <c>podman rm --force</c>.</summary>
    private const int MaxRemovalDelaySeconds = 10;

    /// <summary>
    /// How long restart counts are retained after a container disappears. On a host with several engines, one engine can temporarily fail
    /// to respond to polls.
    /// </summary>
    private const int CountRetentionSeconds = 60 * 60;

    private readonly Dictionary<string, (long Count, long Time)> _restartCounts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _stopRequests = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ContainerEvent> _failures = new(StringComparer.Ordinal);
    private long _previousTime;

    /// <summary>Returns the restarts that occurred since the previous report.</summary>
    /// <param name="now">Unix time in seconds.</param>
    public List<ContainerRestart> Update(EngineReport report, long now)
    {
        // Entries expire by the time of the previous report, because an engine that was unresponsive delivers its events late.
        RemoveWhere(_stopRequests, time => _previousTime - time > MaxStopDurationSeconds);
        RemoveWhere(_failures, failure => _previousTime - failure.Time > MaxRestartDelaySeconds);
        _previousTime = now;

        var restarts = new List<ContainerRestart>();
        var startedIds = report.Events.Where(e => e.Action == ContainerAction.Start).Select(e => e.Id).ToHashSet(StringComparer.Ordinal);
        foreach (var container in report.Containers)
        {
            var isKnown = _restartCounts.TryGetValue(container.Id, out var previous);
            if (container.RestartCount is not { } count)
            {
                if (isKnown)
                {
                    _restartCounts[container.Id] = (previous.Count, now);
                }

                continue;
            }

            // A manual start resets the restart count. For a container that was already running, the first observed count is used only as a
            // baseline.
            var newRestarts = isKnown
                ? count - (count < previous.Count ? 0 : previous.Count)
                : startedIds.Contains(container.Id) ? count : 0;
            _restartCounts[container.Id] = (count, now);
            if (newRestarts > 0)
            {
                restarts.Add(new ContainerRestart(container.Id, ContainerNameResolver.Normalize(container.Name), newRestarts));
            }
        }

        foreach (var e in report.Events)
        {
            var name = ContainerNameResolver.Normalize(e.Name);
            if (ApplyEvent(e, name))
            {
                restarts.Add(new ContainerRestart(e.Id, name, 1));
            }
        }

        RemoveWhere(_restartCounts, c => now - c.Time > CountRetentionSeconds);
        return restarts;
    }

    /// <summary>Returns the IDs of the containers for which the engine has reported a restart count.</summary>
    public ImmutableHashSet<string> GetTrackedIds() => [.. _restartCounts.Keys];

    /// <summary>Determines whether the container recently failed without a stop request and has not been replaced.</summary>
    public bool HasFailed(string id) => _failures.Values.Any(failure => failure.Id == id);

    /// <summary>Determines whether the container was recently stopped or signaled, and has not been started since.</summary>
    public bool HasStopRequest(string id) => _stopRequests.ContainsKey(id);

    private static void RemoveWhere<T>(Dictionary<string, T> entries, Func<T, bool> isExpired)
    {
        foreach (var (key, value) in entries)
        {
            if (isExpired(value))
            {
                entries.Remove(key);
            }
        }
    }

    /// <summary>Returns true if the event is a restart that is not included in the engine's restart count.</summary>
    private bool ApplyEvent(ContainerEvent e, string name)
    {
        switch (e.Action)
        {
            case ContainerAction.Stop:
                _stopRequests[e.Id] = e.Time;

                // The engine can log a stop request after the exit that the request caused.
                if (_failures.GetValueOrDefault(name)?.Id == e.Id)
                {
                    _failures.Remove(name);
                }

                return false;

            case ContainerAction.Remove:
                if (_failures.GetValueOrDefault(name) is { Action: ContainerAction.Killed } killed
                    && killed.Id == e.Id && e.Time - killed.Time <= MaxRemovalDelaySeconds)
                {
                    _failures.Remove(name);
                }

                return false;

            case ContainerAction.Fail or ContainerAction.Killed:
                if (!_stopRequests.TryGetValue(e.Id, out var requestedAt) || e.Time - requestedAt > MaxStopDurationSeconds)
                {
                    _failures[name] = e;
                }

                return false;

            case ContainerAction.OomKill:
                return false;

            default:
                _stopRequests.Remove(e.Id);

                // The engine already counts restarts for containers with a restart policy, so replacing such a container is treated as a
                // deployment.
                return _failures.Remove(name, out var failure)
                    && e.Time - failure.Time <= MaxRestartDelaySeconds
                    && _restartCounts.GetValueOrDefault(failure.Id).Count == 0;
        }
    }
}
