using ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;
using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;
using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>Reports the metrics and status of applications. All I/O runs in the background, so it never delays a sample.</summary>
/// <param name="discovery">The source of discovered applications, or null to monitor only the configured ones.</param>
internal sealed class ApplicationCollector(ApplicationSettings settings, ApplicationContext context, ApplicationDiscovery? discovery = null)
    : ICollector, ISlowCounterSource, ILiveTable
{
    private const int ScanIntervalTicks = 60;
    private const int CacheRetryIntervalTicks = 15;

    /// <summary>Limits the size of live samples, each of which includes all errors.</summary>
    private const int MaxPodErrors = 5;

    /// <summary>The scan interval while a discovered application is down, because it may have restarted at another address.</summary>
    private const int RecoveryScanIntervalTicks = 10;

    /// <summary>The time allowed for closing connections at shutdown. Databases log connections that are not closed properly.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromMilliseconds(300);

    private readonly List<MonitoredApplication> _applications = [.. settings.Targets.Select(t => new MonitoredApplication(t, context))];
    private (MonitoredApplication Application, ImmutableArray<MetricDescriptor> Descriptors)[] _layout = [];
    private (MonitoredApplication Application, int Column)[] _columns = [];
    private volatile WorkloadLine[] _lines = [];
    private Task<List<DiscoveredApplication>>? _scan;
    private long _lastScanTick = -ScanIntervalTicks;
    private bool _hasStoppedProcesses;
    private bool _isRestored;
    private bool _isRecovering;
    private string? _discoveryError;
    private string? _cacheError;
    private Task _cacheRetry = Task.CompletedTask;
    private AssignedTargetSet _assigned = AssignedTargetSet.Empty;
    private Dictionary<string, string> _replacementNotices = [];

    public string Name => CollectorNames.Applications;

    /// <summary>Gets the scrape targets from seeds, or null if the collector runs without a seed.</summary>
    public AssignedTargets? AssignedTargets { get; init; }

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<CollectorError> Errors { get; private set; } = [];

    public bool HasBaseline => true;

    public KubernetesTable KubernetesTable { get; } = new();

    /// <summary>Gets a task that completes when the work started by the last <see cref="Read"/> has finished or failed.</summary>
    public Task PendingWork =>
        Task.WhenAny(Task.WhenAll(_applications.Select(a => a.PendingPoll).Append(_scan ?? Task.CompletedTask).Append(_cacheRetry)));

    /// <summary>Waits for the first poll of each application. If used, this method must be called before <see cref="Read"/>.</summary>
    public async Task LoadAsync()
    {
        // Two rounds are needed: one to discover applications and one to poll them.
        for (var round = 0; round < 2; round++)
        {
            Read(default);
            await PendingWork.ConfigureAwait(false);
        }
    }

    public void Read(in CollectorTick tick)
    {
        var hasChanged = UpdateAssignedTargets();
        hasChanged |= UpdateCacheError(tick.Number);
        hasChanged |= UpdateDiscovery(tick.Number) || _lines.Length != _applications.Count + _assigned.Rejected.Length;
        foreach (var application in _applications)
        {
            hasChanged |= application.Update(tick.Number);
        }

        if (hasChanged)
        {
            UpdateLayout();
            UpdateStatus();
            KubernetesTable.Update(_applications);
        }
    }

    public void Write(Span<long> values)
    {
        foreach (var (application, descriptors) in _layout)
        {
            application.Write(values[..descriptors.Length]);
            values = values[descriptors.Length..];
        }
    }

    /// <summary>Buckets and labeled histogram series have no rate columns, which would take about six times as much space.</summary>
    public bool IsSlow(int column) => !FoldedHistogram.IsBucket(Descriptors[column]) && !HistogramColumns.IsLabeled(Descriptors[column]);

    public ReadingTime GetReadingTime(int column) => _columns[column].Application.GetReadingTime(_columns[column].Column);

    /// <summary>Returns the application list. This method is thread-safe.</summary>
    public object CreateSnapshot(TimeProvider timeProvider) => new WorkloadList
    {
        TimeMs = timeProvider.GetUtcNow().ToUnixTimeMilliseconds(),
        Workloads = { _lines.OrderByDescending(line => line.HasProblem).ThenBy(line => line.Name, StringComparer.Ordinal) },
    };

    public void Reset()
    {
    }

    public void Dispose()
    {
        foreach (var application in _applications)
        {
            application.Dispose();
        }

        Task.WaitAny([Task.WhenAll(_applications.Select(a => a.Closed))], CloseTimeout);
    }

    /// <returns>True if the error has changed.</returns>
    private bool UpdateCacheError(long tick)
    {
        var previous = _cacheError;
        _cacheError = AssignedTargets?.CacheError;
        if (_cacheError is not null && tick % CacheRetryIntervalTicks == 0 && _cacheRetry.IsCompleted)
        {
            _cacheRetry = Task.Run(AssignedTargets!.RetryCacheWrite);
        }

        return _cacheError != previous;
    }

    /// <returns>True if the targets have changed.</returns>
    private bool UpdateAssignedTargets()
    {
        if (AssignedTargets?.Current is not { } assigned || ReferenceEquals(assigned, _assigned))
        {
            return false;
        }

        _assigned = assigned;
        var added = assigned.Targets.ToList();
        foreach (var application in _applications.ToList())
        {
            var target = added.Find(t => t.Name == application.Target.Name);
            var wasAssigned = application.Target.Assignment is not null;
            if (wasAssigned && target is not null)
            {
                application.UpdateAssignment(target);
                added.Remove(target);
            }
            else if (wasAssigned || target is not null)
            {
                application.Dispose();
                _applications.Remove(application);
            }
        }

        _applications.AddRange(added.Select(target => new MonitoredApplication(target, context)));

        // Scan again, because a target replaces the discovered application at its address.
        _lastScanTick = -ScanIntervalTicks;
        return true;
    }

    /// <summary>Applies the result of a completed scan, and starts the next scan if it is due.</summary>
    /// <returns>True if a scan has completed.</returns>
    private bool UpdateDiscovery(long tick)
    {
        // The first sample must contain the exited applications, because the seed resolves the alerts of series that are gone.
        if (!_isRestored && discovery is not null)
        {
            _isRestored = true;
            ApplyScan(discovery.GetApplications(), tick);
        }

        if (_scan is { IsCompleted: true } scan)
        {
            _scan = null;
            _discoveryError = scan.Exception?.GetBaseException().Message ?? discovery!.Error;
            if (scan.IsCompletedSuccessfully)
            {
                ApplyScan(scan.GetAwaiter().GetResult(), tick);
                _replacementNotices = discovery!.GetReplacementNotices();
            }

            return true;
        }

        var interval = _isRecovering ? RecoveryScanIntervalTicks : ScanIntervalTicks;
        if (_scan is null && discovery is not null && tick - _lastScanTick >= interval)
        {
            _lastScanTick = tick;
            discovery.AssignedTargets = _assigned.Targets;
            discovery.ReportedNames =
                [.. _applications.Where(a => a is { Target.Process: not null, IsAvailabilityKnown: true }).Select(a => a.Target.Name)];
            _scan = Task.Run(discovery.ScanAsync);
        }

        return false;
    }

    private void ApplyScan(List<DiscoveredApplication> found, long tick)
    {
        // The scan may have started before a target was assigned.
        found.RemoveAll(f => _assigned.Targets.Any(target => target.Name == f.Target.Name));
        _hasStoppedProcesses = found.Exists(f => f.State == ProcessState.Stopped);
        foreach (var application in _applications.FindAll(a => a.Target.Process is not null))
        {
            var match = found.Find(f => f.Target.Name == application.Target.Name && f.Target.Type == application.Target.Type);
            if (match is { State: ProcessState.Running })
            {
                application.UpdateTarget(match.Target);
                found.Remove(match);
            }
            else if (match is { State: ProcessState.Exited })
            {
                application.MarkExited(tick);
                found.Remove(match);
            }
            else
            {
                application.Dispose();
                _applications.Remove(application);
            }
        }

        foreach (var (target, state) in found.Where(f => f.State != ProcessState.Stopped))
        {
            var application = new MonitoredApplication(target, context);
            if (state == ProcessState.Exited)
            {
                application.MarkExited(tick);
            }

            _applications.Add(application);
        }
    }

    private void UpdateLayout()
    {
        var layout = _applications.Select(a => (Application: a, a.Descriptors)).ToArray();
        if (!layout.SequenceEqual(_layout))
        {
            _layout = layout;
            _columns = [.. layout.SelectMany(entry => entry.Descriptors.Select((_, column) => (entry.Application, column)))];
            Descriptors = [.. layout.SelectMany(entry => entry.Descriptors)];
        }
    }

    private WorkloadLine GetLine(MonitoredApplication application)
    {
        if (application.Target.Assignment is null || !_replacementNotices.TryGetValue(application.Target.Name, out var notice))
        {
            return application.Line;
        }

        var line = application.Line.Clone();
        line.Application.Message = line.Application.Message.Length == 0 ? notice : $"{line.Application.Message}; {notice}";
        return line;
    }

    private void UpdateStatus()
    {
        _lines = [.. _applications.Select(GetLine), .. _assigned.Rejected];
        _isRecovering = _hasStoppedProcesses || _applications.Exists(a => a.IsDown && a.Target.Process is not null);
        List<CollectorError> errors =
        [
            .. _applications.Where(a => a.Status.State == ApplicationState.ApplicationLoginRefused && !a.IsDown)
                .Select(a => CreateError(a.Target.Name, $"login refused: {a.Status.Message}")),
            .. _applications.Where(a => a.Status.State == ApplicationState.ApplicationNeedsSetup && a.Target.Process?.Pod is not null)
                .Take(MaxPodErrors)
                .Select(a => CreateError(a.Target.Name, a.Status.Message)),
            .. _assigned.Rejected.Where(line => line.HasProblem).Take(1).Select(line => CreateError(line.Name, line.Application.Message)),
            .. _cacheError is null ? [] : new[] { CreateError("scrape target cache", _cacheError) },
            .. _discoveryError is null ? [] : new[] { CreateError("application discovery", _discoveryError) },
        ];
        if (!errors.SequenceEqual(Errors))
        {
            Errors = errors;
        }
    }

    private static CollectorError CreateError(string subject, string reason) => new(subject, reason) { Subject = subject };
}
