using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the endpoints that let operators run allowed actions and read logs on a node.</summary>
internal static class ActionEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Get(
            "/nodes/{name}/actions",
            "List the actions allowed on a node and get a single-use ticket",
            async request => new ActionsDto(await QueryAsOperatorAsync<ActionsAllowed>(request, new ActionsQuery { Node = request.Name })
                .ConfigureAwait(false)));
        routes.Post<RunActionRequest, OutputDto>(
            "/nodes/{name}/actions",
            "Start an action or read a log. Requires a ticket from the action list. Tickets expire after 30 seconds",
            StartActionAsync);
        routes.Get(
            "/nodes/{name}/actions/{id}",
            "Get new output and the result of an action. Waits up to 2 seconds for output",
            async request => new OutputDto(await QueryAsOperatorAsync<ActionOutput>(
                request, new ActionNext
                {
                    Node = request.Name,
                    Id = ParseUInt64OrZero(request.Id),
                    After = (long)ParseUInt64OrZero(request.GetQueryValue("after")),
                })
                .ConfigureAwait(false)),
            ("after", "The value of \"next\" from the previous response"));
    }

    private static async Task<OutputDto> StartActionAsync(ApiRequest request, RunActionRequest body)
    {
        if (ParseUInt64OrZero(body.Ticket) is var ticket && (ticket == 0 || body.Verb is null))
        {
            throw new UserError("\"ticket\" and \"verb\" are required; send a GET request to this URL to obtain them");
        }

        return new OutputDto(await QueryAsOperatorAsync<ActionOutput>(request, new DoAction
        {
            Node = request.Name,
            Ticket = ticket,
            Verb = body.Verb,
            Target = body.Target ?? "",
            Who = request.Caller.Name,
            Why = body.Why ?? "",
            Alert = body.Alert ?? "",
            Filter = body.Filter ?? "",
            Lines = body.Lines ?? 0,
            Follow = body.Follow ?? false,
        }).ConfigureAwait(false));
    }

    /// <summary>Requires the operator role, because logs can contain information that viewers must not see.</summary>
    private static Task<T> QueryAsOperatorAsync<T>(ApiRequest request, IMessage query) => request.Caller.Has(Auth.Permission.RunActions)
        ? request.AskAsync<T>(query, ActionSession.RequestTimeout)
        : throw new BadHttpRequestException(request.Router.ReportAccessDenied(request.Caller), StatusCodes.Status403Forbidden);

    private static ulong ParseUInt64OrZero(string? text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
