using ClusterMonitor.Hosting.AkkaInternals;
using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Hosting;

/// <summary>Actor systems of the programs: one name, one registry of messages, no other way to serialize.</summary>
public static class MonitorSystem
{
    /// <summary>Starts a system.</summary>
    /// <param name="config">From <see cref="AkkaConfig"/>.</param>
    /// <param name="log">Takes what actors and Akka log; null = nobody does.</param>
    /// <param name="links">Those of another system in this process, which this one is to use; null: it gets its own.</param>
    /// <exception cref="UserError">Its address is not available, or its certificate can't be read.</exception>
    public static ActorSystem Start(Config config, ProgramLog? log, PeerLinks? links = null)
    {
        var setup = links is null ? Setup(config) : Setup(config).And(links);
        var system = AkkaSystem.Start(AkkaConfig.SystemName, ProgramShutdown.Config.WithFallback(config), setup);
        log?.Attach(system);
        ProgramShutdown.Get(system).Guard();
        return system;
    }

    /// <summary>What <see cref="Start"/> hands to Akka; tests add to it.</summary>
    public static ActorSystemSetup Setup(Config config) =>
        BootstrapSetup.Create().WithConfig(ProgramShutdown.Config.WithFallback(config)).And(MonitorSerializer.Setup);
}
