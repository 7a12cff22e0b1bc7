using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// Tracks service containers that crashed and have not been restarted. Container IDs are persisted because a crash can be distinguished
/// from <c>docker stop</c> only by the events at exit time, and Docker keeps a limited event history.
/// </summary>
/// <param name="path">The file that stores one container ID per line, or null to disable persistence.</param>
internal sealed class CrashTracker(string? path)
{
    public const string FileName = "crashed-containers";

    /// <summary>
    /// How long to track a container that is no longer listed. On a host with multiple engines, one engine can be temporarily unavailable.
    /// </summary>
    private const int RetentionSeconds = 60 * 60;

    private readonly Dictionary<string, long> _lastListedAt = new(StringComparer.Ordinal);
    private HashSet<string>? _savedIds;

    /// <summary>Gets whether this or an earlier agent process has saved a crash.</summary>
    public bool HasSavedCrashes => PathProbe.GetKind(path) != PathKind.Missing;

    /// <summary>Gets the error message if the last update could not read or write the file; otherwise, null.</summary>
    public string? Error { get; private set; }

    /// <summary>Updates the tracked containers and returns those that crashed and are still in the exited state.</summary>
    /// <param name="failedIds">The IDs of containers that exited with an error without a stop request and have not restarted.</param>
    /// <param name="now">Unix time in seconds.</param>
    public List<ContainerInfo> Update(EngineReport report, IReadOnlySet<string> failedIds, long now)
    {
        Error = null;
        AccessFile(file => Load(file, now));
        foreach (var e in report.Events.Where(e => e.Action is ContainerAction.Start or ContainerAction.Stop))
        {
            _lastListedAt.Remove(e.Id);
        }

        foreach (var container in report.Containers)
        {
            if (container.IsLive)
            {
                _lastListedAt.Remove(container.Id);
            }
            else if (_lastListedAt.ContainsKey(container.Id) || (container.IsServiceFailure && failedIds.Contains(container.Id)))
            {
                _lastListedAt[container.Id] = now;
            }
        }

        foreach (var (id, _) in _lastListedAt.Where(entry => now - entry.Value > RetentionSeconds))
        {
            _lastListedAt.Remove(id);
        }

        AccessFile(Save);
        return [.. report.Containers.Where(c => c.IsExited && _lastListedAt.ContainsKey(c.Id))];
    }

    private void Load(string file, long now)
    {
        if (_savedIds is null)
        {
            _savedIds = PathProbe.FileExists(file) ? [.. File.ReadAllLines(file)] : [];
            foreach (var id in _savedIds)
            {
                _lastListedAt[id] = now;
            }
        }
    }

    private void Save(string file)
    {
        if (_savedIds is null || _savedIds.SetEquals(_lastListedAt.Keys))
        {
            return;
        }

        if (_lastListedAt.Count == 0)
        {
            File.Delete(file);
        }
        else
        {
            FileModes.WriteAtomically(file, Encoding.UTF8.GetBytes(string.Join('\n', _lastListedAt.Keys)), FileModes.OwnerFile);
        }

        _savedIds = [.. _lastListedAt.Keys];
    }

    private void AccessFile(Action<string> action)
    {
        try
        {
            if (path is not null)
            {
                action(path);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Error = $"cannot access {path}: {e.Message}";
        }
    }
}
