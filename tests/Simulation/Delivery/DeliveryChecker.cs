using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Simulation.Delivery;

/// <summary>Verifies the recipients' logs against the delivery state that the seeds report and the simulated node outages.</summary>
internal sealed class DeliveryChecker(IReadOnlyList<SimulatedRecipient> recipients, SimulatedTime time)
{
    /// <summary>How long a seed may take to notice a change or to record a result.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    /// <summary>The normal delivery latency, including the group interval, plus 2 s.</summary>
    private static readonly TimeSpan Deadline = DeliveryConfig.GroupInterval + TimeSpan.FromSeconds(3);

    private readonly List<string> _violations = [];
    private readonly List<Period> _outages = [];
    private readonly List<Period> _mutes = [];
    private readonly List<(Period Period, bool IsCrash)> _interruptions = [];
    private readonly List<(AlertInfo Alert, TimeSpan At)> _acknowledgments = [];

    public void RecordNodeState(string node, bool isDown)
    {
        if (isDown)
        {
            _outages.Add(new Period(node, time.Elapsed, TimeSpan.MaxValue));
        }
        else
        {
            var index = _outages.FindLastIndex(outage => outage.Node == node);
            _outages[index] = _outages[index] with { To = time.Elapsed };
        }
    }

    public void RecordMute(string node, TimeSpan duration) => _mutes.Add(new Period(node, time.Elapsed, time.Elapsed + duration));

    public void RecordAcknowledgment(AlertInfo alert) => _acknowledgments.Add((alert, time.Elapsed));

    public void RecordInterruption(TimeSpan duration, bool isCrash) =>
        _interruptions.Add((new Period("", time.Elapsed, time.Elapsed + duration), isCrash));

    /// <summary>A view must report exactly the deliveries that occurred, except those whose response was lost.</summary>
    public void CheckViews(IReadOnlyList<AlertInfo> alerts)
    {
        foreach (var alert in alerts)
        {
            var delivered = alert.Deliveries.Where(delivery => delivery.State == DeliveryState.Delivered).ToList();
            Require(
                alert.Notified.SequenceEqual(delivered.Select(d => d.Receiver).Distinct()), $"{alert.Id} has a wrong list of receivers");
            foreach (var recipient in recipients)
            {
                var entry = alert.Deliveries.SingleOrDefault(
                    d => d.Receiver == recipient.Receiver && (d.Recipients.Count == 0 || d.Recipients.Contains(recipient.Address)));
                var arrivals = recipient.Log.FindAll(a => a.IsAnswered && Names(a, alert.Id) && (a.IsPage || !recipient.IsOnCall));
                if (entry is not { State: DeliveryState.Delivered })
                {
                    Require(!arrivals.Exists(WasRecordable), $"{recipient} accepted {alert.Id}, but the view says {entry?.State}");
                }
                else if (entry.Recipients.Count > 0 || recipient.Address.Length == 0)
                {
                    Require(arrivals.Count > 0, $"the view says that {recipient} accepted {alert.Id}");
                }
            }

            // An entry without addresses applies only to the addresses for which the alert was due.
            foreach (var entry in delivered.Where(d => d.Recipients.Count == 0))
            {
                var hasArrived = recipients.Any(r => r.Receiver == entry.Receiver && r.Log.Exists(arrival => Names(arrival, alert.Id)));
                Require(hasArrived, $"the view says that {entry.Receiver} accepted {alert.Id}");
            }
        }
    }

    /// <summary>After all recipients have recovered, each must be up to date and no alert may be awaiting delivery.</summary>
    public void CheckFinalState(IReadOnlyList<AlertInfo> alerts, ReceiverStatusList statuses)
    {
        var open = alerts.Where(alert => alert.State != AlertState.Resolved && alert.Rule == "away").ToList();
        var downNodes = _outages.Where(outage => outage.To == TimeSpan.MaxValue).Select(outage => outage.Node);
        Require(open.Select(alert => alert.Node).Order().SequenceEqual(downNodes.Order()), "the open alerts differ from the outages");
        foreach (var status in statuses.Items)
        {
            Require(status.OwedAlerts == 0, $"{status.Name} is still owed {status.OwedAlerts} alerts");
        }

        foreach (var recipient in recipients)
        {
            foreach (var alert in alerts.Where(alert => alert.Rule == "away"))
            {
                var last = recipient.DistinctArrivals.LastOrDefault(arrival => Names(arrival, alert.Id));
                if (alert is { State: not AlertState.Resolved, Acknowledged: null })
                {
                    Require(last is { IsPage: true }, $"{recipient} does not know that {alert.Id} is open");
                }
                else if (alert.State == AlertState.Resolved && !recipient.IsOnCall)
                {
                    Require(last is not { IsPage: true } || WasLostInCrash(last, alert), $"{recipient} missed the recovery of {alert.Id}");
                }
            }

            if (recipient.IsOnCall)
            {
                CheckIncidents(recipient, alerts);
            }
        }
    }

    public IReadOnlyList<string> Finish()
    {
        foreach (var recipient in recipients)
        {
            CheckKeys(recipient);
            CheckDuplicates(recipient);
            foreach (var arrival in recipient.Log.Where(arrival => arrival.IsPage))
            {
                CheckIsCurrent(recipient, arrival);
            }
        }

        CheckLatency(recipients[0]);
        return [.. _violations.Distinct()];
    }

    private static bool Names(Arrival arrival, string alertId) => arrival.Notification.Alerts.Any(alert => alert.Id == alertId);

    private bool WasRecordable(Arrival arrival) =>
        arrival.At + Margin < time.Elapsed && !WasInterrupted(arrival.SentAt, arrival.At + Margin, onlyCrashes: false);

    /// <summary>
    /// Attempts are not journaled, so a seed that crashes during one can conclude that the alert never arrived. It then sends no resolved
    /// notification if the alert is muted or acknowledged before it is accepted.
    /// </summary>
    private bool WasLostInCrash(Arrival arrival, AlertInfo alert) =>
        WasInterrupted(arrival.SentAt, arrival.At + (arrival.IsAnswered ? Margin : SimulatedRecipient.Timeout), onlyCrashes: true)
        && (alert.Acknowledged is not null || _mutes.Exists(mute => mute.Node == alert.Node && mute.To > arrival.At));

    private bool WasInterrupted(TimeSpan from, TimeSpan to, bool onlyCrashes) =>
        _interruptions.Exists(interruption => (interruption.IsCrash || !onlyCrashes) && interruption.Period.Overlaps(from, to));

    /// <summary>An incident must escalate while an alert needs attention, and only then.</summary>
    private void CheckIncidents(SimulatedRecipient recipient, IReadOnlyList<AlertInfo> alerts)
    {
        foreach (var thread in recipient.Log.GroupBy(arrival => arrival.Notification.ThreadId).Where(t => t.Any(a => a.IsPage)))
        {
            var open = alerts.Where(a => a.State != AlertState.Resolved && a.GroupId == thread.First().Notification.GroupId).ToList();
            var state = NotificationKind.Resolved;
            foreach (var arrival in thread)
            {
                // A trigger does not change an incident that has been acknowledged.
                if (!arrival.IsPage || state != NotificationKind.Acknowledged || arrival.Notification.Reopens)
                {
                    state = arrival.IsPage ? NotificationKind.Firing : arrival.Notification.Kind;
                }
            }

            var isExpected = state switch
            {
                NotificationKind.Firing => open.Exists(alert => alert.Acknowledged is null),
                NotificationKind.Acknowledged => open.Count > 0 && open.TrueForAll(alert => alert.Acknowledged is not null),
                _ => open.TrueForAll(alert => alert.Acknowledged is not null),
            };
            Require(isExpected, $"incident {thread.Key} is {state} with the open alerts [{string.Join(", ", open.Select(a => a.Id))}]");
        }
    }

    private void CheckKeys(SimulatedRecipient recipient)
    {
        foreach (var attempts in recipient.Log.Select(arrival => arrival.Notification).GroupBy(notification => notification.Key))
        {
            var contents = attempts.Select(n => (n.Kind, string.Join(',', n.Alerts.Select(alert => alert.Id).Order()))).Distinct();
            Require(contents.Count() == 1, $"{recipient} got different notifications with the key {attempts.Key}");
        }
    }

    /// <summary>An on-call service gets the earlier alerts again with each update.</summary>
    private void CheckDuplicates(SimulatedRecipient recipient)
    {
        var announcements = recipient.Log
            .Where(arrival => arrival.IsAnswered && !recipient.IsOnCall && arrival.Notification.Kind != NotificationKind.Reminder)
            .SelectMany(arrival => arrival.Notification.Alerts.Select(alert => (alert.Id, Arrival: arrival)))
            .GroupBy(item => (item.Id, item.Arrival.IsPage), item => item.Arrival);
        foreach (var arrivals in announcements)
        {
            foreach (var (first, second) in arrivals.Zip(arrivals.Skip(1)))
            {
                var onlyCrashes = first.Notification.Key == second.Notification.Key;
                Require(
                    WasInterrupted(first.SentAt, first.At + Margin, onlyCrashes),
                    $"{recipient} got {arrivals.Key.Id} twice: {first.Notification.Key} and {second.Notification.Key}");
            }
        }
    }

    private void CheckIsCurrent(SimulatedRecipient recipient, Arrival page)
    {
        var noticedAt = page.SentAt - Margin;
        foreach (var alert in page.Notification.Alerts.Where(alert => alert.Rule == "away"))
        {
            var description = $"{recipient} was paged for {alert.Id} on {alert.Node} at {page.SentAt.TotalSeconds:0.0} s";
            var isDown = _outages.Exists(outage => outage.Node == alert.Node && outage.Overlaps(noticedAt, page.SentAt));
            Require(isDown, $"{description}, after the recovery");
            Require(!_mutes.Exists(m => m.Node == alert.Node && m.From < page.SentAt && m.To > page.At), $"{description}, during a mute");
            Require(!_acknowledgments.Exists(a => a.Alert.Id == alert.Id && a.At < page.SentAt), $"{description}, after an acknowledgment");
        }
    }

    private void CheckLatency(SimulatedRecipient working)
    {
        foreach (var outage in _outages)
        {
            var dueAt = outage.From + Deadline;
            var isExcused = outage.To < dueAt
                || WasInterrupted(outage.From - Margin, dueAt, onlyCrashes: false)
                || _mutes.Exists(mute => mute.Node == outage.Node && mute.Overlaps(outage.From, dueAt))
                || _acknowledgments.Exists(a => a.Alert.Node == outage.Node && a.At > outage.From - Margin && a.At < dueAt)
                || _outages.Exists(other => other.Node == outage.Node && other.To <= outage.From && other.To > outage.From - Margin);
            var hasArrived = working.Log.Exists(
                a => a.IsPage && a.At > outage.From && a.At <= dueAt && a.Notification.Alerts.Any(alert => alert.Node == outage.Node));
            Require(isExcused || hasArrived, $"{working} was not told in time of {outage}");
        }
    }

    private void Require(bool condition, string violation)
    {
        if (!condition)
        {
            _violations.Add(violation);
        }
    }

    private sealed record Period(string Node, TimeSpan From, TimeSpan To)
    {
        public bool Overlaps(TimeSpan from, TimeSpan to) => From <= to && To >= from;
    }
}
