using ClusterMonitor.Seed.Alerting.Notifications.Delivery;

namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <summary>
/// Records for each alert and recipient whether the recipient was notified, and which recipients are failing. Unlike the records of an
/// alert group, the entries are kept as long as their alert.
/// </summary>
internal sealed class DeliveryLog
{
    private readonly Dictionary<string, AlertEntries> _entriesByAlert = new(StringComparer.Ordinal);
    private readonly Dictionary<RecipientId, RecipientFailure> _failures = [];
    private int _failuresVersion;

    public IReadOnlyDictionary<RecipientId, RecipientFailure> Failures => _failures;

    public static bool IsAccepted(DeliveryState state) => state is DeliveryState.Delivered or DeliveryState.Accepted;

    public void Apply(RecipientFailure failure)
    {
        _failuresVersion++;
        var recipient = new RecipientId(failure.Receiver, failure.Recipient);
        if (failure.Error.Length == 0)
        {
            _failures.Remove(recipient);
        }
        else
        {
            _failures[recipient] = failure;
        }
    }

    /// <summary>Sets the state of a delivery, unless the recipient has already accepted the alert.</summary>
    /// <param name="timeMs">The time of the change. Until an alert is accepted, its entry keeps the time at which it was first due.</param>
    public void Set(string alertId, RecipientId recipient, DeliveryState state, long timeMs, string error = "")
    {
        if (!_entriesByAlert.TryGetValue(alertId, out var entries))
        {
            _entriesByAlert.Add(alertId, entries = new AlertEntries());
        }

        // An address takes over what its whole receiver was owed.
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

    public void Remove(string alertId) => _entriesByAlert.Remove(alertId);

    /// <summary>Returns the deliveries for <see cref="AlertInfo.Deliveries"/>. The instances are reused until they change.</summary>
    public IReadOnlyList<AlertDelivery> GetView(string alertId)
    {
        if (!_entriesByAlert.TryGetValue(alertId, out var entries))
        {
            return [];
        }

        if (entries.View is null || (entries.FailuresVersion != _failuresVersion && entries.Items.Exists(IsOwed)))
        {
            entries.FailuresVersion = _failuresVersion;
            entries.View =
            [
                .. entries.Items.Select(ApplyFailure)
                    .GroupBy(entry => entry.Recipient.Receiver)
                    .OrderBy(receiver => receiver.Key, StringComparer.Ordinal)
                    .SelectMany(Summarize),
            ];
        }

        return entries.View;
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
            Apply(new RecipientFailure(failure) { SinceMs = correction.Apply(failure.SinceMs), TimeMs = correction.Apply(failure.TimeMs) });
        }
    }

    public void Load(AlertsSnapshot snapshot)
    {
        // Without sharing, each entry of a large history would hold its own copy of a few distinct strings.
        var strings = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var alert in snapshot.Deliveries)
        {
            foreach (var item in alert.Items)
            {
                var recipient = new RecipientId(Share(item.Receiver), Share(item.Recipients.FirstOrDefault("")));
                Set(alert.AlertId, recipient, item.State, item.TimeMs, Share(item.Error));
            }
        }

        foreach (var failure in snapshot.RecipientFailures)
        {
            Apply(failure);
        }

        string Share(string text) => strings.TryAdd(text, text) ? text : strings[text];
    }

    public void Save(AlertsSnapshot snapshot)
    {
        snapshot.RecipientFailures.Add(_failures.Values);
        foreach (var (alertId, entries) in _entriesByAlert)
        {
            var items = entries.Items.Select(entry => ToProto(entry, [entry]));
            snapshot.Deliveries.Add(new AlertDeliveries { AlertId = alertId, Items = { items } });
        }
    }

    private static bool IsOwed(Entry entry) => entry.State == DeliveryState.Sending;

    private static IEnumerable<AlertDelivery> Summarize(IEnumerable<Entry> receiverEntries)
    {
        var byState = receiverEntries.GroupBy(entry => entry.State).OrderBy(state => state.Key).ToList();
        return byState.Select(state => ToProto(state.MaxBy(entry => entry.TimeMs), byState.Count > 1 ? state : []));
    }

    private static AlertDelivery ToProto(Entry entry, IEnumerable<Entry> named) => new()
    {
        Receiver = entry.Recipient.Receiver,
        Recipients = { named.Select(other => other.Recipient.Address).Where(address => address.Length > 0) },
        State = entry.State,
        TimeMs = entry.TimeMs,
        Error = entry.Error,
    };

    private Entry ApplyFailure(Entry entry) => IsOwed(entry) && _failures.TryGetValue(entry.Recipient, out var failure)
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
