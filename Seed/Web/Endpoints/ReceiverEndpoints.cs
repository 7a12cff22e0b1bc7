using System.Text.Json;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>
/// Maps the endpoints that describe and test receivers. To create, update or delete receivers, see <see cref="ConfigEndpoints"/>.
/// </summary>
internal static class ReceiverEndpoints
{
    /// <summary>Longer than the default receiver timeout (usually 30 s), but shorter than the web UI and nginx timeouts (60 s).</summary>
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(55);

    /// <summary>Well below the default scrape timeout of Prometheus (10 s).</summary>
    private static readonly TimeSpan MetricsTimeout = TimeSpan.FromSeconds(3);

    public static void Map(ApiRoutes routes)
    {
        routes.Get(Permission.Read, "/receiver-types", "List the receiver types that can be stored, with their fields", async request =>
            (await request.AskAsync<ReceiverTypeList>(new ListReceiverTypes()).ConfigureAwait(false)).Items.Select(ReceiverTypeDto.From));
        routes.Get(Permission.Read, "/receivers", "List the enabled receivers with their delivery status", async request =>
            (await request.AskAsync<ReceiverStatusList>(new ReceiverStatusQuery()).ConfigureAwait(false)).Items
                .Select(ReceiverStatusDto.From));
        routes.Post<JsonElement, CommandResultDto>(
            Permission.Configure,
            "/receivers/{name}/test",
            "Send a test notification. Pass a receiver definition to test it without saving, or {} to test the configured receiver",
            TestAsync);
    }

    /// <summary>Returns no receivers if the caller has a scope or the status is unavailable, so that the series are absent.</summary>
    public static async Task<IEnumerable<ReceiverStatus>> ReadStatusForMetricsAsync(ApiRequest request)
    {
        if (request.Caller.Scope is not null)
        {
            return [];
        }

        // ReadMetrics grants access to these metrics but does not permit the query.
        var query = new CallerRequest(request.Caller with { Permissions = Permission.Read }, new ReceiverStatusQuery());
        try
        {
            var response = await request.Router.AskAsync<object>(query, request.RequestAborted, MetricsTimeout).ConfigureAwait(false);
            return (response as ReceiverStatusList)?.Items ?? [];
        }
        catch (AskTimeoutException)
        {
            // The other metrics are needed most when alerting has stalled.
            return [];
        }
    }

    private static async Task<CommandResultDto> TestAsync(ApiRequest request, JsonElement body)
    {
        var block = ParseEntry(body);
        var test = new TestReceiver
        {
            Name = request.Name,
            Receiver = block.Fields.Count == 0 ? "" : ConfigJson.Serialize(block),
            User = request.Caller.Name,
        };
        try
        {
            return new CommandResultDto((await request.AskAsync<CommandSucceeded>(test, TestTimeout).ConfigureAwait(false)).Text);
        }
        catch (AskTimeoutException e)
        {
            throw new UserError($"the destination did not respond within {TestTimeout.TotalSeconds:0} s; check its address and port", e);
        }
    }

    public static HoconObject ParseEntry(JsonElement body)
    {
        const string Expected = "the request body must be a JSON object with unique keys and valid Unicode strings";
        try
        {
            return ConfigJson.ToHocon(body) as HoconObject ?? throw new UserError(Expected);
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            throw new UserError(Expected, e);
        }
    }
}
