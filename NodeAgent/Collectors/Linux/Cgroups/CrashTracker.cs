using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>A service container that should be running but is not.</summary>
/// <param name="Reason">Why the container is down, or null if its engine does not respond, so that its state is unknown.</param>
internal sealed record CrashedContainer(string Id, string Name, string Socket, string? Reason);

/// <summary>
/// Determines which service containers are down. The engine's state decides, and events supply what it omits: whether a user stopped the
/// container. The results are persisted, because Docker keeps few events and Podman forgets a manual stop at the next boot.
/// </summary>
/// <param name="path">The file that stores one container per line, or null to disable persistence.</param>
internal sealed class CrashTracker(string? path)
{
    public const string FileName = "crashed-containers";

    /// <summary>How long to remember the containers of an engine whose socket is gone, as during a reboot or an upgrade.</summary>
    private const int RetentionSeconds = 60 * 60;

    private const string CrashedState = "crashed";
    private const string StoppedState = "stopped";

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private HashSet<string>? _savedLines;

    /// <summary>Gets whether this or an earlier agent process has saved a container.</summary>
    public bool HasSavedEntries => PathProbe.GetKind(path) != PathKind.Missing;

    /// <summary>Gets the error message if the last update could not read or write the file; otherwise, null.</summary>
    public string? Error { get; private set; }

    public IEnumerable<string> GetSockets() => _entries.Values.Select(entry => entry.Socket).Where(socket => socket.Length > 0);

    /// <param name="report">The containers of the engines that respond, and the status of all engines.</param>
    /// <param name="recent">The recent failures and stop requests.</param>
    /// <param name="now">Unix time in seconds.</param>
    public List<CrashedContainer> Update(EngineReport report, RestartTracker recent, long now)
    {
        Error = null;
        AccessFile(file => Load(file, now));
        foreach (var e in report.Events.Where(e => e.Action == ContainerAction.Start))
        {
            _entries.Remove(e.Id);
        }

        var crashed = new List<CrashedContainer>();
        foreach (var container in report.Containers)
        {
            if (GetState(container, report.Events, recent) is not { } state)
            {
                _entries.Remove(container.Id);
                continue;
            }

            _entries[container.Id] = new Entry(state, container.Socket, NameSanitizer.Sanitize(container.Name), now);
            if (state == CrashedState)
            {
                crashed.Add(new CrashedContainer(container.Id, container.Name, container.Socket, container.Exit!.Reason));
            }
        }

        var listedIds = report.Containers.Select(c => c.Id).ToHashSet(StringComparer.Ordinal);
        foreach (var (id, entry) in _entries.Where(entry => !listedIds.Contains(entry.Key)).ToList())
        {
            var engine = report.Engines.FirstOrDefault(e => e.Socket == entry.Socket);
            var isRemoved = engine is null ? now - entry.ListedAt > RetentionSeconds : engine.Error is null;
            if (isRemoved)
            {
                _entries.Remove(id);
            }
            else if (entry.State == CrashedState)
            {
                crashed.Add(new CrashedContainer(id, entry.Name, entry.Socket, Reason: null));
            }
        }

        AccessFile(Save);
        return crashed;
    }

    /// <summary>The events of a Quadlet carry the ID of its removed container, so they are matched by name.</summary>
    private static bool IsStoppedQuadlet(ContainerInfo container, IReadOnlyList<ContainerEvent> events) =>
        container.Engine == QuadletReader.EngineName
        && events.LastOrDefault(e => e.Name == container.Name && e.Action is ContainerAction.Start or ContainerAction.Stop)
            is { Action: ContainerAction.Stop };

    private string? GetState(ContainerInfo container, IReadOnlyList<ContainerEvent> events, RestartTracker recent)
    {
        var previous = _entries.GetValueOrDefault(container.Id)?.State;
        var isStopped = previous == StoppedState || recent.HasStopRequest(container.Id) || IsStoppedQuadlet(container, events);
        return container.Exit?.Kind switch
        {
            null => null,
            ExitKind.StartFailed or ExitKind.StoppedByEngine => CrashedState,
            ExitKind.Stopped => StoppedState,
            ExitKind.Failed => isStopped ? StoppedState : CrashedState,
            _ when previous == StoppedState => StoppedState,
            _ when isStopped => null,
            _ => previous == CrashedState || recent.HasFailed(container.Id) ? CrashedState : null,
        };
    }

    private void Load(string file, long now)
    {
        if (_savedLines is not null)
        {
            return;
        }

        _savedLines = PathProbe.FileExists(file) ? [.. File.ReadAllLines(file)] : [];
        foreach (var fields in _savedLines.Select(line => line.Split('\t')))
        {
            // Agents before version 0.6.0 saved only the IDs of crashed containers.
            _entries[fields[0]] = fields is [_, var state, var socket, var name]
                ? new Entry(state, socket, name, now)
                : new Entry(CrashedState, "", "", now);
        }
    }

    private void Save(string file)
    {
        var lines = _entries.Select(entry => $"{entry.Key}\t{entry.Value.State}\t{entry.Value.Socket}\t{entry.Value.Name}").ToHashSet();
        if (_savedLines is null || _savedLines.SetEquals(lines))
        {
            return;
        }

        if (lines.Count == 0)
        {
            File.Delete(file);
        }
        else
        {
            FileModes.WriteAtomically(file, Encoding.UTF8.GetBytes(string.Join('\n', lines)), FileModes.OwnerFile);
        }

        _savedLines = lines;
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

    private sealed record Entry(string State, string Socket, string Name, long ListedAt);
}
