using System.Reflection;
using Akka.Actor.Internal;

namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>Makes actor systems by a constructor that Akka.NET doesn't promise to keep.</summary>
internal static class AkkaSystem
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    /// <summary>
    /// The same as <c>ActorSystem.Create</c>, except that it doesn't look for an XML file of the application, which takes 4 MB for good.
    /// </summary>
    public static ActorSystem Start(string name, Config config, ActorSystemSetup setup)
    {
        var system = new ActorSystemImpl(name, config, setup);
        try
        {
            system.Start();
            system.RegisterOnTermination(() => DropThreadCaches(system));
            return system;
        }
        catch (AggregateException e) when (e.Flatten().InnerException is UserError refused)
        {
            throw new UserError(refused.Message, e) { ExitCode = refused.ExitCode };
        }
    }

    /// <summary>Akka.Remote caches actors for each thread and never lets go: an agent would keep every system that it has had.</summary>
    private static void DropThreadCaches(ActorSystemImpl system)
    {
        if (system.Provider is RemoteActorRefProvider provider
            && typeof(RemoteActorRefProvider).GetField("_actorRefResolveThreadLocalCache", Private)?.GetValue(provider) is { } caches)
        {
            var type = Type.GetType("Akka.Remote.Serialization.ActorRefResolveThreadLocalCache, Akka.Remote");
            (type?.GetField("_current", Private)?.GetValue(caches) as IDisposable)?.Dispose();
        }
    }
}
