using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Configuration.Mirroring;
using ClusterMonitor.Seed.ControlPlane.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterMonitor.Seed.Host.Startup;

internal static class MirroringServiceCollectionExtensions
{
    /// <summary>Mirrors <c>rules.conf</c> and <c>checks.conf</c> between seeds.</summary>
    public static IServiceCollection AddFileMirroring(this IServiceCollection services, SeedOptions options) => services
        .AddSingleton(provider =>
        {
            var store = provider.GetRequiredService<ConfigStore>();
            var environment = options.GetEnvironmentVariable;
            var config = provider.GetRequiredService<AlertingConfigService>();
            MirroredFile[] files =
            [
                new(SharedFile.RulesName, options.RulesFile, () => ThrowIfInvalid(config.Rules)),
                new(SharedFile.ChecksName, options.Folder.ChecksFile, () => ThrowIfInvalid(config.Checks)),
            ];
            return new FileMirrorService(
                [.. files.Select(file => new FileMirror(file, options.Folder, store, environment, provider.GetLogger<FileMirror>()))],
                () => new MirrorSeed(options.Name, options.Folder.HasCaKey, options.HasPeers),
                store,
                provider.GetRequiredService<SeedProblemRegistry>(),
                options.Time,
                provider.GetLogger<FileMirrorService>());
        })
        .AddSingleton<IHostedService>(provider => provider.GetRequiredService<FileMirrorService>());

    private static void ThrowIfInvalid<T>(WatchedFile<T> file)
        where T : class
    {
        if (file.ReadLatest().Error is { } error)
        {
            throw new HoconException(error.Origin, error.Problem);
        }
    }
}
