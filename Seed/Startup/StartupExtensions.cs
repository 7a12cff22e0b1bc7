using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Startup;

internal static class StartupExtensions
{
    public static ILogger<T> GetLogger<T>(this IServiceProvider provider) =>
        provider.GetRequiredService<ILoggerFactory>().CreateLogger<T>();

    /// <summary>Returns the actor that is registered under a name from <see cref="SeedPaths"/>, and starts it on first use.</summary>
    public static IActorRef GetActor(this IServiceProvider provider, string name) => provider.GetRequiredKeyedService<IActorRef>(name);

    /// <summary>Addresses an actor that may not have started yet. The path is resolved each time a message is sent.</summary>
    public static ICanTell SelectTopLevelActor(this ActorSystem system, string name) => system.ActorSelection($"/user/{name}");
}
