using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <param name="Membership">The actor that stores node availability history.</param>
/// <param name="Checks">The actor that stores check history.</param>
internal sealed record ReportSources(ICanTell Membership, ICanTell Checks, ICanTell Alerts, INodeHistory History, TimeProvider Clock)
{
    public Func<AssignedNames> GetNodeNames { get; init; } = () => AssignedNames.Empty;
}

/// <summary>Collects report data from the availability history, the alert history and the metrics archive.</summary>
internal sealed class ReportReader(ReportSources sources)
{
    private const int MaxOutages = 5_000;
    private const string CheckSubjectPrefix = "service:";

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(20);

    private readonly NodeUsageCache _usage = new(sources.History);

    /// <exception cref="QueryRefusedException">The period has not started or the data is unavailable.</exception>
    public async Task<ReportResponse> ReadAsync(ReportPeriod period, ImmutableArray<TrafficQuota> quotas, ScopeMatcher scope)
    {
        var nowMs = sources.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var fromMs = period.FromMs;
        var toMs = Math.Min(period.ToMs, nowMs);
        if (fromMs >= toMs)
        {
            throw QueryRefusedException.Create(QueryRefusal.BadRange, $"{period.Name} has not started yet");
        }

        var (nodes, checks) = await GetTimelinesAsync(new StateTimelinesQuery(fromMs, toMs)).ConfigureAwait(false);
        nodes = new StateTimelines([.. nodes.Timelines.Where(t => scope.ContainsNode(t.Id))]);

        // A device is listed as a node only, so that its outages are counted once.
        var nodeIds = nodes.Timelines.Select(t => t.Id).ToHashSet(StringComparer.Ordinal);
        checks = new StateTimelines(
            [.. checks.Timelines.Where(t => scope.ContainsCheck(t.Id) && !nodeIds.Contains(DeviceNode.GetId(t.Id)))]);
        var alerts = await AskAsync<AlertsResponse>(
            sources.Alerts, new AlertsQuery { FromMs = 0, ToMs = nowMs + 1, Limit = int.MaxValue }).ConfigureAwait(false);
        var activeNodes = nodes.Timelines.Where(l => l.Spans.Count > 0).ToList();
        var measuredIds = activeNodes.Where(l => !l.IsRemoved).Select(l => l.Id).ToList();
        var isOngoing = toMs < period.ToMs;
        var usage = await _usage.ReadAsync(measuredIds, fromMs, toMs, isOngoing).ConfigureAwait(false);

        var dayBoundaries = GetDayBoundaries(period, toMs);
        var report = new ReportResponse
        {
            Period = period.Id,
            Zone = period.Zone.Id,
            FromMs = fromMs,
            ToMs = toMs,
            IsOngoing = isOngoing,
            NodesWithoutHistory = measuredIds.Count - usage.Count,
        };
        var outages = new List<ReportedOutage>();
        report.Nodes.Add(CreateSubjects(nodes.Timelines, dayBoundaries, outages, isCheck: false));
        report.Checks.Add(CreateSubjects(checks.Timelines, dayBoundaries, outages, isCheck: true));
        foreach (var outage in outages)
        {
            outage.IsOngoing = outage.ToMs == toMs;
        }

        report.Outages.Add(outages.OrderByDescending(o => o.ToMs - o.FromMs).ThenBy(o => o.FromMs).Take(MaxOutages));
        report.OutagesLeftOut = Math.Max(0, outages.Count - MaxOutages);
        AddUsage(report, activeNodes, usage, quotas);
        AddAlerts(report, alerts.Alerts, nodes.Timelines, scope);
        return report;
    }

    /// <summary>Returns the full uptime history of the status page components.</summary>
    /// <exception cref="QueryRefusedException">The history is unavailable.</exception>
    public async Task<ComponentHistories> ReadAsync(ComponentsQuery query)
    {
        var nowMs = sources.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var (nodes, checks) = await GetTimelinesAsync(new StateTimelinesQuery(0, nowMs, UseHistoricalIdentity: true)).ConfigureAwait(false);
        var renamed = sources.GetNodeNames().WithCurrentNames(nodes.Timelines);
        return ComponentUptimeCalculator.Calculate(query, renamed, checks.Timelines, checks.PausedNames, nowMs, checks.EnabledNames);
    }

    private async Task<(StateTimelines Nodes, StateTimelines Checks)> GetTimelinesAsync(StateTimelinesQuery query) => (
        await AskAsync<StateTimelines>(sources.Membership, query).ConfigureAwait(false),
        await AskAsync<StateTimelines>(sources.Checks, query).ConfigureAwait(false));

    /// <summary>Summarizes each timeline, and adds its outages to <paramref name="outages"/>.</summary>
    public static IEnumerable<ReportedSubject> CreateSubjects(
        IReadOnlyList<StateTimeline> timelines, List<long> dayBoundaries, List<ReportedOutage> outages, bool isCheck)
    {
        foreach (var timeline in timelines.Where(l => l.Spans.Count > 0).OrderBy(l => l.Name, NaturalOrder.Comparer))
        {
            var totals = AvailabilityCalculator.GetTotals(timeline.Spans);
            var days = dayBoundaries
                .Zip(dayBoundaries.Skip(1), (fromMs, toMs) => AvailabilityCalculator.GetTotals(timeline.Spans, fromMs, toMs))
                .ToList();
            var subjectOutages = AvailabilityCalculator.GetOutages(timeline.Spans);
            outages.AddRange(subjectOutages.Select(outage => new ReportedOutage
            {
                Name = timeline.Name,
                FromMs = outage.FromMs,
                ToMs = outage.ToMs,
                Reason = ReasonFormatter.FormatCurrent(outage.Reason),
                IsCheck = isCheck,
            }));
            yield return new ReportedSubject
            {
                Name = timeline.Name,
                UpMs = totals.AvailableMs,
                DownMs = totals.UnavailableMs,
                MaintenanceMs = totals.MaintenanceMs,
                OffMs = totals.OffMs,
                UnobservedMs = totals.UnobservedMs,
                Outages = subjectOutages.Count,
                LongestMs = subjectOutages.Select(o => o.ToMs - o.FromMs).DefaultIfEmpty().Max(),
                Days = { days.Select(day => (float)day.Availability) },
                UnobservedPercentByDay = { days.Select(day => (int)Math.Round(day.Unobserved * 100)) },
                ReceivedBytes = double.NaN,
                SentBytes = double.NaN,
                CountedBytes = double.NaN,
            };
        }
    }

    /// <summary>Returns the start of each day in the period, followed by the end of the range.</summary>
    private static List<long> GetDayBoundaries(ReportPeriod period, long toMs)
    {
        var dayBoundaries = new List<long>();
        for (var day = period.Start; day < period.End; day = day.AddDays(1))
        {
            if (TimeParser.GetStartOfDay(day, period.Zone).ToUnixTimeMilliseconds() is var dayStartMs && dayStartMs < toMs)
            {
                dayBoundaries.Add(dayStartMs);
            }
        }

        dayBoundaries.Add(toMs);
        return dayBoundaries;
    }

    private static void AddUsage(
        ReportResponse report,
        List<StateTimeline> timelines,
        IReadOnlyDictionary<string, NodeUsage> usage,
        ImmutableArray<TrafficQuota> quotas)
    {
        var nodeIdByName = timelines.ToDictionary(l => l.Name, l => l.Id, StringComparer.Ordinal);
        var disks = new List<ReportedDisk>();
        foreach (var node in report.Nodes)
        {
            var quota = quotas.FirstOrDefault(q => NamePattern.MatchesHost(q.Nodes, node.Name));
            node.QuotaBytes = quota?.Bytes ?? 0;
            if (usage.GetValueOrDefault(nodeIdByName[node.Name]) is not { } nodeUsage)
            {
                continue;
            }

            node.ReceivedBytes = nodeUsage.ReceivedBytes;
            node.SentBytes = nodeUsage.SentBytes;
            node.CountedBytes = (quota is { CountsReceived: false } ? 0 : nodeUsage.ReceivedBytes)
                + (quota is { CountsSent: false } ? 0 : nodeUsage.SentBytes);
            disks.AddRange(nodeUsage.Disks.Select(disk => new ReportedDisk(disk) { Node = node.Name }));
        }

        report.Disks.Add(disks.OrderBy(d => d.FullMs == 0 ? long.MaxValue : d.FullMs).ThenByDescending(d => d.Used));
    }

    private static void AddAlerts(
        ReportResponse report, IReadOnlyList<AlertInfo> alerts, IReadOnlyList<StateTimeline> nodes, ScopeMatcher scope)
    {
        if (alerts.Count >= Alerts.State.AlertsState.MaxResolvedAlerts && alerts.Min(a => a.FiredMs) is var oldestFiredMs
            && oldestFiredMs > report.FromMs)
        {
            report.AlertsFromMs = oldestFiredMs;
        }

        var inRange = alerts.Where(a => a.FiredMs >= report.FromMs && a.FiredMs < report.ToMs && scope.ContainsAlert(a));
        var fired = AlertListState.ForHistory(inRange).ToList();
        foreach (var rule in fired.GroupBy(a => a.Rule).OrderByDescending(r => r.Count()).ThenBy(r => r.Key, StringComparer.Ordinal))
        {
            report.Rules.Add(new ReportedRule
            {
                Rule = rule.Key,
                Severity = (int)rule.Max(a => a.Severity),
                Alerts = rule.Count(),
                Nodes = rule.Select(a => a.NodeId).Distinct().Count(),
                LongestMs = rule.Max(
                    a => Math.Min(a.ResolvedMs == 0 ? long.MaxValue : AlertFormatter.GetListedDurationMs(a), report.ToMs - a.SinceMs)),
            });
        }

        var alertCounts = fired.CountBy(a => a.NodeId).ToDictionary(StringComparer.Ordinal);
        var nodeIdByName = nodes.ToDictionary(n => n.Name, n => n.Id, StringComparer.Ordinal);
        foreach (var node in report.Nodes)
        {
            node.Alerts = alertCounts.GetValueOrDefault(nodeIdByName[node.Name]);
        }

        foreach (var check in report.Checks)
        {
            check.Alerts = alertCounts.GetValueOrDefault(CheckSubjectPrefix + check.Name);
        }
    }

    private static async Task<T> AskAsync<T>(ICanTell target, object query) =>
        await target.Ask<object>(query, QueryTimeout).ConfigureAwait(false) switch
        {
            T response => response,
            QueryRefused refused => throw new QueryRefusedException(refused),
            var other => throw new InvalidOperationException($"Unexpected response {other.GetType().Name} to {query.GetType().Name}."),
        };
}
