namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>
/// Reads the changes for new alerts in the background, one at a time, so that notifications can include them and alerts can
/// keep them as evidence. This type is not thread-safe.
/// </summary>
/// <param name="waitForScan">See <see cref="ChangesReader.WaitForScanAsync"/>.</param>
internal sealed class AlertChangesCache(
    Func<ChangesQuery, CancellationToken, Task<NodeChanges>> read,
    Func<ChangesQuery, Task<IReadOnlyList<string>>> waitForScan,
    TimeProvider clock,
    Action<string> logWarning)
{
    public const int MaxReadsPerMinute = 20;
    public const int MaxPendingReads = 4;

    public static readonly TimeSpan ConsumersTimeout = TimeSpan.FromSeconds(2);

    private const int MaxAlerts = 1_000;

    /// <summary>Keeps the identical evidence of many alerts on one node from displacing that of all other nodes.</summary>
    private const int MaxAlertsWithEvidencePerRead = 20;
    private const int MaxEvidenceLineLength = 400;

    private readonly OrderedDictionary<string, Task<NodeChanges?>> _readsByAlert = new(StringComparer.Ordinal);
    private readonly List<(long Timestamp, Task Task)> _recentReads = [];

    /// <summary>Gets a function that returns whether any mark exists in a time range.</summary>
    public Func<long, long, bool> HasMarks { get; init; } = (_, _) => false;

    /// <summary>Starts one read per resource or fault of a node. During an alert storm, reads beyond the limits are skipped.</summary>
    /// <param name="onEvidence">Called on any thread when a read completes, and again when its disk scan completes.</param>
    public void Prefetch(IEnumerable<AlertInfo> firedAlerts, Action<AlertEvidence> onEvidence)
    {
        _recentReads.RemoveAll(r => r.Task.IsCompleted && clock.GetElapsedTime(r.Timestamp) >= TimeSpan.FromMinutes(1));

        // Changes on the host of a Kubernetes reader are unrelated to the workloads that it reports.
        var hostAlerts = firedAlerts.Where(a => !KubernetesObjects.IsMetric(a.Metric));
        var alertsByNode = hostAlerts.OrderByDescending(a => (ChangesQueries.GetNodeId(a).Length > 0, a.Severity)).GroupBy(GetReadKey);
        foreach (var alerts in alertsByNode.Where(g => g.Key.NodeId.Length > 0 || g.Key.Check.Length > 0))
        {
            if (_recentReads.Count >= MaxReadsPerMinute || _recentReads.Count(r => !r.Task.IsCompleted) >= MaxPendingReads)
            {
                break;
            }

            var query = ChangesQueries.ForAlert(alerts.First());
            var task = ReadAsync(query, _recentReads is [.., var last] ? last.Task : Task.CompletedTask);
            _ = ReportEvidenceAsync(query, task, [.. alerts.Take(MaxAlertsWithEvidencePerRead).Select(alert => alert.Id)], onEvidence);
            _recentReads.Add((clock.GetTimestamp(), task));
            foreach (var alert in alerts.Take(MaxAlerts))
            {
                _readsByAlert[alert.Id] = task;
            }
        }

        while (_readsByAlert.Count > MaxAlerts)
        {
            _readsByAlert.RemoveAt(0);
        }
    }

    /// <summary>
    /// Returns the node name and summary for the first alert whose findings are ready, or null if there is none. Only memory and disk
    /// alerts, whose findings name the top consumers, and alerts that follow a mark wait for their findings.
    /// </summary>
    public async Task<NodeChanges?> FindAsync(IReadOnlyList<AlertInfo> alerts)
    {
        var allReads = GetReads(alerts);
        var consumerReads = GetReads(alerts.Where(alert => AlertResources.Get(alert) != AlertResource.None));
        var fullDisks = alerts.Where(alert => GetReadKey(alert).Scan is not null).ToList();
        var scanReads = GetReads(fullDisks.Where(alert => alert.NodeId == fullDisks[0].NodeId)).Distinct().ToList();
        var markReads = GetReads(alerts.Take(1).Where(FollowsMark));
        if (Task.WhenAll([.. consumerReads.Take(1), .. scanReads, .. markReads]) is { IsCompleted: false } pending)
        {
            await Task.WhenAny(pending, Task.Delay(ConsumersTimeout, clock)).ConfigureAwait(false);
        }

        if (GetFindings(consumerReads.Concat(allReads)).FirstOrDefault() is not { } first)
        {
            return null;
        }

        // Each further file system of the node gets its leading line.
        var others = GetFindings(scanReads).Where(changes => changes.Node == first.Node).Select(changes => changes.Summary[0]);
        return new NodeChanges { Node = first.Node, ToMs = first.ToMs, Summary = { first.Summary, others.Except(first.Summary) } };
    }

    private static IEnumerable<NodeChanges> GetFindings(IEnumerable<Task<NodeChanges?>> reads) =>
        reads.Where(task => task.IsCompletedSuccessfully).Select(task => task.Result).OfType<NodeChanges>().Where(c => c.Summary.Count > 0);

    private static (string NodeId, string Check, AlertResource Resource, string? Device, string? Scan, Fault? Fault) GetReadKey(
        AlertInfo alert)
    {
        var resource = AlertResources.Get(alert);
        var device = resource == AlertResource.Disk ? alert.Attributes.GetValueOrDefault("device") : null;

        // Space and inode alerts show different parts of a scan.
        var scan = AlertResources.FindFullMountpoint(alert.Metric, alert.Attributes) is { } path ? $"{alert.Metric} {path}" : null;
        var fault = Fault.Find(alert.Metric, alert.Attributes);
        return (ChangesQueries.GetNodeId(alert), ChangesQueries.GetCheck(alert), resource, device, scan, fault);
    }

    private bool FollowsMark(AlertInfo alert)
    {
        var query = ChangesQueries.ForAlert(alert);
        return HasMarks(ChangeAnalysis.GetEventsFromMs(query.AtMs - query.WindowMs, query.AtMs), query.AtMs + 1);
    }

    private List<Task<NodeChanges?>> GetReads(IEnumerable<AlertInfo> alerts) =>
        [.. alerts.Select(alert => _readsByAlert.GetValueOrDefault(alert.Id)).OfType<Task<NodeChanges?>>()];

    private static IEnumerable<string> Truncate(IEnumerable<string> lines) =>
        lines.Select(line => string.Concat(line.EnumerateRunes().Take(MaxEvidenceLineLength)));

    private async Task ReportEvidenceAsync(
        ChangesQuery query, Task<NodeChanges?> reading, List<string> alertIds, Action<AlertEvidence> onEvidence)
    {
        var changes = await reading.ConfigureAwait(false) ?? new NodeChanges();
        Report(changes.DiskUsage);
        try
        {
            if (await waitForScan(query).ConfigureAwait(false) is { Count: > 0 } diskUsage)
            {
                Report(diskUsage);
            }
        }
        catch (Exception e)
        {
            logWarning($"Failed to read the disk scan of node {query.Node} for an alert: {e.Message}");
        }

        void Report(IReadOnlyList<string> diskUsage)
        {
            if (diskUsage.Count == 0 && changes.Summary.Count == 0)
            {
                return;
            }

            foreach (var id in alertIds)
            {
                onEvidence(new AlertEvidence
                {
                    AlertId = id,
                    DiskUsage = { Truncate(diskUsage) },
                    Consumers = { Truncate(changes.Consumers.Except(changes.DiskUsage)) },
                    Changes = { Truncate(changes.Summary.Except(changes.Consumers)) },
                });
            }
        }
    }

    private async Task<NodeChanges?> ReadAsync(ChangesQuery query, Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            using var timeout = new CancellationTokenSource(ChangesQueries.Timeout, clock);
            var changes = await read(query, timeout.Token).ConfigureAwait(false);
            return new NodeChanges
            {
                Node = changes.Node,
                ToMs = changes.ToMs,
                Summary = { changes.Summary },
                Consumers = { changes.Consumers },
                DiskUsage = { changes.DiskUsage },
            };
        }
        catch (Exception e)
        {
            logWarning($"Failed to read the changes on node {query.Node} for a notification: {e.Message}");
            return null;
        }
    }
}
