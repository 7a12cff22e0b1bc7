using System.Collections.Concurrent;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// Polls the container engines in the background. Each poll starts a privileged helper process, so the interval adapts to container
/// activity.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
/// <param name="queryEngines">Queries the engines. The call can take several seconds.</param>
/// <param name="crashFile">The file in which <see cref="CrashTracker"/> saves its state, or null to disable persistence.</param>
/// <param name="changes">Allows Podman engines to be skipped while they have no events, or null to always query them.</param>
internal sealed class EnginePoller(
    string root,
    TimeProvider time,
    Func<EngineQuery, Task<EngineReport>> queryEngines,
    string? crashFile = null,
    EngineChangeMonitor? changes = null)
{
    /// <summary>
    /// The interval in seconds between calls to <see cref="Poll"/>, which is also the poll interval while containers are running.
    /// </summary>
    public const int IntervalSeconds = 30;

    /// <summary>The number of consecutive failures of all engines after which the polls slow down.</summary>
    private const int FailureThreshold = 3;

    /// <summary>Indicates that rootless Quadlets may exist. A failed one leaves nothing that the agent can see by itself.</summary>
    private const string QuadletGeneratorPath = "/usr/lib/systemd/user-generators/podman-user-generator";

    /// <summary>Rate-limits the polls that are triggered by container exits.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(10);

    /// <summary>Idle engines are still polled because a container can be in a crash loop.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly RestartTracker _tracker = new();
    private readonly CrashTracker _crashTracker = new(crashFile);
    private readonly ConcurrentQueue<ContainerRestart> _restarts = new();
    private readonly ConcurrentQueue<ContainerOomKill> _oomKills = new();
    private readonly Dictionary<string, TrackedEngine> _engines = new(StringComparer.Ordinal);
    private volatile EngineSnapshot? _latest;
    private volatile bool _isActive;
    private volatile int _consecutiveFailures;
    private volatile bool _mayHaveNewContainers;
    private HashSet<string> _runningIds = [];
    private long? _lastEventWindowEnd;

    /// <summary>Gets the poll interval for engines that are unreachable or whose sockets are visible only to the helper.</summary>
    public static TimeSpan RetryInterval { get; } = TimeSpan.FromMinutes(10);

    /// <summary>Gets the poll in progress, or a completed task if there is none.</summary>
    public Task PendingPoll { get; private set; } = Task.CompletedTask;

    /// <summary>Gets the most recent snapshot, or null until the first poll completes.</summary>
    public EngineSnapshot? Latest => _latest;

    /// <summary>Creates a poller that uses the helper, or queries the engines directly if the helper is not installed.</summary>
    public static EnginePoller Create(string root, TimeProvider time, string? crashFile, HelperClient? helper = null)
    {
        helper ??= new HelperClient(root, time);
        return new EnginePoller(root, time, QueryAsync, crashFile, new EngineChangeMonitor(time, WatchAsync));

        async Task<EngineReport> QueryAsync(EngineQuery query) => helper.IsAvailable
            ? EngineReport.Parse(await helper.RequestAsync(ListContainersTask.Name, query.ToArguments()).ConfigureAwait(false))
            : await ContainerEngineScanner.GetReportAsync(root, query, CancellationToken.None).ConfigureAwait(false);

        async Task WatchAsync(IReadOnlyList<string> sockets, Action<string> onLine, CancellationToken cancellationToken)
        {
            if (!helper.IsAvailable)
            {
                await PodmanEventWatcher.RunAsync(root, sockets, WriteLineAsync, cancellationToken).ConfigureAwait(false);
                return;
            }

            var lines = helper.StreamAsync(ListContainersTask.Name, [ListContainersTask.WatchArgument, .. sockets], cancellationToken);
            await foreach (var line in lines.ConfigureAwait(false))
            {
                onLine(line);
            }

            Task WriteLineAsync(string line)
            {
                onLine(line);
                return Task.CompletedTask;
            }
        }
    }

    /// <summary>Starts a poll if one is due.</summary>
    /// <param name="runningIds">The IDs of the Docker and Podman containers that have a cgroup.</param>
    public void Poll(HashSet<string> runningIds)
    {
        if (runningIds.Any(id => !_runningIds.Contains(id) && _latest?.Containers.ContainsKey(id) != true))
        {
            _mayHaveNewContainers = true;
        }

        _runningIds = runningIds;
        var hasContainers = runningIds.Count > 0;
        var hasSocket = ContainerEngineScanner.HasSystemSocket(root);
        if (_consecutiveFailures >= FailureThreshold)
        {
            StartPoll(_isActive ? IdleInterval : RetryInterval);
        }
        else if (_isActive || (hasSocket && hasContainers) || (_latest is null && _crashTracker.HasSavedEntries))
        {
            StartPoll(MinInterval);
        }
        else if (hasSocket || File.Exists(root + QuadletGeneratorPath))
        {
            StartPoll(IdleInterval);
        }
        else if (hasContainers)
        {
            StartPoll(RetryInterval);
        }
    }

    /// <summary>Looks for new containers unless the latest snapshot is newer than <paramref name="maxAge"/>.</summary>
    public void Refresh(TimeSpan maxAge)
    {
        _mayHaveNewContainers = true;
        StartPoll(maxAge);
    }

    public TimeSpan GetAge(EngineSnapshot snapshot) => time.GetElapsedTime(snapshot.Timestamp);

    public bool TryDequeueRestart(out ContainerRestart restart) => _restarts.TryDequeue(out restart);

    public bool TryDequeueOomKill(out ContainerOomKill kill) => _oomKills.TryDequeue(out kill);

    /// <summary>Closes the event streams. The next poll reopens them.</summary>
    public void StopWatching() => changes?.Dispose();

    private void StartPoll(TimeSpan maxAge)
    {
        lock (_lock)
        {
            if (PendingPoll.IsCompleted && !(_latest is { } latest && GetAge(latest) < maxAge))
            {
                PendingPoll = Task.Run(PollAsync);
            }
        }
    }

    private async Task PollAsync()
    {
        // The engines assign a timestamp to an event before storing it, so events from the most recent second are left for the next poll.
        var query = CreateQuery(until: time.GetUtcNow().ToUnixTimeSeconds() - 1);
        EngineReport report;
        var hasFailed = false;
        try
        {
            report = await queryEngines(query).ConfigureAwait(false);
            _lastEventWindowEnd = query.Window.Until;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or System.Text.Json.JsonException)
        {
            var sockets = _engines.Keys.Union(_crashTracker.GetSockets());
            report = EngineReport.Empty with { Engines = [.. sockets.Select(socket => new EngineStatus(socket, e.Message))] };
            hasFailed = true;
        }

        hasFailed |= report.Engines.Count > 0 && report.Engines.All(engine => engine.Error is not null);
        _consecutiveFailures = hasFailed ? _consecutiveFailures + 1 : 0;
        _latest = CreateSnapshot(UpdateEngines(report, query.Window), hasFailed, query.Window.Until);
        changes?.Watch([.. _engines.Values.Where(engine => engine.ShouldWatch).Select(engine => engine.Socket).Order()]);
    }

    private EngineQuery CreateQuery(long until)
    {
        var mayHaveNewContainers = _mayHaveNewContainers;
        _mayHaveNewContainers = false;
        var earliest = until - (long)RetryInterval.TotalSeconds;
        var skipped = _engines.Values.Where(engine => engine.CanSkip(changes?.GetLastChange(engine.Socket), mayHaveNewContainers, until));
        return new EngineQuery(new EventWindow(Math.Clamp(_lastEventWindowEnd ?? until, earliest, until), until))
        {
            SinceBySocket = _engines.ToDictionary(engine => engine.Key, engine => Math.Clamp(engine.Value.Since, earliest, until)),
            SkippedSockets = [.. skipped.Select(engine => engine.Socket)],
        };
    }

    /// <summary>Returns the report with the containers of the skipped engines added.</summary>
    private EngineReport UpdateEngines(EngineReport report, EventWindow window)
    {
        foreach (var socket in _engines.Keys.Except(report.Engines.Select(status => status.Socket)).ToList())
        {
            _engines.Remove(socket);
        }

        foreach (var status in report.Engines)
        {
            _engines.TryAdd(status.Socket, new TrackedEngine(status.Socket, window.Since));
            _engines[status.Socket].Update(status, report.Containers.Where(c => c.Socket == status.Socket), window.Until);
        }

        var unchanged = report.Engines.Where(status => status.IsSkipped).SelectMany(status => _engines[status.Socket].Containers);
        return report with { Containers = [.. report.Containers.Concat(unchanged).DistinctBy(c => c.Id)] };
    }

    private EngineSnapshot CreateSnapshot(EngineReport report, bool hasFailed, long now)
    {
        var containers = report.Containers.ToDictionary(c => c.Id, StringComparer.Ordinal);
        foreach (var restart in _tracker.Update(report, now))
        {
            _restarts.Enqueue(restart);
        }

        foreach (var kill in report.Events.Where(e => e.Action == ContainerAction.OomKill).DistinctBy(e => e.Id))
        {
            var limitBytes = containers.GetValueOrDefault(kill.Id)?.MemoryLimitBytes ?? 0;
            _oomKills.Enqueue(new ContainerOomKill(kill.Id, ContainerNameResolver.Normalize(kill.Name), limitBytes));
        }

        var trackedIds = _tracker.GetTrackedIds();
        var crashed = _crashTracker.Update(report, _tracker, now);
        var unknown = _engines.Values.Where(engine => engine.IsFailing).SelectMany(engine => engine.Containers).ToList();
        _isActive = report.Events.Count > 0 || crashed.Count > 0 || report.Engines.Any(engine => engine.IsTimeout)
            || report.Containers.Concat(unknown).Any(c => c.IsLive && trackedIds.Contains(c.Id));
        List<CollectorError> errors =
            [.. _engines.Values.Select(e => e.GetError(crashed.Exists(c => c.Socket == e.Socket), now)).OfType<CollectorError>()];
        if (_crashTracker.Error is { } error)
        {
            errors.Add(new CollectorError("crashed containers", error));
        }

        return new EngineSnapshot(time.GetTimestamp(), containers, hasFailed)
        {
            ProxmoxHostnames = report.ProxmoxHostnames,
            UnknownIds = unknown.Select(c => c.Id).ToHashSet(StringComparer.Ordinal),
            IdsWithRestartCount = trackedIds,
            CrashedContainers = crashed,
            Errors = errors,
        };
    }
}
