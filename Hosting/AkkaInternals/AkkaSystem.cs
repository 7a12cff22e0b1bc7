using Akka.Actor.Internal;

namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>Makes actor systems by a constructor that Akka.NET doesn't promise to keep.</summary>
internal static class AkkaSystem
{
    /// <summary>
    /// The same as <c>ActorSystem.Create</c>, except that it doesn't look for an XML file of the application, which takes 4 MB for good.
    /// </summary>
    public static ActorSystem Start(string name, Config config, ActorSystemSetup setup)
    {
        var system = new ActorSystemImpl(name, config, setup);
        try
        {
            system.Start();
            return system;
        }
        catch (AggregateException e) when (e.Flatten().InnerException is UserError refused)
        {
            throw new UserError(refused.Message, e) { ExitCode = refused.ExitCode };
        }
    }
}
