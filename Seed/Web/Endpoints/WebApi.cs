using ClusterMonitor.Seed.Web.StatusPage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the JSON API and the Prometheus <c>/metrics</c> endpoint.</summary>
/// <param name="statusPage">The status page, or null if it is disabled.</param>
internal sealed class WebApi(IActorRef router, TimeProvider time, StatusPageService? statusPage)
{
    /// <param name="basePath">The path prefix under which a reverse proxy serves the API, or an empty string if there is none.</param>
    public void Map(WebApplication app, string basePath)
    {
        var routes = new ApiRoutes(app, router, time);
        var at = ("at", "A moment of the past instead of now: a time, or how long ago");
        var since = ("since", "Start of the time range: a time, or how long ago");
        var until = ("until", "Its end");
        var metric = ("metric", "Its name; attributes are in braces: system.network.io{direction=receive}");
        var history = new HistoryEndpoints();
        routes.Get("/nodes", "All nodes", history.GetFleetAsync, at);
        routes.Get(
            "/nodes/{name}", "A node: its state, outages and busiest processes, and the newest value of every metric", history.GetNodeAsync, at);
        routes.Get(
            "/nodes/{name}/history",
            "A series for each metric, with points of time, min, mean and max",
            history.GetHistoryAsync,
            metric,
            since,
            until,
            ("step", "A point each 10s, 1m, …"));
        routes.Get(
            "/top",
            "The nodes that had the most of a metric",
            history.GetTopNodesAsync,
            metric,
            since,
            until,
            ("by", "mean, max, min or last"),
            ("lowest", "true: those that had the least"),
            ("count", "How many, from 1 to 1000"));
        routes.Get(
            "/events",
            "Changes of state with time and reason: the newest 1,000 of nodes and 1,000 of services, oldest first; the header Link names "
                + "the ones before",
            history.GetEventsAsync,
            since,
            until,
            ("node", "Only events of this node or service"));
        routes.Get(
            "/deeds", "What operators and rules did, oldest first", history.GetAuditLogAsync, since, until, ("node", "Only on this node"));
        routes.Get("/alerts", "Alerts of now and of the last hour, and silences", async request =>
            new AlertsDto(await request.AskAsync<AlertsFrame>(new AlertsPull()).ConfigureAwait(false)));
        routes.Get("/checks", "Services that are checked: state, reason, and what each place sees", async request =>
            new ChecksDto(await request.AskAsync<ChecksFrame>(new ChecksPull()).ConfigureAwait(false)));
        MapWorkloads("/containers", "Containers of all nodes as they are now, the busiest first", WorkloadKind.WorkloadContainers);
        MapWorkloads("/units", "Services of systemd on all nodes as they are now, the busiest first", WorkloadKind.WorkloadUnits);
        MapWorkloads("/jobs", "The last run of each job, those in trouble first", WorkloadKind.WorkloadJobs);
        MapCommand<JobRequest>(
            "/jobs/{name}",
            "Reports a run of a job: its start, or its end with exit_code and duration",
            (name, body, _) => new ReportJob
            {
                Node = body.Node ?? "",
                Job = name,
                Started = body.Started ?? false,
                ExitCode = body.ExitCode ?? (body.Started is true ? 0 : throw new UserError("set exit_code, or \"started\": true")),
                DurationMs = body.Duration is null ? 0 : ApiRequest.ParseDurationMs(body.Duration),
                Output = body.Output ?? "",
            });
        routes.Get("/me", "Name and role of the token or session, and when it expires", request => Task.FromResult(
            new CurrentUserDto(request.User.Name, request.User.Role, request.User.Until, PublicPage: statusPage is not null)));
        MapCommand<DurationRequest>(
            "/nodes/{name}/maintenance",
            "Says that a node may be away for a time; 0s ends that",
            (name, body, userName) => new SetMaintenance { Node = name, ForMs = ApiRequest.ParseDurationMs(body.For), Why = body.Why ?? "", Who = userName });
        routes.Get("/maintenance", "Maintenance that comes back, with the next time of each", async request =>
            (await request.AskAsync<PlannedMaintenances>(new MaintenanceQuery()).ConfigureAwait(false)).Plans
                .Select(p => new MaintenanceDto(p)));
        MapCommand<MaintenanceRequest>("/maintenance", "Adds a maintenance that comes back", (_, body, userName) =>
        {
            var draft = new MaintenanceDraft(
                body.Nodes ?? "*", body.Every ?? "day", body.At ?? "", body.For ?? "", body.Zone ?? time.LocalTimeZone.Id, body.Why ?? "")
            {
                Announcement = body.Public ?? "",
            };
            return draft.ToCommand(body.Name ?? "", userName, out var error) ?? throw new UserError(error!);
        });
        MapCommand<EmptyRequest>(
            "/maintenance/{name}/end", "Ends one that comes back", (name, _, userName) => new KeepMaintenance { Name = name, Who = userName });
        MapCommand<ReasonRequest>(
            "/alerts/{name}/acknowledge",
            "Says that somebody is on an alert",
            (name, body, userName) => new AckAlert { Id = name, Why = body.Why ?? "", Who = userName });
        MapCommand<ReasonRequest>(
            "/alerts/{name}/unacknowledge",
            "Takes an acknowledgement back",
            (name, body, userName) => new AckAlert { Id = name, Undo = true, Why = body.Why ?? "", Who = userName });
        MapCommand<DurationRequest>(
            "/alerts/{name}/silence",
            "Tells nobody more of an alert for a time",
            (name, body, userName) => new SetSilence { AlertId = name, ForMs = ApiRequest.ParseDurationMs(body.For), Why = body.Why ?? "", Who = userName });
        MapCommand<EmptyRequest>("/silences/{name}/end", "Ends a silence", (name, _, userName) => new EndSilence { Id = name, Who = userName });
        ApiActions.Map(routes);
        var incidents = new ApiIncidents(statusPage, time);
        routes.Get("/incidents", "Public incidents, the newest first", incidents.ListAsync);
        routes.Post<IncidentRequest, IncidentDto>(
            "/incidents", "Opens an incident; with from and for it is a maintenance", incidents.OpenAsync);
        routes.Post<TextRequest, IncidentDto>("/incidents/{id}/update", "Tells more of an incident", incidents.UpdateAsync);
        routes.Post<TextRequest, IncidentDto>("/incidents/{id}/end", "Ends an incident", incidents.EndAsync);
        routes.MapOpenApi(basePath);
        app.MapGet("/metrics", HandleMetricsAsync);

        void MapWorkloads(string path, string summary, WorkloadKind kind) => routes.Get(
            path,
            summary,
            async request => new WorkloadsDto(await request.AskAsync<WorkloadList>(
                new WorkloadsQuery { Node = request.GetQueryValue("node"), Kind = kind }).ConfigureAwait(false)),
            ("node", "Only those of this node"));

        // The router trusts the user name, as it does for the embedded dashboard. The middleware has already checked the role.
        void MapCommand<TBody>(string path, string summary, Func<string, TBody, string, IMessage> createCommand) =>
            routes.Post<TBody, CommandResultDto>(path, summary, async (request, body) => new CommandResultDto(
                (await request.AskAsync<OperatorDone>(createCommand(request.Name, body, request.User.Name)).ConfigureAwait(false)).Text));
    }

    private async Task HandleMetricsAsync(HttpContext context)
    {
        var request = new ApiRequest(context, router, time);
        var nodes = await request.AskAsync<FleetFrame>(new FleetPull()).ConfigureAwait(false);
        var checks = await request.AskAsync<object>(new ChecksPull()).ConfigureAwait(false) as ChecksFrame;
        var contentType = context.Request.Headers.Accept.ToString().Contains("openmetrics", StringComparison.Ordinal)
            ? "application/openmetrics-text; version=1.0.0"
            : "text/plain; version=0.0.4";
        var text = PrometheusMetricsWriter.Write(FleetState.From(nodes), checks?.Services ?? [], request.User);
        await new CompressedResponse($"{contentType}; charset=utf-8", Encoding.UTF8.GetBytes(text)).SendAsync(context).ConfigureAwait(false);
    }
}
