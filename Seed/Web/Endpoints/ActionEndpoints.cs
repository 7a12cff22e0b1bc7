using ClusterMonitor.Seed.ControlPlane.Auth;
using Microsoft.AspNetCore.Builder;
using static ClusterMonitor.Seed.Web.Endpoints.ApiRequest;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the endpoints that let operators run allowed actions and read logs on a node.</summary>
internal static class ActionEndpoints
{
    /// <summary>The web UI lists marked nodes by name. This fits 1,000 names of the maximum length of a host name.</summary>
    private static readonly BodySizeLimit NodeListLimit = new(256 << 10);

    public static void Map(ApiRoutes routes)
    {
        routes.Get(
            Permission.RunActions,
            "/nodes/{name}/actions",
            "List the actions allowed on a node and get a single-use ticket",
            async request => new ActionsDto(await AskAsync<AllowedActions>(request, new ActionsQuery { Node = request.Name })
                .ConfigureAwait(false)));
        routes.Post<RunActionRequest, OutputDto>(
            Permission.RunActions,
            "/nodes/{name}/actions",
            "Start an action or read a log. Requires a ticket from the action list. Tickets expire after 30 seconds",
            StartActionAsync);
        routes.Get(
            Permission.RunActions,
            "/nodes/{name}/actions/{id}",
            "Get new output and the result of an action. Waits up to 2 seconds for output",
            async request => new OutputDto(await AskAsync<ActionOutput>(
                request, new ActionNext
                {
                    Node = request.Name,
                    Id = ParseUInt64OrZero(request.Id),
                    After = (long)ParseUInt64OrZero(request.GetQueryValue("after")),
                })
                .ConfigureAwait(false)),
            ("after", "The value of \"next\" from the previous response"));
        MapRollouts(routes);
        MapRetiredNodes(routes);
        routes.Get(
            Permission.Operate,
            "/nodes/{name}/disk-usage",
            "Get the progress or result of the latest scan of a directory",
            request => GetDiskUsageAsync(request, new DiskUsageQuery { Path = request.GetQueryValue("path") }),
            ("path", "The scanned directory. Defaults to the fullest file system that has been scanned"));
        routes.Post<DiskScanRequest, DiskUsageDto>(
            Permission.Operate,
            "/nodes/{name}/disk-usage",
            "Start a scan of a directory, unless one is running",
            (request, body) => GetDiskUsageAsync(request, new DiskUsageQuery { Path = body.Path ?? "/", Start = true }));
        routes.Post<RenameNodeRequest, NodeRenamedDto>(
            Permission.Administer, "/nodes/{name}/rename", "Rename a node, or preview the rename", async (request, body) =>
            {
                var command = new RenameNode
                {
                    Node = request.Name,
                    Name = body.Name ?? "",
                    DryRun = body.DryRun ?? false,
                    User = request.Caller.Name,
                };
                var done = await request.AskAsync<CommandSucceeded>(command).ConfigureAwait(false);
                return new NodeRenamedDto(done.Text, done.Warnings);
            });
        routes.PostCommand<LabelNodesRequest>(
            Permission.Administer, "/node-labels", "Set or remove labels on several nodes", (_, body, userName) => new LabelNodes
            {
                Nodes = { RejectNulls("nodes", body.Nodes) },
                Labels = { (body.Labels ?? []).Keys.Zip(RejectNulls("labels", body.Labels?.Values)).ToDictionary() },
                Unset = { RejectNulls("unset", body.Unset) },
                User = userName,
            }).WithMetadata(NodeListLimit);
    }

    private static async Task<DiskUsageDto> GetDiskUsageAsync(ApiRequest request, DiskUsageQuery query) =>
        new(await AskAsync<DiskUsage>(request, new DiskUsageQuery(query) { Node = request.Name }).ConfigureAwait(false));

    private static void MapRetiredNodes(ApiRoutes routes)
    {
        routes.Get(
            Permission.Read,
            "/retired-nodes",
            "List the last 1,000 retired nodes",
            async request => RetiredNodesDto.From(await request.AskAsync<RetiredNodeList>(
                new ListRetiredNodes { Selector = request.GetQueryValue("nodes") }).ConfigureAwait(false)),
            ("nodes", "Comma-separated names, patterns or labels"));
        routes.PostCommand<RetireNodesRequest>(
            Permission.ManageNodes,
            "/retired-nodes",
            "Retire disconnected nodes and keep their history",
            (_, body, userName) => new RemoveNodes { Nodes = { RejectNulls("nodes", body.Nodes) }, Retire = true, User = userName })
            .WithMetadata(NodeListLimit);
    }

    private static void MapRollouts(ApiRoutes routes)
    {
        routes.Post<PlanRolloutRequest, RolloutDto>(
            Permission.RunActions,
            "/rollouts",
            "Plan an action on several nodes without running it. Without a verb, list the allowed actions",
            (request, body) => SendAsync(request, new()
            {
                Operation = RolloutOperation.Plan,
                Nodes = { RejectNulls("nodes", body.Nodes) },
                Verb = body.Verb ?? "",
                Target = body.Target ?? "",
            })).WithMetadata(NodeListLimit);
        routes.Post<StartRolloutRequest, RolloutDto>(
            Permission.RunActions, "/rollouts/{id}/start", "Start a planned rollout", (request, body) => SendAsync(request, new()
            {
                Operation = RolloutOperation.Start,
                BatchSize = body.Parallel switch { null => 0, 0 => -1, var count => count.Value },
                WaitMs = body.Wait is null ? 0 : ParseWaitMs(body.Wait),
                SkipsBlocked = body.SkipBlocked ?? false,
                Reason = body.Why ?? "",
            }));
        routes.Get(
            Permission.RunActions,
            "/rollouts/{id}",
            "Get the progress of a rollout. It stops if it is not polled for a minute between two batches",
            request => SendAsync(request, new()));
        routes.Post<ReasonRequest, RolloutDto>(
            Permission.RunActions,
            "/rollouts/{id}/stop",
            "Stop a rollout after its current batch",
            (request, body) => SendAsync(request, new() { Operation = RolloutOperation.Stop, Reason = body.Why ?? "" }));

        static async Task<RolloutDto> SendAsync(ApiRequest request, RolloutRequest message) => RolloutDto.From(await AskAsync<Rollout>(
            request, new RolloutRequest(message) { Id = ParseUInt64OrZero(request.Id), User = request.Caller.Name }).ConfigureAwait(false));
    }

    /// <summary>Rejects zero, which would select the default.</summary>
    private static long ParseWaitMs(string text)
    {
        var waitMs = ApiRequest.ParseDurationMs("wait", text);
        var error = OptionValidators.ValidatePositiveDuration(text);
        return error is null ? waitMs : throw UserError.ForField("wait", error);
    }

    private static async Task<OutputDto> StartActionAsync(ApiRequest request, RunActionRequest body)
    {
        if (ParseUInt64OrZero(body.Ticket) is var ticket && (ticket == 0 || body.Verb is null))
        {
            throw new UserError("\"ticket\" and \"verb\" are required; send a GET request to this URL to obtain them");
        }

        return new OutputDto(await AskAsync<ActionOutput>(request, new RunAction
        {
            Node = request.Name,
            Ticket = ticket,
            Verb = body.Verb,
            Target = body.Target ?? "",
            User = request.Caller.Name,
            Reason = body.Why ?? "",
            Alert = body.Alert ?? "",
            Filter = body.Filter ?? "",
            Lines = body.Lines ?? 0,
            Follow = body.Follow ?? false,
        }).ConfigureAwait(false));
    }

    private static Task<T> AskAsync<T>(ApiRequest request, IMessage query) => request.AskAsync<T>(query, ActionSession.RequestTimeout);

    private static ulong ParseUInt64OrZero(string? text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
