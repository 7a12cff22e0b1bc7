using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Checks.Definitions;
using ClusterMonitor.Seed.Configuration.Mirroring;
using ClusterMonitor.Seed.Configuration.Store;
using ClusterMonitor.Seed.Notifications;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterMonitor.Seed.Startup;

internal static class MirroringServiceCollectionExtensions
{
    /// <summary>Mirrors <c>rules.conf</c> and <c>checks.conf</c> between seeds.</summary>
    public static IServiceCollection AddFileMirroring(this IServiceCollection services, SeedOptions options) => services
        .AddSingleton(provider =>
        {
            var store = provider.GetRequiredService<ConfigStore>();
            var environment = options.GetEnvironmentVariable;
            var channels = new ChannelDependencies(options.Time, environment).WithSettings(options.Settings);
            MirroredFile[] files =
            [
                new("rules.conf", options.RulesFile, () => new RulesFile(options.RulesFile, environment, channels, store).Read()),
                new("checks.conf", options.Folder.ChecksFile, () => new ChecksFile(options.Folder.ChecksFile, environment, store).Read()),
            ];
            return new FileMirrorService(
                [.. files.Select(file => new FileMirror(file, options.Folder, store, environment, provider.GetLogger<FileMirror>()))],
                () => new MirrorSeed(options.Name, options.Folder.HasCaKey, options.HasPeers),
                store,
                options.Time,
                provider.GetLogger<FileMirrorService>());
        })
        .AddSingleton<IHostedService>(provider => provider.GetRequiredService<FileMirrorService>());
}
