namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <param name="Namespace">The namespace, or an empty string for a node.</param>
internal sealed record ObjectKey(string Namespace, string Kind, string Name)
{
    public const string Node = "Node";
    public const string Deployment = "Deployment";
    public const string StatefulSet = "StatefulSet";
    public const string DaemonSet = "DaemonSet";
    public const string CronJob = "CronJob";
    public const string Job = "Job";

    /// <summary>Returns the key shared by the pods of a namespace that belong to no known workload.</summary>
    public static ObjectKey ForStandalonePods(string @namespace) => new(@namespace, "Pod", "(standalone)");

    public (string Key, string Value)[] GetAttributes() =>
        Kind == Node ? [("kubernetes_node", Name)] : [("namespace", Namespace), ("kind", Kind), ("workload", Name)];
}

/// <summary>The state of a workload or node in one poll.</summary>
internal sealed class ClusterObject(ObjectKey key, string state)
{
    /// <summary>The default progress deadline of a Deployment. StatefulSets and DaemonSets have none of their own.</summary>
    public static readonly TimeSpan DefaultProgressDeadline = TimeSpan.FromMinutes(10);

    public ObjectKey Key => key;

    /// <summary>Gets or sets the state to display if the object has no failure.</summary>
    public string State { get; set; } = state;

    /// <summary>Gets or sets the reason from the object's own conditions.</summary>
    public string Reason { get; set; } = "";

    /// <summary>Gets the desired number of replicas, or -1 if the kind has no replicas.</summary>
    public int Desired { get; init; } = -1;

    public int Available { get; init; } = -1;

    /// <summary>Gets the number of nodes that run a pod of the DaemonSet but are not supposed to.</summary>
    public int Misscheduled { get; init; }

    /// <summary>Gets whether the replica counts come from the pods. Such a workload is known only while it has a problem.</summary>
    public bool IsInferred { get; init; }

    /// <summary>Gets or sets the description of a temporary state that has exceeded its time limit, or an empty string.</summary>
    public string StallReason { get; set; } = "";

    public bool IsMissingReplicas => Available < Desired;

    public long Generation { get; init; }

    public bool IsRollingOut { get; init; }

    public bool IsDeadlineExceeded { get; init; }

    /// <summary>Gets whether the controller has yet to observe the current generation.</summary>
    public bool IsAwaitingController { get; init; }

    public TimeSpan ProgressDeadline { get; init; }

    /// <summary>Gets the longest time for which a ready pod is not counted as available.</summary>
    public TimeSpan MinReadyTime { get; init; }

    /// <summary>Gets whether the running pods are needed to evaluate the workload.</summary>
    public bool NeedsPods => IsMissingReplicas || IsRollingOut || IsDeadlineExceeded;

    /// <summary>Gets or sets the labels that all pods of the workload have.</summary>
    public (string Key, string Value)[] MatchLabels { get; set; } = [];

    public PodSummary? Pods { get; set; }

    public bool HasJobWithoutPods { get; set; }

    /// <summary>Gets or sets whether polls found one replica restarting repeatedly, for an unknown reason.</summary>
    public bool HasRecreationLoop { get; set; }

    /// <summary>Gets or sets whether events show repeated evictions. The replicas may be available in between.</summary>
    public bool HasEvictionLoop { get; set; }

    /// <summary>Gets whether only events can explain a failure. A Deployment has the ReplicaFailure condition instead.</summary>
    public bool NeedsEvents => HasJobWithoutPods || (HasRecreationLoop && !HasEvictionLoop)
        || (Key.Kind is ObjectKey.StatefulSet or ObjectKey.DaemonSet && NeedsPods && Pods is null or { Health: PodHealth.Ready });

    /// <summary>Gets the name of a pod whose problem only its events can explain, or null.</summary>
    public string? UnexplainedPod => NeedsEvents ? null : StuckPod ?? Pods?.UnexplainedPod;

    /// <summary>Gets or sets the name of a pod that is stuck terminating.</summary>
    public string? StuckPod { get; set; }

    /// <summary>Gets or sets the text of the latest warning event, or the error from listing events.</summary>
    public string EventReason { get; set; } = "";

    public DateTimeOffset EventTime { get; set; }

    public bool HasJobFailed { get; set; }

    /// <summary>Gets or sets whether the concurrency policy of a CronJob is Replace.</summary>
    public bool ReplacesRuns { get; set; }

    /// <summary>Gets or sets the creation time of a CronJob. Earlier events belong to a deleted one with the same name.</summary>
    public DateTimeOffset CreationTime { get; set; }

    public DateTimeOffset? LastScheduleTime { get; set; }

    /// <summary>Gets or sets whether the concurrency policy of a CronJob is Forbid.</summary>
    public bool ForbidsConcurrentRuns { get; set; }

    /// <summary>Gets or sets how long a run of a CronJob may last, or null if there is no limit.</summary>
    public TimeSpan? MaxRunTime { get; set; }

    /// <summary>Gets or sets the latest run of a CronJob that has exceeded <see cref="MaxRunTime"/>.</summary>
    public (string Job, DateTimeOffset StartTime)? OverdueRun { get; set; }

    /// <summary>Gets or sets the schedule time of an ended run whose result was checked before its TTL could expire.</summary>
    public DateTimeOffset? CheckedScheduleTime { get; set; }

    /// <summary>Gets or sets the earliest observed schedule time after which no run has finished.</summary>
    public DateTimeOffset? UnfinishedSince { get; set; }

    /// <summary>Gets the time at which the latest run of a CronJob finished.</summary>
    public DateTimeOffset LastFinishTime { get; private set; }

    /// <summary>Gets or sets the last schedule time of a CronJob as of the first poll.</summary>
    public DateTimeOffset? InitialScheduleTime { get; set; }

    /// <summary>Gets whether a failed Job of this CronJob may have been deleted before the first poll.</summary>
    public bool IsResultUnknown => InitialScheduleTime > LastFinishTime;

    public bool IsNodeNotReady { get; init; }

    public DateTimeOffset ReadyTransitionTime { get; init; }

    /// <summary>Gets whether a node is cordoned, joining or being removed.</summary>
    public bool IsNodeInMaintenance { get; init; }

    /// <summary>Records the result of a CronJob run, unless a later run is known.</summary>
    public void RecordRun(DateTimeOffset? finishTime, bool hasFailed, string reason)
    {
        if (finishTime is { } time && time > LastFinishTime)
        {
            LastFinishTime = time;
            HasJobFailed = hasFailed;
            Reason = reason;
        }
    }

    /// <summary>Reports an overdue run, unless later runs finish in spite of it.</summary>
    public void DetectHungRun()
    {
        if (OverdueRun is { } run && MaxRunTime is { } limit && (ForbidsConcurrentRuns || LastFinishTime < run.StartTime))
        {
            StallReason = $"Job {run.Job} has been running for over {limit.TotalHours} hours; delete it, or set activeDeadlineSeconds";
        }
    }

    /// <summary>Records a failure if consecutive runs were replaced. The controller deletes such Jobs without a result.</summary>
    public void DetectReplacedRuns(ClusterObject? previous)
    {
        if (!ReplacesRuns || LastScheduleTime is not { } scheduleTime || LastFinishTime >= scheduleTime)
        {
            return;
        }

        if (previous?.UnfinishedSince is not { } since || LastFinishTime >= since)
        {
            UnfinishedSince = scheduleTime;
            return;
        }

        // A drain can delay one long run or several short ones.
        UnfinishedSince = since;
        var isReplacedAgain = since < previous.LastScheduleTime && previous.LastScheduleTime < scheduleTime;
        if (isReplacedAgain && scheduleTime - since >= DefaultProgressDeadline)
        {
            var podReason = previous.Pods is { Reason.Length: > 0 } pods ? $"; {pods.Reason}" : "";
            RecordRun(previous.LastScheduleTime, hasFailed: true, $"runs are replaced before they finish (concurrencyPolicy){podReason}");
        }
    }
}
