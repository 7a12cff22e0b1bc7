using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.Configuration.Renaming;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Registers the settings for remote agents, node names and labels, and scrape targets.</summary>
internal static class NodeServiceCollectionExtensions
{
    public static IServiceCollection AddNodeSettings(this IServiceCollection services, SeedOptions options)
    {
        var listeners = new ListenersKind(options.Settings);
        return services
            .AddSingleton<NodeLabelsKind>()
            .AddSingleton<IConfigKind>(provider => provider.GetRequiredService<NodeLabelsKind>())
            .AddSingleton<IConfigKind>(listeners)
            .AddSingleton<IConfigKind, ApplicationsKind>()
            .AddNodeRenaming(options)
            .AddAddressAnnouncements(options)
            .AddDeferredHostedService(provider => new RemoteAgentsService(
                listeners,
                provider.GetRequiredService<IConfigSource>(),
                PeerLinkManager.Get(provider.GetRequiredService<ActorSystem>()),
                options.ListenAddress with { Port = Cluster.Get(provider.GetRequiredService<ActorSystem>()).SelfAddress.Port!.Value },
                options.Folder,
                provider.GetRequiredService<SeedProblemRegistry>(),
                options.Time,
                provider.GetLogger<RemoteAgentsService>()));
    }

    public static Func<ScrapeTargetSet?> WatchScrapeTargets(this IServiceProvider provider)
    {
        // Use a separate instance, because dry runs replace the cache of the registered one.
        var kind = new ApplicationsKind();
        var store = provider.GetRequiredService<ConfigStore>();
        return () => store.IsSynchronized ? kind.GetTargets(store.Current) : null;
    }

    public static Func<AssignedLabels> WatchAssignedLabels(this IServiceProvider provider)
    {
        var kind = provider.GetRequiredService<NodeLabelsKind>();
        var store = provider.GetRequiredService<ConfigStore>();
        var mirror = provider.GetRequiredService<NodeNameMirrorService>();
        var problems = provider.GetRequiredService<SeedProblemRegistry>();
        return () =>
        {
            var isSynchronized = store.IsSynchronized;
            var snapshot = store.Current;
            return kind.GetLabels(snapshot, isSynchronized ? AssignedNames.From(snapshot) : mirror.RecordedNames, problems);
        };
    }

    private static IServiceCollection AddNodeRenaming(this IServiceCollection services, SeedOptions options)
    {
        var enrollment = new EnrollmentStore(options.Folder, options.Time);
        return services
            .AddDeferredHostedService(provider => new NodeNameMirrorService(
                provider.GetRequiredService<ConfigStore>(), enrollment, provider.GetRequiredService<SeedProblemRegistry>(), options.Time))
            .AddRequestHandler<RenameNode>((provider, request, caller) => new RenameNodeHandler(
                provider.GetRequiredService<ConfigService>(),
                provider.GetRequiredService<ConfigStore>(),
                enrollment,
                provider.GetRequiredService<NodeNameMirrorService>(),
                provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Router),
                provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Peers),
                options.Time).HandleAsync(request, caller));
    }

    private static IServiceCollection AddAddressAnnouncements(this IServiceCollection services, SeedOptions options) => services
        .AddSingleton(provider =>
        {
            var store = provider.GetRequiredService<ConfigStore>();
            var isStandby = !store.IsShared && SeedTrustManager.IsJoinedSeed(options.Folder);
            return new AnnouncedAddressEntry(store, isStandby ? options.Name : null);
        })
        .AddRequestHandler<AnnounceAddress>((provider, request, caller) =>
        {
            var system = provider.GetRequiredService<ActorSystem>();
            var isShared = provider.GetRequiredService<ConfigStore>().IsShared;
            var handler = new AnnounceAddressHandler(
                provider.GetRequiredService<AnnouncedAddressEntry>(),
                provider.GetRequiredService<ConfigService>(),
                system.SelectTopLevelActor(SeedPaths.Router),
                Cluster.Get(system).SelfAddress.Port!.Value,
                () => options.Seeds.Current.Seeds.Where(seed => !isShared && seed.Name != options.Name).SelectMany(seed => seed.Addresses),
                options.Time);
            return handler.HandleAsync(request, caller);
        });
}
