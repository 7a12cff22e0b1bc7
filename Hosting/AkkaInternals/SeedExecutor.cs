using System.Runtime.CompilerServices;
using Akka.Dispatch;

namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>Runs the actors of a seed on its <see cref="WorkQueue"/>, never on a timer or socket thread.</summary>
/// <remarks>Akka instantiates this type by name from the configuration.</remarks>
public sealed class SeedExecutor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    /// <summary>The table is keyed by event stream because that is an executor's only reference to its actor system.</summary>
    private static readonly ConditionalWeakTable<EventStream, WorkQueue> QueuesBySystem = [];

    public override ExecutorService Produce(string id) => new Executor(id, GetQueue(Prerequisites.EventStream));

    /// <summary>Returns the queue that all dispatchers of an actor system share.</summary>
#pragma warning disable RS0030 // Akka instantiates the executor by name, so a TimeProvider cannot be injected.
    internal static WorkQueue GetQueue(EventStream system) => QueuesBySystem.GetValue(system, _ => new WorkQueue(TimeProvider.System));
#pragma warning restore RS0030

    private sealed class Executor(string id, WorkQueue queue) : ExecutorService(id)
    {
        public override void Execute(IRunnable runnable) => queue.EnqueueActor(runnable);

        public override void Shutdown()
        {
        }
    }
}
