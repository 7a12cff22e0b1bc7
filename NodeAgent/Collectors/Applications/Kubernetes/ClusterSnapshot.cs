using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Reads the nodes and workloads of a cluster once, and attributes Jobs and pods to their workloads.</summary>
/// <param name="previousJobs">The CronJobs with a failed, unknown or pending result in the previous poll, or null in the first.</param>
internal sealed class ClusterSnapshot(
    KubernetesClient client,
    IReadOnlyDictionary<ObjectKey, ClusterObject>? previousJobs,
    PodRecreationTracker recreations,
    IdleJobTracker idleJobs,
    EventTracker events)
{
    /// <summary>The largest number of pods that Kubernetes supports in a cluster.</summary>
    private const int MaxPendingPods = 150_000;

    /// <summary>The API server truncates the prefix of a generated name to fit this length, which removes the last hyphen.</summary>
    private const int MaxGeneratedNameLength = 63;

    private const int RandomSuffixLength = 5;

    private const string PendingQuery = "fieldSelector=status.phase%3DPending";

    /// <summary>The longest time that the Job controller waits before it replaces a failed pod.</summary>
    private static readonly TimeSpan MaxJobBackoff = TimeSpan.FromMinutes(10);

    private readonly Dictionary<ObjectKey, ClusterObject> _objects = [];
    private readonly Dictionary<ObjectKey, ClusterObject> _cronJobsByActiveJob = [];
    private readonly Dictionary<string, string> _namespaceNames = [];
    private ILookup<(string Namespace, string Prefix), ClusterObject>? _workloadsByPodPrefix;
    private PodGroups? _podGroups;

    public IReadOnlyCollection<ClusterObject> Objects => _objects.Values;

    public IReadOnlyDictionary<string, int> PendingPodsByNamespace { get; private set; } = ImmutableDictionary<string, int>.Empty;

    private PodGroups PodGroups => _podGroups ??= new PodGroups(client, IsNodeReady);

    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        (string Path, Func<JsonElement, ClusterObject?> Parse)[] collections =
        [
            ("api/v1/nodes", item => ObjectParser.ParseNode(item, client.ServerTime)),
            ("apis/apps/v1/deployments", item => ObjectParser.ParseWorkload(item, ObjectKey.Deployment)),
            ("apis/apps/v1/statefulsets", item => ObjectParser.ParseWorkload(item, ObjectKey.StatefulSet)),
            ("apis/apps/v1/daemonsets", item => ObjectParser.ParseWorkload(item, ObjectKey.DaemonSet)),
            ("apis/batch/v1/cronjobs", ParseCronJob),
            ("apis/batch/v1/jobs", ParseJob),
        ];
        foreach (var (path, parse) in collections)
        {
            foreach (var item in await client.ListAsync(path, "", parse, cancellationToken).ConfigureAwait(false))
            {
                _objects[item.Key] = item;
            }

            KubernetesClient.EnsureWithinLimit(_objects.Count, "workloads and nodes");
        }

        idleJobs.CompletePoll();
        recreations.RemoveExpired(client.ServerTime);
        var namespaces = await client.ListAsync("api/v1/pods", PendingQuery, AddPendingPod, MaxPendingPods, cancellationToken)
            .ConfigureAwait(false);
        PendingPodsByNamespace = namespaces.CountBy(name => name).ToDictionary();
        foreach (var (path, query) in PodQueries.Create(Objects.Where(item => item.NeedsPods)))
        {
            await client.ForEachAsync(path, query, AddRunningOrFailedPod, cancellationToken).ConfigureAwait(false);
        }

        foreach (var item in Objects)
        {
            item.DetectReplacedRuns(previousJobs?.GetValueOrDefault(item.Key));
            item.DetectHungRun();
        }
    }

    /// <summary>Adds the workloads of other controllers that have unready pods, and marks pods that are stuck terminating.</summary>
    public async Task ScanPodsAsync(PodScanner scanner, TimeSpan elapsed, TimeSpan timeout, CancellationToken cancellationToken)
    {
        await scanner.UpdateAsync(PodGroups, elapsed, timeout, cancellationToken).ConfigureAwait(false);
        foreach (var group in PodGroups.Affected)
        {
            AddPodGroup(group);
        }

        KubernetesClient.EnsureWithinLimit(_objects.Count, "workloads and nodes");
    }

    public async Task DetectFailuresFromEventsAsync(TimeSpan elapsed, TimeSpan timeout, CancellationToken cancellationToken)
    {
        await events.UpdateAsync(this, elapsed, timeout, cancellationToken).ConfigureAwait(false);
        foreach (var job in events.DeletedJobs)
        {
            _objects.TryAdd(job.Key, job);
        }

        foreach (var (key, reason) in events.EvictionLoops)
        {
            if (FindWorkload(key) is { Desired: > 0 } workload)
            {
                workload.HasEvictionLoop = true;
                workload.Reason = $"pods are repeatedly evicted; {reason}";
            }
        }
    }

    public ClusterObject? FindWorkload(ObjectKey key) => _objects.GetValueOrDefault(key) ?? _cronJobsByActiveJob.GetValueOrDefault(key);

    /// <summary>StatefulSets and DaemonSets name their pods NAME-SUFFIX, and Deployments NAME-HASH-SUFFIX.</summary>
    public ClusterObject? FindWorkloadByPodName(ObjectKey pod)
    {
        if (pod.Name.Length == MaxGeneratedNameLength && FindWorkloadByTruncatedName(pod) is { } workload)
        {
            return workload;
        }

        var name = RemoveSuffix(pod.Name);
        var replicaSet = pod.Name.Length == MaxGeneratedNameLength ? pod.Name[..^RandomSuffixLength].TrimEnd('-') : name;
        var deployment = new ObjectKey(pod.Namespace, ObjectKey.Deployment, RemoveSuffix(replicaSet));
        return FindWorkload(new ObjectKey(pod.Namespace, ObjectKey.StatefulSet, name))
            ?? FindWorkload(new ObjectKey(pod.Namespace, ObjectKey.DaemonSet, name))
            ?? (HasTemplateHash(replicaSet) ? FindWorkload(deployment) : null);

        static string RemoveSuffix(string text) => text[..Math.Max(0, text.LastIndexOf('-'))];

        // A hash is a decimal number encoded with these characters. This excludes the pods of a Job such as NAME-migrate.
        static bool HasTemplateHash(string text) => text.AsSpan().TrimEnd("456789bcdf").EndsWith('-');
    }

    /// <summary>Finds the workload whose name fills the prefix of a generated pod name. Returns null if several match.</summary>
    private ClusterObject? FindWorkloadByTruncatedName(ObjectKey pod)
    {
        const int PrefixLength = MaxGeneratedNameLength - RandomSuffixLength;
        _workloadsByPodPrefix ??= _objects.Values
            .Where(item => item.Key is { Kind: ObjectKey.Deployment or ObjectKey.DaemonSet, Name.Length: >= PrefixLength - 1 })
            .ToLookup(item => (item.Key.Namespace, $"{item.Key.Name}-"[..PrefixLength]));
        var matches = _workloadsByPodPrefix[(pod.Namespace, pod.Name[..PrefixLength])].ToList();
        return matches.Count == 1 ? matches[0] : null;
    }

    private bool IsNodeReady(string name) => FindNode(name) is { IsNodeNotReady: false };

    private ClusterObject? FindNode(string name) => _objects.GetValueOrDefault(new ObjectKey("", ObjectKey.Node, name));

    private void AddPodGroup(PodGroup group)
    {
        var key = group.Owner.Key;
        if (!group.Owner.IsListed)
        {
            var inferred = new ClusterObject(key, "progressing")
            {
                IsInferred = true,
                Desired = group.ReadinessByPod.Count,
                Available = group.ReadinessByPod.Values.Count(isReady => isReady),
                ProgressDeadline = ClusterObject.DefaultProgressDeadline,
            };
            _objects.TryAdd(key, inferred);
        }

        if (FindWorkload(key) is not { } workload)
        {
            return;
        }

        foreach (var pod in group.UnreadyPods)
        {
            AddPod(workload, pod);
        }

        if (group.StuckPod is { } name)
        {
            workload.StuckPod = name;
            workload.StallReason = $"pod {name} has been terminating for over {PodGroups.MaxTerminationTime.TotalMinutes} minutes";
        }
    }

    /// <summary>Restores the result of the last run, whose Job may have been removed by a TTL or a history limit.</summary>
    private ClusterObject ParseCronJob(JsonElement item)
    {
        var key = ObjectParser.GetKey(item, ObjectKey.CronJob);
        var cronJob = new ClusterObject(key, item.Get("spec").IsTrue("suspend") ? "suspended" : "scheduled");
        cronJob.RecordRun(item.Get("status").GetTime("lastSuccessfulTime"), hasFailed: false, reason: "");
        cronJob.CreationTime = item.Get("metadata").GetTime("creationTimestamp") ?? default;
        cronJob.ReplacesRuns = item.Get("spec").GetText("concurrencyPolicy") == "Replace";
        cronJob.ForbidsConcurrentRuns = item.Get("spec").GetText("concurrencyPolicy") == "Forbid";
        cronJob.MaxRunTime = CronJobLimits.GetMaxRunTime(item.Get("spec"));
        cronJob.LastScheduleTime = item.Get("status").GetTime("lastScheduleTime");
        if (previousJobs is null)
        {
            cronJob.InitialScheduleTime = cronJob.LastScheduleTime;
        }
        else if (previousJobs.TryGetValue(key, out var previous))
        {
            cronJob.InitialScheduleTime = previous.InitialScheduleTime;
            cronJob.RecordRun(previous.LastFinishTime, previous.HasJobFailed, previous.Reason);
        }

        if (cronJob.LastScheduleTime > cronJob.LastFinishTime && !item.Get("status").GetItems("active").Any())
        {
            DetectDeletedRun(cronJob, item.Get("spec"));
        }

        return cronJob;
    }

    /// <summary>A Job can fail and be deleted between two polls. If it still exists, its later finish time takes precedence.</summary>
    private void DetectDeletedRun(ClusterObject cronJob, JsonElement spec)
    {
        if (ObjectParser.GetFailedJobRetention(spec) is not { } retention)
        {
            return;
        }

        // A Job that is missing before its TTL could expire was deleted manually.
        var isRetained = client.ServerTime + FailureType.DefaultDelay < cronJob.LastScheduleTime + retention;
        if (isRetained || previousJobs?.GetValueOrDefault(cronJob.Key)?.CheckedScheduleTime == cronJob.LastScheduleTime)
        {
            cronJob.CheckedScheduleTime = cronJob.LastScheduleTime;
            return;
        }

        cronJob.RecordRun(cronJob.LastScheduleTime, hasFailed: true, "the last Job was deleted without a recorded success");
    }

    /// <summary>Returns null for a completed Job, and for a run of a CronJob, which updates the CronJob instead.</summary>
    private ClusterObject? ParseJob(JsonElement item)
    {
        var key = ObjectParser.GetKey(item, ObjectKey.Job);
        var result = item.Get("status").GetItems("conditions")
            .FirstOrDefault(condition => condition.GetText("type") is "Complete" or "Failed" && condition.GetText("status") == "True");
        var isFinished = result.ValueKind == JsonValueKind.Object;
        var hasFailed = result.GetText("type") == "Failed";
        var reason = hasFailed ? result.FormatReason() : "";
        var state = item.Get("spec").IsTrue("suspend") ? "suspended" : "running";
        if (hasFailed)
        {
            events.RecordListedFailure(key, result.GetTime("lastTransitionTime") ?? default);
        }

        var owner = item.GetController();
        if (owner.GetText("kind") != ObjectKey.CronJob)
        {
            if (isFinished)
            {
                return hasFailed ? new ClusterObject(key, state) { HasJobFailed = true, Reason = reason } : null;
            }

            var job = new ClusterObject(key, state);
            DetectMissingPods(job, item);
            return job;
        }

        if (!_objects.TryGetValue(new ObjectKey(key.Namespace, ObjectKey.CronJob, owner.GetText("name")), out var cronJob))
        {
            return null;
        }

        if (!isFinished)
        {
            cronJob.State = state;
            DetectMissingPods(cronJob, item);
            var startTime = item.Get("status").GetTime("startTime");
            if (state == "running" && startTime is { } start && client.ServerTime - start > cronJob.MaxRunTime)
            {
                cronJob.OverdueRun = (key.Name, start);
            }

            _cronJobsByActiveJob[key] = cronJob;
            KubernetesClient.EnsureWithinLimit(_cronJobsByActiveJob.Count, "active jobs");
        }
        else
        {
            cronJob.RecordRun(result.GetTime("lastTransitionTime"), hasFailed, reason);
        }

        return null;
    }

    /// <summary>A Job has no condition for pods that a quota or admission policy rejects, and retries them indefinitely.</summary>
    private void DetectMissingPods(ClusterObject workload, JsonElement job)
    {
        var spec = job.Get("spec");
        var status = job.Get("status");
        var shouldRun = !spec.IsTrue("suspend") && spec.GetNumber("parallelism") > 0;
        if (!shouldRun || status.GetNumber("active") + status.GetNumber("terminating") > 0)
        {
            return;
        }

        workload.HasJobWithoutPods = true;
        var finishedPods = status.GetNumber("succeeded") + status.GetNumber("failed");
        var idleSince = finishedPods == 0
            ? status.GetTime("startTime")
            : idleJobs.Record(ObjectParser.GetKey(job, ObjectKey.Job), finishedPods, client.ServerTime);
        var backoff = status.GetNumber("failed") > 0 ? MaxJobBackoff : TimeSpan.Zero;
        if (client.ServerTime - idleSince > PodState.StartupTime + backoff)
        {
            var reason = finishedPods == 0 ? "no pod was created" : "the next pod was not created";
            workload.Pods ??= new PodSummary();
            workload.Pods.Add(new PodState(PodHealth.Pending, reason), creationTime: default);
        }
    }

    /// <summary>Returns the namespace of the pod. The string is shared to save memory.</summary>
    private string AddPendingPod(JsonElement pod)
    {
        var podKey = ObjectParser.GetKey(pod, "Pod");
        if (FindWorkload(pod) is { } workload)
        {
            AddPod(workload, pod);
        }
        else if (!PodGroups.Add(pod) && PodState.Parse(pod, workload: null, node: null, client.ServerTime) is { Health: PodHealth.Pending })
        {
            var key = ObjectKey.ForStandalonePods(podKey.Namespace);
            _objects.TryAdd(key, new ClusterObject(key, "progressing"));
            AddPod(_objects[key], pod, $" (pod {podKey.Name})");
        }

        _namespaceNames.TryAdd(podKey.Namespace, podKey.Namespace);
        KubernetesClient.EnsureWithinLimit(_namespaceNames.Count, "namespaces");
        return _namespaceNames[podKey.Namespace];
    }

    private void AddRunningOrFailedPod(JsonElement pod)
    {
        if (FindWorkload(pod) is { NeedsPods: true } workload)
        {
            AddPod(workload, pod);
        }
    }

    private void AddPod(ClusterObject workload, JsonElement pod, string reasonSuffix = "")
    {
        var nodeName = pod.Get("spec").GetText("nodeName");
        var node = FindNode(nodeName);
        if (PodState.Parse(pod, workload, node, client.ServerTime) is not { } state)
        {
            return;
        }

        workload.Pods ??= new PodSummary();
        if (nodeName.Length > 0 && node is not { IsNodeNotReady: false })
        {
            // A DaemonSet pod cannot move to another node, so the alert for the node covers it.
            if (workload.Key.Kind == ObjectKey.DaemonSet)
            {
                workload.Pods.AddNotReadyNode(node?.Key.Name ?? nodeName);
                return;
            }

            if (state.Health != PodHealth.Ready)
            {
                state = state with { Reason = $"NodeNotReady: {nodeName}" };
            }
        }

        var metadata = pod.Get("metadata");
        var creationTime = metadata.GetTime("creationTimestamp") ?? default;
        var isTracked = state.Health == PodHealth.Progressing && workload.Key.Kind is ObjectKey.StatefulSet or ObjectKey.DaemonSet
            && node is { IsNodeNotReady: false, IsNodeInMaintenance: false };
        if (isTracked && recreations.Record(workload, metadata.GetText("name"), nodeName, creationTime))
        {
            workload.HasRecreationLoop = true;
            state = new PodState(PodHealth.NotReady, $"a pod is repeatedly evicted or deleted on node {nodeName}");
        }

        workload.Pods.Add(state, creationTime, metadata.GetText("name"), reasonSuffix);
    }

    private ClusterObject? FindWorkload(JsonElement pod) =>
        PodOwner.Parse(pod) is { IsListed: true } owner ? FindWorkload(owner.Key) : null;
}
