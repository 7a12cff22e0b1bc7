namespace ClusterMonitor.Simulation.Simulated;

/// <summary>
/// A single-threaded actor system that hosts all processes of a fleet in simulated time. Work that is due at the same time runs in a seeded
/// random order. Each actor belongs to the process of its top-level ancestor, and is paused or killed with that process.
/// </summary>
internal sealed class SimulatedSystem
{
    /// <summary>Each turn is delayed by a random number of 100 ns ticks so that simultaneous turns can run in any order.</summary>
    private const int MaxJitterTicks = 16;

    private static readonly Config Config = ConfigurationFactory.ParseString(
        """
        akka {
          loglevel = WARNING
          stdout-loglevel = OFF
          loggers = []
          log-dead-letters = off
          log-serializer-override-on-start = off
          scheduler.implementation = "ClusterMonitor.Simulation.Simulated.SimulatedScheduler, Simulation"
          coordinated-shutdown.run-by-clr-shutdown-hook = off
          remote.link.maximum-frame-size = 4194304
          actor.default-dispatcher.type = "ClusterMonitor.Simulation.Simulated.TurnDispatcherConfigurator, Simulation"
          actor.internal-dispatcher.type = "ClusterMonitor.Simulation.Simulated.TurnDispatcherConfigurator, Simulation"
          persistence {
            # Actors that are killed during recovery never release their recovery permit.
            max-concurrent-recoveries = 100000
            journal.plugin = akka.persistence.journal.disk
            journal.disk { class = "ClusterMonitor.Simulation.Simulated.DiskJournal, Simulation", plugin-dispatcher = akka.actor.default-dispatcher }
            snapshot-store.plugin = akka.persistence.snapshot-store.disk
            snapshot-store.disk { class = "ClusterMonitor.Simulation.Simulated.DiskSnapshots, Simulation", plugin-dispatcher = akka.actor.default-dispatcher }
          }
        }
        """).WithFallback(Seed.Fleet.Nodes.SheddingMailbox.DefaultConfig);

    [ThreadStatic]
    private static SimulatedSystem? t_starting;

    private readonly Dictionary<string, SimulatedProcess> _processes = new(StringComparer.Ordinal);
    private readonly Random _random;

    public SimulatedSystem(SimulatedTime time, SimulatedDisk disk, Random random)
    {
        (Time, Disk, _random) = (time, disk, random);
        t_starting = this;
        try
        {
            Actors = ActorSystem.Create("clustermonitor", BootstrapSetup.Create().WithConfig(Config).And(MonitorSerializer.Setup));
        }
        finally
        {
            t_starting = null;
        }
    }

    /// <summary>
    /// The instance whose actor system is being created on this thread. Akka.NET offers no other way to pass the instance to the scheduler.
    /// </summary>
    public static SimulatedSystem Starting =>
        t_starting ?? throw new InvalidOperationException($"This component must be started by a {nameof(SimulatedSystem)}.");

    public SimulatedTime Time { get; }
    public SimulatedDisk Disk { get; }
    public ActorSystem Actors { get; }

    public static SimulatedSystem From(ActorSystem system) => From(system.Scheduler);

    public static SimulatedSystem From(IScheduler scheduler) => ((SimulatedScheduler)scheduler).System;

    /// <param name="process">The process that owns the actor and its children.</param>
    /// <param name="name">The actor name under <c>/user</c>, which must not have been used before.</param>
    public IActorRef StartActor(SimulatedProcess process, Props props, string name)
    {
        _processes.Add(name, process);
        return Actors.ActorOf(props, name);
    }

    /// <summary>Returns the process that owns the actor, or null for system actors.</summary>
    public SimulatedProcess? GetProcess(ActorPath path)
    {
        while (path.Depth > 2)
        {
            path = path.Parent;
        }

        return _processes.GetValueOrDefault(path.Name);
    }

    public void ScheduleTurn(SimulatedProcess? process, Action action) =>
        After(process, TimeSpan.FromTicks(_random.Next(MaxJitterTicks)), action);

    public void After(SimulatedProcess? process, TimeSpan delay, Action action)
    {
        if (process is null)
        {
            Time.After(delay, action);
        }
        else
        {
            process.After(delay, action);
        }
    }
}
