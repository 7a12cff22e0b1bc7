using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.DiskScans;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Gathers the changes of a node from its history, its agent and the seed's actors. This type is thread-safe.</summary>
internal sealed class ChangesReader(
    INodeHistory history, ICanTell fleet, ICanTell nodes, ICanTell membership, ICanTell alerts, TimeProvider clock)
{
    private const long MaxClockSkewMs = 60_000;
    private const int MaxAgentEvents = 1_000;
    private const int MaxAlerts = 200;
    private const int MaxAgentNotes = 10;
    private const int MaxAgentTextLength = 300;
    private const string AgentSources = "Package changes, jobs and some unit and container starts";

    private static readonly TimeSpan SourceTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Notifications are sent 0.3 s after an alert fires, and the agent of an unreachable node never responds.</summary>
    private static readonly TimeSpan NotificationSourceTimeout = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan ScanPollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ScanTimeout = TimeSpan.FromMinutes(10);

    private static readonly ScopeMatchQuery AllNodes = new(nameof(ChangesReader), (_, _) => true);

    /// <summary>Gets the actor that finds retired nodes, or null to ignore them.</summary>
    public ICanTell? RetiredNodes { get; init; }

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
            changes.Summary.Add(DescribeEmptySummary(analysis, query.AlertSeries));
        }

        foreach (var (metric, comparison) in changes.Metrics.Zip(comparisons))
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
        var lookup = await fleet.Ask<object>(new FleetNodeQuery(query.Node), SourceTimeout, cancellationToken).ConfigureAwait(false);
        if (lookup is QueryRefused && RetiredNodes is not null)
        {
            lookup = await RetiredNodes.Ask<object>(new FleetNodeQuery(query.Node), SourceTimeout, cancellationToken).ConfigureAwait(false);
        }

        var node = lookup as FleetNode ?? throw new QueryRefusedException((QueryRefused)lookup);
        var sources = RequestEvents(node.NodeId, query.Scope, ChangeAnalysis.GetEventsFromMs(fromMs, atMs), atMs);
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
        var analysis = results.GetValueOrDefault(node.NodeId)
            ?? new ChangeAnalysis(new ChangeWindow(new NodeExtrema(range, [], IsTruncated: false), fromMs), [], atMs, bootedMs);
        return (node, analysis, AddEventsAsync());

        async Task<NodeChanges> AddEventsAsync()
        {
            await Task.WhenAny(Task.WhenAll(sources), gracePeriod).ConfigureAwait(false);
            var reports = await Task.WhenAll(sources.Where(source => !forNotification || source.IsCompleted)).ConfigureAwait(false);
            var changes = analysis.ToMessage(
                node.Identity?.Name ?? node.NodeId,
                reports.SelectMany(r => r.Events).Where(e => !forNotification || e.Kind != ChangeEventKind.State),
                query.AlertSeries,
                forNotification);

            // The window is shortened only to make room for a baseline.
            if (!analysis.Window.CanCompare)
            {
                changes.FromMs = fromMs;
            }

            changes.Notes.Add(reports.SelectMany(r => r.Notes));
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

    private Task<HostEvents>[] RequestEvents(string nodeId, ResolvedScope? scope, long fromMs, long atMs) =>
    [
        RequestAsync<EventsResponse>(
            membership,
            new EventsQuery { Node = nodeId, FromMs = fromMs, ToMs = atMs + 1 },
            "State changes",
            answer => new HostEvents { Events = { ChangeEvents.FromTransitions(answer.Transitions) } }),
        RequestAsync<AlertsResponse>(
            alerts,
            new AlertsQuery { Node = nodeId, FromMs = fromMs, ToMs = atMs + 1, Limit = 1, Scope = scope },
            "Actions",
            answer => new HostEvents { Events = { ChangeEvents.FromActions(answer) } }),
        RequestAsync<HostEvents>(nodes, AgentRequest.ForHostEvents(nodeId, fromMs, atMs), AgentSources, Limit),
    ];

    /// <summary>Returns a note instead of events if the source is unavailable.</summary>
    private static async Task<HostEvents> RequestAsync<T>(ICanTell source, object request, string description, Func<T, HostEvents> convert)
    {
        string reason;
        try
        {
            var response = await source.Ask<object>(request, SourceTimeout).ConfigureAwait(false);
            if (response is T answer)
            {
                return convert(answer);
            }

            reason = (response as QueryRefused)?.Text ?? "unexpected response";
        }
        catch (AskTimeoutException)
        {
            reason = "the request timed out";
        }

        return new HostEvents { Notes = { $"{description} are missing: {reason}." } };
    }

    /// <summary>Applies limits to an agent's response, which is untrusted input.</summary>
    private static HostEvents Limit(HostEvents response)
    {
        var events = response.Events.Where(e => Enum.IsDefined(e.Kind)).Take(MaxAgentEvents);
        return new HostEvents
        {
            Events = { events.Select(e => new ChangeEvent(e) { Subject = Truncate(e.Subject), Text = Truncate(e.Text) }) },
            Notes = { response.Notes.Take(MaxAgentNotes).Select(Truncate) },
        };

        static string Truncate(string text) => string.Concat(text.EnumerateRunes().Take(MaxAgentTextLength));
    }
}
