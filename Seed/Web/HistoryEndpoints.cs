using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web;

/// <summary>Answers about now or a moment of the past, and about a time range.</summary>
internal sealed class HistoryEndpoints
{
    private const int MostMetrics = 20;
    private const int MostEvents = 1_000;

    /// <summary>To the seed all pages are one dashboard, and a dashboard has one ranking at a time.</summary>
    private readonly SemaphoreSlim _ranking = new(1, 1);

    public async Task<FleetDto> FleetAsync(ApiRequest request) => new(request.AtMs is { } at
        ? FleetState.Of(await request.AskAsync<FleetAt>(new FleetAtQuery { TimeMs = at }).ConfigureAwait(false))
        : FleetState.Of(await request.AskAsync<FleetFrame>(new FleetPull()).ConfigureAwait(false)));

    public async Task<NodeDetailDto> NodeAsync(ApiRequest request) => new(request.AtMs is { } at
        ? await NodeAtTime.ReadAsync(request.Door, request.Name, at, request.Gone).ConfigureAwait(false)
        : await request.AskAsync<NodeDetail>(new NodeQuery { Node = request.Name }).ConfigureAwait(false));

    /// <summary><c>?metric=system.cpu.utilization&amp;since=1h&amp;step=10s</c>; several metrics give several series.</summary>
    public async Task<IEnumerable<SeriesDto>> HistoryAsync(ApiRequest request)
    {
        var (from, to) = request.Span("1h");
        var step = TimeSpan.Zero;
        var metrics = request.Metrics(MostMetrics).ToList();
        if (metrics.Count == 0 || (request.Query("step") is { Length: > 0 } text && !HoconUnits.TryDuration(text, out step)))
        {
            throw new UsageError("give metric=NAME; step is a time such as 10s");
        }

        var query = new HistoryQuery { Node = request.Name, FromMs = from, ToMs = to, StepMs = (long)step.TotalMilliseconds };
        query.Selectors.Add(metrics);
        var answer = await request.AskAsync<HistoryAnswer>(query).ConfigureAwait(false);
        return answer.Series.Select(series => new SeriesDto(answer, series));
    }

    /// <summary><c>?metric=system.cpu.utilization&amp;since=24h&amp;by=max&amp;count=20&amp;lowest=true</c>.</summary>
    public async Task<TopDto> TopAsync(ApiRequest request)
    {
        var count = 10;
        if (TopAggregations.Find(request.Query("by") is { Length: > 0 } way ? way : "mean") is not { } by
            || (request.Query("count") is { Length: > 0 } text && !(int.TryParse(text, out count) && count is >= 1 and <= 1_000)))
        {
            throw new UsageError("by is one of mean, max, min and last; count is from 1 to 1000");
        }

        var (from, to) = request.Span("1h");
        var query = new TopQuery
        {
            Selector = MetricSelectors.Parse(request.Query("metric"), []),
            FromMs = from,
            ToMs = to,
            Count = count,
            By = by,
            Lowest = request.Query("lowest") == "true",
        };
        await _ranking.WaitAsync(request.Gone).ConfigureAwait(false);
        try
        {
            return new TopDto(query, await request.AskAsync<TopAnswer>(query, TimeSpan.FromMinutes(1)).ConfigureAwait(false));
        }
        finally
        {
            _ranking.Release();
        }
    }

    /// <summary><c>?since=24h&amp;node=web-1</c>; the header <c>Link</c> has the address of older events.</summary>
    public async Task<IEnumerable<EventDto>> EventsAsync(ApiRequest request)
    {
        var (from, to) = request.Span("24h");
        var query = new EventsQuery { FromMs = from, ToMs = to + 1, Node = request.Query("node"), Limit = MostEvents };
        var (answer, next) = await EventPages.ReadAsync(page => request.AskAsync<EventsAnswer>(page), query).ConfigureAwait(false);
        if (next is { } end)
        {
            request.LinkNext("events" + QueryString.Create("since", Text(from)).Add("until", Text(end - 1)).Add("node", query.Node));
        }

        return new EventLog().Take(answer).Where(l => !l.Refused).Select(l => new EventDto(l));

        static string Text(long ms) =>
            DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
    }

    /// <summary><c>?since=24h&amp;node=web-1</c>: acknowledgements, silences, maintenance and actions, oldest first.</summary>
    public async Task<IEnumerable<AuditEntryDto>> DeedsAsync(ApiRequest request)
    {
        var (from, to) = request.Span("24h");
        var only = request.Query("node");
        var alerts = await request.AskAsync<AlertsAnswer>(new AlertsQuery { FromMs = from, ToMs = to + 1, Node = only })
            .ConfigureAwait(false);
        var events = await request.AskAsync<EventsAnswer>(new EventsQuery { FromMs = from, ToMs = to + 1, Node = only })
            .ConfigureAwait(false);
        var fleet = FleetState.Of(await request.AskAsync<FleetFrame>(new FleetPull()).ConfigureAwait(false));
        var announced =
            from maintenance in events.Maintenance
            let node = fleet.Find(maintenance.NodeId)?.Name
            where node is not null
            select new AlertDeed
            {
                Word = new AlertWord { Who = maintenance.Who, TimeMs = maintenance.FromMs, Why = maintenance.Why },
                What = maintenance.ToMs == 0
                    ? $"ended the maintenance of {node}"
                    : $"announced maintenance of {node} for {Durations.Say(maintenance.ToMs - maintenance.FromMs)}",
            };
        return alerts.Deeds.Concat(announced).OrderBy(d => d.Word.TimeMs).Select(d => new AuditEntryDto(d));
    }
}
