using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Web.SignIn;
using ClusterMonitor.Seed.Web.StatusPage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Registers the monitor-wide settings and the config kinds for outputs, status pages and incidents.</summary>
internal static class SettingsServiceCollectionExtensions
{
    /// <exception cref="UserError">A setting is invalid.</exception>
    public static IServiceCollection AddSharedSettings(this IServiceCollection services, SeedOptions options)
    {
        var local = LocalSettings.Load(options.Settings, options.Folder, options.Name, options.Time);
        return services
            .AddSingleton(provider => new SeedProblemRegistry(options.Time, provider.GetLogger<SeedProblemRegistry>()))
            .AddSingleton(provider => new SharedSettingsSource(
                AddSignIn(local, options, provider.GetLogger<SharedSettingsSource>()), provider.GetRequiredService<IConfigSource>()))
            .AddSingleton(provider => new IncidentStore(
                provider.GetRequiredService<ConfigStore>(), IncidentStore.GetNumberOffset(local, options.Settings)))
            .AddSingleton<IConfigKind>(provider => new SettingsKind(
                provider.GetRequiredService<SharedSettingsSource>(),
                body => OidcSettings.ReadStored(body),
                config => provider.GetRequiredService<AccountStore>().GetSnapshot(config).GetBlockedSessionDeletions()))
            .AddKind(source => new SeedSettingsKind(source))
            .AddKind(source => new OutputsKind(source, new ChannelDependencies(options.Time, options.GetEnvironmentVariable)))
            .AddKind(source => new StatusPagesKind(source))
            .AddKind(source => new IncidentsKind(source, options.Time))
            .AddSingleton(provider => new IncidentRequestHandler(
                provider.GetRequiredService<SharedSettingsSource>(), provider.GetRequiredService<IncidentStore>(), options.Time))
            .AddIncidentRequest<ListIncidents>()
            .AddRequestHandler<OpenIncident>(async (provider, request, caller) =>
            {
                var router = provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Router);
                await LinkedAlert.EnsureExistsAsync(request.Alert, router).ConfigureAwait(false);
                return provider.GetRequiredService<IncidentRequestHandler>().Handle(request, caller);
            })
            .AddIncidentRequest<UpdateIncident>();
    }

    /// <summary>Adds the hosted services that copy this seed's explicit settings and legacy incidents to the store.</summary>
    public static IServiceCollection AddSettingsPublisher(this IServiceCollection services, SeedOptions options) => services
        .AddSingleton<IHostedService>(provider => new SharedSettingsService(
            provider.GetRequiredService<SharedSettingsSource>(),
            provider.GetRequiredService<ConfigStore>(),
            options.Seeds,
            new RetentionUpdater(
                provider.GetRequiredService<ConfigStore>(),
                provider.GetRequiredService<SeedProblemRegistry>(),
                options.Settings.GetDuration(AppliedRetention.DelayPath, TimeSpan.Zero),
                options.Time),
            provider.GetRequiredService<SeedProblemRegistry>(),
            options.Time,
            provider.GetLogger<SharedSettingsService>()))
        .AddSingleton<IHostedService>(provider => new IncidentImportService(
            new LegacyIncidentsFile(options.Folder),
            provider.GetRequiredService<IncidentStore>(),
            provider.GetRequiredService<SeedProblemRegistry>(),
            options.Time,
            provider.GetLogger<IncidentImportService>()));

    private static LocalSettings AddSignIn(LocalSettings local, SeedOptions options, ILogger logger) => options.Web?.Oidc is null
        ? local
        : local.WithSignIn(OidcSettings.ResolveReferences(
            options.Settings.GetObject(OidcSettings.Path),
            options.GetEnvironmentVariable,
            error => logger.LogWarning("Failed to share the sign-in settings with other seeds; restart to retry: {Error}", error)));

    private static IServiceCollection AddIncidentRequest<TRequest>(this IServiceCollection services)
        where TRequest : class, IMessage => services.AddRequestHandler<TRequest>(
        (provider, request, caller) => Task.FromResult(provider.GetRequiredService<IncidentRequestHandler>().Handle(request, caller)));

    private static IServiceCollection AddKind(this IServiceCollection services, Func<SharedSettingsSource, IConfigKind> create) =>
        services.AddSingleton(provider => create(provider.GetRequiredService<SharedSettingsSource>()));
}
