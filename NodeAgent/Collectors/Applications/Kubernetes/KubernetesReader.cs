using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Reports the state of workloads, nodes and namespaces. A poll reports nothing unless it can list every object.</summary>
internal sealed class KubernetesReader(ApplicationTarget target, ApplicationContext context) : IApplicationReader
{
    public const int MaxReasonLength = 400;

    /// <summary>Half of the columns of a schema, and less than half of the frame in which it is sent.</summary>
    private static readonly SeriesSize MaxSize = new(10_000, 3 << 19);

    /// <summary>Each reason is a series, so a message that keeps changing is updated only at this interval.</summary>
    private static readonly TimeSpan ReasonInterval = TimeSpan.FromMinutes(5);

    /// <summary>Extends the interval in a large outage, so that updates use under a tenth of the hourly limit for new series.</summary>
    private static readonly TimeSpan ReasonIntervalPerObject = TimeSpan.FromSeconds(2);

    /// <summary>The delay of the kubernetes-api-down rule. Shorter outages raise no alert, so they must not postpone others.</summary>
    private static readonly TimeSpan MinOutage = TimeSpan.FromMinutes(2);

    private readonly KubernetesClient _client = new(target, context);
    private readonly FailureTracker _failures = new();
    private readonly PodRecreationTracker _recreations = new();
    private readonly IdleJobTracker _idleJobs = new();
    private EventTracker? _events;
    private PodScanner? _podScanner;
    private TimeSpan? _unreadableSince;
    private Dictionary<ObjectKey, ReportedReason> _reasons = [];
    private Dictionary<ObjectKey, ClusterObject>? _previousJobs;

    public static ApplicationType Type { get; } =
        new("kubernetes", AddressFormats.Url, (target, context) => new KubernetesReader(target, context))
        {
            Interval = TimeSpan.FromSeconds(30),
            Timeout = TimeSpan.FromSeconds(25),
        };

    public async Task ReadAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        var elapsed = context.Time.GetElapsedTime(0);
        _unreadableSince ??= elapsed;
        if (elapsed - _unreadableSince > MinOutage)
        {
            RestartDelays();
        }

        _events ??= new EventTracker(_client);
        _podScanner ??= new PodScanner(_client);
        var cluster = new ClusterSnapshot(_client, _previousJobs, _recreations, _idleJobs, _events);
        try
        {
            await cluster.LoadAsync(cancellationToken).ConfigureAwait(false);
            await cluster.ScanPodsAsync(_podScanner, elapsed, GetRemainingTime(elapsed) / 2, cancellationToken).ConfigureAwait(false);
            await cluster.DetectFailuresFromEventsAsync(elapsed, GetRemainingTime(elapsed) / 2, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (ApplicationStatus.FromException(e) is { State: ApplicationState.ApplicationLoginRefused } status)
        {
            // Kubernetes does not lock accounts, and the login backoff would delay recovery by up to an hour.
            // The error code marks the application as down, because no workload is monitored.
            var error = status.IsSecretError ? ApplicationError.CredentialsUnreadable : status.Error;
            reading.Status = ApplicationStatus.LoginRefused(status.Message) with { Error = error };
            return;
        }

        _unreadableSince = null;
        _previousJobs = cluster.Objects.Where(item => item.Key.Kind == ObjectKey.CronJob)
            .Where(item => item.HasJobFailed || item.IsResultUnknown || item.UnfinishedSince is not null
                || item.CheckedScheduleTime is not null)
            .ToDictionary(item => item.Key);
        _failures.Update(cluster.Objects, _client.ServerTime, elapsed);
        await LoadEventsAsync(cluster, elapsed, cancellationToken).ConfigureAwait(false);
        UpdateReasons(cluster, elapsed);
        reading.KubernetesObjects = [.. cluster.Objects.Select(CreateLine)];

        // Failures are added first, so that they still raise alerts in a cluster that exceeds the series limit.
        var series = new SeriesWriter(reading, target.Name);
        AddFailures(series);
        AddNamespaces(series, cluster);
        AddObjects(series, cluster);
        reading.AddGauge("kubernetes.series.omitted", "{series}", series.OmittedCount);
        reading.AddGauge("kubernetes.lists.failing", "{list}", new[] { _podScanner.Error, _events.Error }.Count(error => error.Length > 0));
        if (series.OmittedCount > 0)
        {
            reading.Status = ApplicationStatus.Ok with
            {
                Message = $"{series.OmittedCount} series omitted because the limit is {MaxSize.SeriesCount} series "
                    + "or 1.5 MiB of names and labels; replica counts are omitted before failures",
            };
        }
        else if (_podScanner.Error.Length > 0)
        {
            reading.Status = ApplicationStatus.Ok with
            {
                Message = $"cannot list all pods ({_podScanner.Error}), so some unready and terminating pods are not detected",
            };
        }
        else if (_events.Error.Length > 0)
        {
            reading.Status = ApplicationStatus.Ok with
            {
                Message = $"cannot list events ({_events.Error}), so some failed Jobs and eviction loops are not detected",
            };
        }
    }

    public void Dispose() => _client.Dispose();

    private static string GetReason(ClusterObject item, bool isFailing)
    {
        var reason = item.Reason.Length > 0 ? item.Reason : item.Pods?.Reason ?? "";
        if (item.IsDeadlineExceeded)
        {
            reason = reason.Length > 0 ? $"ProgressDeadlineExceeded; {reason}" : "ProgressDeadlineExceeded";
        }

        if (item.StallReason.Length > 0)
        {
            reason = reason.Length > 0 ? $"{item.StallReason}; {reason}" : item.StallReason;
        }

        if (reason.Length == 0 && isFailing)
        {
            reason = item switch
            {
                { IsRollingOut: true, Pods: { NotReadyNodeCount: > 0 } pods } =>
                    $"outdated pods are not being replaced; NodeNotReady: {pods.NotReadyNodeNames}",
                { IsMissingReplicas: true } => $"{item.Available} of {item.Desired} replicas available",
                { IsAwaitingController: true } => "the controller has not observed the latest change",
                { IsRollingOut: true } => "outdated pods are not being replaced",
                _ => "no reason reported",
            };
        }

        if (isFailing && item.EventReason.Length > 0)
        {
            reason = $"{item.EventReason}; {reason}";
        }

        return reason.Length == 0 ? "" : NameSanitizer.SanitizeMessage(CredentialRedactor.Redact(reason), MaxReasonLength);
    }

    private static void AddObjects(SeriesWriter series, ClusterSnapshot cluster)
    {
        foreach (var item in cluster.Objects)
        {
            var attributes = item.Key.GetAttributes();
            if (item.Key.Kind == ObjectKey.Node)
            {
                series.Add("kubernetes.node.ready", "1", item.IsNodeNotReady ? 0 : 1, attributes);
            }
            else if (item is { Desired: >= 0, IsInferred: false })
            {
                series.Add("kubernetes.workload.desired", "{pod}", item.Desired, attributes);
                series.Add("kubernetes.workload.available", "{pod}", item.Available, attributes);
            }
        }
    }

    /// <summary>Controllers cannot make progress while the API server is down.</summary>
    private void RestartDelays()
    {
        _failures.RestartDelays();
        _idleJobs.Clear();
        foreach (var (_, cronJob) in _previousJobs ?? [])
        {
            cronJob.UnfinishedSince = null;
        }
    }

    private TimeSpan GetRemainingTime(TimeSpan pollStart) => target.Timeout - (context.Time.GetElapsedTime(0) - pollStart);

    /// <summary>These events only explain failures, so an error is reported in the reason and does not fail the poll.</summary>
    private async Task LoadEventsAsync(ClusterSnapshot cluster, TimeSpan pollStart, CancellationToken cancellationToken)
    {
        var workloads = cluster.Objects.Where(item => CauseLoader.CanExplain(item) && _failures.GetActive(item.Key).Count > 0).ToList();
        var remaining = GetRemainingTime(pollStart);
        if (workloads.Count == 0 || remaining <= TimeSpan.Zero)
        {
            return;
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(remaining / 2);
        try
        {
            await new CauseLoader(_client, cluster).LoadAsync(workloads, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            var error = timeout.IsCancellationRequested ? "timed out" : ApplicationStatus.FromException(e).Message;
            foreach (var workload in workloads.Where(item => item.EventReason.Length == 0))
            {
                workload.EventReason = $"cannot list events ({error})";
            }
        }
    }

    private void UpdateReasons(ClusterSnapshot cluster, TimeSpan elapsed)
    {
        var interval = TimeSpan.FromTicks(Math.Max(ReasonInterval.Ticks, ReasonIntervalPerObject.Ticks * _reasons.Count));
        var previousReasons = _reasons;
        _reasons = [];
        foreach (var item in cluster.Objects)
        {
            var failures = _failures.GetActive(item.Key);
            if (failures.Count == 0)
            {
                continue;
            }

            var text = GetReason(item, isFailing: true);
            var previous = previousReasons.GetValueOrDefault(item.Key);
            var hasAdditionalCause = previous is not null && text != previous.Text && text.Split("; ").Contains(previous.Text);
            _reasons[item.Key] = previous is not null && !hasAdditionalCause && previous.Failures.SequenceEqual(failures)
                && (previous.Text == text || elapsed - previous.Since < interval)
                ? previous
                : new ReportedReason(text, failures, elapsed);
        }
    }

    private void AddFailures(SeriesWriter series)
    {
        // The most severe failure of every object comes first, because it inhibits the others.
        var failures = _reasons.SelectMany(entry => entry.Value.Failures.Select((type, rank) => (entry.Key, Type: type, Rank: rank)));
        foreach (var (key, type, _) in failures.OrderBy(failure => failure.Rank))
        {
            series.Add(type.Metric, "1", 1, key.GetAttributes());
        }

        // A series without a value neither raises nor resolves an alert.
        foreach (var (key, type) in _failures.Unknown)
        {
            series.Add(type.Metric, "1", double.NaN, key.GetAttributes());
        }

        foreach (var (key, reason) in _reasons)
        {
            series.Add("kubernetes.reason", "1", 1, [.. key.GetAttributes(), ("reason", reason.Text)]);
        }

        foreach (var (key, failure) in _failures.Resolved)
        {
            series.Add(failure.Metric, "1", 0, key.GetAttributes());
        }
    }

    private void AddNamespaces(SeriesWriter series, ClusterSnapshot cluster)
    {
        var workloads = cluster.Objects.Select(item => item.Key).Where(key => key.Kind != ObjectKey.Node).ToLookup(key => key.Namespace);
        foreach (var name in workloads.Select(group => group.Key).Union(cluster.PendingPodsByNamespace.Keys))
        {
            var attribute = ("namespace", name);
            series.Add("kubernetes.namespace.workloads", "{workload}", workloads[name].Count(), attribute);
            series.Add("kubernetes.namespace.failing", "{workload}", workloads[name].Count(_reasons.ContainsKey), attribute);
            series.Add("kubernetes.namespace.pending_pods", "{pod}", cluster.PendingPodsByNamespace.GetValueOrDefault(name), attribute);
        }
    }

    private WorkloadLine CreateLine(ClusterObject item)
    {
        var failure = _failures.GetActive(item.Key).FirstOrDefault();
        return new WorkloadLine
        {
            Name = item.Key.Name,
            State = failure?.State ?? item.State,
            HasProblem = failure is not null,
            Output = GetReason(item, isFailing: failure is not null),
            Kubernetes = new KubernetesInfo
            {
                Application = target.Name,
                Namespace = item.Key.Namespace,
                Kind = item.Key.Kind,
                Desired = item.Desired,
                Available = item.Available,
            },
        };
    }

    private sealed record ReportedReason(string Text, List<FailureType> Failures, TimeSpan Since);

    /// <summary>Adds gauges up to <see cref="MaxSize"/>, and counts the rest.</summary>
    private sealed class SeriesWriter(ApplicationReading reading, string application)
    {
        private SeriesSize _size;

        public int OmittedCount { get; private set; }

        public void Add(string name, string unit, double value, params ReadOnlySpan<(string Key, string Value)> attributes)
        {
            if (OmittedCount > 0)
            {
                OmittedCount++;
                return;
            }

            var metric = MetricDescriptor.Of(
                name, unit, MetricKind.Gauge, 0, [(ApplicationReading.ApplicationAttribute, application), .. attributes]);
            _size += SeriesSize.Measure(metric);
            if (_size.FitsIn(MaxSize))
            {
                reading.Add(metric, value);
            }
            else
            {
                OmittedCount++;
            }
        }
    }
}
