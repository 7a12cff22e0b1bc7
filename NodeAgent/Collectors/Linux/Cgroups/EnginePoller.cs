using System.Collections.Concurrent;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>The result of polling the container engines.</summary>
/// <param name="Timestamp">The monotonic timestamp at which the poll completed.</param>
/// <param name="Error">The error message, or null if the poll succeeded.</param>
internal sealed record EngineSnapshot(long Timestamp, IReadOnlyDictionary<string, ContainerInfo> Containers, string? Error = null)
{
    public IReadOnlyDictionary<string, string> ProxmoxHostnames { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Gets the IDs of the containers for which an engine reports a restart count.</summary>
    public IReadOnlySet<string> IdsWithRestartCount { get; init; } = ImmutableHashSet<string>.Empty;

    /// <summary>Gets the service containers that crashed and have not been restarted.</summary>
    public IReadOnlyList<ContainerInfo> CrashedContainers { get; init; } = [];

    /// <summary>Gets the error message if the crashed containers could not be loaded or saved; otherwise, null.</summary>
    public string? CrashFileError { get; init; }
}

/// <summary>
/// Polls the container engines in the background. Each poll starts a privileged helper process, so the interval adapts to container
/// activity.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
/// <param name="queryEngines">Queries the engines. The call can take several seconds.</param>
/// <param name="crashFile">The file in which <see cref="CrashTracker"/> saves its state, or null to disable persistence.</param>
internal sealed class EnginePoller(
    string root, TimeProvider time, Func<EventWindow, Task<EngineReport>> queryEngines, string? crashFile = null)
{
    /// <summary>
    /// The interval in seconds between calls to <see cref="Poll"/>, which is also the poll interval while containers are running.
    /// </summary>
    public const int IntervalSeconds = 30;

    /// <summary>The number of consecutive failures after which the engines are considered unreachable.</summary>
    private const int FailureThreshold = 3;

    /// <summary>Rate-limits the polls that are triggered by container exits.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(10);

    /// <summary>Idle engines are still polled because a container can be in a crash loop.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly RestartTracker _tracker = new();
    private readonly CrashTracker _crashTracker = new(crashFile);
    private readonly ConcurrentQueue<ContainerRestart> _restarts = new();
    private volatile EngineSnapshot? _latest;
    private volatile bool _isActive;
    private volatile int _consecutiveFailures;
    private long? _lastEventWindowEnd;

    /// <summary>Gets the poll interval for engines that are unreachable or whose sockets are visible only to the helper.</summary>
    public static TimeSpan RetryInterval { get; } = TimeSpan.FromMinutes(10);

    /// <summary>Gets the poll in progress, or a completed task if there is none.</summary>
    public Task PendingPoll { get; private set; } = Task.CompletedTask;

    /// <summary>Gets the most recent snapshot, or null until the first poll completes.</summary>
    public EngineSnapshot? Latest => _latest;

    /// <summary>Gets the error message if an engine with running containers has become unreachable; otherwise, null.</summary>
    public string? OutageReason => _isActive && _consecutiveFailures >= FailureThreshold ? _latest?.Error : null;

    /// <summary>Creates a poller that uses the helper, or queries the engines directly if the helper is not installed.</summary>
    public static EnginePoller Create(string root, TimeProvider time, string? crashFile)
    {
        var helper = new HelperClient(root, time);
        return new EnginePoller(root, time, QueryAsync, crashFile);

        async Task<EngineReport> QueryAsync(EventWindow window) => helper.IsAvailable
            ? EngineReport.Parse(await helper.RequestAsync("containers", $"{window.Since}", $"{window.Until}").ConfigureAwait(false))
            : await ContainerEngineScanner.GetReportAsync(root, window, CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Starts a poll if one is due.</summary>
    /// <param name="hasContainers">Whether any Docker or Podman cgroups exist.</param>
    public void Poll(bool hasContainers)
    {
        var hasSocket = ContainerEngineScanner.HasSystemSocket(root);
        if (_consecutiveFailures >= FailureThreshold)
        {
            Refresh(_isActive ? IdleInterval : RetryInterval);
        }
        else if (_isActive || (hasSocket && hasContainers) || (_latest is null && _crashTracker.HasSavedCrashes))
        {
            Refresh(MinInterval);
        }
        else if (hasSocket || hasContainers)
        {
            Refresh(hasSocket ? IdleInterval : RetryInterval);
        }
    }

    /// <summary>Starts a poll unless the latest snapshot is newer than <paramref name="maxAge"/>.</summary>
    public void Refresh(TimeSpan maxAge)
    {
        lock (_lock)
        {
            if (PendingPoll.IsCompleted && !(_latest is { } latest && GetAge(latest) < maxAge))
            {
                PendingPoll = Task.Run(PollAsync);
            }
        }
    }

    public TimeSpan GetAge(EngineSnapshot snapshot) => time.GetElapsedTime(snapshot.Timestamp);

    public bool TryDequeueRestart(out ContainerRestart restart) => _restarts.TryDequeue(out restart);

    private async Task PollAsync()
    {
        // The engines assign a timestamp to an event before storing it, so events from the most recent second are left for the next poll.
        var until = time.GetUtcNow().ToUnixTimeSeconds() - 1;
        var since = Math.Clamp(_lastEventWindowEnd ?? until, until - (long)RetryInterval.TotalSeconds, until);
        try
        {
            var report = await queryEngines(new EventWindow(since, until)).ConfigureAwait(false);
            _lastEventWindowEnd = until;
            foreach (var restart in _tracker.Update(report, until))
            {
                _restarts.Enqueue(restart);
            }

            var trackedIds = _tracker.GetTrackedIds();
            var crashed = _crashTracker.Update(report, _tracker.GetFailedIds(), until);
            _isActive = report.Events.Count > 0 || crashed.Count > 0 || report.Containers.Any(c => c.IsLive && trackedIds.Contains(c.Id));
            _consecutiveFailures = 0;
            _latest = new EngineSnapshot(time.GetTimestamp(), report.Containers.ToDictionary(c => c.Id, StringComparer.Ordinal))
            {
                ProxmoxHostnames = report.ProxmoxHostnames,
                IdsWithRestartCount = trackedIds,
                CrashedContainers = crashed,
                CrashFileError = _crashTracker.Error,
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or System.Text.Json.JsonException)
        {
            _consecutiveFailures++;
            _latest = new EngineSnapshot(time.GetTimestamp(), ImmutableDictionary<string, ContainerInfo>.Empty, e.Message);
        }
    }
}
