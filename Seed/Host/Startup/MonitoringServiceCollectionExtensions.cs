using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Unwritten;
using ClusterMonitor.Seed.Alerting.Checks;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Api.Queries;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Expiry;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Changes;
using ClusterMonitor.Seed.Fleet.Events;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.LastHour;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage.Journal;
using ClusterMonitor.Seed.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>
/// Registers the features that run in a <see cref="MonitoringScope"/>. Each actor is a scoped service that is keyed by its name. The
/// simulation uses the same registrations and replaces the settings and files.
/// </summary>
internal static class MonitoringServiceCollectionExtensions
{
    public static IServiceCollection AddMonitoring(this IServiceCollection services) => MonitoringScope.AddContext(services)
        .AddScoped((_, _, context) => context.History ?? throw new InvalidOperationException("The node history is not available."))
        .AddFleet()
        .AddNotifications()
        .AddAlerts()
        .AddNodes()
        .AddMembership()
        .AddRetirement()
        .AddChecks()
        .AddReports()
        .AddRequestRouter()
        .AddOutputs();

    private static IServiceCollection AddFleet(this IServiceCollection services) =>
        services.AddActor(SeedPaths.Fleet, (provider, options, context) =>
        {
            var publishers = new BroadcastTarget(
                context.SelectActor(SeedPaths.Membership),
                new BroadcastTarget(context.SelectActor(SeedPaths.Alerts), context.SelectActor(SeedPaths.Checks)));
            var health = provider.GetRequiredService<MonitoringHealth>();
            var identity = context.Identity with
            {
                IsMeshEnabled = provider.WatchSetting(s => s.IsMeshEnabled),
                IsMonitoringInterrupted = () => health.Outage.IsOngoing,
            };
            var clock = options.Time;
            var history = context.History;
            var getMembers = context.GetClusterMembers;
            return Props.Create(() => new FleetProjection(identity, publishers, clock, history, context.Problems, getMembers));
        });

    private static IServiceCollection AddNotifications(this IServiceCollection services) => services
        .AddScoped((_, options, _) => new ChannelDependencies(options.Time, options.GetEnvironmentVariable).WithSettings(options.Settings))
        .AddActor(SeedPaths.Notifications, (provider, _, context) =>
        {
            var state = context.Retained.Notifications;
            var dependencies = new NotificationSenderDependencies(
                context.SelectActor(SeedPaths.Alerts), provider.GetRequiredService<ChannelDependencies>())
            {
                IsLeader = context.IsLeader,
            };
            return Props.Create(() => new NotificationSender(state, dependencies));
        });

    private static IServiceCollection AddAlerts(this IServiceCollection services) => services
        .AddSingleton(provider =>
            new UnwrittenAlertStore(provider.GetRequiredService<IUnwrittenStateFile>(), provider.GetLogger<UnwrittenAlertStore>()))
        .AddActor(SeedPaths.Alerts, (provider, options, context) =>
        {
            var health = provider.GetRequiredService<MonitoringHealth>();
            var dependencies = new AlertDependencies(
                context.SelectActor(SeedPaths.Membership),
                context.SelectActor(SeedPaths.Nodes),
                provider.GetActor(SeedPaths.Fleet),
                provider.GetActor(SeedPaths.Notifications),
                context.History,
                provider.GetRequiredService<IAlertingConfigSource>(),
                options.GetDiskUsage,
                options.Time)
            {
                WasJournalFailing = context.Retained.WasJournalFailing,
                Problems = context.Problems,
                Unwritten = provider.GetRequiredService<UnwrittenAlertStore>(),
                IsSeedHealthy = () => health.IsDependable,
                GetStoredProblems = WatchStoredProblems(provider, options),
                GetScrapeTargets = provider.GetRequiredService<NodeRegistrySettings>().GetScrapeTargets ?? (() => null),
                ListRetiredNodes = fromMs => provider.GetRequiredService<RetiredNodeStore>().List(fromMs),
                Checks = context.SelectActor(SeedPaths.Checks),
                Reports = context.SelectActor(SeedPaths.Reports),
                Actions = context.SelectActor(SeedPaths.Router),
                Changes = CreateAlertChangesCache(provider, options, context),
            };
            var settings = new AlertSettings(context.Identity.Incarnation)
            {
                RequiresLeaderElection = context.RequiresLeaderElection,
                GetIds = () => IdSequence.Create(options.Name, options.Seeds.Current.Seeds.Select(seed => seed.Name)),
                IsActorRestart = provider.GetRequiredService<MonitoringHealth>().HasCrashed,
                GetExternalUrl = provider.WatchSetting(s => WebSettings.GetExternalUrl(options.Web, s.ExternalUrl)),
            };
            settings = settings with { Persistence = settings.Persistence with { IsShared = context.SharedDatabaseSinceMs is not null } };
            var pendingEvents = context.Retained.GetPendingEvents(SeedPaths.Alerts, settings.Persistence);
            return Props.Create(() => new AlertsActor(settings, dependencies, pendingEvents));
        });

    private static Func<IReadOnlyList<SeedProblem>> WatchStoredProblems(IServiceProvider provider, SeedOptions options)
    {
        var config = provider.GetRequiredService<IConfigSource>();
        var expiry = provider.GetService<ExpiryMonitor>();
        var durations = new StoredDurationProblems();
        return () =>
        {
            var nowMs = options.Time.GetUtcNow().ToUnixTimeMilliseconds();
            var files = options.HasPeers ? ConfigProblems.GetAll(config.Current, nowMs) : [];
            var backups = BackupStatus.GetProblems(
                config.Current, name => name == options.Name || options.Seeds.Current.Seeds.Any(seed => seed.Name == name), nowMs);
            return
            [
                .. files.Select(text => new SeedProblem(SeedProblemKind.Config, text)),
                .. SeedProblem.FromConfig(durations.Find(config.Current)),
                .. backups.Select(text => new SeedProblem(SeedProblemKind.Backup, text)),
                .. (expiry?.Warnings ?? []).Select(text => new SeedProblem(SeedProblemKind.Expiry, text)),
            ];
        };
    }

    private static AlertChangesCache? CreateAlertChangesCache(IServiceProvider provider, SeedOptions options, MonitoringContext context)
    {
        if (context.History is not { } history)
        {
            return null;
        }

        var reader = new ChangesReader(
            history,
            provider.GetActor(SeedPaths.Fleet),
            context.SelectActor(SeedPaths.Nodes),
            context.SelectActor(SeedPaths.Membership),
            context.SelectActor(SeedPaths.Alerts),
            options.Time)
        {
            StoredEvents = provider.GetRequiredService<NodeEventReader>(),
            Checks = context.SelectActor(SeedPaths.Checks),
        };
        var marks = provider.GetRequiredService<MarkStore>();
        var logger = provider.GetLogger<AlertChangesCache>();
        return new AlertChangesCache(
            reader.ReadForNotificationAsync, reader.WaitForScanAsync, options.Time, message => logger.LogWarning("{Message}", message))
        {
            HasMarks = (fromMs, toMs) => marks.List(fromMs, toMs).Any(),
        };
    }

    private static IServiceCollection AddNodes(this IServiceCollection services) => services
        .AddScoped((provider, options, context) => new NodeRegistrySettings(options.Name, context.AgentIncarnation)
        {
            GetRawRetention = provider.WatchSetting(s => s.GetRetention(SettingDefinition.KeepRaw)),
            MaxArchiveLag = TimeSpan.FromHours(6),
            BlockSeconds = options.BlockSeconds,
            IsSeedBehind = () => context.PeerActivity.Load.IsBehind,
            LateSamples = provider.GetRequiredService<LateSampleSignal>(),
            Events = provider.GetRequiredService<NodeEventStore>(),
            GetScrapeTargets = provider.WatchScrapeTargets(),
            GetAnnouncedAddress = provider.GetRequiredService<Configuration.AnnouncedAddressEntry>().Read,
        })
        .AddActor(SeedPaths.Nodes, (provider, options, context) =>
        {
            var consumers = new SampleConsumers(
                provider.GetActor(SeedPaths.Fleet),
                context.SelectActor(SeedPaths.Membership),
                provider.WithOutputForwarding(provider.GetActor(SeedPaths.Alerts)),
                context.SelectActor(SeedPaths.Checks));
            var journal = provider.GetRequiredService<INodeJournal>();
            var dependencies = new NodeRegistryDependencies(consumers.Membership, consumers.Fleet, journal, options.Time)
            {
                Archive = context.Archive,
                RetiredNodes = context.History is null ? null : provider.GetRequiredService<RetiredNodeStore>(),
                Alerts = consumers.Alerts,
                Checks = consumers.Checks,
                Problems = context.Problems,
                ProxyFactory = context.CreateNodeProxyFactory?.Invoke(consumers),
            };
            var settings = provider.GetRequiredService<NodeRegistrySettings>();
            return Props.Create(() => new NodeRegistry(settings, dependencies));
        });

    private static IServiceCollection AddMembership(this IServiceCollection services) => services
        .AddScoped((provider, options, context) => new MembershipSettings(
            options.Name,
            context.Identity.Incarnation,
            provider.WatchSetting(
                s => FailureDetectionTimeouts.CreateDefault((long)s.GetDuration(SettingDefinition.DownAfter).TotalMilliseconds)))
        {
            SharedDatabaseSinceMs = context.SharedDatabaseSinceMs,
            LocalNodeName = options.LocalNodeName,
            GetAssignedLabels = provider.WatchAssignedLabels(),
        })
        .AddActor(SeedPaths.Membership, (provider, options, context) =>
        {
            var settings = provider.GetRequiredService<MembershipSettings>() with
            {
                ProcessStartMs = provider.GetRequiredService<MonitoringHealth>().HasCrashed ? context.Identity.StartedAtMs : null,
            };
            var trust = provider.GetService<SeedTrustManager>();
            var alertsAndChecks = new BroadcastTarget(provider.GetActor(SeedPaths.Alerts), context.SelectActor(SeedPaths.Checks));
            var statusSubscribers = new BroadcastTarget(provider.GetActor(SeedPaths.Fleet), alertsAndChecks);
            var dependencies = new MembershipDependencies(
                provider.GetActor(SeedPaths.Nodes),
                provider.WithOutputForwarding(statusSubscribers),
                context.PeerActivity,
                context.DownAgent,
                context.ClusterListenerProps,
                options.Time)
            {
                PendingEvents = context.Retained.GetPendingEvents(SeedPaths.Membership, settings.Persistence),
                Retirement = provider.GetRequiredService<RetirementDependencies>(),
                Problems = context.Problems,
                Peers = context.Peers,
                SeedEventSubscribers = alertsAndChecks,
                Alerts = provider.GetActor(SeedPaths.Alerts),
                Checks = context.SelectActor(SeedPaths.Checks),
                RemoteContacts = options.RemoteContacts,
                GetEnrolledAgents = () => GetEnrolledAgents(trust, options.Time.GetUtcNow()),
                JournalSubscribers = new BroadcastTarget(provider.GetActor(SeedPaths.Alerts), context.JournalSubscriber),
            };
            return Props.Create(() => new MembershipActor(settings, dependencies));
        });

    private static IEnumerable<EnrolledAgent> GetEnrolledAgents(SeedTrustManager? trust, DateTimeOffset now) =>
        from certificate in trust?.Certificates ?? []
        where certificate is { Role: PeerRoles.Agent, NodeId.Length: > 0, Revoked: null, Fleet: not { Pool.Length: > 0 } }
            && certificate.Expires > now
        select new EnrolledAgent(certificate.NodeId, certificate.Name, certificate.Issued.ToUnixTimeMilliseconds());

    private static IServiceCollection AddChecks(this IServiceCollection services) => services
        .AddScoped((provider, options, context) => new ChecksSettings(options.Name, context.Identity.Incarnation, options.LocalNodeName)
        {
            IsMeshEnabled = provider.WatchSetting(s => s.IsMeshEnabled),
            RequiresLeaderElection = context.RequiresLeaderElection,
            ProcessStartMs = provider.GetRequiredService<MonitoringHealth>().HasCrashed ? context.Identity.StartedAtMs : null,
        })
        .AddActor(SeedPaths.Checks, (provider, options, context) =>
        {
            var settings = provider.GetRequiredService<ChecksSettings>();
            var dependencies = new ChecksDependencies(
                provider.GetActor(SeedPaths.Membership),
                provider.GetActor(SeedPaths.Nodes),
                provider.WithOutputForwarding(provider.GetActor(SeedPaths.Alerts)),
                provider.GetActor(SeedPaths.Fleet),
                provider.GetRequiredService<IAlertingConfigSource>(),
                options.Time)
            {
                Peers = context.Peers,
                Problems = context.Problems,
                PendingEvents = context.Retained.GetPendingEvents(SeedPaths.Checks, settings.Persistence),
                Store = provider.GetService<ConfigStore>(),
                RemoteContacts = options.RemoteContacts,
            };
            return Props.Create(() => new ChecksActor(settings, dependencies));
        });

    private static IServiceCollection AddReports(this IServiceCollection services) =>
        services.AddActor(SeedPaths.Reports, (provider, options, _) =>
        {
            var config = provider.GetRequiredService<IConfigSource>();
            var sources = new ReportSources(
                provider.GetActor(SeedPaths.RetiredNodes),
                provider.GetActor(SeedPaths.Checks),
                provider.GetActor(SeedPaths.Alerts),
                provider.GetRequiredService<INodeHistory>(),
                options.Time)
            {
                GetNodeNames = () => AssignedNames.From(config.Current),
            };
            return Props.Create(() => new ReportGenerator(sources));
        });

    private static IServiceCollection AddRequestRouter(this IServiceCollection services) =>
        services.AddActor(SeedPaths.Router, (provider, options, context) =>
        {
            var dependencies = new RequestRouterDependencies(
                provider.GetActor(SeedPaths.Nodes),
                provider.GetActor(SeedPaths.RetiredNodes),
                provider.GetActor(SeedPaths.Fleet),
                context.Identity,
                options.LocalNodeName,
                options.Time)
            {
                Alerts = provider.GetActor(SeedPaths.Alerts),
                Checks = provider.GetActor(SeedPaths.Checks),
                History = provider.GetRequiredService<INodeHistory>(),
                Reports = provider.GetActor(SeedPaths.Reports),
                RetiredNodes = provider.GetRequiredService<RetiredNodeStore>(),
                StoredEvents = provider.GetService<NodeEventReader>(),
                GetNodeNames = () => AssignedNames.From(provider.GetRequiredService<ConfigStore>().Current),
                LastHourLoader = context.LastHour is { } cache ? CreateLastHourLoader(provider, cache, context, options.Time) : null,
            };
            return Props.Create(() => new RequestRouter(dependencies));
        });

    private static Props CreateLastHourLoader(IServiceProvider provider, LastHourCache cache, MonitoringContext context, TimeProvider time)
    {
        var config = provider.GetRequiredService<ConfigStore>();
        var dependencies = new LastHourLoader.Dependencies(
            cache,
            provider.GetRequiredService<INodeHistory>(),
            provider.GetActor(SeedPaths.Membership),
            () => config.Current.GetAll(BoardFormat.Kind).Values.Select(board => board.Body!),
            context.Problems.CreateLoop("chart preparation"),
            time);
        return Props.Create(() => new LastHourLoader(dependencies));
    }

    private static IServiceCollection AddOutputs(this IServiceCollection services) => services
        .AddScoped(_ => new OutputStateCache())
        .AddScoped((provider, options, context) => new OutputsService(
            provider.GetRequiredService<SharedSettingsSource>(),
            provider.GetRequiredService<ConfigStore>(),
            new OutputPlacement(context.RequiresLeaderElection, options.Time),
            new OutputDependencies(
                provider.GetRequiredService<OutputStateCache>(),
                new OutputEventSources(
                    provider.GetActor(SeedPaths.Membership), provider.GetActor(SeedPaths.Checks), provider.GetActor(SeedPaths.Alerts)),
                provider.GetActor(SeedPaths.Router),
                context.Problems,
                context.CreateOutputCheckpointStore(),
                new ChannelDependencies(options.Time, options.GetEnvironmentVariable))
            {
                Logger = provider.GetLogger<OutputRunner>(),
            },
            options.Time));

    /// <summary>
    /// Wraps <paramref name="target"/> to also forward each message to the outputs. Always applied because outputs can be added at run
    /// time.
    /// </summary>
    private static BroadcastTarget WithOutputForwarding(this IServiceProvider provider, ICanTell target) =>
        new(target, provider.GetRequiredService<OutputStateCache>());

    public static IServiceCollection AddScoped<T>(
        this IServiceCollection services, Func<IServiceProvider, SeedOptions, MonitoringContext, T> factory)
        where T : class => services.AddScoped(
        provider => factory(provider, provider.GetRequiredService<SeedOptions>(), provider.GetRequiredService<MonitoringContext>()));

    public static IServiceCollection AddActor(
        this IServiceCollection services, string name, Func<IServiceProvider, SeedOptions, MonitoringContext, Props> createProps) =>
        services.AddKeyedScoped(name, (provider, _) =>
        {
            var context = provider.GetRequiredService<MonitoringContext>();
            return context.Supervisor.ActorOf(createProps(provider, provider.GetRequiredService<SeedOptions>(), context), name);
        });
}
