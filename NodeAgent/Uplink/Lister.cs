using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Jobs;

namespace ClusterMonitor.NodeAgent;

/// <summary>uplink -> lister, for a seed, which is the sender.</summary>
internal sealed record ListRequested(ulong Ask);

/// <summary>
/// Lists what runs on this machine for a seed that asks, because somebody looks. Between two looks it does nothing, and after some
/// seconds without one it remembers nothing.
/// </summary>
internal sealed class Lister : ReceiveActor, IWithTimers
{
    /// <summary>The first answer needs two looks: what a process did is the difference.</summary>
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(15);

    private readonly ILiveTable _table;
    private readonly TimeProvider _time;
    private readonly List<(ulong Ask, IActorRef Seed)> _waiting = [];

    /// <param name="answer">Makes the message for the seed of its number and of what the table returned.</param>
    public Lister(ILiveTable table, Func<ulong, object, object> answer, TimeProvider time)
    {
        _table = table;
        _time = time;
        Receive<ListRequested>(wanted =>
        {
            _waiting.Add((wanted.Ask, Sender));
            if (_table.HasLooked)
            {
                Look(answer);
            }
            else if (_waiting.Count == 1)
            {
                _table.Look(_time);
                Timers.StartSingleTimer(nameof(LookDue), new LookDue(), BetweenLooks);
            }
        });
        Receive<LookDue>(_ => Look(answer));
        Receive<ForgetDue>(_ => _table.Forget());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static IActorRef OfProcesses(IActorContext uplink, AgentState state, TimeProvider time)
    {
        var nodeId = state.Profile.NodeId;
        var machine = state.Machine!;
        return Of(uplink, "processes", time, machine.Processes, (ask, list) =>
            new ProcessesSeen { NodeId = nodeId, Ask = ask, List = (ProcessList)list });
    }

    public static IActorRef OfWorkloads(IActorContext uplink, AgentState state, TimeProvider time, WorkloadKind kind)
    {
        var nodeId = state.Profile.NodeId;
        var name = kind switch { WorkloadKind.WorkloadJobs => "jobs", WorkloadKind.WorkloadUnits => "units", _ => "containers" };
        return Of(uplink, name, time, () => TableOf(kind, state), (ask, list) =>
            new WorkloadsSeen { NodeId = nodeId, Ask = ask, List = (WorkloadList)list });
    }

    private static ILiveTable TableOf(WorkloadKind kind, AgentState state) => kind switch
    {
        WorkloadKind.WorkloadJobs => new RunningJobs(state.Jobs!),
        WorkloadKind.WorkloadUnits => state.Machine!.Units(),
        _ => state.Machine!.Containers(),
    };

    /// <summary>The one of an uplink, made when somebody looks for the first time.</summary>
    private static IActorRef Of(
        IActorContext uplink, string name, TimeProvider time, Func<ILiveTable> table, Func<ulong, object, object> answer) =>
        uplink.Child(name) is { } known && !known.IsNobody()
            ? known
            : uplink.ActorOf(Props.Create(() => new Lister(table(), answer, time)), name);

    private void Look(Func<ulong, object, object> answer)
    {
        var list = _table.Look(_time);
        foreach (var (ask, seed) in _waiting)
        {
            seed.Tell(answer(ask, list), Self);
        }

        _waiting.Clear();
        Timers.StartSingleTimer(nameof(ForgetDue), new ForgetDue(), Memory);
    }

    private sealed record LookDue;

    private sealed record ForgetDue;
}
