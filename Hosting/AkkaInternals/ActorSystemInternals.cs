using System.Reflection;
using Akka.Actor.Internal;

namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>Creates actor systems through a constructor that is not part of Akka.NET's stable API.</summary>
internal static class ActorSystemInternals
{
    private const BindingFlags NonPublicInstance = BindingFlags.Instance | BindingFlags.NonPublic;

    /// <summary>Equivalent to <c>ActorSystem.Create</c>, but skips the App.config lookup, which permanently allocates 4 MB.</summary>
    public static ActorSystem Start(string name, Config config, ActorSystemSetup setup)
    {
        var system = new ActorSystemImpl(name, config, setup);

        // The Cluster constructor sends a message that starts the split brain resolver, which calls Cluster.Get. If that ran inline, it
        // would re-enter the constructor's Lazy<T> and throw, and Akka would shut down the actor system (Akka.NET 1.5.75).
        var previousContext = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new NonInliningSynchronizationContext());
        try
        {
            system.Start();
            system.RegisterOnTermination(() => DisposeThreadLocalCaches(system));
            return system;
        }
        catch (AggregateException e) when (e.Flatten().InnerException is UserError userError)
        {
            throw new UserError(userError.Message, e) { ExitCode = userError.ExitCode };
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(previousContext);
        }
    }

    /// <summary>
    /// Disposes of Akka.Remote's thread-local actor caches. Akka never releases these caches, so every actor system that an agent creates
    /// would otherwise leak.
    /// </summary>
    private static void DisposeThreadLocalCaches(ActorSystemImpl system)
    {
        if (system.Provider is RemoteActorRefProvider provider
            && typeof(RemoteActorRefProvider).GetField("_actorRefResolveThreadLocalCache", NonPublicInstance)?.GetValue(
                provider) is { } caches)
        {
            var type = Type.GetType("Akka.Remote.Serialization.ActorRefResolveThreadLocalCache, Akka.Remote");
            (type?.GetField("_current", NonPublicInstance)?.GetValue(caches) as IDisposable)?.Dispose();
        }
    }
}
