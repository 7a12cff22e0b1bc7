using ClusterMonitor.Seed.Api.Scopes;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using static ClusterMonitor.Seed.ControlPlane.Auth.Permission;

namespace ClusterMonitor.Seed.Api;

/// <summary>
/// Defines the supported client requests for the link filter, web server, pipeline and router. Request types that are not listed here are
/// rejected.
/// </summary>
internal static class RequestCatalog
{
    private static readonly Dictionary<Type, RequestDefinition> Definitions = new[]
    {
        Query<DashboardHello>(ReadMetrics, RequestTarget.Router),
        Query<FleetPull>(r => r.IncludeStatus ? Read : ReadMetrics, RequestTarget.Fleet, NodeScopeRules.ApplyAsync),
        Query<ApplicationSeriesQuery>(ReadMetrics, RequestTarget.Fleet, NodeScopeRules.ApplyAsync),
        Query<NodeQuery>(ReadMetrics, RequestTarget.Router, NodeScopeRules.ApplyAsync),
        Query<HistoryQuery>(ReadMetrics, RequestTarget.Router, NodeScopeRules.ApplyAsync),
        Query<HistoryOpen>(ReadMetrics, RequestTarget.Router),
        Query<HistoryNext>(ReadMetrics, RequestTarget.History),
        Query<HistoryStop>(ReadMetrics, RequestTarget.History),
        Query<FleetAtQuery>(r => r.IncludeStatus ? Read : ReadMetrics, RequestTarget.History, NodeScopeRules.ApplyAsync),
        Query<TopQuery>(ReadMetrics, RequestTarget.History, NodeScopeRules.ApplyAsync),
        Query<PromQLRequest>(ReadMetrics, RequestTarget.History, NodeScopeRules.ApplyAsync),
        Query<PromQLNextPart>(ReadMetrics, RequestTarget.History, (next, context) => context.SendAsync(next)),
        Query<BoardQuery>(Read, RequestTarget.Local, NodeScopeRules.ApplyAsync),
        Query<ReplayQuery>(Read, RequestTarget.History, NodeScopeRules.ApplyAsync),
        Query<EventsQuery>(Read, RequestTarget.Router, NodeScopeRules.ApplyAsync),
        Query<NodeEventsQuery>(Read, RequestTarget.Local, NodeScopeRules.ApplyAsync),
        Query<ListRetiredNodes>(Read, RequestTarget.Router, NodeScopeRules.ApplyAsync),
        Query<ChangesQuery>(Read, RequestTarget.Router, NodeScopeRules.ApplyAsync),
        Query<ProcessesQuery>(Read, RequestTarget.Router, NodeScopeRules.ApplyAsync),
        Query<FleetProcessesQuery>(Read, RequestTarget.Router, NodeScopeRules.ApplyAsync),
        Query<WorkloadsQuery>(Read, RequestTarget.Workloads, NodeScopeRules.ApplyAsync),
        Query<AlertsPull>(Read, RequestTarget.Alerts, AlertScopeRules.ApplyAsync),
        Query<AlertsQuery>(Read, RequestTarget.Alerts, AlertScopeRules.ApplyAsync),
        Query<MaintenanceQuery>(Read, RequestTarget.Alerts, NodeScopeRules.ApplyAsync),
        Query<ReceiverStatusQuery>(Read, RequestTarget.Alerts),
        Query<RuleStatusQuery>(Read, RequestTarget.Alerts),
        Query<ScrapeStatusQuery>(Read, RequestTarget.Router),
        Query<ChecksPull>(Read, RequestTarget.Checks, NodeScopeRules.ApplyAsync),
        Query<CheckTimelinesQuery>(Read, RequestTarget.Checks, NodeScopeRules.ApplyAsync),
        Query<MeshPull>(Read, RequestTarget.Checks, NodeScopeRules.ApplyAsync),
        Query<ReportQuery>(Read, RequestTarget.Reports, NodeScopeRules.ApplyAsync),
        Query<ComponentsQuery>(Read, RequestTarget.Reports),
        Query<SeedListQuery>(Read, RequestTarget.Local),
        Query<ListIncidents>(Read, RequestTarget.Local),
        Query<AuditQuery>(Read, RequestTarget.Local, AuditScopeRules.ApplyAsync),

        // The handler sends its requests on behalf of the caller, so the caller's scope applies.
        Query<MutesQuery>(Read, RequestTarget.Local, (query, context) => context.SendAsync(query)),

        // Job reports are not audited because they are monitoring data, like samples.
        Query<ReportJob>(ReportJobs, RequestTarget.Workloads, NodeScopeRules.ApplyAsync),

        Command<AddMark>(
            AddEvents, RequestTarget.Local, r => new("event.add", string.Join(", ", r.Nodes), r.Text), NodeScopeRules.ApplyAsync),
        Command<AckAlert>(Operate, RequestTarget.Alerts, CommandDescriptions.Describe, AlertScopeRules.ApplyAsync),
        Command<SetMute>(Operate, RequestTarget.Alerts, CommandDescriptions.Describe, AlertScopeRules.ApplyAsync),
        Command<EndMute>(Operate, RequestTarget.Alerts, r => new("silence.expire", r.Id), AlertScopeRules.ApplyAsync),
        Command<SetMaintenance>(Operate, RequestTarget.Router, CommandDescriptions.Describe, NodeScopeRules.ApplyAsync),
        Command<SaveMaintenance>(Operate, RequestTarget.Local, CommandDescriptions.Describe),
        Command<OpenIncident>(Operate, RequestTarget.Local, CommandDescriptions.Describe),
        Command<UpdateIncident>(Operate, RequestTarget.Local, CommandDescriptions.Describe),

        Query<ActionsQuery>(RunActions, RequestTarget.Actions, NodeScopeRules.ApplyAsync),
        Query<ActionNext>(RunActions, RequestTarget.Actions, NodeScopeRules.ApplyAsync),
        Query<ActionStop>(RunActions, RequestTarget.Actions, NodeScopeRules.ApplyAsync),
        Command<RunAction>(RunActions, RequestTarget.Actions, CommandDescriptions.Describe, NodeScopeRules.ApplyAsync),
        Command<RolloutRequest>(RunActions, RequestTarget.Actions, CommandDescriptions.Describe, NodeScopeRules.ApplyAsync),
        Command<LogSearch>(RunActions, RequestTarget.Actions, CommandDescriptions.Describe, NodeScopeRules.ApplyAsync),
        Query<LogPoll>(RunActions, RequestTarget.Actions, NodeScopeRules.ApplyAsync),
        Command<DiskUsageQuery>(
            Operate,
            RequestTarget.Actions,
            r => r.Start ? new("disk.scan", r.Node, r.Path) { Node = r.Node } : null,
            NodeScopeRules.ApplyAsync),

        Command<TestCheck>(Configure, RequestTarget.Checks, r => new("check.test", r.Check) { Check = r.Check }, NodeScopeRules.ApplyAsync),
        Command<TestCheckDraft>(
            Configure, RequestTarget.Local, r => new("check.test", r.Name, "draft") { Check = r.Name }, ConfigScopeRules.ApplyAsync),
        Command<PushUrlQuery>(
            r => r.Replace ? Configure : Read,
            RequestTarget.Local,
            r => r.Replace ? new("check.replace-url", r.Check) { Check = r.Check } : null,
            NodeScopeRules.ApplyAsync),
        Command<TestReceiver>(Configure, RequestTarget.Local, r => new("receiver.test", r.Name)),
        Query<ListReceiverTypes>(Read, RequestTarget.Local),
        Command<CreateJoinToken>(ManageNodes, RequestTarget.Local, CommandDescriptions.Describe),
        Command<ForgetNode>(ManageNodes, RequestTarget.Local, r => new("node.remove", r.Node) { Node = r.Node }),
        Command<RemoveNodes>(
            ManageNodes,
            RequestTarget.Local,
            r => r.DryRun ? null : new(r.Retire ? "node.retire" : "node.remove", string.Join(", ", r.Nodes))),
        Command<LabelNodes>(Administer, RequestTarget.Local, CommandDescriptions.Describe),
        Command<RenameNode>(
            Administer, RequestTarget.Local, r => r.DryRun ? null : new("node.rename", r.Node, $"to {r.Name}") { Node = r.Node }),
        Command<AnnounceAddress>(
            r => r.Address.Length > 0 ? Administer : ManageNodes,
            RequestTarget.Local,
            r => r.Address.Length > 0 ? new("seed.announce", r.Address) : null),
        Query<ListJoinTokens>(ManageNodes, RequestTarget.Local),
        Command<RevokeJoinToken>(ManageNodes, RequestTarget.Local, r => new("join-token.revoke", r.Id)),
        Query<ListCertificates>(ManageNodes, RequestTarget.Local),
        Command<RevokeCertificate>(Administer, RequestTarget.Local, r => new("certificate.revoke", r.NameOrSerial)),
        Command<InviteUser>(Administer, RequestTarget.Local, CommandDescriptions.Describe),
        Query<ListOutputs>(Administer, RequestTarget.Local),
        Command<ImportConfig>(Configure, RequestTarget.Local, r => r.DryRun ? null : CommandDescriptions.Describe(r)),

        // The handler checks the permissions of each kind.
        Command<ApplyConfig>(
            Configure, RequestTarget.Local, r => r.DryRun ? null : new("config.apply", ""), ConfigApplyScopeRules.ApplyAsync),
        Command<ChangeChecks>(
            Configure, RequestTarget.Local, r => r.DryRun ? null : CommandDescriptions.Describe(r), ConfigApplyScopeRules.ApplyAsync),
        Query<KumaDatabasePart>(Configure, RequestTarget.Local),
        Command<RenderReport>(
            r => r.HasReceiver ? Configure : Read, RequestTarget.Local, r => r.HasReceiver ? new("report.send", r.Receiver) : null),

        // These permissions are defaults that each config kind overrides. See RequestDefinition.ApplyConfigKind.
        Query<ListConfigKinds>(Read, RequestTarget.Local, ConfigScopeRules.ApplyAsync),
        Query<ListConfig>(Read, RequestTarget.Local, ConfigScopeRules.ApplyAsync),
        Query<GetConfig>(Read, RequestTarget.Local, ConfigScopeRules.ApplyAsync),
        Query<ExportConfig>(Read, RequestTarget.Local, ConfigApplyScopeRules.ApplyAsync),
        Command<PutConfig>(
            Operate, RequestTarget.Local, r => r.DryRun ? null : new("config.set", $"{r.Kind}/{r.Name}"), ConfigScopeRules.ApplyAsync),
        Command<DeleteConfig>(
            Operate, RequestTarget.Local, r => r.DryRun ? null : new("config.delete", $"{r.Kind}/{r.Name}"), ConfigScopeRules.ApplyAsync),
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
