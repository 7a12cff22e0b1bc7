using System.Text.Json;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the endpoints that read and run checks. Checks are created and changed through the configuration API.</summary>
internal static class CheckEndpoints
{
    /// <summary>Must exceed the check timeout, which the seed waits for before reporting a location as unresponsive.</summary>
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(3);

    public static void Map(ApiRoutes routes)
    {
        routes.Get(Permission.Read, "/checks", "List checks with their state, reason and results per location", async request =>
            new ChecksDto(await CheckListReader.ReadAsync(new(), pull => request.AskAsync<ChecksFrame>(pull)).ConfigureAwait(false)));
        routes.Get(Permission.Read, "/checks/{name}", "Get a check with its latest 100 outages and state changes", GetAsync);
        routes.Post<EmptyRequest, PushUrlDto>(
            Permission.Configure,
            "/checks/{name}/push-url",
            "Replace the URL of a push check. The previous URL stops working",
            async (request, _) => new PushUrlDto(
                (await request.AskAsync<PushUrl>(new PushUrlQuery { Check = request.Name, Replace = true }).ConfigureAwait(false)).Url));
        routes.Post<EmptyRequest, IEnumerable<LocationResultDto>>(
            Permission.Configure,
            "/checks/{name}/test",
            "Run a check now from each of its locations, without recording the results",
            async (request, _) =>
                (await request.AskAsync<CheckTestResult>(new TestCheck { Check = request.Name }, TestTimeout)
                    .ConfigureAwait(false)).Locations
                    .Select(location => new LocationResultDto(location)));
        routes.Post<JsonElement, IEnumerable<LocationResultDto>>(
            Permission.Configure, "/checks/{name}/test-draft", "Run the check in the request body once, without saving it", TestDraftAsync);
        routes.Get(
            Permission.Read,
            "/check-states",
            "Get each check's availability, states and outages. Returns up to 20,000 periods and 2,000 outages, split evenly across checks",
            ListStatesAsync,
            ("check", "Check name. Can be repeated up to 100 times"),
            ("since", "Start of the time range, as an absolute time or a duration before now. Defaults to 24h"),
            ("until", "End of the time range"));
    }

    private static async Task<IEnumerable<LocationResultDto>> TestDraftAsync(ApiRequest request, JsonElement body)
    {
        var draft = new TestCheckDraft { Name = request.Name, Body = ConfigJson.Serialize(ReceiverEndpoints.ParseEntry(body)) };
        var result = await request.AskAsync<CheckTestResult>(draft, TestTimeout).ConfigureAwait(false);
        return result.Locations.Select(location => new LocationResultDto(location));
    }

    private static async Task<CheckDto> GetAsync(ApiRequest request)
    {
        var check = (await request.AskAsync<ChecksFrame>(new ChecksPull { Check = request.Name }).ConfigureAwait(false)).Checks[0];
        var push = check.Push is null
            ? null
            : await request.AskAsync<PushUrl>(new PushUrlQuery { Check = check.Name }).ConfigureAwait(false);
        return new CheckDto(check, includeHistory: true)
        {
            PushUrl = Json.NullIfEmpty(push?.Url ?? ""),
            PushPublicKeyPin = Json.NullIfEmpty(push?.PublicKeyPin ?? ""),
        };
    }

    private static async Task<IEnumerable<CheckTimelineDto>> ListStatesAsync(ApiRequest request)
    {
        var (from, to) = request.GetTimeRange("24h");
        var query = new CheckTimelinesQuery
        {
            Checks = { request.HttpContext.Request.Query["check"].OfType<string>() },
            FromMs = from,
            ToMs = to,
        };
        return (await request.AskAsync<CheckTimelines>(query).ConfigureAwait(false)).Checks.Select(check => new CheckTimelineDto(check));
    }
}
