using System.Globalization;
using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Detects failures that only events record: deleted or rejected Jobs, and evictions between polls.</summary>
internal sealed class EventTracker(KubernetesClient client)
{
    private const string Path = "api/v1/events";
    private const string JobQuery = "fieldSelector=type%3DWarning,involvedObject.apiVersion%3Dbatch/v1";

    /// <summary>Karpenter records drains with the same reason and the type Normal.</summary>
    private const string EvictionQuery = "fieldSelector=type%3DWarning,reason%3DEvicted";

    /// <summary>The API server scans all events for each list. By default, it keeps them for an hour.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    /// <summary>Newer events are left for the next list, so that a retry can succeed or a poll can find the Job.</summary>
    private static readonly TimeSpan MinEventAge = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan MaxRunTime = TimeSpan.FromDays(30);

    private readonly Dictionary<ObjectKey, DateTimeOffset> _listedFailures = [];
    private readonly Dictionary<ObjectKey, ClusterObject> _deletedJobs = [];
    private Dictionary<ObjectKey, string> _evictionLoops = [];
    private TimeSpan _evictionListTime;
    private DateTimeOffset? _processedUntil;
    private TimeSpan _nextListTime = TimeSpan.MinValue;

    /// <summary>Gets the failed standalone Jobs that no poll found. Each is reported for one interval.</summary>
    public IEnumerable<ClusterObject> DeletedJobs => _deletedJobs.Values;

    /// <summary>Gets the reason for the latest eviction of each workload that is in a loop.</summary>
    public IReadOnlyDictionary<ObjectKey, string> EvictionLoops => _evictionLoops;

    /// <summary>Gets the error from the latest list, or an empty string.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Prevents a failed Job from being reported again after it is deleted.</summary>
    public void RecordListedFailure(ObjectKey job, DateTimeOffset finishTime)
    {
        if (IsRecent(finishTime) && _listedFailures.Count < KubernetesClient.MaxItems)
        {
            _listedFailures[job] = finishTime;
        }
    }

    /// <summary>Lists events if they are due. The list can be slow, so only an authorization error fails the poll.</summary>
    public async Task UpdateAsync(ClusterSnapshot cluster, TimeSpan elapsed, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (elapsed < _nextListTime || timeout <= TimeSpan.Zero)
        {
            return;
        }

        using var source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        source.CancelAfter(timeout);
        var until = client.ServerTime - MinEventAge;
        _deletedJobs.Clear();

        // A failed list does not show that a loop has ended, so loops are kept until their events leave the window.
        if (elapsed - _evictionListTime >= EvictionSummary.Window)
        {
            _evictionLoops.Clear();
        }

        try
        {
            await client.ForEachAsync(Path, JobQuery, item => AddJobEvent(cluster, item, until), source.Token).ConfigureAwait(false);
            _processedUntil = until;
            await LoadEvictionsAsync(cluster, source.Token).ConfigureAwait(false);
            _evictionListTime = elapsed;
            Error = "";
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested
            && ApplicationStatus.FromException(e) is { State: not ApplicationState.ApplicationLoginRefused } status)
        {
            Error = source.IsCancellationRequested ? "timed out" : status.Message;
        }

        _nextListTime = elapsed + Interval;
        foreach (var (job, finishTime) in _listedFailures)
        {
            if (!IsRecent(finishTime))
            {
                _listedFailures.Remove(job);
            }
        }
    }

    /// <summary>A CronJob names its Jobs NAME-TIME, where TIME is the schedule time in minutes since the Unix epoch.</summary>
    private static ObjectKey? GetCronJobKey(ObjectKey job, DateTimeOffset time)
    {
        var separator = job.Name.LastIndexOf('-');
        if (separator < 0 || !int.TryParse(job.Name.AsSpan(separator + 1), CultureInfo.InvariantCulture, out var minutes))
        {
            return null;
        }

        var runTime = time - DateTimeOffset.UnixEpoch.AddMinutes(minutes);
        return runTime.Duration() < MaxRunTime ? new ObjectKey(job.Namespace, ObjectKey.CronJob, job.Name[..separator]) : null;
    }

    // An event can be slightly later than the condition of its Job.
    private bool IsRecent(DateTimeOffset finishTime) => finishTime > (_processedUntil ?? client.ServerTime) - Interval;

    private async Task LoadEvictionsAsync(ClusterSnapshot cluster, CancellationToken cancellationToken)
    {
        var evictions = new Dictionary<ObjectKey, EvictionSummary>();
        await client.ForEachAsync(Path, EvictionQuery, AddEviction, cancellationToken).ConfigureAwait(false);
        _evictionLoops = evictions.Where(pair => pair.Value.IsLoop(client.ServerTime, isReported: _evictionLoops.ContainsKey(pair.Key)))
            .ToDictionary(pair => pair.Key, pair => pair.Value.Reason);

        void AddEviction(JsonElement item)
        {
            var pod = ObjectParser.GetInvolvedKey(item);
            var time = item.GetTime("lastTimestamp") ?? default;
            if (client.ServerTime - time < EvictionSummary.Window && cluster.FindWorkloadByPodName(pod) is { Desired: > 0 } workload)
            {
                evictions.TryAdd(workload.Key, new EvictionSummary(workload.Desired));
                evictions[workload.Key].Add(item, time);
            }
        }
    }

    private void AddJobEvent(ClusterSnapshot cluster, JsonElement item, DateTimeOffset until)
    {
        var key = ObjectParser.GetInvolvedKey(item);
        var time = item.GetTime("lastTimestamp") ?? default;
        switch (key.Kind, item.GetText("reason"))
        {
            // After a successful retry, the CronJob is running or has a later result.
            case (ObjectKey.CronJob, "FailedCreate"):
                if (cluster.FindWorkload(key) is { State: "scheduled" } cronJob && time >= cronJob.CreationTime
                    && item.GetTime("firstTimestamp") <= until)
                {
                    cronJob.RecordRun(time, hasFailed: true, item.FormatReason());
                }

                break;
            case (ObjectKey.Job, "BackoffLimitExceeded" or "DeadlineExceeded" or "PodFailurePolicy"):
            case (ObjectKey.Job, "FailedIndexes" or "MaxFailedIndexesExceeded"):
                AddFailedJob(cluster, key, item.FormatReason(), time, until);
                break;
        }
    }

    private void AddFailedJob(ClusterSnapshot cluster, ObjectKey job, string reason, DateTimeOffset time, DateTimeOffset until)
    {
        if (GetCronJobKey(job, time) is { } owner)
        {
            if (cluster.FindWorkload(owner) is { } cronJob && time >= cronJob.CreationTime)
            {
                cronJob.RecordRun(time, hasFailed: true, reason);
            }

            return;
        }

        // The first list is skipped, because its Jobs may have been reported before a restart.
        if (_processedUntil is { } since && time > since && time <= until && !_listedFailures.ContainsKey(job))
        {
            _deletedJobs[job] = new ClusterObject(job, "failed") { HasJobFailed = true, Reason = $"{reason}; the Job was deleted" };
            KubernetesClient.EnsureWithinLimit(_deletedJobs.Count, "deleted jobs");
        }
    }
}
