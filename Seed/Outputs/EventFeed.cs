namespace ClusterMonitor.Seed.Outputs;

/// <param name="Membership">Has the ledgers of nodes.</param>
/// <param name="Checks">Has the ledgers of services.</param>
/// <param name="Alerts">Has the book of alerts.</param>
internal sealed record OutputEventSources(ICanTell Membership, ICanTell Checks, ICanTell Alerts);

/// <summary>
/// Reads the events that the other side has not confirmed from the seed's ledgers. These are the buffer while it is away; only marks are
/// stored for an output.
/// </summary>
internal sealed class EventFeed(OutputSource source, OutputEventSources ledgers, OutputProgress progress, TimeProvider time)
{
    private const string Node = "node:";
    private const string Service = "service:";
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    /// <summary>Alerts that ended shortly before the last reading are read again: the wall clock may be set back.</summary>
    private const long SlackMs = 60_000;

    /// <summary>State and start at the last reading of a ledger, by subject.</summary>
    private readonly Dictionary<string, (long SinceMs, AvailabilityState State)> _read = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private long _alertsMs = progress.AlertsMs;

    public OutputProgress Progress { get; private set; } = progress;

    /// <summary>For another attempt: unconfirmed events are read again.</summary>
    public void Restart() => _read.Clear();

    /// <summary>All unconfirmed events, oldest first.</summary>
    public async Task<IReadOnlyList<OutputEvent>> NextAsync(CancellationToken token)
    {
        try
        {
            return await ReadAllAsync(token).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            // The seed is busy, which is no fault of the other side: the next call reads everything again.
            Restart();
            return [];
        }
    }

    /// <summary>The other side has taken this event.</summary>
    public void Confirm(OutputEvent done)
    {
        // Confirmations of several events may come at the same time.
        lock (_gate)
        {
            Progress = done.Confirm(Progress);
        }
    }

    private async Task<IReadOnlyList<OutputEvent>> ReadAllAsync(CancellationToken token)
    {
        var events = new List<OutputEvent>();
        ForgetRemoved();
        foreach (var (id, node) in source.Nodes)
        {
            await ReadAsync(Node, id, node.Standing, ledgers.Membership, events, token).ConfigureAwait(false);
        }

        foreach (var (name, standing) in source.Services)
        {
            await ReadAsync(Service, name, standing, ledgers.Checks, events, token).ConfigureAwait(false);
        }

        await ReadAlertsAsync(events, token).ConfigureAwait(false);
        return [.. events.OrderBy(e => e.TimeMs)];
    }

    private async Task ReadAsync(
        string kind, string id, NodeStanding? standing, ICanTell ledger, List<OutputEvent> events, CancellationToken token)
    {
        var subject = kind + id;
        var mark = Progress.MarkOf(subject);
        if (standing is null || standing.SinceMs < mark.TimeMs
            || _read.GetValueOrDefault(subject) == (standing.SinceMs, standing.State))
        {
            return;
        }

        var query = new EventsQuery { Node = id, FromMs = mark.TimeMs, ToMs = long.MaxValue, Limit = int.MaxValue };
        if (await ledger.Ask<object>(query, s_patience, token).ConfigureAwait(false) is EventsAnswer answer)
        {
            // Each ledger fills its own list.
            var isService = answer.Services.Count > 0;
            var changes = isService ? answer.Services : answer.Transitions;
            events.AddRange(mark.After(changes).Select(c => OutputEvent.Of(subject, c.Change, c.Mark, isService)));
            _read[subject] = (standing.SinceMs, standing.State);
        }
    }

    /// <summary>Deletes the marks of nodes that an operator removed.</summary>
    private void ForgetRemoved()
    {
        var gone = _read.Keys.Where(s => s.StartsWith(Node, StringComparison.Ordinal) && !source.Has(s[Node.Length..])).ToList();
        foreach (var subject in gone)
        {
            _read.Remove(subject);
            Progress = Progress with { Changes = Progress.Changes.Remove(subject) };
        }
    }

    private async Task ReadAlertsAsync(List<OutputEvent> events, CancellationToken token)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var query = new AlertsQuery { FromMs = _alertsMs, ToMs = long.MaxValue, Limit = int.MaxValue };
        if (await ledgers.Alerts.Ask<object>(query, s_patience, token).ConfigureAwait(false) is not AlertsAnswer answer)
        {
            return;
        }

        var news = answer.Alerts
            .Where(a => a.FiredMs >= Progress.SinceMs)
            .SelectMany(a => AlertCheckpoint.After(Progress.Alerts.GetValueOrDefault(a.Id), a))
            .Select(n => OutputEvent.Of(n.Alert, n.Mark))
            .ToList();
        events.AddRange(news);
        if (news.Count == 0)
        {
            // All is confirmed, so older alerts need no marks.
            var known = answer.Alerts.Select(a => a.Id).ToHashSet(StringComparer.Ordinal);
            _alertsMs = Math.Max(_alertsMs, nowMs - SlackMs);
            Progress = Progress with
            {
                AlertsMs = _alertsMs,
                Alerts = Progress.Alerts.RemoveRange(Progress.Alerts.Keys.Where(k => !known.Contains(k))),
            };
        }
    }
}
