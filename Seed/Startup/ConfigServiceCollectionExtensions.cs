using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.Configuration.Store;
using ClusterMonitor.Seed.Notifications;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Startup;

/// <summary>Registers the configuration kinds for checks and alerting.</summary>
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
            .AddSingleton<IConfigKind>(_ => new ChecksKind(options.Folder.ChecksFile, environment));

        ChannelDependencies CreateChannels() => new ChannelDependencies(options.Time, environment).WithSettings(options.Settings);
    }
}
