using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>The scope rules for requests about nodes, checks and their history.</summary>
internal static class NodeScopeRules
{
    public static Task<IMessage> ApplyAsync(FleetPull pull, ScopeContext context) => context.SendAsync<FleetFrame>(
        new FleetPull
        {
            SeedIncarnation = pull.SeedIncarnation,
            KnownVersion = pull.KnownVersion,
            IncludeStatus = pull.IncludeStatus,
            StatusVersion = pull.StatusVersion,
            Scope = context.Resolved,
        },
        context.Responses.Filter);

    public static Task<IMessage> ApplyAsync(FleetAtQuery query, ScopeContext context) =>
        context.SendAsync<FleetAt>(new FleetAtQuery(query) { Scope = context.Resolved }, context.Responses.Filter);

    public static Task<IMessage> ApplyAsync(NodeQuery query, ScopeContext context) => context.WithNodeAsync(
        query.Node, id => context.SendAsync<NodeDetail>(new NodeQuery(query) { Node = id }, context.Responses.Filter));

    public static Task<IMessage> ApplyAsync(ListRetiredNodes query, ScopeContext context) =>
        context.SendAsync(new ListRetiredNodes(query) { Scope = context.Resolved });

    public static Task<IMessage> ApplyAsync(ApplicationSeriesQuery query, ScopeContext context) =>
        context.SendAsync(new ApplicationSeriesQuery(query) { Scope = context.Resolved });

    public static Task<IMessage> ApplyAsync(HistoryQuery query, ScopeContext context) => context.WithNodeAsync(
        query.Node, id => RejectHiddenSeries(query.Selectors, context) ?? context.SendAsync(new HistoryQuery(query) { Node = id }));

    public static Task<IMessage> ApplyAsync(TopQuery query, ScopeContext context) =>
        RejectHiddenSeries([query.Selector ?? new MetricSelector()], context)
            ?? context.SendAsync(new TopQuery(query) { Scope = context.Resolved });

    public static Task<IMessage> ApplyAsync(PromQLRequest request, ScopeContext context) =>
        context.SendAsync(new PromQLRequest(request) { Scope = context.Resolved });

    public static Task<IMessage> ApplyAsync(BoardQuery query, ScopeContext context) =>
        context.SendAsync(new BoardQuery(query) { Scope = context.Resolved });

    public static Task<IMessage> ApplyAsync(ReplayQuery query, ScopeContext context) =>
        context.SendAsync(new ReplayQuery(query) { Scope = context.Resolved });

    public static Task<IMessage> ApplyAsync(ChangesQuery query, ScopeContext context)
    {
        if (query.Check.Length > 0 && !context.Matcher.ContainsCheck(query.Check))
        {
            return RejectUnknownCheckAsync(query.Check);
        }

        return query is { Node: "", Check.Length: > 0 } ? QueryAsync("") : context.WithNodeAsync(query.Node, QueryAsync);

        Task<IMessage> QueryAsync(string nodeId) => context.SendAsync(new ChangesQuery(query) { Node = nodeId, Scope = context.Resolved });
    }

    public static Task<IMessage> ApplyAsync(NodeEventsQuery query, ScopeContext context) =>
        context.SendAsync(new NodeEventsQuery(query) { Scope = context.Resolved });

    public static Task<IMessage> ApplyAsync(AddMark request, ScopeContext context) =>
        context.SendAsync(new AddMark(request) { Scope = context.Resolved });

    public static Task<IMessage> ApplyAsync(DiskUsageQuery query, ScopeContext context) =>
        context.WithNodeAsync(query.Node, id => context.SendAsync(new DiskUsageQuery(query) { Node = id }));

    public static Task<IMessage> ApplyAsync(ProcessesQuery query, ScopeContext context) =>
        context.WithNodeAsync(query.Node, id => context.SendAsync(new ProcessesQuery(query) { Node = id }));

    public static Task<IMessage> ApplyAsync(FleetProcessesQuery query, ScopeContext context) =>
        context.SendAsync(new FleetProcessesQuery(query) { Scope = context.Resolved });

    public static Task<IMessage> ApplyAsync(WorkloadsQuery query, ScopeContext context) =>
        context.SendAsync(new WorkloadsQuery(query) { Scope = context.Resolved });

    public static Task<IMessage> ApplyAsync(ReportQuery query, ScopeContext context) =>
        context.SendAsync<ReportResponse>(new ReportQuery(query) { Scope = context.Resolved }, context.Responses.Filter);

    public static Task<IMessage> ApplyAsync(EventsQuery query, ScopeContext context)
    {
        // Select a check through the scope instead of by name, because a hidden node with the same name would take precedence.
        return query.Node.Length == 0 ? QueryAsync(context.Resolved)
            : context.FindNodeId(query.Node) is null && context.Matcher.ContainsCheck(query.Node)
                ? QueryAsync(new ResolvedScope { Checks = { query.Node } })
            : context.WithNodeAsync(query.Node, id => QueryAsync(new ResolvedScope { Nodes = { [id] = context.Resolved.Nodes[id] } }));

        Task<IMessage> QueryAsync(ResolvedScope scope) =>
            context.SendAsync<EventsResponse>(new EventsQuery(query) { Node = "", Scope = scope }, context.Responses.Filter);
    }

    /// <summary>Always returns a full frame, because a delta does not report checks that enter or leave the scope.</summary>
    public static async Task<IMessage> ApplyAsync(ChecksPull pull, ScopeContext context)
    {
        // Pages are merged here because a continuation token could reveal the name of a check outside the scope.
        var response = pull.Check.Length == 0 || context.Matcher.ContainsCheck(pull.Check)
            ? await CheckListReader.ReadAsync(new ChecksPull { Check = pull.Check }, page => context.SendAsync(page)).ConfigureAwait(false)
            : await RejectUnknownCheckAsync(pull.Check).ConfigureAwait(false);
        return response is ChecksFrame frame ? context.Responses.Filter(frame) : response;
    }

    public static Task<IMessage> ApplyAsync(TestCheck request, ScopeContext context) => context.Matcher.ContainsCheck(request.Check)
        ? context.SendAsync<CheckTestResult>(request, context.Responses.Filter)
        : RejectUnknownCheckAsync(request.Check);

    public static Task<IMessage> ApplyAsync(PushUrlQuery query, ScopeContext context) =>
        context.Matcher.ContainsCheck(query.Check) ? context.SendAsync(query) : RejectUnknownCheckAsync(query.Check);

    public static Task<IMessage> ApplyAsync(CheckTimelinesQuery query, ScopeContext context) => context.SendAsync<CheckTimelines>(
        new CheckTimelinesQuery
        {
            Checks = { query.Checks.Where(context.Matcher.ContainsCheck) },
            FromMs = query.FromMs,
            ToMs = query.ToMs,
        },
        response =>
        {
            var redacted = response.Clone();
            redacted.StoppedChecks.Clear();
            redacted.StoppedChecks.Add(response.StoppedChecks.Where(context.Matcher.ContainsCheck));
            foreach (var period in redacted.Checks.SelectMany(check => check.Periods))
            {
                period.Reason = ReasonRedactor.Redact(period.Reason, context.Matcher);
            }

            foreach (var outage in redacted.Checks.SelectMany(check => check.Outages))
            {
                outage.Reason = ReasonRedactor.Redact(outage.Reason, context.Matcher);
            }

            return redacted;
        });

    public static Task<IMessage> ApplyAsync(MeshPull pull, ScopeContext context) =>
        context.SendAsync<MeshFrame>(pull, context.Responses.Filter);

    public static Task<IMessage> ApplyAsync(SetMaintenance command, ScopeContext context) =>
        (command.IsCheck ? null : context.FindNodeId(command.Node)) is { } id ? context.SendAsync(new SetMaintenance(command) { Node = id })
        : context.Matcher.ContainsCheck(command.Node) ? context.SendAsync(new SetMaintenance(command) { IsCheck = true })
        : ScopeContext.RejectAsync(QueryRefusal.UnknownNode, $"node or check \"{command.Node}\" not found");

    /// <summary>Lists the schedules whose selectors contain only in-scope names or terms from the caller's scope.</summary>
    public static Task<IMessage> ApplyAsync(MaintenanceQuery query, ScopeContext context)
    {
        return context.SendAsync<PlannedMaintenances>(
            query, response => new PlannedMaintenances { Plans = { response.Plans.Where(p => p.Nodes.Split(' ').All(IsVisible)) } });

        bool IsVisible(string term) => context.Matcher.ContainsNodeName(term) || context.Matcher.ContainsCheck(term)
            || context.Scope.Nodes.Contains(term) || context.Scope.Checks.Contains(term);
    }

    /// <summary>
    /// Requires an explicit node, because an error message could otherwise reveal the name of the default node (the seed's).
    /// </summary>
    public static Task<IMessage> ApplyAsync(ReportJob report, ScopeContext context) => report.Node.Length == 0
        ? ScopeContext.RejectAsync(QueryRefusal.Unspecified, "\"node\" is required for a user or token with a scope")
        : context.WithNodeAsync(report.Node, id => context.SendAsync(new ReportJob(report) { Node = id }));

    public static Task<IMessage> ApplyAsync(ActionsQuery query, ScopeContext context) =>
        context.WithNodeAsync(query.Node, id => context.SendAsync(new ActionsQuery(query) { Node = id }));

    public static Task<IMessage> ApplyAsync(RunAction action, ScopeContext context) => context.WithNodeAsync(action.Node, id =>
        action.Alert.Length == 0
            ? context.SendAsync(new RunAction(action) { Node = id })
            : AlertScopeRules.WithAlertAsync(action.Alert, context, () => context.SendAsync(new RunAction(action) { Node = id })));

    public static Task<IMessage> ApplyAsync(RolloutRequest request, ScopeContext context) =>
        context.SendAsync(new RolloutRequest(request) { Scope = context.Resolved });

    public static Task<IMessage> ApplyAsync(ActionNext next, ScopeContext context) =>
        context.WithNodeAsync(next.Node, id => context.SendAsync(new ActionNext(next) { Node = id }));

    public static Task<IMessage> ApplyAsync(ActionStop stop, ScopeContext context) =>
        context.WithNodeAsync(stop.Node, id => context.SendAsync(new ActionStop(stop) { Node = id }));

    public static Task<IMessage> ApplyAsync(LogSearch search, ScopeContext context) =>
        context.SendAsync(new LogSearch(search) { Scope = context.Resolved });

    /// <summary>Filters each response, because a node can leave the scope while its logs are being followed.</summary>
    public static Task<IMessage> ApplyAsync(LogPoll poll, ScopeContext context) =>
        context.SendAsync<LogResults>(new LogPoll(poll) { Scope = context.Resolved }, results => FilterLogs(results, context));

    private static LogResults FilterLogs(LogResults results, ScopeContext context)
    {
        var warnings = results.Warnings.Select(
            w => new LogWarning { Kind = w.Kind, Message = w.Message, Nodes = { w.Nodes.Where(context.Matcher.ContainsNodeName) } });
        return new LogResults
        {
            Lines = { results.Lines.Where(line => context.Matcher.ContainsNodeName(line.Node)) },
            Warnings = { warnings.Where(w => w.Nodes.Count > 0) },
            SearchedNodes = results.SearchedNodes,
            Cursor = results.Cursor,
        };
    }

    private static Task<IMessage> RejectUnknownCheckAsync(string name) =>
        ScopeContext.RejectAsync(QueryRefusal.UnknownNode, $"check \"{name}\" not found");

    /// <summary>
    /// Returns an error if any selector could match a series that refers to an out-of-scope node or check; otherwise, null.
    /// </summary>
    private static Task<IMessage>? RejectHiddenSeries(IEnumerable<MetricSelector> selectors, ScopeContext context) =>
        selectors.FirstOrDefault(s => !context.Matcher.ContainsSeries(s)) is { Metric: var metric }
            ? ScopeContext.RejectAsync(
                QueryRefusal.UnknownMetric,
                $"no matching series found; use {metric}{{{ScopeMatcher.GetReferenceAttribute(metric)}=NAME}} with a name in your scope")
            : null;
}
