using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Configuration.Applying;
using ClusterMonitor.Seed.Configuration.Import;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.Web;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Registers the configuration kinds for checks and alerting, and the handlers of configuration requests.</summary>
internal static class ConfigServiceCollectionExtensions
{
    public static IServiceCollection AddConfigRequests(this IServiceCollection services, SeedOptions options)
    {
        var environment = options.GetEnvironmentVariable;
        return services
            .AddSingleton(provider => options.CreateAlertingConfig(provider.GetRequiredService<IConfigSource>()))
            .AddSingleton<IAlertingConfigSource>(GetFiles)
            .AddSingleton(provider => new RoutesKind(GetFiles(provider), CreateChannels()))
            .AddSingleton<IConfigKind>(provider => provider.GetRequiredService<RoutesKind>())
            .AddSingleton<IConfigKind>(
                provider => new ReceiversKind(GetFiles(provider), provider.GetRequiredService<RoutesKind>(), CreateChannels()))
            .AddSingleton<IConfigKind>(provider => new RulesKind(GetFiles(provider)))
            .AddSingleton<IConfigKind>(
                provider => new MaintenanceKind(GetFiles(provider), provider.GetRequiredService<SharedSettingsSource>(), options.Time))
            .AddSingleton<IConfigKind>(provider => new ChecksKind(GetFiles(provider)))
            .AddSingleton<ReceiverRequestHandler>()
            .AddSingleton(provider => new ConfigCommandHandler(
                provider.GetRequiredService<ConfigService>(),
                provider.GetRequiredService<ReceiverRequestHandler>(),
                provider.GetRequiredService<IConfigSource>(),
                GetFiles(provider),
                options.RulesFile,
                options.Name,
                CreateChannels(),
                provider.WatchSetting(s => WebSettings.GetExternalUrl(options.Web, s.ExternalUrl)),
                new Random(options.Random.Next())))
            .AddHandler<ConfigService, ListConfigKinds>((service, request, caller) => service.ListKinds(caller, request.TypesOf))
            .AddSingleton(provider =>
                new RuleRequestHandler(provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Router)))
            .AddSingleton(provider => new ScrapeTargetRequestHandler(
                provider.GetRequiredService<ConfigService>(),
                provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Router)))
            .AddRequestHandler<ListConfig>((provider, request, caller) => request.Kind switch
            {
                ScrapeTargetCatalog.Kind => provider.GetRequiredService<ScrapeTargetRequestHandler>().ListAsync(request),
                RulesDocument.ReceiversKey =>
                    Task.FromResult<IMessage>(provider.GetRequiredService<ReceiverRequestHandler>().List(request.DisabledOnly, caller)),
                _ => provider.GetRequiredService<RuleRequestHandler>()
                    .AddStatusAsync(request, provider.GetRequiredService<ConfigService>().List(request.Kind, request.DisabledOnly)),
            })
            .AddHandler<ConfigService, GetConfig>(
                (service, request, _) => RuleRequestHandler.AdjustDefaults(request.Kind, service.Get(request.Kind, request.Name)))
            .AddHandler<ConfigService, ExportConfig>((service, request, _) => service.Export(request.Kind))
            .AddRequestHandler<PutConfig>((provider, request, caller) => request.Kind == BoardFormat.Kind
                ? provider.GetRequiredService<BoardRequestHandler>().PutAsync(request, caller)
                : provider.GetRequiredService<RuleRequestHandler>().PutAsync(request, provider.GetRequiredService<ConfigService>(), caller))
            .AddHandler<ConfigService, DeleteConfig>((service, request, caller) => service.Delete(request, caller))
            .AddRequestHandler<ApplyConfig>((provider, request, caller) => provider.GetRequiredService<RuleRequestHandler>()
                .ApplyAsync(request, provider.GetRequiredService<ConfigService>(), caller))
            .AddHandler<ConfigService, ChangeChecks>(CheckBatchHandler.Apply)
            .AddSingleton<IConfigKind, BoardsKind>()
            .AddSingleton<LateSampleSignal>()
            .AddSingleton(provider => new BoardRequestHandler(
                provider.GetRequiredService<ConfigService>(),
                provider.GetRequiredService<LateSampleSignal>(),
                provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Router),
                options.Time,
                new FailureLog(text => provider.GetRequiredService<ProgramLog>().Error("boards", text))))
            .AddRequestHandler<BoardQuery>(
                (provider, request, _) => provider.GetRequiredService<BoardRequestHandler>().HandleAsync(request))
            .AddSingleton(provider => ActivatorUtilities.CreateInstance<ImportHandler>(provider, options.Time))
            .AddRequestHandler<ImportConfig>(
                (provider, request, caller) => provider.GetRequiredService<ImportHandler>().ImportAsync(request, caller))
            .AddSingleton(provider => new KumaUploadService(
                options.Folder, options.Time, text => provider.GetRequiredService<ProgramLog>().Warning("import", text)))
            .AddHostedService(provider => provider.GetRequiredService<KumaUploadService>())
            .AddHandler<KumaUploadService, KumaDatabasePart>((service, part, _) => service.Receive(part))
            .AddHandler<ConfigCommandHandler, SaveMaintenance>((handler, request, caller) => handler.Save(request, caller))
            .AddHandler<ConfigCommandHandler, ListReceiverTypes>((_, _, _) => EntryTypes.ListReceivers())
            .AddRequestHandler<TestReceiver>((provider, request, caller) => provider.GetRequiredService<ConfigCommandHandler>().TestAsync(
                request,
                caller,
                tested => provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Router)
                    .Tell(tested, ActorRefs.NoSender)));

        ChannelDependencies CreateChannels() => new ChannelDependencies(options.Time, environment).WithSettings(options.Settings);
    }

    /// <summary>Registers every feature that has a config kind, for use without a running seed.</summary>
    public static IServiceCollection AddConfigKinds(this IServiceCollection services, SeedOptions options) => services
        .AddSharedSettings(options)
        .AddConfigRequests(options)
        .AddSingleton<IConfigKind>(provider => new WallLinksKind(provider.GetRequiredService<AccountStore>(), getWebUrl: () => ""))
        .AddNodeSettings(options)
        .AddAccounts(options);

    public static AlertingConfigService CreateAlertingConfig(this SeedOptions options, IConfigSource store) => new(
        options.RulesFile,
        options.Folder.ChecksFile,
        new ChannelDependencies(options.Time, options.GetEnvironmentVariable)
        {
            OnDelivered = host => _ = options.RemoteContacts.RecordDeliveryAsync(host),
        }.WithSettings(options.Settings),
        store);

    private static AlertingConfigService GetFiles(IServiceProvider provider) => provider.GetRequiredService<AlertingConfigService>();

    private static IServiceCollection AddHandler<TService, TRequest>(
        this IServiceCollection services, Func<TService, TRequest, Caller, IMessage> handle)
        where TService : class
        where TRequest : class, IMessage => services.AddRequestHandler<TRequest>(
        (provider, request, caller) => Task.FromResult(handle(provider.GetRequiredService<TService>(), request, caller)));
}
