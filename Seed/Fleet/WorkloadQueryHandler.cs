using ClusterMonitor.Seed.Nodes;

namespace ClusterMonitor.Seed.Fleet;

/// <summary>Answers for the door what runs on a machine, or on all machines together: their agents look at that moment.</summary>
internal sealed class WorkloadQueryHandler : ReceiveActor
{
    /// <summary>Some 1 MB: the failed and unhealthy ones, then the busiest.</summary>
    private const int Most = 5000;

    /// <summary>An agent that is asked for the first time looks twice, half a second apart.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    private readonly IActorRef _nodes;
    private readonly IActorRef _membership;
    private readonly TimeProvider _clock;

    /// <param name="ownNode">Name of the seed's own node, for jobs that are reported without one.</param>
    public WorkloadQueryHandler(IActorRef nodes, IActorRef membership, string ownNode, TimeProvider clock)
    {
        _nodes = nodes;
        _membership = membership;
        _clock = clock;
        Receive<ReportJob>(report => ReportAsync(report, ownNode).PipeTo(
            Sender, Self, failure: e => new QueryRefused { Text = $"the job can't be reported: {e.Message}" }));
        Receive<WorkloadsQuery>(query => AnswerAsync(query).PipeTo(
            Sender, Self, failure: e => new QueryRefused { Text = $"this can't be listed: {e.Message}" }));
    }

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    private static FleetNode? Find(IEnumerable<FleetNode> nodes, string nameOrId) =>
        nodes.FirstOrDefault(n => n.NodeId == nameOrId)
            ?? nodes.FirstOrDefault(n => NameOf(n).Equals(nameOrId, StringComparison.OrdinalIgnoreCase));

    private static QueryRefused Unknown(string node) =>
        new() { Reason = QueryRefusal.UnknownNode, Text = $"no node is called \"{node}\": `Tui status` lists them" };

    private async Task<IReadOnlyList<FleetNode>> NodesAsync() =>
        await _membership.Ask<object>(new FleetStatusQuery(NowMs), Patience).ConfigureAwait(false) is FleetStatus everybody
            ? everybody.Nodes
            : throw new IOException("the list of nodes can't be read: the reason is in the seed's log");

    private async Task<IMessage> ReportAsync(ReportJob report, string ownNode)
    {
        var name = report.Node.Length > 0 ? report.Node : ownNode;
        return Find(await NodesAsync().ConfigureAwait(false), name) is { } node
            ? await AskAsync(node, ask => new JobReported { Ask = ask, Run = report }).ConfigureAwait(false)
            : Unknown(name);
    }

    private async Task<IMessage> AnswerAsync(WorkloadsQuery query)
    {
        var everybody = await NodesAsync().ConfigureAwait(false);
        if (query.Node.Length == 0)
        {
            var up = everybody
                .Where(n => n.Standing.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect);
            return Together(await Task.WhenAll(up.Select(n => OneAsync(n, query.Kind))).ConfigureAwait(false), query.Kind);
        }

        return Find(everybody, query.Node) is { } node ? await OneAsync(node, query.Kind).ConfigureAwait(false) : Unknown(query.Node);
    }

    private static string NameOf(FleetNode node) => node.Identity?.Name ?? node.NodeId;

    private WorkloadList Together(IMessage[] answers, WorkloadKind kind)
    {
        var lists = answers.OfType<WorkloadList>().ToList();
        // Jobs are ordered by what people have to see; what runs, by what it uses.
        var isJobs = kind == WorkloadKind.WorkloadJobs;
        var all = lists.SelectMany(l => l.Workloads).ToList();
        return new WorkloadList
        {
            TimeMs = NowMs,
            Silent = answers.Length - lists.Count,
            Total = lists.Sum(l => l.Total),
            Workloads = { Sort(Sort(all, failedFirst: true).Take(Most), failedFirst: isJobs) },
        };

        static IEnumerable<WorkloadLine> Sort(IEnumerable<WorkloadLine> lines, bool failedFirst) => lines
            .OrderByDescending(w => failedFirst && w.InTrouble)
            .ThenByDescending(w => w.CpuPermyriad)
            .ThenByDescending(w => w.MemoryBytes);
    }

    private async Task<IMessage> OneAsync(FleetNode node, WorkloadKind kind)
    {
        var answer = await AskAsync(node, ask => new WorkloadsWanted { Ask = ask, Kind = kind }).ConfigureAwait(false);
        if (answer is not WorkloadList seen)
        {
            return answer;
        }

        // An actor of the same process sends its own object.
        var list = seen.Clone();
        list.Total = Math.Max(list.Total, list.Workloads.Count); // older agents send no total
        foreach (var workload in list.Workloads)
        {
            workload.Node = NameOf(node);

            // Older agents send the output of jobs unfiltered.
            workload.Output = Hocon.HiddenLogin.In(workload.Output);
        }

        return list;
    }

    private async Task<IMessage> AskAsync(FleetNode node, Func<ulong, IMessage> wanted)
    {
        try
        {
            return await _nodes.Ask<IMessage>(
                new AgentRequest(node.NodeId, wanted) { CanAnswer = AgentRequest.HasWorkloads }, Patience).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new QueryRefused { Text = "its agent did not answer" };
        }
    }
}
