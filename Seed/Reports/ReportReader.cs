using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Reports;

/// <param name="Membership">Has the ledgers of nodes.</param>
/// <param name="Checks">Has those of services.</param>
internal sealed record ReportSources(ICanTell Membership, ICanTell Checks, ICanTell Alerts, INodeHistory History, TimeProvider Clock);

/// <summary>Gathers all that a report needs, in the background.</summary>
internal sealed class ReportReader(ReportSources sources)
{
    private const int MostOutages = 5_000;
    private const string ServicePrefix = "service:";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <exception cref="QueryRefusedException">It can't be made now.</exception>
    public async Task<ReportAnswer> ReadAsync(ReportPeriod period, ImmutableArray<TrafficQuota> quotas)
    {
        var nowMs = sources.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var fromMs = period.FromMs;
        var toMs = Math.Min(period.ToMs, nowMs);
        if (fromMs >= toMs)
        {
            throw QueryRefusedException.Because(QueryRefusal.BadRange, $"{period.Name} has not begun");
        }

        var (nodes, services) = await LivesAsync(new StateTimelinesQuery(fromMs, toMs)).ConfigureAwait(false);
        var alerts = await AskAsync<AlertsAnswer>(
            sources.Alerts, new AlertsQuery { FromMs = 0, ToMs = nowMs + 1, Limit = int.MaxValue }).ConfigureAwait(false);
        var there = nodes.Lives.Where(l => l.Spans.Count > 0).ToList();
        var usage = await sources.History.EachAsync(
            [.. there.Select(l => l.Id)], fromMs, toMs, past => NodeUsage.Of(past, fromMs, toMs, default)).ConfigureAwait(false);

        var days = Days(period, toMs);
        var answer = new ReportAnswer
        {
            Period = period.Id,
            Zone = period.Zone.Id,
            FromMs = fromMs,
            ToMs = toMs,
            Lasts = toMs < period.ToMs,
            NodesWithoutHistory = there.Count - usage.Count,
        };
        var outages = new List<ReportedOutage>();
        answer.Nodes.Add(Things(nodes.Lives, days, outages, isService: false));
        answer.Services.Add(Things(services.Lives, days, outages, isService: true));
        foreach (var outage in outages)
        {
            outage.Lasts = outage.ToMs == toMs;
        }

        answer.Outages.Add(outages.OrderByDescending(o => o.ToMs - o.FromMs).ThenBy(o => o.FromMs).Take(MostOutages));
        answer.OutagesLeftOut = Math.Max(0, outages.Count - MostOutages);
        AddUsage(answer, there, usage, quotas);
        AddAlerts(answer, alerts.Alerts, nodes.Lives);
        return answer;
    }

    /// <summary>All that ledgers know of services of the public page.</summary>
    /// <exception cref="QueryRefusedException">It can't be read now.</exception>
    public async Task<ServicesPast> ReadAsync(ServicesQuery query)
    {
        var nowMs = sources.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var (nodes, checks) = await LivesAsync(new StateTimelinesQuery(0, nowMs, AsThen: true)).ConfigureAwait(false);
        return ServiceUptime.Read(query, nodes.Lives, checks.Lives, nowMs);
    }

    private async Task<(StateTimelines Nodes, StateTimelines Services)> LivesAsync(StateTimelinesQuery query) => (
        await AskAsync<StateTimelines>(sources.Membership, query).ConfigureAwait(false),
        await AskAsync<StateTimelines>(sources.Checks, query).ConfigureAwait(false));

    private static IEnumerable<ReportedThing> Things(
        IReadOnlyList<StateTimeline> lives, List<long> days, List<ReportedOutage> outages, bool isService)
    {
        foreach (var life in lives.Where(l => l.Spans.Count > 0).OrderBy(l => l.Name, NaturalOrder.Comparer))
        {
            var time = new UptimeCalculator(life, days);
            foreach (var outage in time.MergedOutages)
            {
                outage.Service = isService;
                outages.Add(outage);
            }

            yield return time.Thing;
        }
    }

    /// <summary>The beginnings of its days, and the end.</summary>
    private static List<long> Days(ReportPeriod period, long toMs)
    {
        var days = new List<long>();
        for (var day = period.First; day < period.End; day = day.AddDays(1))
        {
            if (TimeParser.BeginOf(day, period.Zone).ToUnixTimeMilliseconds() is var begin && begin < toMs)
            {
                days.Add(begin);
            }
        }

        days.Add(toMs);
        return days;
    }

    private static void AddUsage(
        ReportAnswer answer, List<StateTimeline> lives, IReadOnlyDictionary<string, NodeUsage> usage, ImmutableArray<TrafficQuota> quotas)
    {
        var names = lives.ToDictionary(l => l.Name, l => l.Id, StringComparer.Ordinal);
        var disks = new List<ReportedDisk>();
        foreach (var node in answer.Nodes)
        {
            var quota = quotas.FirstOrDefault(q => NamePattern.MatchesHost(q.Nodes, node.Name));
            node.QuotaBytes = quota?.Bytes ?? 0;
            if (usage.GetValueOrDefault(names[node.Name]) is not { } used)
            {
                continue;
            }

            node.ReceivedBytes = used.Received;
            node.SentBytes = used.Sent;
            node.CountedBytes = (quota is { CountsReceived: false } ? 0 : used.Received) + (quota is { CountsSent: false } ? 0 : used.Sent);
            foreach (var disk in used.Disks)
            {
                disk.Node = node.Name;
                disks.Add(disk);
            }
        }

        answer.Disks.Add(disks.OrderBy(d => d.FullMs == 0 ? long.MaxValue : d.FullMs).ThenByDescending(d => d.Used));
    }

    private static void AddAlerts(ReportAnswer answer, IReadOnlyList<AlertInfo> known, IReadOnlyList<StateTimeline> nodes)
    {
        if (known.Count >= Alerts.Life.AlertsState.MostOver && known.Min(a => a.FiredMs) is var oldest && oldest > answer.FromMs)
        {
            answer.AlertsFromMs = oldest;
        }

        var fired = known.Where(a => a.FiredMs >= answer.FromMs && a.FiredMs < answer.ToMs).ToList();
        foreach (var rule in fired.GroupBy(a => a.Rule).OrderByDescending(r => r.Count()).ThenBy(r => r.Key, StringComparer.Ordinal))
        {
            answer.Rules.Add(new ReportedRule
            {
                Rule = rule.Key,
                Severity = (int)rule.Max(a => a.Severity),
                Alerts = rule.Count(),
                Nodes = rule.Select(a => a.NodeId).Distinct().Count(),
                LongestMs = rule.Max(a => (a.ResolvedMs == 0 ? answer.ToMs : Math.Min(a.ResolvedMs, answer.ToMs)) - a.SinceMs),
            });
        }

        var counts = fired.CountBy(a => a.NodeId).ToDictionary(StringComparer.Ordinal);
        var ids = nodes.ToDictionary(n => n.Name, n => n.Id, StringComparer.Ordinal);
        foreach (var node in answer.Nodes)
        {
            node.Alerts = counts.GetValueOrDefault(ids[node.Name]);
        }

        foreach (var service in answer.Services)
        {
            service.Alerts = counts.GetValueOrDefault(ServicePrefix + service.Name);
        }
    }

    private static async Task<T> AskAsync<T>(ICanTell whom, object question) =>
        await whom.Ask<object>(question, Patience).ConfigureAwait(false) switch
        {
            T answer => answer,
            QueryRefused refused => throw new QueryRefusedException(refused),
            var other => throw new InvalidOperationException($"{question.GetType().Name} was answered by {other.GetType().Name}"),
        };
}
