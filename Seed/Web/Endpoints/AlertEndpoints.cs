using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the endpoints for alerts and mutes.</summary>
internal static class AlertEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        var node = ("node", "Filter by node or check");
        var filter = ("filter", "Space-separated words that each alert must contain");
        routes.Get(Permission.Read, "/alerts", "List active alerts, alerts from the last hour, and mutes", ListAsync, node, filter);
        routes.Get(
            Permission.Read,
            "/alerts/history",
            "List the latest 1,000 alerts that were firing during a time range, in chronological order",
            ListHistoryAsync,
            ("since", "Start of the time range, as an absolute time or a duration before now. Defaults to 24h"),
            ("until", "End of the time range"),
            node,
            filter,
            ("state", "Set to resolved to exclude active alerts, or to changed for alerts that fired or resolved in the time range"),
            ("id", "Comma-separated IDs of alerts (a17) or alert groups (i3)"));
        routes.Get(Permission.Read, "/muted", "List everything that is muted, including why and until when", async request =>
            MutesDto.From(await request.AskAsync<MuteList>(new MutesQuery()).ConfigureAwait(false)));
        routes.Get(Permission.Read, "/on-call", "List who is notified now and during the next two weeks", async request =>
            OnCallShiftDto.From(await request.AskAsync<ConfigList>(new ListConfig { Kind = "routes" }).ConfigureAwait(false)));
        routes.PostCommand<ReasonRequest>(
            Permission.Operate,
            "/alerts/{name}/acknowledge",
            "Acknowledge an alert (a17), an alert group (i3) or a range within a group (i3:a7-a9)",
            (name, body, userName) => new AckAlert { Id = name, Reason = body.Why ?? "", User = userName });
        routes.PostCommand<ReasonRequest>(
            Permission.Operate,
            "/alerts/{name}/unacknowledge",
            "Unacknowledge an alert",
            (name, body, userName) => new AckAlert { Id = name, Undo = true, Reason = body.Why ?? "", User = userName });
        routes.PostCommand<DurationRequest>(
            Permission.Operate,
            "/alerts/{name}/silence",
            "Mute an alert for a duration, even if it resolves and fires again",
            (name, body, userName) => new SetMute
            {
                AlertId = name,
                ForMs = ApiRequest.ParseDurationMs("for", body.For),
                Reason = body.Why ?? "",
                User = userName,
            });
        routes.PostCommand<MuteRequest>(
            Permission.Operate,
            "/silences",
            "Mute all alerts that match a rule, node and labels. The matchers accept * and ?",
            (_, body, userName) => new SetMute
            {
                Rule = body.Rule ?? "",
                Node = body.Node ?? "",
                Labels = { (body.Labels ?? []).ToDictionary(label => label.Key, label => label.Value ?? "") },
                ForMs = ApiRequest.ParseDurationMs("for", body.For),
                Reason = body.Why ?? "",
                User = userName,
            });
        routes.PostCommand<EmptyRequest>(
            Permission.Operate,
            "/silences/{name}/end",
            "End a mute",
            (name, _, userName) => new EndMute { Id = name, User = userName });
    }

    private static async Task<AlertsDto> ListAsync(ApiRequest request)
    {
        var pull = new AlertsPull { Node = request.GetQueryValue("node"), Filter = request.GetQueryValue("filter") };
        var frame = await request.AskAsync<AlertsFrame>(pull).ConfigureAwait(false);

        // During a rolling upgrade, the frame can come from a seed that ignores the filter.
        var filter = new AlertFilter(pull.Node, pull.Filter);
        return new AlertsDto(frame, frame.Alerts.Where(alert => filter.Matches(alert)));
    }

    private static async Task<IEnumerable<AlertDto>> ListHistoryAsync(ApiRequest request)
    {
        var (from, to) = request.GetTimeRange("24h");
        var query = new AlertsQuery
        {
            FromMs = from,
            ToMs = to + 1,
            Node = request.GetQueryValue("node"),
            Id = request.GetQueryValue("id"),
            Filter = request.GetQueryValue("filter"),
            ResolvedOnly = request.GetQueryValue("state") == "resolved",
            ChangedOnly = request.GetQueryValue("state") == "changed",
        };
        var history = await request.AskAsync<AlertsResponse>(query).ConfigureAwait(false);
        request.SetOmittedCount(history.Omitted);
        return history.Alerts.Select(alert => new AlertDto(alert));
    }
}
