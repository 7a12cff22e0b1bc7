using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>
/// Records for each alert and recipient whether the recipient was notified of the alert and of its recovery, and which recipients are
/// failing. Unlike the records of an alert group, the entries are kept as long as their alert.
/// </summary>
internal sealed class DeliveryLog(Func<string, AlertInfo?> findAlert)
{
    /// <summary>Deliveries to a receiver's addresses within this interval are reported as one entry.</summary>
    private const long SimultaneousMs = 5_000;

    private readonly Dictionary<(string AlertId, bool IsRecovery), AlertEntries> _entriesByAlert = [];
    private readonly Dictionary<RecipientId, RecipientFailure> _failures = [];
    private int _failuresVersion;

    public IReadOnlyDictionary<RecipientId, RecipientFailure> Failures => _failures;

    public static bool IsAccepted(DeliveryState state) => state is DeliveryState.Delivered or DeliveryState.Accepted;

    /// <summary>Returns whether a notification about the alert is pending or was accepted.</summary>
    public bool IsSentOrPending(string alertId) => GetView(alertId).Any(delivery => delivery.State != DeliveryState.NotDelivered);

    /// <summary>Describes why a notification was abandoned, with the last error of its recipient.</summary>
    public string FormatReason(RecipientId recipient, string cause) => (cause, _failures.GetValueOrDefault(recipient)?.Error) switch
    {
        ("", null) => "notification canceled",
        ("", var error) => error,
        (_, null) => cause,
        (_, var error) => $"{cause}; last error: {error}",
    };

    public void SetFailure(RecipientFailure failure)
    {
        _failuresVersion++;
        _failures[new RecipientId(failure.Receiver, failure.Recipient)] = failure;
    }

    public void ClearFailure(RecipientId recipient)
    {
        _failuresVersion++;
        _failures.Remove(recipient);
    }

    /// <summary>Sets the state of a delivery, unless the recipient has already accepted the alert.</summary>
    /// <param name="timeMs">The time of the change. Until an alert is accepted, its entry keeps the time at which it was first due.</param>
    public void Set(string alertId, RecipientId recipient, DeliveryState state, long timeMs, string error = "", bool isRecovery = false)
    {
        if (!_entriesByAlert.TryGetValue((alertId, isRecovery), out var entries))
        {
            _entriesByAlert.Add((alertId, isRecovery), entries = new AlertEntries());
        }

        // An entry for an address replaces an undelivered entry for the whole receiver.
        var index = entries.Items.FindIndex(entry => entry.Recipient == recipient
            || (entry.Recipient == recipient with { Address = "" } && !IsAccepted(entry.State)));
        entries.View = null;
        if (index < 0)
        {
            entries.Items.Add(new Entry(recipient, state, timeMs, error));
        }
        else if (!IsAccepted(entries.Items[index].State))
        {
            entries.Items[index] = new Entry(recipient, state, IsAccepted(state) ? timeMs : entries.Items[index].TimeMs, error);
        }
    }

    public void Remove(string alertId)
    {
        _entriesByAlert.Remove((alertId, false));
        _entriesByAlert.Remove((alertId, true));
    }

    public void RemoveRecovery(string alertId, RecipientId recipient)
    {
        if (_entriesByAlert.TryGetValue((alertId, true), out var entries))
        {
            entries.Items.RemoveAll(entry => entry.Recipient == recipient);
            entries.View = null;
        }
    }

    /// <summary>Returns the deliveries for <see cref="AlertInfo.Deliveries"/>. The instances are reused until they change.</summary>
    public IReadOnlyList<AlertDelivery> GetView(string alertId, bool isRecovery = false)
    {
        if (!_entriesByAlert.TryGetValue((alertId, isRecovery), out var entries))
        {
            return [];
        }

        if (entries.View is null || (entries.FailuresVersion != _failuresVersion && entries.Items.Exists(IsSending)))
        {
            entries.FailuresVersion = _failuresVersion;
            entries.View = CreateView(entries.Items, findAlert(alertId), isRecovery);
        }

        return entries.View;
    }

    /// <summary>Returns the deliveries for <see cref="AlertInfo.RecoveryDeliveries"/>.</summary>
    /// <param name="owed">The recipients that have yet to accept the recovery. They are waiting unless a notification is pending.</param>
    public IReadOnlyList<AlertDelivery> GetRecoveryView(AlertInfo alert, IEnumerable<RecipientId> owed)
    {
        var entries = _entriesByAlert.GetValueOrDefault((alert.Id, true))?.Items ?? [];
        var waiting = owed.Except(entries.Where(e => e.State != DeliveryState.NotDelivered).Select(e => e.Recipient)).ToList();
        if (waiting.Count == 0)
        {
            return GetView(alert.Id, isRecovery: true);
        }

        var waitingEntries = waiting.Select(recipient => new Entry(recipient, DeliveryState.Waiting, alert.ResolvedMs, ""));
        return CreateView(waitingEntries.UnionBy(entries, entry => entry.Recipient), alert, isRecovery: true);
    }

    public void Correct(ClockCorrection correction)
    {
        foreach (var entries in _entriesByAlert.Values)
        {
            entries.View = null;
            for (var i = 0; i < entries.Items.Count; i++)
            {
                entries.Items[i] = entries.Items[i] with { TimeMs = correction.Apply(entries.Items[i].TimeMs) };
            }
        }

        foreach (var failure in _failures.Values.ToList())
        {
            SetFailure(
                new RecipientFailure(failure) { SinceMs = correction.Apply(failure.SinceMs), TimeMs = correction.Apply(failure.TimeMs) });
        }
    }

    public void Load(AlertsSnapshot snapshot)
    {
        // Deduplicate strings, because a large history repeats a few distinct values many times.
        var strings = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var alert in snapshot.Deliveries)
        {
            foreach (var item in alert.Items)
            {
                var recipient = new RecipientId(Share(item.Receiver), Share(item.Recipients.FirstOrDefault("")));
                Set(alert.AlertId, recipient, item.State, item.TimeMs, Share(item.Error), item.IsRecovery);
            }
        }

        foreach (var failure in snapshot.RecipientFailures)
        {
            SetFailure(failure);
        }

        string Share(string text) => strings.TryAdd(text, text) ? text : strings[text];
    }

    public void Save(AlertsSnapshot snapshot)
    {
        snapshot.RecipientFailures.Add(_failures.Values);
        foreach (var ((alertId, isRecovery), entries) in _entriesByAlert)
        {
            var items = entries.Items.Select(entry => ToProto(entry, [entry], isRecovery));
            snapshot.Deliveries.Add(new AlertDeliveries { AlertId = alertId, Items = { items } });
        }
    }

    private static bool IsSending(Entry entry) => entry.State == DeliveryState.Sending;

    private static IEnumerable<AlertDelivery> Summarize(IGrouping<string, Entry> receiver, AlertInfo? alert, bool isRecovery)
    {
        List<List<Entry>> outcomes = [];
        foreach (var entry in receiver.OrderBy(entry => entry.State).ThenBy(entry => entry.TimeMs))
        {
            if (outcomes.Find(outcome => HaveSameOutcome(outcome[0], entry)) is { } same)
            {
                same.Add(entry);
            }
            else
            {
                outcomes.Add([entry]);
            }
        }

        // An alert about a failing receiver is sent to only some of its addresses, so list them explicitly.
        var namesRecipients = outcomes.Count > 1 || (alert is not null && ReceiverFailureAlerts.GetReceiver(alert) == receiver.Key);
        return outcomes.Select(outcome => ToProto(outcome[0], namesRecipients ? outcome : [], isRecovery));
    }

    private static bool HaveSameOutcome(Entry earlier, Entry later) => earlier.State == later.State
        && earlier.Error == later.Error
        && (!IsAccepted(earlier.State) || later.TimeMs - earlier.TimeMs <= SimultaneousMs);

    private static AlertDelivery ToProto(Entry entry, IEnumerable<Entry> named, bool isRecovery) => new()
    {
        Receiver = entry.Recipient.Receiver,
        Recipients = { named.Select(other => other.Recipient.Address).Where(address => address.Length > 0) },
        State = entry.State,
        TimeMs = entry.TimeMs,
        Error = entry.Error,
        IsRecovery = isRecovery,
    };

    private AlertDelivery[] CreateView(IEnumerable<Entry> entries, AlertInfo? alert, bool isRecovery) =>
    [
        .. entries.Select(ApplyFailure)
            .GroupBy(entry => entry.Recipient.Receiver)
            .OrderBy(receiver => receiver.Key, StringComparer.Ordinal)
            .SelectMany(receiver => Summarize(receiver, alert, isRecovery)),
    ];

    private Entry ApplyFailure(Entry entry) => IsSending(entry) && _failures.TryGetValue(entry.Recipient, out var failure)
        ? entry with { State = DeliveryState.Retrying, Error = failure.Error }
        : entry;

    private readonly record struct Entry(RecipientId Recipient, DeliveryState State, long TimeMs, string Error);

    private sealed class AlertEntries
    {
        public List<Entry> Items { get; } = new(capacity: 1);

        public AlertDelivery[]? View { get; set; }

        public int FailuresVersion { get; set; }
    }
}
