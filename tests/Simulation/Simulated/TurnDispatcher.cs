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

    private readonly Dictionary<object, (SimulatedProcess? Process, string? Path)> _actorsByMailbox = [];
    private readonly List<(SimulatedProcess? Process, string? Path, IRunnable Run)> _readyTurns = [];

    public TurnDispatcher(MessageDispatcherConfigurator configurator, SimulatedSystem system)
        : base(configurator)
    {
        _system = system;
        Throughput = 1;
    }

    public override void Attach(ActorCell cell)
    {
        _actorsByMailbox[cell.Mailbox!] = (_system.GetProcess(cell.Self.Path), cell.Self.Path.ToStringWithoutAddress());
        base.Attach(cell);
    }

    public override void Detach(ActorCell cell)
    {
        _actorsByMailbox.Remove(cell.Mailbox!);
        base.Detach(cell);
    }

    protected override void ExecuteTask(IRunnable run)
    {
        var (process, path) = _actorsByMailbox.GetValueOrDefault(run);
        _readyTurns.Add((process, path, run));
        if (_readyTurns.Count == 1)
        {
            _system.Time.After(TimeSpan.Zero, ScheduleReadyTurns);
        }
    }

    protected override void Shutdown()
    {
    }

    /// <summary>Akka visits the children of an actor in hash order, which differs between processes.</summary>
    private void ScheduleReadyTurns()
    {
        foreach (var turn in _readyTurns.OrderBy(turn => turn.Path, StringComparer.Ordinal))
        {
            _system.ScheduleTurn(turn.Process, turn.Run.Run);
        }

        _readyTurns.Clear();
    }
}
