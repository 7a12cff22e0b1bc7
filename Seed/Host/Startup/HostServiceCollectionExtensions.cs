using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Expiry;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Host.Backup;
using ClusterMonitor.Seed.Host.Supervision;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Journal;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.StatusPage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Registers the services that exist once per seed process.</summary>
internal static class HostServiceCollectionExtensions
{
    private static readonly TimeSpan WebServerRetryDelay = TimeSpan.FromSeconds(10);

    public static IServiceCollection AddProgramLog(this IServiceCollection services, ProgramLog log) => services
        .AddSingleton(log)
        .AddSingleton<ILoggerFactory>(_ => new LoggerFactory([new ProgramLoggerProvider(log)]));

    public static IServiceCollection AddStorage(this IServiceCollection services) => services
        .AddSingleton(provider =>
        {
            var logger = provider.GetLogger<SqlHistoryStore>();
            var database = HistoryDatabase.FromConfig(provider.GetRequiredService<ActorSystem>().Settings.Config);
            return new SqlHistoryStore(database, text => logger.LogWarning("{Text}", text));
        })
        .AddSingleton<INodeJournal>(provider => provider.GetRequiredService<SqlHistoryStore>())
        .AddSingleton<IUnwrittenStateFile>(provider =>
        {
            var file = new UnwrittenStateFile(provider.GetRequiredService<SeedOptions>().Folder.SeedDirectory);
            try
            {
                file.Reserve();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                provider.GetLogger<UnwrittenStateFile>().LogWarning("Failed to reserve space for unwritten alerts: {Error}", e.Message);
            }

            return file;
        });

    public static IServiceCollection AddBackups(this IServiceCollection services, SeedOptions options) => services
        .AddSingleton<IHostedService>(provider =>
        {
            var store = provider.GetRequiredService<ConfigStore>();
            var problems = provider.GetRequiredService<SeedProblemRegistry>();
            return new BackupService(
                options.Backups, GetSources, options.Name, store, problems, options.Time, provider.GetLogger<BackupService>());

            List<BackupSource> GetSources() => BackupService.CreateSources(
                options.Name, options.Folder, provider.GetRequiredService<SqlHistoryStore>().Database, store.IsShared);
        });

    public static IServiceCollection AddConfigStore(this IServiceCollection services, SeedOptions options) => services
        .AddSingleton(_ => ControlDatabase.FromSettings(options.Settings, options.Folder))
        .AddSingleton(provider => ConfigStore.Create(provider.GetRequiredService<ControlDatabase>(), options.Folder, options.Time))
        .AddSingleton(provider =>
            new ConfigService(provider.GetServices<IConfigKind>(), provider.GetRequiredService<ConfigStore>(), options.Time))
        .AddSingleton<IConfigSource>(provider => provider.GetRequiredService<ConfigStore>());

    public static IServiceCollection AddConfigRefresh(this IServiceCollection services, SeedOptions options) =>
        services.AddSingleton<IHostedService>(provider => new ConfigRefreshService(
            provider.GetRequiredService<ConfigStore>(),
            options.Folder,
            provider.GetRequiredService<SeedProblemRegistry>(),
            rollback =>
            {
                var entry = new AuditEvent("config.rollback", "", rollback.Detail) { IsAdminOnly = true }
                    .ToEntry(AuditLog.SystemName, AuditLog.SystemName, options.Time.GetUtcNow());
                entry.Id = rollback.CommitId.ToLowerInvariant();
                provider.GetRequiredService<AuditLog>().Append(entry);
            },
            options.Time,
            provider.GetLogger<ConfigRefreshService>()));

    public static IServiceCollection AddExpiryMonitor(this IServiceCollection services, SeedOptions options) => services
        .AddSingleton(provider => new ExpiryMonitor(
            () => provider.GetRequiredService<SeedTrustManager>().Certificates,
            provider.GetRequiredService<AccountStore>(),
            provider.GetRequiredService<ConfigStore>(),
            options.Name,
            options.Web?.Certificate?.Certificate,
            provider.GetRequiredService<SeedProblemRegistry>(),
            options.Time,
            provider.GetLogger<ExpiryMonitor>()))
        .AddSingleton<IHostedService>(provider => provider.GetRequiredService<ExpiryMonitor>());

    public static IServiceCollection AddCertificates(this IServiceCollection services) => services.AddSingleton(provider =>
    {
        var options = provider.GetRequiredService<SeedOptions>();
        var system = provider.GetRequiredService<ActorSystem>();
        var auditLog = provider.GetRequiredService<AuditLog>();
        var trust = new SeedTrustManager(
            system,
            options.Folder,
            options.Name,
            options.Time,
            system.SelectTopLevelActor(provider.GetRequiredService<ISeedTopology>().MembershipActorPath),
            provider.GetRequiredService<SeedProblemRegistry>(),
            provider.GetLogger<SeedTrustManager>(),
            localNodeName: options.LocalNodeName,
            audit: e => auditLog.Append("agent", "join token", new AuditEvent(e.Action, e.Name, e.Detail)
            {
                Node = e.Name,
                Outcome = e.Error.Length > 0 ? AuditOutcome.Denied : AuditOutcome.Succeeded,
                Error = e.Error,
            }),
            downloads: provider.GetRequiredService<IDownloadHandler>(),
            databaseAddress: options.Settings.GetString(SeedStorageOptions.StoreKey));

        // A drained seed keeps running without its actor system, so the timers must stop before the host is disposed.
        system.RegisterOnTermination(trust.Dispose);
        return trust;
    });

    public static IServiceCollection AddTopology(this IServiceCollection services, SeedOptions options) =>
        SeedStorageOptions.FromSettings(options.Settings).IsShared
            ? services.AddSingleton<ISeedTopology>(
                provider => new ShardedTopology(options, provider, provider.GetLogger<ShardedTopology>()))
            : services.AddSingleton<ISeedTopology>(
                provider => new StandaloneTopology(options, provider, provider.GetLogger<StandaloneTopology>()));

    public static IServiceCollection AddWatchdog(this IServiceCollection services, SeedOptions options)
    {
        // With a shared database, another seed can take over only after this one has left the cluster.
        var isShared = SeedStorageOptions.FromSettings(options.Settings).IsShared;
        var health = new MonitoringHealth(() => TimeSpan.FromSeconds(isShared && options.HasPeers ? 30 : 60));
        return services.AddSingleton(health).AddSingleton(provider =>
        {
            var logger = provider.GetLogger<MonitoringWatchdog>();
            var notifier = new OutageNotifier(OutageKind.Failure, options, provider.GetRequiredService<AlertingConfigService>(), logger);
            var problems = provider.GetRequiredService<SeedProblemRegistry>();
            var log = provider.GetRequiredService<ProgramLog>();
            return new MonitoringWatchdog(health, problems, notifier, log, reportsSlowLoading: !isShared, options.Time, logger);
        });
    }

    public static IServiceCollection AddActorSystem(this IServiceCollection services) => services
        .AddSingleton(provider => ActorSystemFactory.Start(
            provider.GetRequiredService<ISeedTopology>().CreateAkkaConfig().WithFallback(SheddingMailbox.DefaultConfig)
                .WithFallback(FailureReporter.GuardianConfig), provider.GetRequiredService<ProgramLog>()))
        .AddSingleton(provider => new ActorSystemService(
            provider.GetRequiredService<SeedOptions>(),
            provider.GetRequiredService<ISeedTopology>(),
            provider,
            provider.GetLogger<ActorSystemService>()))
        .AddSingleton<IHostedService>(provider => provider.GetRequiredService<ActorSystemService>());

    /// <summary>Invokes a callback with the seed's address after the hosted services registered so far have started.</summary>
    public static IServiceCollection AddStartupCallback(this IServiceCollection services, Action<HostPort> callback) =>
        services.AddStartupStep(provider => callback(provider.GetRequiredService<ActorSystemService>().Address));

    public static IServiceCollection AddReadyCallback(this IServiceCollection services, Action<HostPort> callback) =>
        services.AddStartupStep(provider => callback(GetListenAddress(provider)));

    public static IServiceCollection AddListeningMessage(this IServiceCollection services) => services.AddStartupStep(provider =>
        provider.GetLogger<SeedHost>().LogInformation(
            "Listening on {Address}, data in {DataDirectory}",
            GetListenAddress(provider),
            provider.GetRequiredService<SeedOptions>().Folder.Path));

    public static IServiceCollection AddEmbeddedAgent(this IServiceCollection services, SeedOptions options) =>
        options.IsEmbeddedAgentEnabled
            ? services.AddSingleton<IHostedService>(provider => new EmbeddedAgent(
                options, provider.GetRequiredService<ISeedTopology>(), provider, provider.GetLogger<EmbeddedAgent>()))
            : services;

    public static IServiceCollection AddStatusPage(this IServiceCollection services, SeedOptions options) =>
        options.Web is null ? services : services.AddDeferredHostedService(provider => new StatusPageService(
            provider.GetRequiredService<SharedSettingsSource>(),
            provider.GetRequiredService<IncidentStore>(),
            provider.GetRequiredService<ActorSystemService>().RequestRouter,
            provider.GetRequiredService<SeedProblemRegistry>(),
            options.Folder,
            options.Time,
            provider.GetLogger<StatusPageService>()));

    public static IServiceCollection AddWebServer(this IServiceCollection services, SeedOptions options) =>
        options.Web is not { } settings ? services : services.AddDeferredHostedService(provider =>
        {
            var router = provider.GetRequiredService<ActorSystemService>().RequestRouter;
            var statusPage = provider.GetRequiredService<StatusPageService>();
            var audit = provider.GetRequiredService<AuditLog>();
            var logger = provider.GetLogger<WebServer>();
            var current = settings with
            {
                GetShared = SharedWebSettings.Watch(
                    provider.GetRequiredService<SharedSettingsSource>(), provider.GetRequiredService<SeedProblemRegistry>()),
            };
            settings.SelfSignedCertificate?.OnReplaced = text => provider.GetRequiredService<SeedProblemRegistry>()
                .Set(SeedProblemKind.Notice, "web certificate", text, lifetime: TimeSpan.FromDays(1));
            var agents = new Web.Endpoints.AgentEndpoints(
                PeerLinkManager.Get(provider.GetRequiredService<ActorSystem>()), provider.GetRequiredService<IDownloadHandler>(), current);
            return new WebServerStarter(
                () => WebServer.StartAsync(
                    current, router, provider.GetRequiredService<AccountStore>(), audit, options.Time, statusPage, logger, agents),
                settings,
                options.Folder,
                options.Time,
                WebServerRetryDelay,
                provider.GetLogger<WebServerStarter>())
            {
                ReportProblem = text => provider.GetRequiredService<SeedProblemRegistry>().Set(SeedProblemKind.Notice, "web UI", text),
            };
        });

    public static IServiceCollection AddStartupStep(this IServiceCollection services, Action<IServiceProvider> step) =>
        services.AddSingleton<IHostedService>(provider => new StartupStep(() => step(provider)));

    /// <summary>
    /// Registers a hosted service that is created when its turn to start comes. The host creates all other hosted services before it starts
    /// the first one, which is too early for a service that needs a running actor.
    /// </summary>
    public static IServiceCollection AddDeferredHostedService<T>(this IServiceCollection services, Func<IServiceProvider, T> factory)
        where T : class, IHostedService => services
        .AddSingleton(factory)
        .AddSingleton<IHostedService>(provider => new DeferredHostedService(provider.GetRequiredService<T>));

    /// <summary>A seed keeps advertising its loopback address when remote agents are allowed.</summary>
    private static HostPort GetListenAddress(IServiceProvider provider)
    {
        var address = provider.GetRequiredService<ActorSystemService>().Address;
        var links = PeerLinkManager.Get(provider.GetRequiredService<ActorSystem>());
        return JoinAddressResolver.IsLoopback(address.Host) && links.ListenHost is { } host ? address with { Host = host } : address;
    }

    private sealed class StartupStep(Action step) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            step();
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class DeferredHostedService(Func<IHostedService> resolve) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => resolve().StartAsync(cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => resolve().StopAsync(cancellationToken);
    }
}
