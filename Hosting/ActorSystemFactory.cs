using ClusterMonitor.Hosting.AkkaInternals;
using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Hosting;

/// <summary>Creates actor systems that share the same name and allow only registered message types to be serialized.</summary>
public static class ActorSystemFactory
{
    /// <summary>Starts an actor system.</summary>
    /// <param name="config">The configuration created by <see cref="AkkaConfig"/>.</param>
    /// <param name="log">The destination for actor and Akka log events, or null to discard them.</param>
    /// <param name="links">The links to share with another actor system in this process, or null to create new links.</param>
    /// <exception cref="UserError">A setting is invalid, the address is not available, or the certificate cannot be read.</exception>
    public static ActorSystem Start(Config config, ProgramLog? log, PeerLinkManager? links = null)
    {
        var setup = links is null ? CreateSetup(config) : CreateSetup(config).And(links);
        ActorSystem system;
        try
        {
            system = ActorSystemInternals.Start(AkkaConfig.SystemName, ProgramShutdown.Config.WithFallback(config), setup);
        }
        catch (Exception e) when (e is not UserError
            && e.GetBaseException() is (ConfigurationException or FormatException or ArgumentException) and var cause)
        {
            throw new UserError($"invalid value in the akka section of the config: {cause.Message}", e) { ExitCode = ExitCodes.Usage };
        }

        log?.Attach(system);
        ProgramShutdown.Get(system).BlockFirstPhase();
        return system;
    }

    /// <summary>Creates the setup that <see cref="Start"/> passes to Akka. Tests can extend the result.</summary>
    public static ActorSystemSetup CreateSetup(Config config) =>
        BootstrapSetup.Create().WithConfig(ProgramShutdown.Config.WithFallback(config)).And(MonitorSerializer.Setup);
}
