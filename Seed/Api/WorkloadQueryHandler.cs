using ClusterMonitor.Seed.Api.Boards;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.History.Query;
using static ClusterMonitor.Seed.Api.QueriedNodes;

namespace ClusterMonitor.Seed.Api;

/// <summary>Lists the workloads of one node or all nodes by querying their agents.</summary>
internal sealed class WorkloadQueryHandler : ReceiveActor, IWithTimers
{
    /// <summary>Limits the response to about 1 MB. Failed and unhealthy workloads are kept first, followed by the busiest.</summary>
    private const int MaxWorkloads = 5000;

    /// <summary>Covers 10,000 nodes in 25 minutes.</summary>
    private const int MaxNodesPerRefresh = 400;
    private const long RefreshIntervalMs = 10 * 60_000;

    private static readonly TimeSpan RefreshTickInterval = TimeSpan.FromMinutes(1);

    /// <summary>The timeout must be long enough for the first request, for which the agent takes two samples 500 ms apart.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(4);

    private readonly IActorRef _nodes;
    private readonly IActorRef _membership;
    private readonly IActorRef _fleetProjection;
    private readonly Dictionary<WorkloadKind, StaleWorkloadReader> _staleReaders;
    private readonly ApplicationBoardService _boards;
    private readonly TimeProvider _clock;
    private Dictionary<string, long> _refreshTimesMs = [];

    /// <param name="localNodeName">The name of the seed's own node, used for job reports that do not specify a node.</param>
    public WorkloadQueryHandler(
        IActorRef nodes,
        IActorRef membership,
        IActorRef fleetProjection,
        INodeHistory history,
        ApplicationBoardService boards,
        string localNodeName,
        TimeProvider clock)
    {
        _nodes = nodes;
        _membership = membership;
        _fleetProjection = fleetProjection;
        _staleReaders = Enum.GetValues<WorkloadKind>().ToDictionary(kind => kind, kind => new StaleWorkloadReader(history, kind));
        _boards = boards;
        _clock = clock;
        Receive<ReportJob>(report => ReportJobAsync(report, localNodeName).PipeTo(
            Sender, Self, failure: e => new QueryRefused { Text = $"failed to report the job: {e.Message}" }));
        Receive<WorkloadsQuery>(query => HandleQueryAsync(query).PipeTo(
            Sender, Self, failure: e => new QueryRefused { Text = $"failed to list workloads: {e.Message}" }));
        Receive<RefreshTick>(_ => membership.Tell(new FleetStatusQuery(NowMs), Self));
        Receive<FleetStatus>(fleet => RefreshLists(fleet.Nodes));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(RefreshTick), new RefreshTick(), RefreshTickInterval);

    /// <summary>Requests units and jobs in the background, so that they can be listed after their node stops reporting.</summary>
    private void RefreshLists(IReadOnlyList<FleetNode> nodes)
    {
        foreach (var reader in _staleReaders.Values)
        {
            reader.RemoveListsExcept(nodes.Select(n => n.NodeId));
        }

        var nowMs = NowMs;
        var reporting = nodes.Where(n => HasAgent(n) && IsReporting(n)).ToList();
        _refreshTimesMs = reporting.ToDictionary(n => n.NodeId, n => _refreshTimesMs.GetValueOrDefault(n.NodeId));
        var due = reporting.FindAll(n => Math.Abs(nowMs - _refreshTimesMs[n.NodeId]) >= RefreshIntervalMs);
        foreach (var node in due.OrderBy(n => _refreshTimesMs[n.NodeId]).Take(MaxNodesPerRefresh))
        {
            // If a request fails, the previous list is kept until the next refresh.
            _refreshTimesMs[node.NodeId] = nowMs;
            _ = QueryNodeAsync(node, WorkloadKind.WorkloadUnits);
            _ = QueryNodeAsync(node, WorkloadKind.WorkloadJobs);
        }
    }

    private static FleetNode? FindNode(IEnumerable<FleetNode> nodes, string nameOrId) =>
        nodes.FirstOrDefault(n => n.NodeId == nameOrId)
            ?? nodes.FirstOrDefault(n => GetNodeName(n).Equals(nameOrId, StringComparison.OrdinalIgnoreCase));

    private async Task<IReadOnlyList<FleetNode>> GetNodesAsync() =>
        await _membership.Ask<object>(new FleetStatusQuery(NowMs), RequestTimeout).ConfigureAwait(false) is FleetStatus fleet
            ? fleet.Nodes
            : throw new IOException("failed to read the node list; see the seed log for details");

    private async Task<IMessage> ReportJobAsync(ReportJob report, string localNodeName)
    {
        var name = report.Node.Length > 0 ? report.Node : localNodeName;
        return FindNode(await GetNodesAsync().ConfigureAwait(false), name) is { } node
            ? await SendToAgentAsync(node, AgentRequest.SupportsWorkloads, id => new JobRunRequest { RequestId = id, Run = report })
                .ConfigureAwait(false)
            : CreateNodeNotFound(name);
    }

    private async Task<IMessage> HandleQueryAsync(WorkloadsQuery query)
    {
        var response = await ListAsync(query).ConfigureAwait(false);
        if (response is WorkloadList { Workloads: [var first, ..] } list)
        {
            await _boards.DescribeAsync(list.Workloads, query.Node.Length > 0 ? first.Node : "", query.Scope).ConfigureAwait(false);
        }

        return response;
    }

    private async Task<IMessage> ListAsync(WorkloadsQuery query)
    {
        var allNodes = new ScopeMatcher(query.Scope).Filter(await GetNodesAsync().ConfigureAwait(false));
        if (!_staleReaders.TryGetValue(query.Kind, out var staleReader))
        {
            return new QueryRefused { Text = $"unknown workload kind {(int)query.Kind}" };
        }

        if (query.Kind == WorkloadKind.WorkloadKubernetes)
        {
            return await ListKubernetesAsync(query, [.. allNodes.Where(HasAgent)]).ConfigureAwait(false);
        }

        if (query.Node.Length == 0)
        {
            var live = Task.WhenAll(allNodes.Where(n => HasAgent(n) && IsReporting(n)).Select(n => QueryNodeAsync(n, query.Kind)));
            var staleNodes = allNodes.Where(IsStale).ToList();
            var stale = await staleReader.ReadAsync(staleNodes, NowMs).ConfigureAwait(false);
            var list = MergeResponses([.. await live.ConfigureAwait(false), .. stale], query.Kind);

            // A sample contains all applications but not all other workloads, so their stale lists can be incomplete.
            if (query.Kind != WorkloadKind.WorkloadApplications)
            {
                var counted = staleNodes.Where((_, i) => stale[i] is not WorkloadList);
                list.Silent += allNodes.Where(HasAgent).Count(IsDown) - counted.Count(IsDown);
            }

            return list;
        }

        if (FindNode(allNodes, query.Node) is not { } node)
        {
            return CreateNodeNotFound(query.Node);
        }

        return IsStale(node)
            ? (await staleReader.ReadAsync([node], NowMs).ConfigureAwait(false))[0]
            : await QueryNodeAsync(node, query.Kind).ConfigureAwait(false);

        static bool IsStale(FleetNode n) => HasAgent(n) && !IsReporting(n);
    }

    private async Task<IMessage> ListKubernetesAsync(WorkloadsQuery query, List<FleetNode> nodes)
    {
        if (query.Node.Length > 0)
        {
            if (FindNode(nodes, query.Node) is not { } node)
            {
                return CreateNodeNotFound(query.Node);
            }

            nodes = [node];
        }

        var readers = await _fleetProjection.Ask<IReadOnlySet<string>>(new KubernetesReadersQuery(), RequestTimeout).ConfigureAwait(false);
        var live = Task.WhenAll(nodes.Where(n => IsReporting(n) && readers.Contains(n.NodeId)).Select(n => QueryNodeAsync(n, query.Kind)));
        var stale = await _staleReaders[query.Kind].ReadAsync(nodes.FindAll(n => !IsReporting(n)), NowMs).ConfigureAwait(false);
        return KubernetesListMerger.Merge([.. await live.ConfigureAwait(false), .. stale], query.Namespace, MaxWorkloads, NowMs);
    }

    private static bool IsDown(FleetNode node) =>
        node.Status.State is AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityUnreachable;

    private WorkloadList MergeResponses(IMessage[] responses, WorkloadKind kind)
    {
        var lists = responses.OfType<WorkloadList>().ToList();
        // Jobs and applications are sorted with failures first. Other workloads are sorted by resource usage.
        var listsFailedFirst = kind is WorkloadKind.WorkloadJobs or WorkloadKind.WorkloadApplications;
        var workloads = lists.SelectMany(l => l.Workloads).ToList();
        return new WorkloadList
        {
            TimeMs = NowMs,
            Silent = responses.Length - lists.Count,
            Total = lists.Sum(l => l.Total),
            Workloads = { Sort(Sort(workloads, failedFirst: true).Take(MaxWorkloads), failedFirst: listsFailedFirst) },
        };

        static IEnumerable<WorkloadLine> Sort(IEnumerable<WorkloadLine> lines, bool failedFirst) => lines
            .OrderByDescending(w => failedFirst && w.HasProblem)
            .ThenByDescending(w => w.CpuPermyriad)
            .ThenByDescending(w => w.MemoryBytes)
            .ThenBy(w => w.Node, NaturalOrder.Comparer);
    }

    private async Task<IMessage> QueryNodeAsync(FleetNode node, WorkloadKind kind)
    {
        var isSupported = kind == WorkloadKind.WorkloadApplications ? AgentRequest.SupportsApplications : AgentRequest.SupportsWorkloads;
        var response = await SendToAgentAsync(node, isSupported, requestId => new WorkloadsRequest { RequestId = requestId, Kind = kind })
            .ConfigureAwait(false);
        if (response is not WorkloadList received)
        {
            return response;
        }

        _staleReaders[kind].RecordList(node.NodeId, received, NowMs);

        // Clone the response because an in-process sender still owns the original.
        var list = received.Clone();
        list.Total = Math.Max(list.Total, list.Workloads.Count); // A source that never truncates its list omits the total.
        foreach (var workload in list.Workloads)
        {
            workload.Node = GetNodeName(node);

            // An agent cannot be trusted to have redacted the credentials in job output.
            workload.Output = Hocon.HiddenLogin.In(workload.Output);
        }

        return list;
    }

    private async Task<IMessage> SendToAgentAsync(FleetNode node, Func<NodeHello, bool> isSupported, Func<ulong, IMessage> createRequest)
    {
        try
        {
            return await _nodes.Ask<IMessage>(new AgentRequest(node.NodeId, createRequest) { IsSupported = isSupported }, RequestTimeout)
                .ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new QueryRefused { Text = "the agent did not respond" };
        }
    }

    private sealed record RefreshTick;
}
