namespace ClusterMonitor.Seed.Alerting.Outputs;

/// <param name="Membership">The actor that stores node availability history.</param>
/// <param name="Checks">The actor that stores check history.</param>
/// <param name="Alerts">The actor that stores alert history.</param>
internal sealed record OutputEventSources(ICanTell Membership, ICanTell Checks, ICanTell Alerts);

/// <summary>
/// Reads unconfirmed events from the seed's history. The history acts as the buffer while a destination is unavailable, so each output only
/// needs to store checkpoints.
/// </summary>
internal sealed class EventFeed(OutputStateCache source, OutputEventSources eventSources, OutputProgress progress, TimeProvider time)
{
    private const string NodeSubjectPrefix = "node:";
    private const string CheckSubjectPrefix = "service:";
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Recent events are read again in case the wall clock was set back.</summary>
    private const long OverlapMs = 60_000;

    /// <summary>The state of each subject and the time at which that state began, as of the last history query.</summary>
    private readonly Dictionary<string, (long SinceMs, AvailabilityState State)> _lastSeenStatus = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private long _alertsFromMs = progress.AlertsMs;

    public OutputProgress Progress { get; private set; } = progress;

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Causes all unconfirmed events to be read again on the next attempt.</summary>
    public void Reset() => _lastSeenStatus.Clear();

    /// <summary>Returns all unconfirmed events, oldest first.</summary>
    public async Task<IReadOnlyList<OutputEvent>> ReadPendingAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            // Do not report an output failure when the seed is busy. The next call reads all unconfirmed events again.
            Reset();
            return [];
        }
    }

    /// <summary>Records that the destination has accepted an event.</summary>
    public void Confirm(OutputEvent outputEvent)
    {
        // Multiple events can be confirmed concurrently.
        lock (_lock)
        {
            Progress = outputEvent.Confirm(Progress);
        }
    }

    private async Task<IReadOnlyList<OutputEvent>> ReadAllAsync(CancellationToken cancellationToken)
    {
        var events = new List<OutputEvent>();
        PruneRemovedNodes();
        if (IsInFuture(_alertsFromMs))
        {
            _alertsFromMs = NowMs - OverlapMs;
            Progress = Progress with { SinceMs = Math.Min(Progress.SinceMs, _alertsFromMs), AlertsMs = _alertsFromMs };
        }

        foreach (var (id, node) in source.Nodes)
        {
            await ReadChangesAsync(NodeSubjectPrefix, id, node.Status, eventSources.Membership, events, cancellationToken)
                .ConfigureAwait(false);
        }

        foreach (var (name, status) in source.Checks)
        {
            await ReadChangesAsync(CheckSubjectPrefix, name, status, eventSources.Checks, events, cancellationToken).ConfigureAwait(false);
        }

        await ReadAlertsAsync(events, cancellationToken).ConfigureAwait(false);
        return [.. events.OrderBy(e => e.TimeMs)];
    }

    private async Task ReadChangesAsync(
        string subjectPrefix,
        string id,
        NodeStatus? status,
        ICanTell historyActor,
        List<OutputEvent> events,
        CancellationToken cancellationToken)
    {
        var subject = subjectPrefix + id;
        var checkpoint = Progress.GetCheckpoint(subject);
        if (status?.SinceMs < checkpoint.TimeMs && IsInFuture(checkpoint.TimeMs))
        {
            checkpoint = new ChangeCheckpoint(Math.Min(status.SinceMs, NowMs - OverlapMs), 0);
            Progress = Progress with { Changes = Progress.Changes.SetItem(subject, checkpoint) };
        }

        // A node that is down again after a monitoring gap has the time of its earlier state change.
        if (status is null || (status.SinceMs < checkpoint.TimeMs && status.State != AvailabilityState.AvailabilityDown)
            || _lastSeenStatus.GetValueOrDefault(subject) == (status.SinceMs, status.State))
        {
            return;
        }

        var query = new EventsQuery { Node = id, FromMs = checkpoint.TimeMs, ToMs = long.MaxValue, Limit = int.MaxValue };
        if (await historyActor.Ask<object>(query, QueryTimeout, cancellationToken).ConfigureAwait(false) is EventsResponse response)
        {
            // Checks and nodes report their changes in different fields of the response.
            var isCheck = response.Checks.Count > 0;
            var changes = isCheck ? response.Checks : response.Transitions;
            events.AddRange(checkpoint.GetUnconfirmed(changes).Select(c => OutputEvent.Create(subject, c.Change, c.Checkpoint, isCheck)));
            _lastSeenStatus[subject] = (status.SinceMs, status.State);
        }
    }

    /// <summary>A checkpoint that was written while the clock was ahead would suppress all events until that time.</summary>
    private bool IsInFuture(long checkpointMs) => checkpointMs - NowMs > ClockMonitor.CorrectionThresholdMs;

    /// <summary>Deletes the checkpoints of removed nodes.</summary>
    private void PruneRemovedNodes()
    {
        var removedSubjects = _lastSeenStatus.Keys.Where(
            s => s.StartsWith(NodeSubjectPrefix, StringComparison.Ordinal) && !source.ContainsNode(s[NodeSubjectPrefix.Length..])).ToList();
        foreach (var subject in removedSubjects)
        {
            _lastSeenStatus.Remove(subject);
            Progress = Progress with { Changes = Progress.Changes.Remove(subject) };
        }
    }

    private async Task ReadAlertsAsync(List<OutputEvent> events, CancellationToken cancellationToken)
    {
        var nowMs = NowMs;
        var query = new AlertsQuery { FromMs = _alertsFromMs, ToMs = long.MaxValue, Limit = int.MaxValue };
        if (await eventSources.Alerts.Ask<object>(query, QueryTimeout, cancellationToken)
            .ConfigureAwait(false) is not AlertsResponse response)
        {
            return;
        }

        var alertEvents = response.Alerts
            .Where(a => a.FiredMs >= Progress.SinceMs || Progress.IsTakeover)
            .SelectMany(a => AlertCheckpoint.GetUnconfirmed(Progress.FindCheckpoint(a), a))
            .Select(n => OutputEvent.Create(n.Alert, n.Checkpoint))
            .ToList();
        events.AddRange(alertEvents);
        if (alertEvents.Count == 0)
        {
            // All events are confirmed, so the checkpoints of older alerts can be discarded.
            var currentAlertIds = response.Alerts.Select(a => a.Id).ToHashSet(StringComparer.Ordinal);
            _alertsFromMs = Math.Max(_alertsFromMs, nowMs - OverlapMs);
            Progress = Progress with
            {
                AlertsMs = _alertsFromMs,
                Alerts = Progress.Alerts.RemoveRange(Progress.Alerts.Keys.Where(k => !currentAlertIds.Contains(k))),
            };
        }
    }
}
