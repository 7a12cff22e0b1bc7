using System.Runtime.InteropServices;
using System.Text.Json;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the endpoint that evaluates an alert rule against the stored history.</summary>
internal static class BacktestEndpoints
{
    private const int MaxSeries = 20;

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(50);

    public static void Map(ApiRoutes routes) => routes.Post<BacktestRequest, BacktestDto>(
        Permission.Configure, "/backtest", "Backtest an alert rule without storing it or sending notifications", RunAsync);

    private static async Task<BacktestDto> RunAsync(ApiRequest request, BacktestRequest body)
    {
        if (body.Rule.ValueKind != JsonValueKind.Object)
        {
            throw new UserError("\"rule\" must be an object, such as {\"metric\": \"system.cpu.load_average.5m\", \"above\": 8}")
            {
                Field = "rule",
            };
        }

        var (from, to) = request.GetTimeRange(body.Since ?? "24h");
        var query = new ReplayQuery
        {
            Name = body.Name ?? "backtest",

            // JSON is valid HOCON.
            Rule = Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8Value(body.Rule)),
            IsConfigEntry = true,
            FromMs = from,
            ToMs = to,
            MaxSeries = MaxSeries,
            PreferredNode = body.Node ?? "",
            Owner = request.Owner,
        };
        return BacktestDto.Create(await request.AskCancelableAsync<ReplayResponse>(query, QueryTimeout).ConfigureAwait(false));
    }
}
