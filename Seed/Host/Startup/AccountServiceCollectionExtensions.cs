using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.SignIn;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Registers users, tokens and sessions.</summary>
internal static class AccountServiceCollectionExtensions
{
    public static IServiceCollection AddAccounts(this IServiceCollection services, SeedOptions options) => services
        .AddSingleton(provider =>
        {
            var logger = provider.GetLogger<AccountStore>();
            return new AccountStore(provider.GetRequiredService<ConfigStore>(), options.Time, text => logger.LogWarning("{Text}", text));
        })
        .AddSingleton<IConfigKind>(provider => new UserKind(provider.GetRequiredService<AccountStore>(), options.Time))
        .AddSingleton<IConfigKind>(provider => new TokenKind(provider.GetRequiredService<AccountStore>(), options.Time))
        .AddSingleton<IConfigKind>(provider => new SecondFactorKind(provider.GetRequiredService<AccountStore>()))
        .AddSingleton<IHostedService>(provider => new UnconfirmedAccessService(
            provider.GetRequiredService<AccountStore>(), options.Folder, provider.GetRequiredService<SeedProblemRegistry>(), options.Time))
        .AddStartupStep(provider =>
        {
            try
            {
                WebJsonImporter.Import(options.Folder, provider.GetRequiredService<ConfigStore>(), options.Time);
            }
            catch (UserError e)
            {
                // A failed import must not stop monitoring. It is retried on the next start.
                provider.GetLogger<AccountStore>().LogError("Failed to import web users and tokens: {Error}", e.Message);
            }
        });

    public static IServiceCollection AddFirstAdminLink(this IServiceCollection services, SeedOptions options) =>
        options.Web is null ? services : services.AddSingleton(provider => new FirstAdminService(
            provider.GetRequiredService<AccountStore>(),
            () => provider.GetRequiredService<WebServerStarter>().ListeningUrl,
            provider.WatchSetting(s => s.ExternalUrl),
            options.Name,
            provider.GetRequiredService<SeedProblemRegistry>(),
            options.Time,
            provider.GetLogger<FirstAdminService>()))
            .AddSingleton<IHostedService>(provider => provider.GetRequiredService<FirstAdminService>());
}
