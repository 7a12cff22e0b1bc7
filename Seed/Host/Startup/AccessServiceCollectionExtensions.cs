using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.Alerting.Pushes;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Registers the handlers of the requests in access.proto.</summary>
internal static class AccessServiceCollectionExtensions
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromMinutes(5);

    public static IServiceCollection AddAccessRequests(this IServiceCollection services, SeedOptions options)
    {
        var enrollmentStore = new EnrollmentStore(options.Folder, options.Time);
        var enrollment = new EnrollmentManager(options.Folder, options.Settings, enrollmentStore, options.Time);
        return services
            .AddRequestHandler<ListJoinTokens>((_, _, _) => Task.FromResult<IMessage>(enrollment.ListTokens()))
            .AddRequestHandler<ListCertificates>((_, _, _) => Task.FromResult<IMessage>(enrollment.ListCertificates()))
            .AddRequestHandler<RevokeJoinToken>(async (_, request, caller) =>
            {
                if (enrollment.IsFleetToken(request.Id) && !caller.Has(Permission.Administer))
                {
                    throw new ConfigError(QueryRefusal.NotAuthorized, PermissionMessages.FormatDenial(caller, Permission.Administer));
                }

                return new CommandSucceeded { Text = await enrollment.RevokeTokenAsync(request.Id).ConfigureAwait(false) };
            })
            .AddRequestHandler<RevokeCertificate>(async (_, request, _) =>
            {
                var revoked = await enrollment.RevokeCertificatesAsync(request.NameOrSerial, request.Force).ConfigureAwait(false);
                return new CommandSucceeded { Text = string.Join('\n', enrollment.DescribeRevocation(revoked)) };
            })
            .AddRequestHandler<InviteUser>((provider, request, _) => Task.FromResult<IMessage>(
                new InvitationHandler(provider.GetRequiredService<AccountStore>(), options.Time)
                    .Invite(request, GetWebUrl(provider, options))))
            .AddSingleton<IConfigKind>(
                provider => new WallLinksKind(provider.GetRequiredService<AccountStore>(), () => GetWebUrl(provider, options)))
            .AddRequestHandler<PushUrlQuery>((provider, request, caller) =>
                new PushUrlHandler(provider.GetRequiredService<ConfigStore>(), options.Time)
                {
                    GetPublicKeyPin = url => options.Web?.GetPublicKeyPin(url) ?? "",
                }.HandleAsync(request, caller, () => GetWebUrl(provider, options)))
            .AddRequestHandler<ListOutputs>((provider, _, _) => Task.FromResult<IMessage>(
                new OutputListReader(options.Folder, options.Settings, CreateChannels(options)).Read(
                    provider.GetRequiredService<SharedSettingsSource>().Current.Outputs,
                    provider.GetRequiredService<IConfigSource>().Current)))
            .AddRequestHandler<RenderReport>((provider, request, caller) => RenderReportAsync(provider, options, request, caller));
    }

    private static ChannelDependencies CreateChannels(SeedOptions options) =>
        new ChannelDependencies(options.Time, options.GetEnvironmentVariable).WithSettings(options.Settings);

    private static string GetWebUrl(IServiceProvider provider, SeedOptions options) =>
        Web.WebSettings.GetExternalUrl(options.Web, provider.GetRequiredService<SharedSettingsSource>().Current.ExternalUrl)
            is { Length: > 0 } url ? url
        : new WebUrlFile(options.Folder).Read()
            ?? throw new UserError("the web UI is not running on this seed; check monitor.seed.web.enabled and the seed log");

    private static Task<IMessage> RenderReportAsync(IServiceProvider provider, SeedOptions options, RenderReport request, Caller caller)
    {
        var channels = CreateChannels(options);
        var pipeline = provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Dashboards);
        var handler = new ReportRequestHandler(query => pipeline.Ask<IMessage>(new CallerRequest(caller, query), ReportTimeout), channels);
        if (!request.HasReceiver)
        {
            return handler.HandleAsync(request, receiver: null, receiverConfig: null);
        }

        var receiver = provider.GetRequiredService<AlertingConfigService>().ReadReceiver(request.Receiver);
        var entry = provider.GetRequiredService<ConfigService>().Get(RulesDocument.ReceiversKey, request.Receiver);
        return handler.HandleAsync(request, receiver, HoconReader.Read(entry.Body, entry.Name));
    }
}
