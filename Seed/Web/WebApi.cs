using ClusterMonitor.Seed.Web.Public;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web;

/// <summary>The content of the pages as JSON for programs, and <c>/metrics</c> for Prometheus.</summary>
/// <param name="everybody">The public page; null: there is none.</param>
internal sealed class WebApi(IActorRef door, TimeProvider time, PublicPage? everybody)
{
    /// <param name="basePath">The path below which a proxy serves them; empty: none.</param>
    public void Map(WebApplication app, string basePath)
    {
        var routes = new ApiRoutes(app, door, time);
        var at = ("at", "A moment of the past instead of now: a time, or how long ago");
        var since = ("since", "Start of the time range: a time, or how long ago");
        var until = ("until", "Its end");
        var metric = ("metric", "Its name; attributes are in braces: system.network.io{direction=receive}");
        var past = new HistoryEndpoints();
        routes.Get("/nodes", "All nodes", past.FleetAsync, at);
        routes.Get(
            "/nodes/{name}", "A node: its state, outages and busiest processes, and the newest value of every metric", past.NodeAsync, at);
        routes.Get(
            "/nodes/{name}/history",
            "A series for each metric, with points of time, min, mean and max",
            past.HistoryAsync,
            metric,
            since,
            until,
            ("step", "A point each 10s, 1m, …"));
        routes.Get(
            "/top",
            "The nodes that had the most of a metric",
            past.TopAsync,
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
            past.EventsAsync,
            since,
            until,
            ("node", "Only events of this node or service"));
        routes.Get(
            "/deeds", "What operators and rules did, oldest first", past.DeedsAsync, since, until, ("node", "Only on this node"));
        routes.Get("/alerts", "Alerts of now and of the last hour, and silences", async request =>
            new AlertsDto(await request.AskAsync<AlertsFrame>(new AlertsPull()).ConfigureAwait(false)));
        routes.Get("/checks", "Services that are checked: state, reason, and what each place sees", async request =>
            new ServicesDto(await request.AskAsync<ChecksFrame>(new ChecksPull()).ConfigureAwait(false)));
        GetWorkloads("/containers", "Containers of all nodes as they are now, the busiest first", WorkloadKind.WorkloadContainers);
        GetWorkloads("/units", "Services of systemd on all nodes as they are now, the busiest first", WorkloadKind.WorkloadUnits);
        GetWorkloads("/jobs", "The last run of each job, those in trouble first", WorkloadKind.WorkloadJobs);
        Post<JobRequest>(
            "/jobs/{name}",
            "Reports a run of a job: its start, or its end with exit_code and duration",
            (name, body, _) => new ReportJob
            {
                Node = body.Node ?? "",
                Job = name,
                Started = body.Started ?? false,
                ExitCode = body.ExitCode ?? (body.Started is true ? 0 : throw new UserError("set exit_code, or \"started\": true")),
                DurationMs = body.Duration is null ? 0 : ApiRequest.Ms(body.Duration),
                Output = body.Output ?? "",
            });
        routes.Get("/me", "Name and role of the token or session, and when it expires", request => Task.FromResult(
            new CurrentUserDto(request.Guest.Name, request.Guest.Role, request.Guest.Until, PublicPage: everybody is not null)));
        Post<DurationRequest>(
            "/nodes/{name}/maintenance",
            "Says that a node may be away for a time; 0s ends that",
            (name, body, who) => new SetMaintenance { Node = name, ForMs = ApiRequest.Ms(body.For), Why = body.Why ?? "", Who = who });
        routes.Get("/maintenance", "Maintenance that comes back, with the next time of each", async request =>
            (await request.AskAsync<PlannedMaintenances>(new MaintenanceQuery()).ConfigureAwait(false)).Plans
                .Select(p => new MaintenanceDto(p)));
        Post<MaintenanceRequest>("/maintenance", "Adds a maintenance that comes back", (_, body, who) =>
        {
            var draft = new MaintenanceDraft(
                body.Nodes ?? "*", body.Every ?? "day", body.At ?? "", body.For ?? "", body.Zone ?? time.LocalTimeZone.Id, body.Why ?? "")
            {
                Public = body.Public ?? "",
            };
            return draft.ToCommand(body.Name ?? "", who, out var problem) ?? throw new UserError(problem!);
        });
        Post<EmptyRequest>(
            "/maintenance/{name}/end", "Ends one that comes back", (name, _, who) => new KeepMaintenance { Name = name, Who = who });
        Post<ReasonRequest>(
            "/alerts/{name}/acknowledge",
            "Says that somebody is on an alert",
            (name, body, who) => new AckAlert { Id = name, Why = body.Why ?? "", Who = who });
        Post<ReasonRequest>(
            "/alerts/{name}/unacknowledge",
            "Takes an acknowledgement back",
            (name, body, who) => new AckAlert { Id = name, Undo = true, Why = body.Why ?? "", Who = who });
        Post<DurationRequest>(
            "/alerts/{name}/silence",
            "Tells nobody more of an alert for a time",
            (name, body, who) => new SetSilence { AlertId = name, ForMs = ApiRequest.Ms(body.For), Why = body.Why ?? "", Who = who });
        Post<EmptyRequest>("/silences/{name}/end", "Ends a silence", (name, _, who) => new EndSilence { Id = name, Who = who });
        ApiActions.Map(routes);
        var incidents = new ApiIncidents(everybody, time);
        routes.Get("/incidents", "Public incidents, the newest first", incidents.ListAsync);
        routes.Post<IncidentRequest, IncidentDto>(
            "/incidents", "Opens an incident; with from and for it is a maintenance", incidents.OpenAsync);
        routes.Post<TextRequest, IncidentDto>("/incidents/{id}/update", "Tells more of an incident", incidents.UpdateAsync);
        routes.Post<TextRequest, IncidentDto>("/incidents/{id}/end", "Ends an incident", incidents.EndAsync);
        routes.Describe(basePath);
        app.MapGet("/metrics", MetricsAsync);

        void GetWorkloads(string path, string about, WorkloadKind kind) => routes.Get(
            path,
            about,
            async request => new WorkloadsDto(await request.AskAsync<WorkloadList>(
                new WorkloadsQuery { Node = request.Query("node"), Kind = kind }).ConfigureAwait(false)),
            ("node", "Only those of this node"));

        // The door accepts the operator's name as it does at the seed's own dashboard; the role was checked before.
        void Post<TBody>(string path, string about, Func<string, TBody, string, IMessage> command) =>
            routes.Post<TBody, CommandResultDto>(path, about, async (request, body) => new CommandResultDto(
                (await request.AskAsync<OperatorDone>(command(request.Name, body, request.Guest.Name)).ConfigureAwait(false)).Text));
    }

    private async Task MetricsAsync(HttpContext http)
    {
        var request = new ApiRequest(http, door, time);
        var nodes = await request.AskAsync<FleetFrame>(new FleetPull()).ConfigureAwait(false);
        var checks = await request.AskAsync<object>(new ChecksPull()).ConfigureAwait(false) as ChecksFrame;
        var type = http.Request.Headers.Accept.ToString().Contains("openmetrics", StringComparison.Ordinal)
            ? "application/openmetrics-text; version=1.0.0"
            : "text/plain; version=0.0.4";
        var text = MetricsText.Write(FleetState.Of(nodes), checks?.Services ?? [], request.Guest);
        await new CompressedResponse($"{type}; charset=utf-8", Encoding.UTF8.GetBytes(text)).SendAsync(http).ConfigureAwait(false);
    }
}
