using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.History.Archive;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Host.Startup;

internal static class RetirementServiceCollectionExtensions
{
    public static IServiceCollection AddRetirement(this IServiceCollection services) => services
        .AddScoped(provider => new RetiredNodeStore(provider.GetRequiredService<SqlHistoryStore>().Database))
        .AddScoped<RetirementDependencies>(CreateDependencies)
        .AddActor(SeedPaths.RetiredNodes, (provider, _, _) =>
        {
            var membership = provider.GetActor(SeedPaths.Membership);
            var store = provider.GetRequiredService<RetiredNodeStore>();
            return Props.Create(() => new RetiredNodeReader(membership, store));
        });

    private static RetirementDependencies CreateDependencies(IServiceProvider provider, SeedOptions options, MonitoringContext context)
    {
        var trust = provider.GetRequiredService<SeedTrustManager>();
        var audit = provider.GetRequiredService<AuditLog>();
        var settings = options.CreateArchiveSettings(provider.GetRequiredService<SharedSettingsSource>());
        return new RetirementDependencies(
            new RetirementService(provider.GetRequiredService<RetiredNodeStore>(), settings, InvalidateCertificatesAsync, options.Time),
            trust.GetEphemeralPool,
            provider.WatchSetting(s => s.GetDuration(SettingDefinition.RetireAfter)),
            () => context.Peers is null ? [] : options.Seeds.Current.Seeds.Select(seed => seed.Name).Where(name => name != options.Name));

        async Task InvalidateCertificatesAsync(IReadOnlyList<RetiredNode> nodes)
        {
            await trust.RetireAsync(nodes.Select(node => node.NodeId)).ConfigureAwait(false);

            // Standby seeds retire the same nodes, and receive the audit log of the first seed.
            if (context.Peers is not null && !options.Folder.HasCaKey)
            {
                return;
            }

            foreach (var node in nodes.Where(node => node.RetiredBy.Length == 0))
            {
                var detail = $"last seen {TimestampFormat.Format(node.LastSeenMs)} UTC";
                audit.Append(AuditLog.SystemName, AuditLog.SystemName, new("node.retire", node.Name, detail) { Node = node.Name });
            }
        }
    }
}
