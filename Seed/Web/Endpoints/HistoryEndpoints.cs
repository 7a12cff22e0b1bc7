using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Handles API requests for current state, point-in-time state and time ranges.</summary>
internal static class HistoryEndpoints
{
    private const int MaxEvents = 1_000;

    public static string FormatTimestamp(long ms) =>
        DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public static async Task<FleetDto> GetFleetAsync(ApiRequest request)
    {
        var filter = NodeFilter.Parse(request.GetQueryValue("filter"));
        var fleet = await ReadFleetAsync(request, includeStatus: false).ConfigureAwait(false);
        return filter.FindError(fleet.Rows) is { } error ? throw new UsageError($"invalid filter: {error}") : new FleetDto(fleet, filter);
    }

    public static async Task<StatusDto> GetStatusAsync(ApiRequest request) =>
        await ReadFleetAsync(request, includeStatus: true).ConfigureAwait(false) is { Status: { } status } fleet
            ? new StatusDto(fleet, status)
            : throw new UserError("the status is unavailable until every seed has been upgraded");

    public static async Task<NodeDetailDto> GetNodeAsync(ApiRequest request) => new(request.PointInTimeMs is { } atMs
        ? await HistoricalNodeReader.ReadAsync(request.Router, request.Caller, request.Name, atMs, request.RequestAborted)
            .ConfigureAwait(false)
        : await request.AskAsync<NodeDetail>(new NodeQuery { Node = request.Name, IncludeForecasts = true }).ConfigureAwait(false));

    /// <summary>
    /// Returns one series per requested metric. Example query: <c>?metric=system.cpu.utilization&amp;since=1h&amp;step=10s</c>.
    /// </summary>
    public static async Task<IEnumerable<SeriesDto>> GetHistoryAsync(ApiRequest request)
    {
        var (from, to) = request.GetTimeRange("1h");
        var step = TimeSpan.Zero;
        var metrics = request.GetMetricSelectors().ToList();
        if (metrics.Count == 0)
        {
            throw new UsageError("\"metric\" is required");
        }

        if (request.GetQueryValue("step") is { Length: > 0 } text && !HoconUnits.TryDuration(text, out step))
        {
            throw new UsageError($"\"step\" {HoconUnits.GetMissingUnitError(text) ?? "must be a duration such as 10s"}");
        }

        var query = new HistoryQuery { Node = request.Name, FromMs = from, ToMs = to, StepMs = (long)step.TotalMilliseconds };
        query.Selectors.Add(metrics);
        var response = await request.AskAsync<HistoryResponse>(query).ConfigureAwait(false);
        return response.Series.Select(series => new SeriesDto(response, series));
    }

    /// <summary>
    /// Ranks nodes by a metric. Example query: <c>?metric=system.cpu.utilization&amp;since=24h&amp;by=max&amp;count=20&amp;lowest=true</c>.
    /// </summary>
    public static async Task<TopDto> GetTopNodesAsync(ApiRequest request)
    {
        var count = 10;
        var aggregation = TopAggregations.Find(request.GetQueryValue("by") is { Length: > 0 } name ? name : "mean")
            ?? throw new UsageError("\"by\" must be mean, max, min or last");
        if (request.GetQueryValue("count") is { Length: > 0 } text && !(int.TryParse(text, out count) && count is >= 1 and <= 1_000))
        {
            throw new UsageError("\"count\" must be between 1 and 1000");
        }

        var (from, to) = request.GetTimeRange("1h");
        var query = new TopQuery
        {
            Selector = MetricSelectors.Parse(request.GetQueryValue("metric"), []),
            FromMs = from,
            ToMs = to,
            Count = count,
            By = aggregation,
            Lowest = request.GetQueryValue("lowest") == "true",
            Owner = request.Owner,
        };
        return new TopDto(query, await request.AskCancelableAsync<TopResponse>(query, TimeSpan.FromMinutes(1)).ConfigureAwait(false));
    }

    /// <summary>
    /// Returns one page of events. The <c>Link</c> response header points to older events. Example query: <c>?since=24h&amp;node=web-1</c>.
    /// </summary>
    public static async Task<IEnumerable<EventDto>> GetEventsAsync(ApiRequest request)
    {
        var (from, to) = request.GetTimeRange("24h");
        var query = new EventsQuery { FromMs = from, ToMs = to + 1, Node = request.GetQueryValue("node"), Limit = MaxEvents };
        var (response, next) = await EventPager.ReadAsync(page => request.AskAsync<EventsResponse>(page), query).ConfigureAwait(false);
        if (next is { } end)
        {
            request.SetNextLink("events"
                + QueryString.Create("since", FormatTimestamp(from)).Add("until", FormatTimestamp(end - 1)).Add("node", query.Node));
        }

        return new EventLog().Append(response).Where(l => l.IsStateChange).Select(l => new EventDto(l));
    }

    /// <summary>Returns the rows that the events page shows by default, newest first.</summary>
    public static async Task<IEnumerable<EventSummaryDto>> GetEventSummaryAsync(ApiRequest request)
    {
        var (from, to) = request.GetTimeRange("24h");
        var log = new EventLog(int.MaxValue, deduplicate: true);
        var events = await request.AskAsync<EventsResponse>(new EventsQuery { FromMs = from, ToMs = to + 1, IncludeCorrections = true })
            .ConfigureAwait(false);
        log.Append(events);
        log.AppendCommands(events);
        var alertsQuery = log.CreateAlertsQuery(from, to + 1);
        log.AppendAlerts(alertsQuery, await request.AskAsync<AlertsResponse>(alertsQuery).ConfigureAwait(false));
        return log.Summary.Where(line => line is { IsRejected: false, IsCommand: false }).Select(line => new EventSummaryDto(line));
    }

    public static async Task<IEnumerable<CorrectionDto>> GetCorrectionsAsync(ApiRequest request)
    {
        var (from, to) = request.GetTimeRange("24h");
        var node = request.GetQueryValue("node");
        var query = new EventsQuery { FromMs = from, ToMs = to + 1, Node = node, Limit = MaxEvents, IncludeCorrections = true };
        var response = await request.AskAsync<EventsResponse>(query).ConfigureAwait(false);
        request.SetOmittedCount(response.OmittedCorrections);
        return response.Corrections.OrderBy(e => e.Correction.FromMs).Select(e => new CorrectionDto(e.Correction, e.Name, e.IsCheck));
    }

    /// <summary>
    /// Returns acknowledgments, mutes, maintenance, actions, renames and removals in chronological order. Example query:
    /// <c>?since=24h&amp;node=web-1</c>.
    /// </summary>
    public static async Task<IEnumerable<OperatorEventDto>> GetOperatorEventsAsync(ApiRequest request)
    {
        var (from, to) = request.GetTimeRange("24h");
        var nodeFilter = request.GetQueryValue("node");
        var alerts = await request.AskAsync<AlertsResponse>(new AlertsQuery { FromMs = from, ToMs = to + 1, Node = nodeFilter })
            .ConfigureAwait(false);
        var events = await request.AskAsync<EventsResponse>(new EventsQuery { FromMs = from, ToMs = to + 1, Node = nodeFilter })
            .ConfigureAwait(false);
        var fleet = FleetState.From(await request.AskAsync<FleetFrame>(new FleetPull()).ConfigureAwait(false));
        var maintenanceEntries =
            from maintenance in events.Maintenance
            let node = fleet.Find(maintenance.NodeId)?.Name
            where node is not null
            select new OperatorEvent
            {
                Attribution = new Attribution { User = maintenance.User, TimeMs = maintenance.FromMs, Reason = maintenance.Reason },
                Description = maintenance.ToMs == 0
                    ? $"ended maintenance on {node}"
                    : $"started maintenance on {node} for {Durations.Format(maintenance.ToMs - maintenance.FromMs)}",
            };
        var scheduleQuery = new AuditQuery { FromMs = from, ToMs = to + 1, Node = nodeFilter, Action = "maintenance" };
        var scheduleEntries =
            from entry in (await request.AskAsync<object>(scheduleQuery).ConfigureAwait(false) as AuditPage)?.Entries ?? []
            where entry is { Action: "maintenance.create" or "maintenance.delete", Outcome: AuditOutcome.Succeeded }
            select new OperatorEvent
            {
                Attribution = new Attribution { User = entry.User, TimeMs = entry.TimeMs },
                Description = $"{(entry.Action == "maintenance.create" ? "added" : "removed")} recurring maintenance {entry.Target}",
            };
        if (alerts.OmittedRenames > 0 || events.RemovalsTruncated)
        {
            request.SetTruncated();
        }

        return alerts.OperatorEvents.Concat(maintenanceEntries).Concat(scheduleEntries).Concat(events.Removals.Select(EventLog.ToCommand))
            .OrderBy(d => d.Attribution.TimeMs).Select(d => new OperatorEventDto(d));
    }

    private static async Task<FleetState> ReadFleetAsync(ApiRequest request, bool includeStatus) => request.PointInTimeMs is { } atMs
        ? FleetState.From(
            await request.AskAsync<FleetAt>(new FleetAtQuery { TimeMs = atMs, IncludeStatus = includeStatus }).ConfigureAwait(false))
        : FleetState.From(await request.AskAsync<FleetFrame>(new FleetPull { IncludeStatus = includeStatus }).ConfigureAwait(false));
}
