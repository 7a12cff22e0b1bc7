using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Simulation.Partitions;

/// <summary>Compares the seeds with the recipients' log, the operator's log and the record of the faults.</summary>
internal sealed class PartitionChecker(PartitionWorld world)
{
    public static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a seed must have reached its recipients but not a node before it may conclude that the node has failed.</summary>
    private static readonly TimeSpan ReconnectTime = TimeSpan.FromSeconds(9);

    /// <summary>The time from a new connection until the node counts as up, plus an attempt that had already started.</summary>
    private static readonly TimeSpan RecognitionTime = TimeSpan.FromSeconds(4);

    /// <summary>Covers the reconnect backoff, the clear delay and a failover, during which an outage is still announced.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(90);

    /// <summary>Covers the longest retry delay, the reconnect time after a long isolation and the wait after a lost response.</summary>
    private static readonly TimeSpan NotificationDeadline = TimeSpan.FromSeconds(150);

    private readonly List<string> _violations = [];
    private readonly Dictionary<(SeedSite Site, string Node), Blindness> _blindness = [];
    private readonly Dictionary<string, TimeSpan> _lastFailing = [];
    private readonly Dictionary<string, TimeSpan> _notifiableSince = [];
    private readonly Dictionary<string, ConfirmedMute> _mutes = [];
    private readonly List<(AlertInfo Alert, bool IsAcknowledged)> _acknowledgments = [];
    private readonly Dictionary<string, string> _meanings = [];

    private TimeSpan Now => world.Time.Elapsed;

    private IEnumerable<string> Subjects => world.Nodes.Append(PartitionConfig.Check);

    private IEnumerable<AlertInfo> SeenAlerts =>
        world.Received.SelectMany(received => received.Notification.Alerts).Concat(_acknowledgments.Select(entry => entry.Alert));

    public bool Sample()
    {
        foreach (var subject in Subjects)
        {
            // A check is not known to have recovered while a seed has no agent that can probe it.
            var isUnprobed = subject == PartitionConfig.Check && !world.Sites.All(site => world.Nodes.Any(site.IsConnectedTo));
            if (world.IsFailing(subject) || (isUnprobed && _lastFailing.TryGetValue(subject, out var last) && Now - last <= RecoveryTime))
            {
                _lastFailing[subject] = Now;
            }

            CheckOutageIsNotified(subject);
        }

        foreach (var site in world.Sites)
        {
            foreach (var node in world.Nodes)
            {
                SampleBlindness(site, node);
            }
        }

        return true;
    }

    /// <summary>A healthy node may be paged for only by a seed for which its silence is indistinguishable from an outage.</summary>
    public void CheckPage(ReceivedNotification received)
    {
        foreach (var alert in received.Notification.Alerts.Where(alert => received.IsPage && Subjects.Contains(alert.Node)))
        {
            var hasEverFailed = _lastFailing.TryGetValue(alert.Node, out var failingAt);
            var hasFailed = hasEverFailed && Now - failingAt <= RecoveryTime;
            var isIndistinguishable = _blindness.GetValueOrDefault((received.Sender, alert.Node)) is { } blindness
                && Now - blindness.Until <= RecognitionTime
                && (Now - blindness.ReachedRecipientsAt >= ReconnectTime || (hasEverFailed && failingAt >= blindness.From));
            if (!hasFailed && !isIndistinguishable)
            {
                Report($"{received.Notification.Key} is a page for {alert.Node}, which is healthy");
            }
        }
    }

    public void RecordMute(string id, string node, TimeSpan duration)
    {
        RecordMeaning(id, $"the mute of {node} at {Now.TotalSeconds:0.000}");
        _mutes[id] = new ConfirmedMute(node, Now + duration);
    }

    public void RecordUnmute(string id)
    {
        if (_mutes.TryGetValue(id, out var mute))
        {
            _mutes[id] = mute with { IsRemoved = true };
        }
    }

    public void RecordAcknowledgment(AlertInfo alert, bool isAcknowledged) => _acknowledgments.Add((alert, isAcknowledged));

    /// <summary>Must be called after all faults have ended and the seeds have had time to settle.</summary>
    public IReadOnlyList<string> Finish()
    {
        if (world.Sites.Count(site => site.IsLeader) != 1 || !world.Sites.All(site => world.Nodes.All(site.IsConnectedTo)))
        {
            Report("the seeds and agents have not reconnected under one leader");
        }

        CheckIncidentsAreResolved();
        foreach (var notification in world.Received.Select(received => received.Notification))
        {
            var subjects = string.Join(", ", notification.Alerts.Select(alert => $"{alert.Rule} on {alert.Node}").Order());
            RecordMeaning(notification.Key, $"{notification.Kind}: {subjects}");
            if (notification.GroupId.Length > 0)
            {
                RecordMeaning(notification.GroupId, notification.Key.Split('/')[0]);
            }
        }

        var histories = world.Sites.Select(world.GetAlerts).ToList();
        CheckAlertIds(histories[0]);
        if (!histories[0].Select(alert => (alert.Id, alert.State)).Order().SequenceEqual(histories[1].Select(a => (a.Id, a.State)).Order()))
        {
            Report("the seeds have different histories");
        }

        foreach (var (site, history) in world.Sites.Zip(histories))
        {
            CheckHistory(site, history);
            CheckMutes(site);
        }

        return _violations;
    }

    private static string Describe(AlertInfo alert) => $"{alert.Rule} on {alert.Node} {alert.Instance} at {alert.FiredMs}";

    private void SampleBlindness(SeedSite site, string node)
    {
        if (site.IsConnectedTo(node) || (site.IsRunning && world.Network.IsConnected && site.Peer.IsConnectedTo(node)))
        {
            return;
        }

        if (_blindness.GetValueOrDefault((site, node)) is not { } blindness || Now - blindness.Until > RecognitionTime)
        {
            _blindness[(site, node)] = blindness = new Blindness(Now);
        }

        blindness.Until = Now;
        blindness.ReachedRecipientsAt ??= site.ReachesRecipients && site.IsRunning ? Now : null;
    }

    private void CheckOutageIsNotified(string subject)
    {
        var running = world.Sites.Where(site => site.IsRunning).ToList();
        var isNotifiable = world.IsFailing(subject)
            && running.Count > 0
            && running.TrueForAll(site => site.ReachesRecipients && site.Fleet.Seed.Health.CanAnswerRequests)
            && (subject != PartitionConfig.Check || running.TrueForAll(site => world.Nodes.All(site.IsConnectedTo)))
            && !_mutes.Values.Any(mute => mute.Node == subject && Now < mute.Until)
            && !_acknowledgments.Exists(entry => entry.Alert.Node == subject);
        if (!isNotifiable)
        {
            _notifiableSince.Remove(subject);
        }
        else if (!_notifiableSince.TryAdd(subject, Now) && Now - _notifiableSince[subject] > NotificationDeadline)
        {
            _notifiableSince.Remove(subject);
            if (!GetOpenIncidents().Any(incident => incident.Receiver == PartitionConfig.Chat && incident.Node == subject))
            {
                Report($"the outage of {subject} was not notified");
            }
        }
    }

    /// <summary>The on-call service has one incident per thread. The other recipients ignore repeated keys and track alert IDs.</summary>
    private IEnumerable<(string Receiver, string Thread, string Node, string AlertId)> GetOpenIncidents()
    {
        var notifications = world.Received.Where(received => received.Notification.Kind != NotificationKind.Acknowledged).ToList();
        var onCall = notifications.Where(received => received.Notification.Receiver == PartitionConfig.Pager)
            .Select(received => (Received: received, Node: "", Id: ""));
        var others = notifications.Where(received => received.Notification.Receiver != PartitionConfig.Pager)
            .DistinctBy(received => received.Notification.Key)
            .SelectMany(received => received.Notification.Alerts, (received, alert) => (Received: received, alert.Node, alert.Id));
        return onCall.Concat(others)
            .GroupBy(entry => (entry.Received.Notification.Receiver, entry.Received.Notification.ThreadId, entry.Node, entry.Id))
            .Where(thread => thread.Last().Received.IsPage)
            .Select(thread => thread.Key);
    }

    private void CheckIncidentsAreResolved()
    {
        foreach (var (receiver, thread, node, alertId) in GetOpenIncidents().Where(incident => incident.Node != "seed"))
        {
            Report($"{receiver} still has the incident {thread} {node} {alertId}");
        }
    }

    /// <summary>A merge can give an ID the firing time of the other seed's alert for the same occurrence.</summary>
    private void CheckAlertIds(IReadOnlyList<AlertInfo> history)
    {
        foreach (var alert in SeenAlerts)
        {
            var own = history.FirstOrDefault(known => known.MergedIds.Append(known.Id).Contains(alert.Id));
            var source = history.FirstOrDefault(known => Describe(known) == Describe(alert));
            var isAfterMerge = own is not null && source is not null && (own == source ? own.MergedIds.Count > 0 : Overlap(own, source));
            if (!isAfterMerge)
            {
                RecordMeaning(alert.Id, Describe(alert));
            }
        }

        static bool Overlap(AlertInfo first, AlertInfo second) => (first.Rule, first.Node) == (second.Rule, second.Node)
            && first.FiredMs <= second.ResolvedMs && second.FiredMs <= first.ResolvedMs;
    }

    private void CheckHistory(SeedSite site, IReadOnlyList<AlertInfo> history)
    {
        foreach (var alert in history.Where(alert => alert.State != AlertState.Resolved))
        {
            Report($"{site.Name} still has the open alert {alert.Id}: {alert.Text}");
        }

        foreach (var alert in SeenAlerts.DistinctBy(alert => alert.Id))
        {
            if (Find(alert.Id) is not { } known || (known.Rule, known.Node) != (alert.Rule, alert.Node))
            {
                Report($"{site.Name} has lost the alert {alert.Id}, {Describe(alert)}");
            }
        }

        foreach (var commands in _acknowledgments.GroupBy(entry => Find(entry.Alert.Id)))
        {
            if (commands.Key is { } alert && alert.Acknowledged is not null != commands.Last().IsAcknowledged)
            {
                Report($"{site.Name} has lost the last change to the acknowledgment of {alert.Id}");
            }
        }

        AlertInfo? Find(string id) => history.FirstOrDefault(alert => alert.Id == id || alert.MergedIds.Contains(id));
    }

    private void CheckMutes(SeedSite site)
    {
        var mutes = world.GetMutes(site).ToDictionary(mute => mute.Id, mute => mute.Node);
        foreach (var (id, mute) in _mutes.Where(entry => (entry.Value.Until - Now).Duration() > RecognitionTime))
        {
            if (mutes.GetValueOrDefault(id) != (mute.IsRemoved || mute.Until < Now ? null : mute.Node))
            {
                Report($"{site.Name} has lost the mute {id} or its removal");
            }
        }
    }

    private void RecordMeaning(string id, string meaning)
    {
        if (!_meanings.TryAdd(id, meaning) && _meanings[id] != meaning)
        {
            Report($"{id} means both \"{_meanings[id]}\" and \"{meaning}\"");
        }
    }

    private void Report(string violation) => _violations.Add($"{violation} (at {Now.TotalSeconds:0.0} s)");

    private sealed record ConfirmedMute(string Node, TimeSpan Until, bool IsRemoved = false);

    /// <summary>A period in which a seed had no information about a node, either directly or from its peer.</summary>
    private sealed record Blindness(TimeSpan From)
    {
        public TimeSpan Until { get; set; }

        public TimeSpan? ReachedRecipientsAt { get; set; }
    }
}
