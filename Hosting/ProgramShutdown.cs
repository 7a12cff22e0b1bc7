namespace ClusterMonitor.Hosting;

/// <summary>
/// Coordinates the shutdown of a program's actor system. Akka.NET starts a coordinated shutdown when the member is removed from the
/// cluster. That shutdown is held until the program calls <see cref="RunAsync"/>.
/// </summary>
public sealed class ProgramShutdown : IExtension
{
    /// <summary>
    /// The Akka configuration for shutdown. It effectively disables the timeout of the first shutdown phase and makes
    /// <c>ActorSystem.Terminate</c> bypass coordinated shutdown.
    /// </summary>
    public static readonly Config Config = ConfigurationFactory.ParseString("""
        akka.coordinated-shutdown {
          run-by-actor-system-terminate = off
          phases.before-service-unbind { timeout = 20d, recover = off }
        }
        """);

    private readonly TaskCompletionSource<Done> _shutdownRequested = new();
    private readonly CancellationTokenSource _shutdownStarted = new();
    private readonly ActorSystem _system;
    private CoordinatedShutdown.Reason? _reason;

    private ProgramShutdown(ActorSystem system) => _system = system;

    /// <summary>Gets the shutdown reason given by the program or by Akka, or null if the system is still running.</summary>
    public CoordinatedShutdown.Reason? Reason => _reason ?? CoordinatedShutdown.Get(_system).ShutdownReason;

    /// <summary>Gets a token that is canceled when Akka initiates a shutdown. The program must then terminate the actor system.</summary>
    public CancellationToken ShutdownStarted => _shutdownStarted.Token;

    public static ProgramShutdown Get(ActorSystem system) => new Provider().Apply(system);

    /// <summary>Blocks any coordinated shutdown in its first phase until <see cref="RunAsync"/> is called.</summary>
    public void BlockFirstPhase()
    {
        var shutdown = CoordinatedShutdown.Get(_system);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "wait-for-program-shutdown", async () =>
        {
            if (_reason is null)
            {
                _system.Log.Warning("Akka initiated shutdown: {Reason}", shutdown.ShutdownReason.GetType().Name);
                await _shutdownStarted.CancelAsync().ConfigureAwait(false);
            }

            return await _shutdownRequested.Task.ConfigureAwait(false);
        });
    }

    /// <summary>Leaves the cluster, stops the actors, and then closes the links.</summary>
    public async Task RunAsync(CoordinatedShutdown.Reason reason)
    {
        _reason = reason;
        _shutdownRequested.TrySetResult(Done.Instance);
        await CoordinatedShutdown.Get(_system).Run(reason).ConfigureAwait(false);
        await _system.WhenTerminated.ConfigureAwait(false);
    }

    private sealed class Provider : ExtensionIdProvider<ProgramShutdown>
    {
        public override ProgramShutdown CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
