using System.Collections.Concurrent;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>The outcome of one poll.</summary>
/// <param name="Timestamp">When it completed, by the monotonic clock.</param>
/// <param name="Error">Null: the engines answered.</param>
internal sealed record EngineSnapshot(long Timestamp, IReadOnlyDictionary<string, ContainerInfo> Containers, string? Error = null)
{
    public IReadOnlyDictionary<string, string> Guests { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Ids of the containers whose restarts an engine reports.</summary>
    public IReadOnlySet<string> Counted { get; init; } = ImmutableHashSet<string>.Empty;
}

/// <summary>
/// Polls the container engines in the background. Each poll starts the helper as a root process, so the interval depends on how much there
/// is to watch.
/// </summary>
/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
/// <param name="request">Queries the engines; may take seconds.</param>
internal sealed class EnginePoller(string root, TimeProvider time, Func<EventWindow, Task<EngineReport>> request)
{
    /// <summary>Seconds between two calls of <see cref="Poll"/>, and between two polls while containers run.</summary>
    public const int Interval = 30;

    /// <summary>Consecutive failures after which the engines count as unreachable.</summary>
    private const int MaxFailures = 3;

    /// <summary>Limits the polls that ending containers trigger.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(10);

    /// <summary>An engine without running containers may have one in a crash loop.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly RestartTracker _tracker = new();
    private readonly ConcurrentQueue<ContainerRestart> _restarts = new();
    private volatile EngineSnapshot? _latest;
    private volatile bool _isActive;
    private volatile int _failures;
    private long? _eventsUntil;

    /// <summary>The interval for engines that are unreachable, or whose sockets only the helper can see.</summary>
    public static TimeSpan RetryInterval { get; } = TimeSpan.FromMinutes(10);

    /// <summary>Completed when no poll is in progress.</summary>
    public Task Pending { get; private set; } = Task.CompletedTask;

    /// <summary>Null until the first poll completes.</summary>
    public EngineSnapshot? Latest => _latest;

    /// <summary>Why an engine that reported running containers no longer answers; null otherwise.</summary>
    public string? Outage => _isActive && _failures >= MaxFailures ? _latest?.Error : null;

    /// <summary>Polls through the helper, or directly where it is not installed.</summary>
    public static EnginePoller Create(string root, TimeProvider time)
    {
        var helper = new HelperClient(root, time);
        return new EnginePoller(root, time, async window => helper.IsThere
            ? EngineReport.Parse(await helper.AskAsync("containers", $"{window.Since}", $"{window.Until}").ConfigureAwait(false))
            : await ContainerEngines.ReportAsync(root, window, CancellationToken.None).ConfigureAwait(false));
    }

    /// <summary>Starts a poll if one is due.</summary>
    /// <param name="hasContainers">Whether there are cgroups of Docker or Podman.</param>
    public void Poll(bool hasContainers)
    {
        var hasSocket = ContainerEngines.HasSystemSocket(root);
        if (_failures >= MaxFailures)
        {
            Refresh(_isActive ? IdleInterval : RetryInterval);
        }
        else if (_isActive || (hasSocket && hasContainers))
        {
            Refresh(MinInterval);
        }
        else if (hasSocket || hasContainers)
        {
            Refresh(hasSocket ? IdleInterval : RetryInterval);
        }
    }

    /// <summary>Starts a poll unless the latest one is more recent than <paramref name="maxAge"/>.</summary>
    public void Refresh(TimeSpan maxAge)
    {
        lock (_lock)
        {
            if (Pending.IsCompleted && !(_latest is { } latest && AgeOf(latest) < maxAge))
            {
                Pending = Task.Run(PollAsync);
            }
        }
    }

    public TimeSpan AgeOf(EngineSnapshot snapshot) => time.GetElapsedTime(snapshot.Timestamp);

    public bool TryTakeRestart(out ContainerRestart restart) => _restarts.TryDequeue(out restart);

    private async Task PollAsync()
    {
        // An engine stamps an event before it stores it, so the latest second is left for the next poll.
        var until = time.GetUtcNow().ToUnixTimeSeconds() - 1;
        var since = Math.Clamp(_eventsUntil ?? until, until - (long)RetryInterval.TotalSeconds, until);
        try
        {
            var report = await request(new EventWindow(since, until)).ConfigureAwait(false);
            _eventsUntil = until;
            _tracker.Update(report, until).ForEach(_restarts.Enqueue);
            var counted = _tracker.CountedIds();
            _isActive = report.Events.Count > 0 || report.Containers.Any(c => c.IsLive && counted.Contains(c.Id));
            _failures = 0;
            _latest = new EngineSnapshot(time.GetTimestamp(), report.Containers.ToDictionary(c => c.Id, StringComparer.Ordinal))
            {
                Guests = report.Guests,
                Counted = counted,
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or System.Text.Json.JsonException)
        {
            _failures++;
            _latest = new EngineSnapshot(time.GetTimestamp(), ImmutableDictionary<string, ContainerInfo>.Empty, e.Message);
        }
    }
}
