using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;
using ClusterMonitor.NodeAgent.Collectors.Custom;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>
/// Holds the series and status of one application and schedules its polls. Members run on the sampler thread and do not block.
/// </summary>
internal sealed class MonitoredApplication : IDisposable
{
    private const int MaxMessageLength = 500;
    private const int MaxVersionLength = 60;
    private const int MinSeriesCapacity = 100;
    private const int MaxStaleSeries = 1_000;
    private const int RemovedObjectRetentionTicks = 300;

    private readonly ApplicationContext _context;
    private readonly CustomSeriesSet _series = new() { Capacity = MinSeriesCapacity };
    private readonly MetricDescriptor _upMetric;
    private readonly MetricDescriptor _errorMetric;
    private CancellationTokenSource _stopSource = new();
    private ApplicationPoller? _poller;
    private Task<PollResult>? _poll;
    private MetricDescriptor _clockMetric;
    private ImmutableArray<MetricDescriptor> _seriesDescriptors;
    private long _tick;
    private (long Tick, long StartMs) _lastResult = (-1, 0);
    private long _pollStartMs;
    private long _pollStartTick;
    private long _nextPollTick;
    private bool _hasExited;
    private bool _hasResponded;
    private bool _hasFailed;
    private bool _isPodFailureConfirmed;

    public MonitoredApplication(ApplicationTarget target, ApplicationContext context)
    {
        _context = context;
        List<(string, string)> attributes = [(ApplicationReading.ApplicationAttribute, target.Name), ("type", target.Type.Name)];
        if (ContainerNameResolver.GetNamespace(target.Process?.Container) is { } podNamespace)
        {
            attributes.Add(("namespace", podNamespace));
        }

        _upMetric = MetricDescriptor.Of("application.up", "1", MetricKind.Gauge, 0, [.. attributes]);
        _errorMetric = _upMetric with { Name = ApplicationErrorMetric.Name, Unit = "" };
        _clockMetric = ReadClocks.ForApplication(target.Name, target.Interval);
        Target = target;
        Line = CreateLine(target.Addresses.FirstOrDefault()?.ToString() ?? "", "", context.Time.GetUtcNow().ToUnixTimeMilliseconds());
        if (target.Type == KubernetesReader.Type)
        {
            // The first poll of a large cluster is slow. While this series has no value, the seed keeps the cluster's alerts open.
            _series.ApplyValues(0, [new CustomMetricSource(target.Name, [new CustomMetricValue(_upMetric, double.NaN)])]);
            Descriptors = _series.Descriptors.Add(_clockMetric);
        }
    }

    public ApplicationTarget Target { get; private set; }

    public ApplicationStatus Status { get; private set; } = new(ApplicationState.ApplicationPending);

    /// <summary>
    /// Gets whether <c>application.up</c> is reported. Until a discovered server responds or hangs, an error can be a setup problem.
    /// A pod that fails may have been deleted, so it is down only once a later scan finds that it is still ready.
    /// </summary>
    public bool IsAvailabilityKnown => Target.Process?.Pod is null
        ? Target.Process is null || _hasResponded || _hasFailed
        : Status.State == ApplicationState.ApplicationOk || (Status.IsDown && _isPodFailureConfirmed);

    public bool IsDown => Status.IsDown && IsAvailabilityKnown;

    /// <summary>Gets the entry for the application list. The instance is replaced instead of modified.</summary>
    public WorkloadLine Line { get; private set; }

    /// <summary>Gets the workloads and nodes from the last successful poll of a Kubernetes cluster.</summary>
    public IReadOnlyList<WorkloadLine> KubernetesObjects { get; private set; } = [];

    /// <summary>Gets the series followed by their read clock. The array can be empty before the first poll.</summary>
    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <summary>Gets the poll in progress, or a completed task if there is none.</summary>
    public Task PendingPoll => _poll ?? Task.CompletedTask;

    /// <summary>Gets a task that completes when the connection has been closed after <see cref="Dispose"/>.</summary>
    public Task Closed { get; private set; } = Task.CompletedTask;

    /// <summary>Applies the result of a completed poll, and starts the next poll if it is due.</summary>
    /// <returns>True if the status or the values were updated.</returns>
    public bool Update(long tick)
    {
        _tick = tick;
        var result = _poll is { IsCompleted: true } ? _poll.GetAwaiter().GetResult() : null;
        if (result is not null)
        {
            _poll = null;
            _nextPollTick = _pollStartTick + (long)Math.Ceiling(result.Delay.TotalSeconds);
            Apply(result, tick);
        }

        if (_poll is null && tick >= _nextPollTick && !_hasExited)
        {
            var poller = _poller ??= new ApplicationPoller(Target, _context);
            var token = _stopSource.Token;
            _pollStartTick = tick;
            _pollStartMs = _context.Time.GetUtcNow().ToUnixTimeMilliseconds();
            _poll = Task.Run(() => poller.PollAsync(token), CancellationToken.None);
        }

        return result is not null;
    }

    /// <summary>Reconnects immediately if the discovered process or its addresses have changed.</summary>
    public void UpdateTarget(ApplicationTarget target)
    {
        var current = Target.Process!;
        var updated = target.Process!;
        var isSamePod = current.Pod?.Uid == updated.Pod?.Uid;
        _isPodFailureConfirmed = Status.IsDown && isSamePod && updated.Pod is { IsExpectedUp: true };
        if (_hasExited || (current.Pid, current.StartTicks, current.AddressError) != (updated.Pid, updated.StartTicks, updated.AddressError)
            || current.Labels.Count != updated.Labels.Count || !Target.Addresses.SequenceEqual(target.Addresses)
            || !isSamePod || current.Labels.Any(label => updated.Labels.GetValueOrDefault(label.Key) != label.Value)
            || !current.SocketInodes.SequenceEqual(updated.SocketInodes))
        {
            Dispose();
            Target = target with { HasResponded = _hasResponded };
            _hasExited = false;
        }
    }

    /// <summary>Reconnects if the seed has changed the settings. The series are kept so that their alerts do not resolve.</summary>
    public void UpdateAssignment(ApplicationTarget target)
    {
        if (target.Assignment != Target.Assignment)
        {
            Dispose();
            Target = target;
        }
    }

    /// <summary>Stops polling, because another process can take over the port.</summary>
    public void MarkExited(long tick)
    {
        Dispose();
        _hasExited = true;
        _pollStartMs = _context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var status = ApplicationStatus.Exited(Target.Process!.Pid, Target.Name);
        Apply(new PollResult(status, [], null, null, TimeSpan.Zero), tick);
    }

    public void Write(Span<long> values)
    {
        if (!values.IsEmpty)
        {
            _series.Write(values);
            values[^1] = _lastResult.Tick == _tick ? _lastResult.StartMs : MetricValue.Missing;
        }
    }

    public ReadingTime GetReadingTime(int column) => _series.GetReadingTime(column);

    /// <summary>Cancels the current poll and closes the connection in the background. A later update reconnects.</summary>
    public void Dispose()
    {
        if (_poller is { } poller)
        {
            var stopSource = _stopSource;
            var poll = PendingPoll;
            Closed = Task.Run(async () =>
            {
                using (stopSource)
                using (poller)
                {
                    await stopSource.CancelAsync().ConfigureAwait(false);
                    await poll.ConfigureAwait(false);
                }
            });
            _stopSource = new CancellationTokenSource();
        }

        _poller = null;
        _poll = null;
        _nextPollTick = 0;
    }

    private static string FormatState(ApplicationState state) => state switch
    {
        ApplicationState.ApplicationOk => "ok",
        ApplicationState.ApplicationNeedsSetup => "needs setup",
        ApplicationState.ApplicationLoginRefused => "login refused",
        ApplicationState.ApplicationUnreachable => "unreachable",
        ApplicationState.ApplicationTimedOut => "timed out",
        ApplicationState.ApplicationInvalidResponse => "invalid response",
        ApplicationState.ApplicationStopped => "stopped",
        _ => "pending",
    };

    private void Apply(PollResult result, long tick)
    {
        var sinceMs = result.Status.State == Status.State ? Line.Application.SinceMs : _context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        _hasResponded |= !result.Values.IsEmpty || result.Status.HasResponded;
        _hasFailed |= result.Status.IsHung || _hasExited;
        _isPodFailureConfirmed &= result.Status.IsDown;
        Status = result.Status;
        KubernetesObjects = result.KubernetesObjects ?? KubernetesObjects;
        var isUnknown = Status.IsSecretError || Status.IsUnverified || !IsAvailabilityKnown;
        var up = new CustomMetricValue(_upMetric, isUnknown ? double.NaN : IsDown ? 0 : 1);
        var errorCode = new CustomMetricValue(_errorMetric, isUnknown ? double.NaN : (int)Status.Error);

        // Bound the capacity so that label churn does not fill the schema with stale series.
        _series.Capacity = Math.Max(_series.Capacity, result.Values.Length + Math.Min(result.Values.Length, MaxStaleSeries));

        // The seed resolves the alerts of a series that leaves the schema, which is right only if a complete poll no longer contains it.
        _series.GaugeRetentionTicks = result.Values.IsEmpty ? int.MaxValue
            : Status.IsComplete ? RemovedObjectRetentionTicks
            : CustomSeriesSet.RetentionTicks;
        var errors = _series.ApplyValues(tick, [new CustomMetricSource(Target.Name, [up, errorCode, .. result.Values])]);
        UpdateClock(result, tick);
        var messages = errors.Take(1).Select(error => error.Text).Prepend(Status.Message);
        if (string.Join("; ", messages.Where(text => text.Length > 0)) is { Length: > 0 } message)
        {
            Status = Status with
            {
                Message = NameSanitizer.Sanitize(CredentialRedactor.Redact(message).ReplaceLineEndings(" "), MaxMessageLength),
            };
        }

        Line = CreateLine(result.Address ?? Line.Application.Address, result.Version ?? Line.Application.Version, sinceMs);
    }

    private void UpdateClock(PollResult result, long tick)
    {
        _lastResult = (tick, _pollStartMs);
        if (result.Interval is { } interval)
        {
            _clockMetric = ReadClocks.ForApplication(Target.Name, interval);
        }

        if (Descriptors.IsEmpty || Descriptors[^1] != _clockMetric || _seriesDescriptors != _series.Descriptors)
        {
            _seriesDescriptors = _series.Descriptors;
            Descriptors = _seriesDescriptors.Add(_clockMetric);
        }
    }

    private WorkloadLine CreateLine(string address, string version, long sinceMs) => new()
    {
        Name = Target.Name,
        State = FormatState(Status.State),
        HasProblem = IsDown || Status.State == ApplicationState.ApplicationLoginRefused,
        Application = new ApplicationInfo
        {
            Type = Target.Type.Name,
            Address = NameSanitizer.Sanitize(address),
            State = Status.State,
            Message = Status.Message,
            Setup = Status.Setup,
            Version = NameSanitizer.Sanitize(version, MaxVersionLength),
            Container = Target.Process?.Container ?? "",
            Discovered = Target.Process is not null,
            Assigned = Target.Assignment is not null,
            SinceMs = sinceMs,
        },
    };
}
