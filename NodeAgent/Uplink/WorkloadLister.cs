using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Uplink;

/// <summary>A list request forwarded by the uplink. The sender is the requesting seed.</summary>
internal sealed record ListRequested(ulong RequestId);

/// <summary>
/// Lists the processes or workloads of this node on demand. Nothing is polled between requests, and cached state is discarded after an idle
/// timeout.
/// </summary>
internal sealed class WorkloadLister : ReceiveActor, IWithTimers
{
    /// <summary>Usage is a delta between two polls. Shorter intervals are inaccurate, because CPU time is counted in 10 ms ticks.</summary>
    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(15);

    private readonly ILiveTable _table;
    private readonly TimeProvider _time;
    private readonly List<(ulong RequestId, IActorRef Seed)> _pendingRequests = [];

    /// <param name="createResponse">Creates the response from the request ID and the polled list.</param>
    public WorkloadLister(ILiveTable table, Func<ulong, object, object> createResponse, TimeProvider time)
    {
        _table = table;
        _time = time;
        Receive<ListRequested>(request =>
        {
            _pendingRequests.Add((request.RequestId, Sender));
            if (Timers.IsTimerActive(nameof(PollTick)))
            {
                return;
            }

            if (_table.HasBaseline)
            {
                PollAndReply(createResponse);
            }
            else
            {
                Poll();
            }
        });
        Receive<PollTick>(_ =>
        {
            if (_pendingRequests.Count > 0)
            {
                PollAndReply(createResponse);
            }
        });
        Receive<IdleTimeoutElapsed>(_ => _table.Reset());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static IActorRef GetProcessLister(IActorContext uplink, AgentState state, TimeProvider time)
    {
        var nodeId = state.Profile.NodeId;
        var machine = state.Machine!;
        return GetOrCreate(uplink, "processes", time, machine.CreateProcessTable, (requestId, list) =>
            new ProcessesResponse { NodeId = nodeId, RequestId = requestId, List = (ProcessList)list });
    }

    public static IActorRef GetWorkloadLister(IActorContext uplink, AgentState state, TimeProvider time, WorkloadKind kind)
    {
        var nodeId = state.Profile.NodeId;
        var name = kind switch
        {
            WorkloadKind.WorkloadJobs => "jobs",
            WorkloadKind.WorkloadUnits => "units",
            WorkloadKind.WorkloadApplications => "applications",
            WorkloadKind.WorkloadKubernetes => "kubernetes",
            _ => "containers",
        };
        return GetOrCreate(uplink, name, time, () => CreateTable(kind, state), (requestId, list) =>
            new WorkloadsResponse { NodeId = nodeId, RequestId = requestId, List = (WorkloadList)list });
    }

    /// <summary>A table can hold a thread and open files.</summary>
    protected override void PostStop() => _table.Reset();

    private static ILiveTable CreateTable(WorkloadKind kind, AgentState state) => kind switch
    {
        WorkloadKind.WorkloadJobs => new LiveJobTable(state.Jobs!),
        WorkloadKind.WorkloadApplications when state.Applications is { } applications => applications,
        WorkloadKind.WorkloadKubernetes when state.KubernetesObjects is { } objects => objects,
        WorkloadKind.WorkloadUnits => state.Machine!.CreateUnitTable(),
        _ => state.Machine!.CreateContainerTable(),
    };

    /// <summary>Returns the uplink's child actor with the given name, creating it on first use.</summary>
    private static IActorRef GetOrCreate(
        IActorContext uplink, string name, TimeProvider time, Func<ILiveTable> tableFactory, Func<ulong, object, object> createResponse) =>
        uplink.Child(name) is { } existing && !existing.IsNobody()
            ? existing
            : uplink.ActorOf(Props.Create(() => new WorkloadLister(tableFactory(), createResponse, time)), name);

    private object Poll()
    {
        var list = _table.CreateSnapshot(_time);
        Timers.StartSingleTimer(nameof(PollTick), new PollTick(), MinPollInterval);
        return list;
    }

    private void PollAndReply(Func<ulong, object, object> createResponse)
    {
        var list = Poll();
        foreach (var (requestId, seed) in _pendingRequests)
        {
            seed.Tell(createResponse(requestId, list), Self);
        }

        _pendingRequests.Clear();
        Timers.StartSingleTimer(nameof(IdleTimeoutElapsed), new IdleTimeoutElapsed(), IdleTimeout);
    }

    private sealed record PollTick;

    private sealed record IdleTimeoutElapsed;
}
