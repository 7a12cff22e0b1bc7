using ClusterMonitor.Seed.ControlPlane.Auth;
using Microsoft.AspNetCore.Builder;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the endpoint that changes several checks.</summary>
internal static class CheckChangeEndpoints
{
    /// <summary>Fits the maximum number of checks with names of the maximum length.</summary>
    private static readonly BodySizeLimit NameListLimit = new(2 << 20);

    public static void Map(ApiRoutes routes) => routes.Post<ChangeChecksRequest, ChangedChecksDto>(
        Permission.Configure, "/check-changes", "Pause, resume, label or remove several checks in one transaction", ChangeAsync)
        .WithMetadata(NameListLimit);

    private static async Task<ChangedChecksDto> ChangeAsync(ApiRequest request, ChangeChecksRequest body)
    {
        var command = new ChangeChecks
        {
            Names = { ApiRequest.RejectNulls("names", body.Names) },
            Action = body.Action switch
            {
                "pause" => CheckAction.Pause,
                "resume" => CheckAction.Resume,
                "label" => CheckAction.Label,
                "remove" => CheckAction.Remove,
                _ => CheckAction.Unspecified,
            },
            Labels = { (body.Labels ?? []).Keys.Zip(ApiRequest.RejectNulls("labels", body.Labels?.Values)).ToDictionary() },
        };
        if (body.Group is not null)
        {
            command.Group = body.Group;
        }

        return ChangedChecksDto.From(await request.AskAsync<ConfigApplyResult>(command, ConfigDocument.ApplyTimeout).ConfigureAwait(false));
    }
}
