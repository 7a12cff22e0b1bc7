using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <param name="Name">As in the container's metrics.</param>
internal readonly record struct ContainerRestart(string Id, string Name, long Count);

/// <summary>
/// Finds unplanned restarts in successive engine reports. Restarts by an engine's restart policy come from its restart count. Restarts by
/// systemd or Swarm, which usually create a new container, come from its events: a failure followed by a start under the same name.
/// </summary>
internal sealed class RestartTracker
{
    /// <summary>Seconds from an end to a start that still counts as a restart. The longest backoff, of Kubernetes, is 5 minutes.</summary>
    public const int MaxRestartDelay = 6 * 60;

    /// <summary>Seconds after a stop request in which a failure is attributed to it. A signal may also just reload the config.</summary>
    private const int MaxStopDuration = 2 * 60;

    /// <summary>Seconds from SIGKILL to the removal within which both are attributed to <c>podman rm --force</c>.</summary>
    private const int MaxRemovalDelay = 10;

    /// <summary>Seconds for which a count outlives its container, as one of several engines may miss some polls.</summary>
    private const int CountRetention = 60 * 60;

    private readonly Dictionary<string, (long Count, long Time)> _counts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _stopRequests = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ContainerEvent> _failures = new(StringComparer.Ordinal);

    /// <summary>Returns the restarts since the previous report.</summary>
    /// <param name="now">Unix seconds.</param>
    public List<ContainerRestart> Update(EngineReport report, long now)
    {
        var restarts = new List<ContainerRestart>();
        var started = report.Events.Where(e => e.Action == ContainerAction.Start).Select(e => e.Id).ToHashSet(StringComparer.Ordinal);
        foreach (var container in report.Containers)
        {
            var isKnown = _counts.TryGetValue(container.Id, out var previous);
            if (container.RestartCount is not { } count)
            {
                if (isKnown)
                {
                    _counts[container.Id] = (previous.Count, now);
                }

                continue;
            }

            // A manual start resets the count. The first count of a container that started earlier is only a baseline.
            var added = isKnown ? count - (count < previous.Count ? 0 : previous.Count) : started.Contains(container.Id) ? count : 0;
            _counts[container.Id] = (count, now);
            if (added > 0)
            {
                restarts.Add(new ContainerRestart(container.Id, ContainerNames.Normalize(container.Name), added));
            }
        }

        foreach (var e in report.Events)
        {
            var name = ContainerNames.Normalize(e.Name);
            if (Apply(e, name))
            {
                restarts.Add(new ContainerRestart(e.Id, name, 1));
            }
        }

        RemoveWhere(_counts, c => now - c.Time > CountRetention);
        RemoveWhere(_stopRequests, time => now - time > MaxStopDuration);
        RemoveWhere(_failures, failure => now - failure.Time > MaxRestartDelay);
        return restarts;
    }

    /// <summary>The containers whose restart count the engine has reported.</summary>
    public ImmutableHashSet<string> CountedIds() => [.. _counts.Keys];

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

    /// <summary>Returns whether the event is a restart that the engine's count doesn't include.</summary>
    private bool Apply(ContainerEvent e, string name)
    {
        switch (e.Action)
        {
            case ContainerAction.Stop:
                _stopRequests[e.Id] = e.Time;

                // The engine may log the request after the exit that it caused.
                if (_failures.GetValueOrDefault(name)?.Id == e.Id)
                {
                    _failures.Remove(name);
                }

                return false;

            case ContainerAction.Remove:
                if (_failures.GetValueOrDefault(name) is { Action: ContainerAction.Killed } killed
                    && killed.Id == e.Id && e.Time - killed.Time <= MaxRemovalDelay)
                {
                    _failures.Remove(name);
                }

                return false;

            case ContainerAction.Fail or ContainerAction.Killed:
                if (!_stopRequests.TryGetValue(e.Id, out var requested) || e.Time - requested > MaxStopDuration)
                {
                    _failures[name] = e;
                }

                return false;

            default:
                _stopRequests.Remove(e.Id);

                // A container with a restart policy is counted by its engine. Replacing it is a deployment.
                return _failures.Remove(name, out var failure)
                    && e.Time - failure.Time <= MaxRestartDelay
                    && _counts.GetValueOrDefault(failure.Id).Count == 0;
        }
    }
}
