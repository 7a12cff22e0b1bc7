using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Journal;

namespace ClusterMonitor.Seed.Alerts.Life;

/// <summary>
/// The state of alerts from the journal: open ones and the newest ended ones, silences, operators' actions, incidents,
/// and notifications that are not delivered yet. Changed by events alone, the same ones live and after a restart. Pure.
/// </summary>
internal sealed class AlertsState : IEventSourcedState
{
    public const int MostOver = 10_000;
    private const int MostDeeds = 1_000;

    /// <summary>Precedes the name of a rule that acts on a machine, in place of a person's name.</summary>
    public const string RulePrefix = "rule ";

    private readonly Dictionary<string, AlertInfo> _open = new(StringComparer.Ordinal);
    private readonly Dictionary<AlertKey, string> _byKey = [];
    private readonly Dictionary<string, Silence> _silences = new(StringComparer.Ordinal);
    private readonly Dictionary<string, AlertIncident> _incidents = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<AlertIncident>> _incidentsOf = new(StringComparer.Ordinal);
    private readonly Dictionary<string, PagePlanned> _notifications = new(StringComparer.Ordinal);
    private readonly Queue<AlertInfo> _over = [];
    private readonly Dictionary<string, AlertInfo> _overById = new(StringComparer.Ordinal);
    private readonly List<AlertDeed> _deeds = [];
    private readonly FlapDetector _fires = new();
    private readonly Dictionary<string, HashSet<string>> _held = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _reportsUntil = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, AlertInfo> Open => _open;

    /// <summary>Alerts that are over, oldest first.</summary>
    public IReadOnlyCollection<AlertInfo> Over => _over;

    public IReadOnlyDictionary<string, Silence> Silences => _silences;

    /// <summary>Incidents whose end has not been sent to everybody.</summary>
    public IReadOnlyDictionary<string, AlertIncident> Incidents => _incidents;

    /// <summary>Pages that are neither delivered nor given up, by key.</summary>
    public IReadOnlyDictionary<string, PagePlanned> Pages => _notifications;

    public IReadOnlyCollection<AlertDeed> Deeds => _deeds;

    /// <summary>By receiver: the alerts of quiet hours, of which it was not notified.</summary>
    public IReadOnlyDictionary<string, HashSet<string>> Held => _held;

    /// <summary>End of the last report for each receiver, Unix milliseconds.</summary>
    public IReadOnlyDictionary<string, long> ReportsUntil => _reportsUntil;

    public FlapDetector Fires => _fires;

    public StoppedTargets OlderStops { get; } = new();

    public long LastAlert { get; private set; }
    public long LastSilence { get; private set; }
    public long LastIncident { get; private set; }

    public static AlertKey KeyOf(AlertInfo alert) => new(alert.Rule, alert.NodeId, alert.Instance);

    public AlertInfo? Find(AlertKey key) => _byKey.TryGetValue(key, out var id) ? _open[id] : null;

    public AlertInfo? Find(string id) => _open.GetValueOrDefault(id) ?? _overById.GetValueOrDefault(id);

    /// <summary>Receivers that were paged about an alert, in order.</summary>
    public IEnumerable<string> ToldOf(string alertId) => _incidentsOf.GetValueOrDefault(alertId, [])
        .SelectMany(i => i.Receivers.Where(r => r.Value.Alerts.Contains(alertId)).Select(r => r.Key))
        .Distinct(StringComparer.Ordinal)
        .Order(StringComparer.Ordinal);

    /// <summary>The repair that a rule tried for an alert; null: none.</summary>
    public MachineAction? RepairOf(string alertId) => _deeds.FindLast(d => IsRepair(d) && d.AlertId == alertId)?.Action;

    /// <summary>How often a rule has acted on a node.</summary>
    public int RepairsSince(string rule, string nodeId, long ms) =>
        _deeds.Count(d => IsRepair(d) && d.Word.TimeMs >= ms && d.Action.NodeId == nodeId && d.Word.Who == RulePrefix + rule);

    public IReadOnlyList<AlertIncident> IncidentsOf(string alertId) => _incidentsOf.GetValueOrDefault(alertId, []);

    public void Apply(IMessage e, ClockReading now)
    {
        switch (e)
        {
            case AlertFired fired:
                Add(fired.Alert);
                break;
            case AlertChanged changed:
                Change(changed);
                break;
            case AlertAcknowledged acknowledged:
                Acknowledge(acknowledged);
                break;
            case SilenceChanged silence:
                Change(silence, now);
                break;
            case IncidentJoined joined:
                Join(joined, now);
                break;
            case PagePlanned planned:
                _notifications[planned.Key] = planned;
                _held.GetValueOrDefault(planned.Receiver)?.ExceptWith(planned.Alerts);
                if (_incidents.TryGetValue(planned.Incident, out var incident))
                {
                    incident.LastNotification(planned, now);
                }

                break;
            case PageTaken taken:
                Take(taken);
                break;
            case PageHeld held:
                Hold(held);
                break;
            case ReportsTold told:
                _reportsUntil[told.Receiver] = told.UntilMs;
                break;
            case MachineAction action:
                Note(action);
                break;
        }
    }

    public void Load(IMessage saved, ClockReading now)
    {
        var snapshot = (AlertsSnapshot)saved;
        LastAlert = snapshot.LastAlert;
        LastSilence = snapshot.LastSilence;
        LastIncident = snapshot.LastIncident;
        foreach (var alert in snapshot.Alerts)
        {
            Add(alert);
            if (alert.State == AlertState.Resolved)
            {
                End(alert);
            }
        }

        foreach (var silence in snapshot.Silences)
        {
            _silences[silence.Id] = new Silence(silence, now);
        }

        foreach (var incident in snapshot.Incidents)
        {
            var known = new AlertIncident(incident, now);
            _incidents[incident.Id] = known;
            Index(known, known.Alerts);
        }

        foreach (var notification in snapshot.Pages)
        {
            _notifications[notification.Key] = notification;
        }

        _deeds.AddRange(snapshot.Deeds);
        snapshot.Stops.ToList().ForEach(OlderStops.Apply);
        snapshot.Held.ToList().ForEach(Hold);
        foreach (var told in snapshot.Reports)
        {
            _reportsUntil[told.Receiver] = told.UntilMs;
        }
    }

    public IMessage ToSnapshot(ClockReading now)
    {
        var snapshot = new AlertsSnapshot { LastAlert = LastAlert, LastSilence = LastSilence, LastIncident = LastIncident };
        snapshot.Alerts.Add(_over);
        snapshot.Alerts.Add(_open.Values);
        snapshot.Silences.Add(_silences.Values.Select(s => s.Info));
        snapshot.Incidents.Add(_incidents.Values.Select(i => i.ToProto()));
        snapshot.Pages.Add(_notifications.Values);
        snapshot.Deeds.Add(_deeds);
        snapshot.Stops.Add(OlderStops.All);
        snapshot.Held.Add(_held.Where(h => h.Value.Count > 0).Select(h => new PageHeld { Receiver = h.Key, Alerts = { h.Value } }));
        snapshot.Reports.Add(_reportsUntil.Select(r => new ReportsTold { Receiver = r.Key, UntilMs = r.Value }));
        return snapshot;
    }

    /// <summary>Drops incidents whose end has been sent.</summary>
    public void Tidy()
    {
        foreach (var incident in _incidents.Values.Where(i => i.IsDone && i.Alerts.All(a => !_open.ContainsKey(a))).ToList())
        {
            Remove(incident);
        }
    }

    private static long NumberOf(string id) =>
        id.Length > 1
            && long.TryParse(
                id.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;

    private void Add(AlertInfo alert)
    {
        LastAlert = Math.Max(LastAlert, NumberOf(alert.Id));
        _open[alert.Id] = alert;
        _byKey[KeyOf(alert)] = alert.Id;
        _fires.Add(KeyOf(alert), alert.FiredMs);
    }

    private void Change(AlertChanged changed)
    {
        if (!_open.TryGetValue(changed.Id, out var alert))
        {
            return;
        }

        // Viewers have the old object.
        alert = alert.Clone();
        alert.State = changed.State;
        alert.Flapping = changed.Flapping;
        if (changed.Text.Length > 0)
        {
            alert.Text = changed.Text;
            alert.Value = changed.Value;
        }

        _open[alert.Id] = alert;
        if (changed.State == AlertState.Resolved)
        {
            alert.ResolvedMs = changed.TimeMs;
            alert.Ended = changed.Ended;
            End(alert);
        }
    }

    private void End(AlertInfo alert)
    {
        _open.Remove(alert.Id);
        if (_byKey.TryGetValue(KeyOf(alert), out var id) && id == alert.Id)
        {
            _byKey.Remove(KeyOf(alert));
        }

        _over.Enqueue(alert);
        _overById[alert.Id] = alert;
        while (_over.Count > MostOver)
        {
            _overById.Remove(_over.Dequeue().Id);
        }
    }

    private void Acknowledge(AlertAcknowledged acknowledged)
    {
        if (_open.TryGetValue(acknowledged.Id, out var alert))
        {
            alert = alert.Clone();
            alert.Acknowledged = acknowledged.Undone ? null : acknowledged.Word;
            _open[alert.Id] = alert;
            Note(
                acknowledged.Word,
                acknowledged.Undone ? $"took the acknowledgement of {alert.Id} back" : $"acknowledged {alert.Id}",
                alert.Id);
        }
    }

    private void Change(SilenceChanged changed, ClockReading now)
    {
        var info = changed.Silence;
        LastSilence = Math.Max(LastSilence, NumberOf(info.Id));
        if (changed.Ended is { } word)
        {
            _silences.Remove(info.Id);
            if (word.Who.Length > 0)
            {
                Note(word, $"ended silence {info.Id}", info.AlertId);
            }
        }
        else
        {
            if (!_silences.ContainsKey(info.Id))
            {
                Note(info.Set, $"silenced {Silence.Say(info)} for {Durations.Say(info.UntilMs - info.FromMs)} ({info.Id})", info.AlertId);
            }

            _silences[info.Id] = new Silence(info, now);
        }
    }

    private void Join(IncidentJoined joined, ClockReading now)
    {
        LastIncident = Math.Max(LastIncident, NumberOf(joined.Id));
        if (!_incidents.TryGetValue(joined.Id, out var incident))
        {
            _incidents.Add(
                joined.Id,
                incident = new AlertIncident(new IncidentInfo { Id = joined.Id, Group = joined.Group, OpenedMs = joined.TimeMs }, now));
        }

        incident.Join(joined.Alerts);
        Index(incident, joined.Alerts);
    }

    /// <summary>Messages that were planned before the first one had an id answer it too.</summary>
    private void Take(PageTaken taken)
    {
        if (!_notifications.Remove(taken.Key, out var page) || taken.MessageId.Length == 0)
        {
            return;
        }

        _incidents.GetValueOrDefault(page.Incident)?.Taken(page.Receiver, taken.MessageId);
        foreach (var later in _notifications.Values
            .Where(p => p.Incident == page.Incident && p.Receiver == page.Receiver && p.FirstMessage.Length == 0)
            .ToList())
        {
            // The journal may be writing the old object.
            var answer = later.Clone();
            answer.FirstMessage = taken.MessageId;
            _notifications[later.Key] = answer;
        }
    }

    private void Hold(PageHeld held)
    {
        if (held.Alerts.Count == 0)
        {
            _held.Remove(held.Receiver);
        }
        else
        {
            _held.TryAdd(held.Receiver, new HashSet<string>(StringComparer.Ordinal));
            _held[held.Receiver].UnionWith(held.Alerts);
        }
    }

    private void Index(AlertIncident incident, IEnumerable<string> alerts)
    {
        foreach (var id in alerts)
        {
            if (!_incidentsOf.TryGetValue(id, out var incidents))
            {
                _incidentsOf.Add(id, incidents = []);
            }

            if (!incidents.Contains(incident))
            {
                incidents.Add(incident);
            }
        }
    }

    private void Remove(AlertIncident incident)
    {
        _incidents.Remove(incident.Id);
        foreach (var id in incident.Alerts)
        {
            if (_incidentsOf.TryGetValue(id, out var incidents) && incidents.Remove(incident) && incidents.Count == 0)
            {
                _incidentsOf.Remove(id);
            }
        }
    }

    private static bool IsRepair(AlertDeed deed) =>
        deed.Action is not null && deed.Word.Who.StartsWith(RulePrefix, StringComparison.Ordinal);

    private void Note(AlertWord word, string what, string alertId) => Add(new AlertDeed { Word = word, What = what, AlertId = alertId });

    /// <summary>An action is one deed, from its beginning to its outcome.</summary>
    private void Note(MachineAction action)
    {
        var deed = new AlertDeed { Word = action.Word, What = ActionWords.Say(action), AlertId = action.Alert, Action = action };
        var begun = _deeds.FindLastIndex(d => d.Action?.Id == action.Id);
        if (begun < 0)
        {
            Add(deed);
        }
        else if (_deeds[begun].Action.EndedMs == 0) // several seeds may report the outcome: the first one knew most
        {
            _deeds[begun] = deed;
        }
    }

    private void Add(AlertDeed deed)
    {
        _deeds.Add(deed);
        if (_deeds.Count > MostDeeds)
        {
            if (_deeds[0].Action is { } evicted)
            {
                OlderStops.Apply(evicted);
            }

            _deeds.RemoveAt(0);
        }
    }
}
