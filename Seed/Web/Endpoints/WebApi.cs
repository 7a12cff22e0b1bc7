using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Web.StatusPage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the JSON API and the Prometheus <c>/metrics</c> endpoint.</summary>
/// <param name="statusPage">The status page, or null if it is disabled.</param>
internal sealed class WebApi(IActorRef router, AccountEndpoints accounts, TimeProvider time, StatusPageService? statusPage)
{
    private static readonly (Permission Permission, string Name)[] PermissionNames =
    [
        (Permission.ReadMetrics, "read-metrics"),
        (Permission.Read, "read"),
        (Permission.ReportJobs, "report-jobs"),
        (Permission.AddEvents, "add-events"),
        (Permission.Operate, "operate"),
        (Permission.RunActions, "run-actions"),
        (Permission.Configure, "configure"),
        (Permission.Administer, "administer"),
        (Permission.ManageNodes, "manage-nodes"),
    ];

    /// <param name="getBasePath">Returns the path prefix under which a reverse proxy serves the API, or an empty string.</param>
    public void Map(WebApplication app, Func<string> getBasePath)
    {
        var routes = new ApiRoutes(app, router, time);
        var at = ("at", "Point in time to query, as an absolute time or a duration before now. Defaults to now");
        var since = ("since", "Start of the time range, as an absolute time or a duration before now");
        var until = ("until", "End of the time range");
        var window = ("window", "Length of the period that ends at that time, from 10s to 4h. Defaults to 10m");
        var metric = ("metric", "Metric name with optional attributes, for example system.network.io{direction=receive}");
        routes.Get(
            Permission.Read,
            "/status",
            "Get the summary, the problems grouped by cause, the most urgent nodes and notification warnings",
            HistoryEndpoints.GetStatusAsync,
            at);
        routes.Get(
            Permission.ReadMetrics,
            "/nodes",
            "List nodes",
            HistoryEndpoints.GetFleetAsync,
            at,
            ("filter", "Selects nodes as in the dashboard, such as \"os:debian reboot:yes\""));
        routes.Get(
            Permission.ReadMetrics,
            "/nodes/{name}",
            "Get the state, outages, top processes and latest metric values of a node",
            HistoryEndpoints.GetNodeAsync,
            at);
        var history = routes.Get(
            Permission.ReadMetrics,
            "/nodes/{name}/history",
            "Get a time series with min, mean and max values for each metric",
            HistoryEndpoints.GetHistoryAsync,
            metric,
            since,
            until,
            ("step", "Interval between points, for example 10s or 1m"));

        // The largest response takes about 12 MiB, so these requests use less than half of the heap.
        var historyLimiter = new ResponseLimiter(() => (int)Math.Clamp(SeedMemory.HeapBytes / (32 << 20), 2, 64), time);
        history.Add(endpoint =>
        {
            var handler = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = context => historyLimiter.RunAsync(context, handler);
        });
        routes.Get(
            Permission.Read,
            "/nodes/{name}/changes",
            "Get what changed on a node: recent events, workloads that became busy and metrics that left their usual range",
            request => GetChangesAsync(request, new ChangesQuery { Node = request.Name }),
            at,
            window,
            ("alert_series", "The metric of an alert, with optional attributes in braces. The summary lists its top consumers first"));
        routes.Get(
            Permission.Read,
            "/checks/{name}/changes",
            "Get what changed for a check: its response time and the changes on its host",
            request => GetChangesAsync(request, new ChangesQuery { Check = request.Name }),
            at,
            window);
        routes.Get(
            Permission.ReadMetrics,
            "/top",
            "List the top nodes by a metric",
            HistoryEndpoints.GetTopNodesAsync,
            metric,
            since,
            until,
            ("by", "Aggregation: mean, max, min or last"),
            ("lowest", "Set to true to return the nodes with the lowest values"),
            ("count", "Number of nodes to return, from 1 to 1000"));
        routes.Get(
            Permission.Read,
            "/events",
            "List state changes in chronological order. Returns the latest 1,000 node events and 1,000 check events; the Link header "
                + "points to older events",
            HistoryEndpoints.GetEventsAsync,
            since,
            until,
            ("node", "Filter by node or check"));
        routes.Get(
            Permission.Read,
            "/corrections",
            "List availability corrections. Returns the latest 1,000 each for nodes and checks; X-Omitted-Count counts the others",
            HistoryEndpoints.GetCorrectionsAsync,
            since,
            until,
            ("node", "Filter by node or check"));
        routes.Get(
            Permission.Read,
            "/events/summary",
            "List failures, recoveries and alerts without the intermediate states, newest first. Covers the latest 10,000 state changes",
            HistoryEndpoints.GetEventSummaryAsync,
            since,
            until);
        routes.Get(
            Permission.Read,
            "/deeds",
            "List acknowledgments, mutes, maintenance and actions in chronological order",
            HistoryEndpoints.GetOperatorEventsAsync,
            since,
            until,
            ("node", "Filter by node or check"));
        NodeEventEndpoints.Map(routes);
        AuditEndpoints.Map(routes);
        AlertEndpoints.Map(routes);
        BacktestEndpoints.Map(routes);
        BoardEndpoints.Map(routes);
        ImportEndpoints.Map(routes);
        routes.Get(Permission.Read, "/seeds", "List the seeds with their version, role, state and node count", async request =>
            (await request.AskAsync<SeedList>(new SeedListQuery()).ConfigureAwait(false)).Seeds.Select(SeedStatusDto.From));
        routes.Get(Permission.Read, "/members", "List the members of the Akka cluster. Empty for a caller with a scope", async request =>
        {
            var frame = await request.AskAsync<FleetFrame>(new FleetPull { Members = true }).ConfigureAwait(false);
            return ClusterMemberDto.From(frame, FleetState.From(frame));
        });
        CheckEndpoints.Map(routes);
        ExplorerEndpoints.Map(routes);
        CatalogEndpoints.Map(routes);
        NodeChartEndpoints.Map(routes);
        RuleFormEndpoints.Map(routes);
        routes.Get(
            Permission.Read,
            "/applications",
            "List the applications on all nodes with their status and required setup, failing applications first",
            async request =>
                new ApplicationsDto(await ListWorkloadsAsync(request, WorkloadKind.WorkloadApplications).ConfigureAwait(false)),
            ("node", "Filter by node"));
        ProcessEndpoints.Map(routes);
        MapWorkloads("/containers", "List the current containers on all nodes, busiest first", WorkloadKind.WorkloadContainers);
        MapWorkloads("/units", "List the current systemd units on all nodes, busiest first", WorkloadKind.WorkloadUnits);
        MapWorkloads("/jobs", "List the last run of each job, failing jobs first", WorkloadKind.WorkloadJobs);
        routes.Get(
            Permission.Read,
            "/kubernetes",
            "List Kubernetes workloads and nodes, failing ones first",
            async request => new KubernetesDto(await request.AskAsync<WorkloadList>(new WorkloadsQuery
            {
                Kind = WorkloadKind.WorkloadKubernetes,
                Node = request.GetQueryValue("node"),
                Namespace = request.GetQueryValue("namespace"),
            }).ConfigureAwait(false)),
            ("namespace", "Filter by namespace"),
            ("node", "Filter by the node that reads the cluster"));
        routes.PostCommand<JobRequest>(
            Permission.ReportJobs,
            "/jobs/{name}",
            "Report the start of a job run, or its completion with exit_code and duration",
            (name, body, _) => new ReportJob
            {
                Node = body.Node ?? "",
                Job = name,
                Started = body is { Started: true } and not { ExitCode: null, Duration: null, Output: null }
                    ? throw UserError.ForField("started", "cannot be combined with exit_code, duration or output")
                    : body.Started ?? false,
                ExitCode = body.ExitCode
                    ?? (body.Started is true ? 0 : throw new UserError("either \"exit_code\" or \"started\": true is required")),
                DurationMs = body.Duration is null ? 0 : ApiRequest.ParseDurationMs("duration", body.Duration),
                Output = body.Output ?? "",
            });
        routes.Get(
            Permission.None,
            "/me",
            "Get the name, role, permissions, scope and expiration time of the current token or session",
            request => Task.FromResult(new CurrentUserDto(
                request.Caller.Name,
                request.Caller.Role.Name,
                request.Credential.ExpiresAt,
                PublicPage: statusPage?.Pages.IsEmpty == false,
                Permissions: [.. PermissionNames.Where(p => request.Caller.Has(p.Permission)).Select(p => p.Name)],
                Scope: AccountEndpoints.ToDto(request.Caller.Scope))));
        routes.PostCommand<DurationRequest>(
            Permission.Operate,
            "/nodes/{name}/maintenance",
            "Start maintenance on a node. A duration of 0s ends maintenance",
            CreateMaintenanceCommand);
        routes.PostCommand<DurationRequest>(
            Permission.Operate,
            "/checks/{name}/maintenance",
            "Start or end maintenance on a check",
            (name, body, userName) => new SetMaintenance(CreateMaintenanceCommand(name, body, userName)) { IsCheck = true });
        routes.Get(Permission.Read, "/maintenance", "List recurring maintenance schedules and their next windows", async request =>
            (await request.AskAsync<PlannedMaintenances>(new MaintenanceQuery()).ConfigureAwait(false)).Plans
                .Select(p => new MaintenanceDto(p)));
        routes.PostCommand<MaintenanceRequest>(
            Permission.Operate, "/maintenance", "Add a recurring maintenance schedule", (_, body, userName) =>
            {
                var draft = new MaintenanceDraft(
                    body.Nodes ?? "*",
                    body.Every ?? "day",
                    body.At ?? "",
                    body.For ?? "",
                    body.Zone ?? time.LocalTimeZone.Id,
                    body.Why ?? "")
                {
                    Announcement = body.Public ?? "",
                    Pages = body.Pages?.Select(page => page ?? "").ToList(),
                };
                return draft.ToCommand(body.Name ?? "", userName, out var error) ?? throw new UserError(error!);
            });
        routes.PostCommand<EmptyRequest>(
            Permission.Operate,
            "/maintenance/{name}/end",
            "Remove a recurring maintenance schedule",
            (name, _, userName) => new SaveMaintenance { Name = name, User = userName });
        ActionEndpoints.Map(routes);
        CheckChangeEndpoints.Map(routes);
        LogEndpoints.Map(routes);
        ReceiverEndpoints.Map(routes);
        accounts.Map(routes);
        EnrollmentEndpoints.Map(routes);
        new ConfigEndpoints(router, time).Map(app);
        new StatusPageEndpoints(statusPage).Map(routes);
        var incidents = new IncidentEndpoints(time);
        routes.Get(Permission.Read, "/incidents", "List status page incidents, newest first", incidents.ListAsync);
        routes.Post<IncidentRequest, IncidentDto>(
            Permission.Operate,
            "/incidents", "Create an incident. Set \"from\" and \"for\" to schedule maintenance", incidents.CreateAsync);
        routes.Post<TextRequest, IncidentDto>(
            Permission.Operate, "/incidents/{id}/update", "Add an update to an incident", incidents.UpdateAsync);
        routes.Post<TextRequest, IncidentDto>(Permission.Operate, "/incidents/{id}/end", "Resolve an incident", incidents.ResolveAsync);
        routes.MapOpenApi(getBasePath);
        new PrometheusEndpoints(router, time).Map(app);
        app.MapGet("/metrics", HandleMetricsAsync).RequirePermission(Permission.ReadMetrics);

        void MapWorkloads(string path, string summary, WorkloadKind kind) => routes.Get(
            Permission.Read,
            path,
            summary,
            async request => new WorkloadsDto(await ListWorkloadsAsync(request, kind).ConfigureAwait(false)),
            ("node", "Filter by node"));
    }

    private static async Task<ChangesDto> GetChangesAsync(ApiRequest request, ChangesQuery query)
    {
        query.WindowMs = ChangesQueries.ParseWindowMs(request.GetQueryValue("window"));
        query.AtMs = request.PointInTimeMs ?? 0;
        if (request.GetQueryValue("alert_series") is { Length: > 0 } series)
        {
            query.AlertSeries = MetricSelectors.Parse(series, []);
        }

        return new ChangesDto(await request.AskAsync<NodeChanges>(query, ChangesQueries.Timeout).ConfigureAwait(false));
    }

    private static Task<WorkloadList> ListWorkloadsAsync(ApiRequest request, WorkloadKind kind) =>
        request.AskAsync<WorkloadList>(new WorkloadsQuery { Node = request.GetQueryValue("node"), Kind = kind });

    private async Task HandleMetricsAsync(HttpContext context)
    {
        UnknownInput.RejectQueryParameters(context, ["include"]);
        var request = new ApiRequest(context, router, time);
        var fleet = FleetState.From(await request.AskAsync<FleetFrame>(new FleetPull()).ConfigureAwait(false));

        // Application series are opt-in, because each node can add thousands and exceed the sample_limit of a scrape job.
        var includeApplications = request.GetQueryValue("include") switch
        {
            "" => false,
            "applications" => true,
            _ => throw new BadHttpRequestException("\"include\" must be \"applications\""),
        };

        var applications = includeApplications && fleet.Seed.Applications > 0
            ? await PrometheusApplicationSeries.ReadAsync(query => request.AskAsync<ApplicationSeriesPage>(query)).ConfigureAwait(false)
            : [];

        // ReadMetrics grants access to check metrics but does not permit ChecksPull, so send that request with the Read permission.
        var reader = request.Caller with { Permissions = Permission.Read };
        var checks = await CheckListReader
            .ReadAsync(new ChecksPull(), pull => router.AskAsync<object>(new CallerRequest(reader, pull), context.RequestAborted))
            .ConfigureAwait(false) as ChecksFrame;
        var receivers = await ReceiverEndpoints.ReadStatusForMetricsAsync(request).ConfigureAwait(false);
        var contentType = context.Request.Headers.Accept.ToString().Contains("openmetrics", StringComparison.Ordinal)
            ? "application/openmetrics-text; version=1.0.0"
            : "text/plain; version=0.0.4";
        var text = PrometheusMetricsWriter.Write(fleet, checks?.Checks ?? [], receivers, applications, request.Credential);
        await new CompressedResponse($"{contentType}; charset=utf-8", Encoding.UTF8.GetBytes(text)).SendAsync(context)
            .ConfigureAwait(false);
    }

    private static SetMaintenance CreateMaintenanceCommand(string name, DurationRequest body, string userName) =>
        new() { Node = name, ForMs = ApiRequest.ParseDurationMs("for", body.For), Reason = body.Why ?? "", User = userName };
}
