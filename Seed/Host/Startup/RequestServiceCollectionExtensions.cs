using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Certificates.Installation;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Events;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Registers the request pipeline, its per-process handlers and the audit log.</summary>
internal static class RequestServiceCollectionExtensions
{
    private static readonly TimeSpan SeedListTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CheckTestTimeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan JournalTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Registers a handler for a request type that the catalog routes to <see cref="RequestTarget.Local"/>.</summary>
    public static IServiceCollection AddRequestHandler<TRequest>(
        this IServiceCollection services, Func<IServiceProvider, TRequest, Caller, Task<IMessage>> handler)
        where TRequest : class, IMessage => services.AddKeyedSingleton<RequestHandler>(
        typeof(TRequest), (provider, _) => (request, caller) => handler(provider, (TRequest)request, caller));

    public static IServiceCollection AddRequestHandlers(this IServiceCollection services, SeedOptions options) => services
        .AddSingleton(provider => new NodeRemovalHandler(
            provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Router),
            new EnrollmentStore(options.Folder, options.Time),
            options.Time))
        .AddRequestHandler<ForgetNode>((provider, request, _) => provider.GetRequiredService<NodeRemovalHandler>().HandleAsync(request))
        .AddRequestHandler<RemoveNodes>((provider, request, _) => provider.GetRequiredService<NodeRemovalHandler>().HandleAsync(request))
        .AddRequestHandler<LabelNodes>((provider, request, caller) => new LabelNodesHandler(
            provider.GetRequiredService<ConfigService>(),
            provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Router)).HandleAsync(request, caller))
        .AddNodeEvents(options)
        .AddRequestHandler<MutesQuery>((provider, _, caller) =>
            new MuteListReader(provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Dashboards), caller).ReadAsync())
        .AddRequestHandler<TestCheckDraft>((provider, request, caller) =>
        {
            // The preview enforces the same permissions as saving does, and restores the stored secrets.
            var body = provider.GetRequiredService<ConfigService>().Preview(ChecksFile.Kind, request.Name, request.Body, caller);
            return provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Router)
                .Ask<IMessage>(new TestCheckDraft(request) { Body = ConfigJson.Serialize(body) }, CheckTestTimeout);
        })
        .AddRequestHandler<SeedListQuery>((provider, query, _) =>
            provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Peers).Ask<IMessage>(query, SeedListTimeout))
        .AddRequestHandler<CreateJoinToken>((provider, request, caller) =>
        {
            // Apply any pending change to the remote agent setting first so that the join command uses the current address.
            provider.GetRequiredService<RemoteAgentsService>().Apply();
            var handler = new CreateJoinTokenHandler(options.Folder, options.Settings, options.Time)
            {
                // Tests and benchmarks run the build output without the launcher, and must not start a compiler with each token.
                PrepareAgent = () => CliProgram.IsRunFromClone ? provider.GetRequiredService<AgentArchiveProvider>().StartBuild() : null,
            };
            return handler.CreateAsync(request, caller);
        });

    public static IServiceCollection AddAuditLog(this IServiceCollection services, SeedOptions options) => services
        .AddSingleton(provider => new AuditStore(provider.GetRequiredService<ControlDatabase>()))
        .AddSingleton(provider => new AuditLog(provider.GetRequiredService<AuditStore>(), options.Time, provider.GetLogger<AuditLog>()))
        .AddSingleton(provider => new JournalAuditImporter(
            provider.GetRequiredService<AuditStore>(),
            query => QueryJournalAsync(provider, query),
            AlertsState.RuleUserPrefix,
            provider.WatchSetting(s => s.GetRetention(SettingDefinition.AuditRetention)),
            options.Time))
        .AddSingleton<IHostedService>(provider => provider.GetRequiredService<AuditMaintenanceService>())
        .AddSingleton(provider => new AuditMaintenanceService(
            provider.GetRequiredService<AuditStore>(),
            provider.GetRequiredService<JournalAuditImporter>(),
            provider.WatchSetting(s => s.GetRetention(SettingDefinition.AuditRetention)),
            provider.GetRequiredService<ConfigStore>().GetPurgeTimeMs,
            provider.GetRequiredService<SeedProblemRegistry>(),
            options.Time,
            provider.GetLogger<AuditMaintenanceService>()))
        .AddRequestHandler<AuditQuery>(async (provider, query, caller) =>
        {
            if (AuditActionFilter.GetError(query.Action) is { } error)
            {
                return new QueryRefused { Reason = QueryRefusal.BadRange, Text = error };
            }

            if (query.Cursor.Length == 0 && query.Action.Split('.')[0] is "" or "action" or "alert" or "silence")
            {
                await provider.GetRequiredService<AuditMaintenanceService>().RunOnceAsync().ConfigureAwait(false);
            }

            await provider.GetRequiredService<AuditLog>().FlushAsync().ConfigureAwait(false);
            var renames = AssignedNames.From(provider.GetRequiredService<ConfigStore>().Current).History;
            return provider.GetRequiredService<AuditStore>().Query(query, includeAdminOnly: caller.Has(Permission.Administer), renames);
        });

    /// <summary>Starts the actor that receives all client requests.</summary>
    public static IActorRef StartRequestPipeline(this IServiceProvider provider, IActorRef router)
    {
        var system = provider.GetRequiredService<ActorSystem>();
        var links = PeerLinkManager.Get(system);
        var trust = provider.GetRequiredService<SeedTrustManager>();
        var dependencies = new RequestPipelineDependencies(
            router,
            type => provider.GetRequiredKeyedService<RequestHandler>(type),
            address => links.GetPeer(address) is { } peer ? trust.Callers.GetCaller(peer) : null,
            name => provider.GetRequiredService<ConfigService>().FindKind(name),
            provider.GetRequiredService<AuditLog>(),
            provider.GetRequiredService<SeedOptions>().Time);
        trust.ResolveDefinition = (definition, request) => definition.ApplyConfigKind(request, dependencies.FindConfigKind);
        return system.ActorOf(Props.Create(() => new RequestPipeline(dependencies)), SeedPaths.Dashboards);
    }

    private static IServiceCollection AddNodeEvents(this IServiceCollection services, SeedOptions options) => services
        .AddSingleton(provider => new NodeEventStore(provider.GetRequiredService<SqlHistoryStore>().Database))
        .AddSingleton(provider => new MarkStore(provider.GetRequiredService<ConfigStore>(), options.Time))
        .AddSingleton(provider =>
            new NodeEventReader(provider.GetRequiredService<NodeEventStore>(), provider.GetRequiredService<MarkStore>()))
        .AddSingleton(provider => new NodeEventRequestHandler(
            provider.GetRequiredService<NodeEventReader>(),
            provider.GetRequiredService<MarkStore>(),
            provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Router)))
        .AddRequestHandler<NodeEventsQuery>((provider, query, _) => provider.GetRequiredService<NodeEventRequestHandler>().ListAsync(query))
        .AddRequestHandler<AddMark>(
            (provider, request, caller) => provider.GetRequiredService<NodeEventRequestHandler>().AddAsync(request, caller));

    private static async Task<IMessage> QueryJournalAsync(IServiceProvider provider, AlertsQuery query)
    {
        try
        {
            var router = provider.GetRequiredService<ActorSystem>().SelectTopLevelActor(SeedPaths.Router);
            return await router.Ask<IMessage>(query, JournalTimeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new QueryRefused { Reason = QueryRefusal.Unavailable, Text = "the alerts journal did not respond" };
        }
    }
}
