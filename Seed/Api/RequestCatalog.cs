using ClusterMonitor.Seed.Audit;
using ClusterMonitor.Seed.Auth;
using static ClusterMonitor.Seed.Auth.Permission;

namespace ClusterMonitor.Seed.Api;

/// <summary>
/// Declares every request that a client can send. The link filter, the web server, the pipeline and the router all read this catalog, and
/// a type that is not declared here is rejected.
/// </summary>
internal static class RequestCatalog
{
    private static readonly Dictionary<Type, RequestDefinition> Definitions = new[]
    {
        Query<DashboardHello>(ReadMetrics, RequestTarget.Router),
        Query<FleetPull>(ReadMetrics, RequestTarget.Fleet),
        Query<NodeQuery>(ReadMetrics, RequestTarget.Router),
        Query<HistoryQuery>(ReadMetrics, RequestTarget.Router),
        Query<HistoryOpen>(ReadMetrics, RequestTarget.Router),
        Query<HistoryNext>(ReadMetrics, RequestTarget.History),
        Query<HistoryStop>(ReadMetrics, RequestTarget.History),
        Query<FleetAtQuery>(ReadMetrics, RequestTarget.History),
        Query<TopQuery>(ReadMetrics, RequestTarget.History),
        Query<ReplayQuery>(Read, RequestTarget.History),
        Query<EventsQuery>(Read, RequestTarget.Router),
        Query<ProcessesQuery>(Read, RequestTarget.Router),
        Query<WorkloadsQuery>(Read, RequestTarget.Workloads),
        Query<AlertsPull>(Read, RequestTarget.Alerts),
        Query<AlertsQuery>(Read, RequestTarget.Alerts),
        Query<MaintenanceQuery>(Read, RequestTarget.Alerts),
        Query<ChecksPull>(Read, RequestTarget.Checks),
        Query<MeshPull>(Read, RequestTarget.Checks),
        Query<ReportQuery>(Read, RequestTarget.Reports),
        Query<ServicesQuery>(Read, RequestTarget.Reports),
        Query<AuditQuery>(Read, RequestTarget.Local),

        // A job report is monitoring data, like a sample, so it is not audited.
        Query<ReportJob>(ReportJobs, RequestTarget.Workloads),

        Command<AckAlert>(Operate, RequestTarget.Alerts, CommandDescriptions.Describe),
        Command<SetSilence>(Operate, RequestTarget.Alerts, CommandDescriptions.Describe),
        Command<EndSilence>(Operate, RequestTarget.Alerts, r => new("silence.expire", r.Id)),
        Command<SetMaintenance>(Operate, RequestTarget.Router, CommandDescriptions.Describe),
        Command<KeepMaintenance>(Operate, RequestTarget.Local, CommandDescriptions.Describe),

        Query<ActionsQuery>(RunActions, RequestTarget.Actions),
        Query<ActionNext>(RunActions, RequestTarget.Actions),
        Query<ActionStop>(RunActions, RequestTarget.Actions),
        Command<DoAction>(RunActions, RequestTarget.Actions, CommandDescriptions.Describe),

        Command<TryCheck>(Configure, RequestTarget.Checks, r => new("check.test", r.Check) { Check = r.Check }),
        Command<KeepRule>(Configure, RequestTarget.Local, r => new("rule.create", r.Name, r.Remark)),
        Command<KeepReceiver>(Configure, RequestTarget.Local, r => new("receiver.create", r.Name)),
        Command<TestReceiver>(Configure, RequestTarget.Local, r => new("receiver.test", r.Name)),
        Command<MakeToken>(Configure, RequestTarget.Local, CommandDescriptions.Describe),
        Command<ForgetNode>(Configure, RequestTarget.Local, r => new("node.remove", r.Node) { Node = r.Node }),

        // The pipeline replaces these permissions with those of the kind. See RequestDefinition.ApplyConfigKind.
        Query<ListConfigKinds>(Read, RequestTarget.Local),
        Query<ListConfig>(Read, RequestTarget.Local),
        Query<GetConfig>(Read, RequestTarget.Local),
        Query<ExportConfig>(Read, RequestTarget.Local),
        Command<PutConfig>(Operate, RequestTarget.Local, r => r.DryRun ? null : new("config.set", $"{r.Kind}/{r.Name}")),
        Command<DeleteConfig>(Operate, RequestTarget.Local, r => r.DryRun ? null : new("config.delete", $"{r.Kind}/{r.Name}")),
    }.ToDictionary(definition => definition.Type);

    public static IEnumerable<RequestDefinition> All => Definitions.Values;

    public static RequestDefinition? Find(object request) => Definitions.GetValueOrDefault(request.GetType());

    public static Permission GetPermission(IMessage request) => Definitions[request.GetType()].GetPermission(request);

    private static RequestDefinition Query<T>(Permission permission, RequestTarget target, ScopeFilter<T>? scope = null)
        where T : class, IMessage => Query(_ => permission, target, scope);

    private static RequestDefinition Query<T>(Func<T, Permission> permission, RequestTarget target, ScopeFilter<T>? scope = null)
        where T : class, IMessage => Command(permission, target, _ => null, scope);

    private static RequestDefinition Command<T>(
        Permission permission, RequestTarget target, Func<T, AuditEvent?> audit, ScopeFilter<T>? scope = null)
        where T : class, IMessage => Command(_ => permission, target, audit, scope);

    private static RequestDefinition Command<T>(
        Func<T, Permission> permission, RequestTarget target, Func<T, AuditEvent?> audit, ScopeFilter<T>? scope = null)
        where T : class, IMessage => new(
        typeof(T),
        request => permission((T)request),
        target,
        request => audit((T)request),
        scope is null ? null : (request, context) => scope((T)request, context));
}
