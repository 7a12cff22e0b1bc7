using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.DiskScans;
using ClusterMonitor.Seed.Fleet.Events;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Gathers the changes of a node from its history, its stored events and the seed's actors. This type is thread-safe.</summary>
internal sealed class ChangesReader(
    INodeHistory history, ICanTell fleet, ICanTell nodes, ICanTell membership, ICanTell alerts, TimeProvider clock)
{
    private const long MaxClockSkewMs = 60_000;
    private const int MaxAlerts = 200;

    private static readonly TimeSpan SourceTimeout = ChangeSourceReader.Timeout;

    /// <summary>Notifications are sent 0.3 s after an alert fires, and the agent of an unreachable node never responds.</summary>
    private static readonly TimeSpan NotificationSourceTimeout = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan ScanPollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ScanTimeout = TimeSpan.FromMinutes(10);

    private static readonly ScopeMatchQuery AllNodes = new(nameof(ChangesReader), (_, _) => true);

    /// <summary>Gets the actor that finds retired nodes, or null to ignore them.</summary>
    public ICanTell? RetiredNodes { get; init; }

    /// <summary>Gets the stored events and marks, or null to ignore them.</summary>
    public NodeEventReader? StoredEvents { get; init; }

    /// <summary>Gets the actor that lists checks, or null to ignore them.</summary>
    public ICanTell? Checks { get; init; }

    /// <exception cref="QueryRefusedException">The query is invalid, or the history cannot be read.</exception>
    public async Task<NodeChanges> ReadAsync(ChangesQuery query, CancellationToken cancellationToken)
    {
        var startTimestamp = clock.GetTimestamp();
        var (node, analysis, pendingChanges) = await AnalyzeAsync(query, forNotification: false, cancellationToken).ConfigureAwait(false);
        List<NodeComparison> comparisons = [];
        if (analysis.Metrics.Count > 0)
        {
            var visibleNodes = query.Scope?.Nodes
                ?? (await fleet.Ask<ScopeMatches>(AllNodes, SourceTimeout, cancellationToken).ConfigureAwait(false)).NamesById;
            comparisons = await new NodeComparer(history, clock, startTimestamp)
                .CompareAsync(analysis, [.. visibleNodes.Keys.Where(id => id != node.NodeId)], cancellationToken).ConfigureAwait(false);
        }

        var changes = await pendingChanges.ConfigureAwait(false);
        if (changes.Summary.Count == 0)
        {
            changes.Summary.Add(
                node.NodeId.Length == 0 ? "No related changes were found." : DescribeEmptySummary(analysis, query.AlertSeries));
        }

        foreach (var (metric, comparison) in changes.Metrics.Where(metric => metric.SinceMs == 0).Zip(comparisons))
        {
            metric.OtherNodes = comparison;
        }

        if (Math.Abs(node.Status?.ClockSkewMs ?? 0) is > MaxClockSkewMs and var skewMs)
        {
            changes.Notes.Add($"The node and seed clocks differ by {Durations.Format(skewMs)}, so metrics and events are shifted in time.");
        }

        return changes;
    }

    /// <summary>Skips the comparison with other nodes and omits state changes, which the notification already reports.</summary>
    public async Task<NodeChanges> ReadForNotificationAsync(ChangesQuery query, CancellationToken cancellationToken) =>
        await (await AnalyzeAsync(query, forNotification: true, cancellationToken).ConfigureAwait(false)).Changes.ConfigureAwait(false);

    /// <summary>Waits for the disk scan of an alert that has just fired, because its notification does not.</summary>
    /// <returns>The summary of the scan, or an empty list if the alert has no scan or the agent does not report its result.</returns>
    public async Task<IReadOnlyList<string>> WaitForScanAsync(ChangesQuery query)
    {
        if (query.AlertSeries is null || DiskFindings.CreateQuery(query.AlertSeries, maxAgeMs: 0) is not { } scanQuery)
        {
            return [];
        }

        var startTimestamp = clock.GetTimestamp();
        while (clock.GetElapsedTime(startTimestamp) < ScanTimeout)
        {
            var response = await DiskUsageReader.RequestAsync(nodes, query.Node, scanQuery, SourceTimeout).ConfigureAwait(false);
            if (response is not DiskUsage usage)
            {
                break;
            }

            if (usage.State != DiskScanStates.Running)
            {
                // An old result remains if the agent has rejected the new scan.
                var maxAgeMs = clock.GetElapsedTime(startTimestamp).TotalMilliseconds + DiskUsageReader.MaxRecentAgeMs;
                return usage.Total is not null && usage.AgeMs <= maxAgeMs ? DiskFindings.Summarize(usage, query.AlertSeries) : [];
            }

            await Task.Delay(ScanPollInterval, clock).ConfigureAwait(false);
        }

        return [];
    }

    private static string DescribeEmptySummary(ChangeAnalysis analysis, MetricSelector? alertSeries)
    {
        if (!analysis.Window.CanCompare)
        {
            return "Not enough data to tell what changed.";
        }

        var isFault = alertSeries is not null && Fault.Find(alertSeries.Metric, alertSeries.Attributes) is not null;
        return isFault ? "No related changes were found." : "Nothing unusual happened.";
    }

    /// <summary>Returns before the agent has responded, so that other nodes can be compared in the meantime.</summary>
    private async Task<(FleetNode Node, ChangeAnalysis Analysis, Task<NodeChanges> Changes)> AnalyzeAsync(
        ChangesQuery query, bool forNotification, CancellationToken cancellationToken)
    {
        var (fromMs, atMs) = GetWindow(query);
        var check = query.Check.Length > 0 && Checks is not null
            ? await CheckFinder.FindNamedAsync(Checks, query).ConfigureAwait(false)
            : null;
        var node = await FindNodeAsync(query, check, cancellationToken).ConfigureAwait(false);
        var eventsFromMs = ChangeAnalysis.GetEventsFromMs(fromMs, atMs);
        var responseTimeReader = new ResponseTimeReader(history, fromMs, atMs, forNotification);
        var responseTimes = ReadResponseTimesAsync();
        if (node.NodeId.Length == 0)
        {
            var empty = ChangeAnalysis.CreateEmpty(fromMs, atMs, bootedMs: 0);
            return (node, empty, DescribeCheckAsync(empty));
        }

        var sources = new ChangeSourceReader(nodes, membership, alerts).Request(node.NodeId, query.Scope, eventsFromMs, atMs);
        var scanQuery = DiskFindings.CreateQuery(query.AlertSeries, clock.GetUtcNow().ToUnixTimeMilliseconds() - fromMs);
        var scan = (scanQuery, forNotification) switch
        {
            (null, _) or ({ Path: "" }, true) => null,
            (_, true) => DiskUsageReader.RequestForNotificationAsync(nodes, node.NodeId, scanQuery),
            _ => DiskUsageReader.RequestAsync(nodes, node.NodeId, scanQuery, SourceTimeout),
        };
        var gracePeriod = Task.Delay(NotificationSourceTimeout, clock, cancellationToken);

        var range = ChangeWindow.GetRange(fromMs, atMs);
        var bootedMs = node.Identity?.BootedMs ?? 0;
        var results = await history.ReadManyAsync(
            [node.NodeId],
            range.FromMs,
            range.ToMs,
            reader => ChangeAnalysis.Read(reader, fromMs, atMs, node.Identity, forNotification, cancellationToken),
            cancellationToken).ConfigureAwait(false);
        var analysis = results.GetValueOrDefault(node.NodeId) ?? ChangeAnalysis.CreateEmpty(fromMs, atMs, bootedMs);
        return (node, analysis, AddEventsAsync());

        // A notification about a node omits its checks, which the recipient may not be allowed to see.
        async Task<ResponseTimeResult[]> ReadResponseTimesAsync()
        {
            List<CheckInfo> checks = check is null ? [] : [check];
            if (query.Check.Length == 0 && !forNotification && Checks is not null && node.Identity is { } identity)
            {
                checks = await CheckFinder.FindHostedAsync(Checks, identity.Name, query.Scope).ConfigureAwait(false);
            }

            var probes = checks.Where(item => item.Kind != CheckKind.Push);
            var reads = probes.Select(item => responseTimeReader.ReadAsync(item, node.NodeId, query.Scope, cancellationToken));
            return await Task.WhenAll(reads).ConfigureAwait(false);
        }

        async Task<NodeChanges> CreateChangesAsync(ChangeAnalysis source, string name, IEnumerable<HostEvents> seedReports)
        {
            var stored = await ChangeSourceReader.ReadStoredAsync(StoredEvents, node.NodeId, eventsFromMs, atMs).ConfigureAwait(false);
            var checkResults = await responseTimes.ConfigureAwait(false);
            List<HostEvents> reports = [stored, .. seedReports];
            var changes = source.ToMessage(
                name,
                [.. reports.SelectMany(report => report.Events).Where(e => !forNotification || e.Kind != ChangeEventKind.State)],
                query.AlertSeries,
                forNotification,
                [.. checkResults.SelectMany(result => result.Slowdowns).OrderByDescending(ResponseTimeReader.GetRank)]);
            changes.Notes.Add(reports.SelectMany(report => report.Notes));
            changes.Notes.Add(checkResults.Where(r => check is not null || r.Slowdowns.Count > 0).Select(r => r.Note).OfType<string>());

            // The evidence of an alert starts with the top consumers, which do not explain the alert of a check.
            if (forNotification && query.Check.Length > 0)
            {
                changes.Consumers.Clear();
            }

            return changes;
        }

        async Task<NodeChanges> DescribeCheckAsync(ChangeAnalysis source)
        {
            var changes = await CreateChangesAsync(source, $"check {query.Check}", []).ConfigureAwait(false);
            changes.Notes.Remove(ChangeAnalysis.NoSamplesNote);
            changes.Notes.Add(
                $"The host of this check is unknown. To see its changes, run `clustermonitor check edit {query.Check} runs-on=NODE`.");
            return changes;
        }

        async Task<NodeChanges> AddEventsAsync()
        {
            await Task.WhenAny(Task.WhenAll(sources), gracePeriod).ConfigureAwait(false);
            var reports = await Task.WhenAll(sources.Where(source => !forNotification || source.IsCompleted)).ConfigureAwait(false);
            var changes = await CreateChangesAsync(analysis, node.Identity?.Name ?? node.NodeId, reports).ConfigureAwait(false);
            if (scan is null)
            {
                return changes;
            }

            var stored = forNotification ? [] : await ReadStoredScansAsync(node.NodeId, query, fromMs, atMs).ConfigureAwait(false);
            if (stored.Count > 0)
            {
                DiskFindings.AddTo(changes, stored, query.AlertSeries);
            }
            else
            {
                var response = await scan.ConfigureAwait(false);
                DiskFindings.AddTo(changes, response, query.AlertSeries, fromMs, clock.GetUtcNow().ToUnixTimeMilliseconds());
            }

            return changes;
        }
    }

    /// <summary>Returns a node without an ID for a check whose host is unknown or outside the caller's scope.</summary>
    private async Task<FleetNode> FindNodeAsync(ChangesQuery query, CheckInfo? check, CancellationToken cancellationToken)
    {
        var request = new FleetNodeQuery(query.Node.Length == 0 && check is not null ? check.HostNode : query.Node);
        var lookup = await fleet.Ask<object>(request, SourceTimeout, cancellationToken).ConfigureAwait(false);
        if (query.Node.Length == 0 && check is not null)
        {
            return lookup is FleetNode host && (query.Scope?.Nodes.ContainsKey(host.NodeId) ?? true) ? host : new FleetNode();
        }

        if (lookup is QueryRefused && RetiredNodes is not null)
        {
            lookup = await RetiredNodes.Ask<object>(request, SourceTimeout, cancellationToken).ConfigureAwait(false);
        }

        return lookup as FleetNode ?? throw new QueryRefusedException((QueryRefused)lookup);
    }

    /// <summary>Returns what filled the file systems whose alerts fired in the window. The agent keeps only its latest scan.</summary>
    private async Task<List<string>> ReadStoredScansAsync(string nodeId, ChangesQuery query, long fromMs, long atMs)
    {
        var request = new AlertsQuery
        {
            Node = nodeId,
            FromMs = fromMs,
            ToMs = atMs + DiskFindings.MaxDelayMs,
            Limit = MaxAlerts,
            Scope = query.Scope,
        };
        try
        {
            return await alerts.Ask<object>(request, SourceTimeout).ConfigureAwait(false) is AlertsResponse answer
                ? DiskFindings.FindStored(answer.Alerts.Where(alert => alert.FiredMs >= fromMs), query.AlertSeries)
                : [];
        }
        catch (AskTimeoutException)
        {
            return []; // The request for actions goes to the same actor, and adds a note.
        }
    }

    private (long FromMs, long AtMs) GetWindow(ChangesQuery query)
    {
        var nowMs = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var error = query.AtMs > nowMs + MaxClockSkewMs ? "the requested time is in the future"
            : query.AtMs < 0 ? "the requested time is before 1970"
            : query.WindowMs is not (0 or (>= ChangesQueries.MinWindowMs and <= ChangesQueries.MaxWindowMs)) ? ChangesQueries.WindowError
            : null;
        var atMs = query.AtMs == 0 ? nowMs : Math.Min(query.AtMs, nowMs);
        return error is null
            ? (atMs - (query.WindowMs == 0 ? ChangesQueries.DefaultWindowMs : query.WindowMs), atMs)
            : throw QueryRefusedException.Create(QueryRefusal.BadRange, error);
    }
}
