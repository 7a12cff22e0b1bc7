using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.DiskScans;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Publishes the current alerts to polling clients and to the fleet actor.</summary>
internal sealed class AlertPublisher
{
    private readonly AlertEngine _engine;
    private readonly AlertDependencies _dependencies;
    private readonly AlertTable _table;
    private readonly DiskScanTrigger _diskScans;
    private readonly LongPollSubscribers<AlertsFrame> _subscribers;

    public AlertPublisher(AlertEngine engine, ulong seedIncarnation, AlertDependencies dependencies, IWithTimers owner)
    {
        _engine = engine;
        _dependencies = dependencies;
        _diskScans = new DiskScanTrigger(dependencies.Nodes);
        _table = new AlertTable(seedIncarnation);
        _subscribers = new LongPollSubscribers<AlertsFrame>(seedIncarnation, known => _table.GetFrameSince(known, NowMs), owner);
    }

    public RefreshThrottle Throttle { get; } = new();

    /// <summary>The error in the rules file, or an empty string.</summary>
    public string RulesError { get; set; } = "";

    public bool IsOutdated => _table.IsOutdated(NowMs);

    private long NowMs => ClockReading.From(_dependencies.Clock).WallMs;

    public void HandlePoll(AlertsPull pull, IActorRef sender)
    {
        if (pull.Scope is not null || pull.Node.Length > 0 || pull.Filter.Length > 0)
        {
            sender.Tell(_table.CreateFilteredFrame(_engine.Suppressions, pull, NowMs));
            return;
        }

        _subscribers.HandlePoll(sender, pull.SeedIncarnation, pull.KnownVersion, pull.MaxWaitMs, _table.Version);
    }

    public void CompletePolls() => _subscribers.RespondToAll();

    public void HandleExpiredPoll(LongPollExpired expired) => _subscribers.Respond(expired.Subscriber);

    /// <summary>Determines which alerts are suppressed, and publishes the result.</summary>
    public void Refresh()
    {
        var now = ClockReading.From(_dependencies.Clock);
        _engine.RefreshSuppressions(now);
        Update(now);
    }

    public void Update(ClockReading now)
    {
        if (_table.Update(_engine.Suppressions, RulesError, now.WallMs))
        {
            _subscribers.RespondToAll();
            SendToFleet();
            _diskScans.Update(_engine.Suppressions.PendingAlerts.Select(pending => pending.Alert));
        }
    }

    public void SendToFleet() => _dependencies.Fleet.Tell(_table.OpenAlerts, ActorRefs.NoSender);
}
