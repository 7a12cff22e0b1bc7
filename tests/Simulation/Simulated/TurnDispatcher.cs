using Akka.Dispatch;

namespace ClusterMonitor.Simulation.Simulated;

/// <summary>Creates the single dispatcher of a simulated system. The Akka.NET configuration references this type by name.</summary>
internal sealed class TurnDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly TurnDispatcher _dispatcher;

    public TurnDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) => _dispatcher = new TurnDispatcher(this, SimulatedSystem.From(prerequisites.Scheduler));

    public override MessageDispatcher Dispatcher() => _dispatcher;
}

/// <summary>Dispatches one message per turn in simulated time while the actor's process is running.</summary>
internal sealed class TurnDispatcher : MessageDispatcher
{
    private readonly SimulatedSystem _system;

    private readonly Dictionary<object, SimulatedProcess?> _processesByMailbox = [];

    public TurnDispatcher(MessageDispatcherConfigurator configurator, SimulatedSystem system)
        : base(configurator)
    {
        _system = system;
        Throughput = 1;
    }

    public override void Attach(ActorCell cell)
    {
        _processesByMailbox[cell.Mailbox!] = _system.GetProcess(cell.Self.Path);
        base.Attach(cell);
    }

    public override void Detach(ActorCell cell)
    {
        _processesByMailbox.Remove(cell.Mailbox!);
        base.Detach(cell);
    }

    protected override void ExecuteTask(IRunnable run) => _system.ScheduleTurn(_processesByMailbox.GetValueOrDefault(run), run.Run);

    protected override void Shutdown()
    {
    }
}
