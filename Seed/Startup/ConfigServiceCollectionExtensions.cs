using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.Configuration.Store;
using ClusterMonitor.Seed.Notifications;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Startup;

/// <summary>Registers the configuration kinds for checks and alerting, and the handlers of configuration requests.</summary>
internal static class ConfigServiceCollectionExtensions
{
    public static IServiceCollection AddConfigRequests(this IServiceCollection services, SeedOptions options)
    {
        var environment = options.GetEnvironmentVariable;
        var rulesFile = new ConfigFileCache<RulesDocument>(
            options.RulesFile, () => RulesDocument.Read(options.RulesFile, environment), () => RulesDocument.Default);
        return services
            .AddSingleton(_ => new RoutesKind(rulesFile))
            .AddSingleton<IConfigKind>(provider => provider.GetRequiredService<RoutesKind>())
            .AddSingleton<IConfigKind>(
                provider => new ReceiversKind(rulesFile, provider.GetRequiredService<RoutesKind>(), CreateChannels()))
            .AddSingleton<IConfigKind>(_ => new RulesKind(rulesFile))
            .AddSingleton<IConfigKind>(_ => new MaintenanceKind(rulesFile))
            .AddSingleton<IConfigKind>(_ => new ChecksKind(options.Folder.ChecksFile, environment))
            .AddSingleton(provider => new ConfigCommandHandler(
                provider.GetRequiredService<ConfigService>(),
                provider.GetRequiredService<IConfigSource>(),
                options.RulesFile,
                CreateChannels(),
                new Random(options.Random.Next())))
            .AddHandler<ConfigService, ListConfigKinds>((service, _, caller) => service.ListKinds(caller))
            .AddHandler<ConfigService, ListConfig>((service, request, _) => service.List(request.Kind))
            .AddHandler<ConfigService, GetConfig>((service, request, _) => service.Get(request.Kind, request.Name))
            .AddHandler<ConfigService, ExportConfig>((service, request, _) => service.Export(request.Kind))
            .AddHandler<ConfigService, PutConfig>((service, request, caller) => service.Put(request, caller))
            .AddHandler<ConfigService, DeleteConfig>((service, request, caller) => service.Delete(request, caller))
            .AddHandler<ConfigCommandHandler, KeepRule>((handler, request, caller) => handler.Save(request, caller))
            .AddHandler<ConfigCommandHandler, KeepReceiver>((handler, request, caller) => handler.Save(request, caller))
            .AddHandler<ConfigCommandHandler, KeepMaintenance>((handler, request, caller) => handler.Save(request, caller))
            .AddRequestHandler<TestReceiver>((provider, request, caller) =>
                provider.GetRequiredService<ConfigCommandHandler>().TestAsync(request, caller));

        ChannelDependencies CreateChannels() => new ChannelDependencies(options.Time, environment).WithSettings(options.Settings);
    }

    private static IServiceCollection AddHandler<TService, TRequest>(
        this IServiceCollection services, Func<TService, TRequest, Caller, IMessage> handle)
        where TService : class
        where TRequest : class, IMessage => services.AddRequestHandler<TRequest>(
        (provider, request, caller) => Task.FromResult(handle(provider.GetRequiredService<TService>(), request, caller)));
}
