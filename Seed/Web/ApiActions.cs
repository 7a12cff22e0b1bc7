using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web;

/// <summary>Lets operators act on a machine, and read its logs, as far as its owner allows.</summary>
internal static class ApiActions
{
    public static void Map(ApiRoutes routes)
    {
        routes.Get(
            "/nodes/{name}/actions",
            "What the owner of a machine allows operators to do on it, with a ticket for one action",
            async request => new ActionsDto(await AskAsync<ActionsAllowed>(request, new ActionsQuery { Node = request.Name })
                .ConfigureAwait(false)));
        routes.Post<RunActionRequest, OutputDto>(
            "/nodes/{name}/actions", "Begins an action, or reads a log; the ticket is from the list, and good for 30 s", BeginAsync);
        routes.Get(
            "/nodes/{name}/actions/{id}",
            "What it has printed since, and how it ended; waits for news for 2 s",
            async request => new OutputDto(await AskAsync<ActionOutput>(
                request, new ActionNext { Node = request.Name, Id = Number(request.Id), After = (long)Number(request.Query("after")) })
                .ConfigureAwait(false)),
            ("after", "next of the answer before"));
    }

    private static async Task<OutputDto> BeginAsync(ApiRequest request, RunActionRequest body)
    {
        if (Number(body.Ticket) is var ticket && (ticket == 0 || body.Verb is null))
        {
            throw new UserError("set ticket and verb, as GET of the same address lists them");
        }

        return new OutputDto(await AskAsync<ActionOutput>(request, new DoAction
        {
            Node = request.Name,
            Ticket = ticket,
            Verb = body.Verb,
            Target = body.Target ?? "",
            Who = request.Guest.Name,
            Why = body.Why ?? "",
            Alert = body.Alert ?? "",
            Filter = body.Filter ?? "",
            Lines = body.Lines ?? 0,
            Follow = body.Follow ?? false,
        }).ConfigureAwait(false));
    }

    /// <summary>A log tells more than viewers may know.</summary>
    private static Task<T> AskAsync<T>(ApiRequest request, object question) => request.Guest.IsOperator
        ? request.AskAsync<T>(question, ActionSession.Patience)
        : throw new BadHttpRequestException(request.Door.Refuse(request.Guest), StatusCodes.Status403Forbidden);

    private static ulong Number(string? text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
