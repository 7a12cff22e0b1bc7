using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;
using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Drives the alert engine with a simulated clock.</summary>
internal sealed class AlertScenario
{
    public const string Receivers = "receivers { ops { type = command, run = [true] }, boss { type = command, run = [true] } }\n";

    public const string Routes = "\nroutes = [ { receivers = ops } ]";

    private static readonly MetricSchema Schema = new(
    [
        MetricDescriptor.Of(
            "system.filesystem.utilization", "1", MetricKind.Gauge, -4, ("device", "/dev/sda1"), ("mountpoint", "/"), ("type", "ext4")),
        MetricDescriptor.Of(
            "system.filesystem.utilization", "1", MetricKind.Gauge, -4, ("device", "/dev/sdb1"), ("mountpoint", "/var"), ("type", "ext4")),
        MetricDescriptor.Of("system.network.errors", "{error}", MetricKind.Counter, 0, ("device", "eth0"), ("direction", "receive")),
    ]);

    private static readonly MetricSchema SchemaWithoutVarMount = new([Schema.Descriptors[0], Schema.Descriptors[2]]);

    private readonly List<IMessage> _journal = [];
    private readonly List<Attempt> _attempts = [];
    private readonly List<SendNotification> _hanging = [];
    private readonly HashSet<string> _unmounted = [];
    private readonly Dictionary<string, MetricSchema> _customSchemas = [];
    private readonly Dictionary<string, long[]> _values = [];
    private readonly Dictionary<string, (AvailabilityState State, long SinceMs, long MaintenanceMs)> _statuses = [];
    private readonly Dictionary<string, Dictionary<string, string>> _labels = [];
    private readonly Dictionary<string, IReadOnlyList<CollectorError>> _failingCollectorsByNode = [];
    private readonly FailureLog _failureLog;
    private IReadOnlyList<CollectorError> _failingCollectors = [];
    private AlertEngine _engine;

    public AlertScenario(string rules)
        : this(ParseRules(rules))
    {
    }

    public AlertScenario(RuleSet rules, FailureLog? failureLog = null)
    {
        _failureLog = failureLog ?? TestFailureLog.Strict;
        Rules = rules;
        _engine = CreateEngine(new AlertsState());
    }

    public RuleSet Rules { get; private set; }
    public long WallMs { get; private set; } = 1_700_000_000_000;
    public long MonotonicMs { get; private set; } = 50_000;

    public IReadOnlyList<string> ConfigProblems { get; set; } = [];

    public IReadOnlyList<ConfigProblem>? CheckProblems { get; set; } = [];

    public IReadOnlyList<ConfigProblem>? ScrapeProblems { get; set; } = [];

    public Dictionary<string, long?> RoundTripsMs { get; } = [];

    public IdSequence Ids
    {
        get;
        set => _engine.Ids = field = value;
    } = IdSequence.SingleSeed;

    public ClockReading Now => new(WallMs, MonotonicMs);

    public AlertsState EngineState => _engine.State;

    public RuleEvaluator Evaluator => _engine.Evaluator;

    public AlertLifecycle Lifecycle => _engine.Lifecycle;

    /// <summary>Gets all journaled events, across restarts.</summary>
    public IReadOnlyList<IMessage> Journal => _journal;

    /// <summary>Gets all scheduled notifications, across restarts.</summary>
    public IReadOnlyList<NotificationPlanned> Notifications => [.. _journal.OfType<NotificationPlanned>()];

    /// <summary>
    /// Gets or sets the result of each attempt. If it is null, the attempt stays in flight until <see cref="Answer"/> is called.
    /// </summary>
    public Func<Notification, DeliveryResult?> Respond { get; set; } = _ => DeliveryResult.Delivered();

    /// <summary>Gets all completed attempts, including those before a restart.</summary>
    public IReadOnlyList<Attempt> Attempts => _attempts;

    public IReadOnlyList<Notification> Delivered =>
        [.. _attempts.Where(a => a.Result.Outcome == DeliveryOutcome.Delivered).Select(a => a.Notification)];

    public string? NotificationBlockedReason => _engine.NotificationBlockedReason;

    /// <summary>Creates a scenario that routes every alert to the "ops" receiver.</summary>
    public static AlertScenario WithOpsRoute(string rules) => new(Receivers + rules + Routes);

    public static RuleSet ParseRules(string text) => RuleSetReader.Read(HoconReader.Read(text, "rules.conf"));

    public AlertScenario AddNodes(params string[] names)
    {
        foreach (var n in names)
        {
            AddNode(n);
        }

        return this;
    }

    public AlertScenario AddNode(string name, params (string Key, string Value)[] labels)
    {
        _labels[name] = labels.ToDictionary(l => l.Key, l => l.Value);
        _values[name] = [1_000, 1_000, 0];
        PublishIdentity(name);
        return SetNodeState(name, AvailabilityUp);
    }

    public AlertScenario SetNodeState(string name, AvailabilityState state)
    {
        _statuses[name] = (state, WallMs, _statuses.GetValueOrDefault(name).MaintenanceMs);
        PublishStatus(name);
        return this;
    }

    public AlertScenario SetCheckState(string name, AvailabilityState state, string node = "", CheckWarning? warning = null)
    {
        var status = new NodeStatus { State = state, SinceMs = WallMs, Reason = "refused" };
        _engine.Apply(new CheckStatusChanged(name, new Dictionary<string, string>(), node, status) { Warning = warning }, Now);
        return this;
    }

    public void Apply(NodeStatusChanged change) => _engine.Apply(change, Now);

    public void RecordEvidence(AlertEvidence evidence) => _engine.RecordEvidence(evidence, Now);

    public void Apply(CheckStatusChanged change) => _engine.Apply(change, Now);

    /// <summary>Replaces the set of configured checks.</summary>
    public AlertScenario SetKnownChecks(params string[] names) => SetKnownChecks(new ChecksConfigured(names, []));

    public AlertScenario SetKnownChecks(ChecksConfigured checks)
    {
        _engine.Apply(checks, Now);
        return this;
    }

    public AlertScenario SetMaintenance(string name, TimeSpan duration)
    {
        _statuses[name] = _statuses[name] with
        {
            MaintenanceMs = duration == TimeSpan.Zero
            ? 0
            : WallMs + (long)duration.TotalMilliseconds
        };
        PublishStatus(name);
        return this;
    }

    /// <summary>
    /// Sets the file system utilization in subsequent samples. Series 0 is / and series 1 is /var. NaN produces a missing value.
    /// </summary>
    public AlertScenario SetDiskUsage(string name, double ratio, int seriesIndex = 0)
    {
        _values[name][seriesIndex] = double.IsNaN(ratio) ? MetricValue.Missing : (long)(ratio * 10_000);
        return this;
    }

    /// <summary>Marks the given collectors as failed on every node in subsequent samples.</summary>
    /// <summary>Replaces the node's simulated metrics with a single series.</summary>
    public AlertScenario SetOnlyMetric(string name, MetricDescriptor metric, long value) => SetMetrics(name, (metric, value));

    public AlertScenario SetMetrics(string name, params (MetricDescriptor Metric, long Value)[] series)
    {
        _customSchemas[name] = new MetricSchema([.. series.Select(s => s.Metric)]);
        _values[name] = [.. series.Select(s => s.Value)];
        return this;
    }

    public AlertScenario SetSample(string name, MetricSchema schema, long[] values)
    {
        _customSchemas[name] = schema;
        _values[name] = values;
        return this;
    }

    public AlertScenario SetFailingCollectors(params CollectorError[] collectors)
    {
        _failingCollectors = collectors;
        return this;
    }

    public AlertScenario SetNodeFailingCollectors(string name, params CollectorError[] collectors)
    {
        _failingCollectorsByNode[name] = collectors;
        return this;
    }

    /// <summary>Removes the /var series from subsequent samples of the node.</summary>
    public AlertScenario Unmount(string name)
    {
        _unmounted.Add(name);
        return this;
    }

    public AlertScenario AddNetworkErrors(string name, long perSecond)
    {
        _values[name][2] += perSecond;
        return this;
    }

    /// <summary>Advances the clock. Each node that is up sends one sample per second, and the engine is evaluated at every step.</summary>
    public AlertScenario Advance(double seconds, int stepMs = 500)
    {
        for (var remainingMs = (long)(seconds * 1000); remainingMs > 0; remainingMs -= stepMs)
        {
            (WallMs, MonotonicMs) = (WallMs + stepMs, MonotonicMs + stepMs);
            if (MonotonicMs % 1000 == 0)
            {
                List<SeedProblem> problems =
                [
                    .. ConfigProblems.Select(text => new SeedProblem(SeedProblemKind.Config, text)),
                    .. SeedProblem.FromConfig(CheckProblems),
                    .. SeedProblem.FromConfig(ScrapeProblems),
                ];
                _engine.RecordSeedMetrics(diskUsed: 0.5, Now, problems: problems);
                SendSamples();
            }

            Tick();
        }

        return this;
    }

    /// <summary>Runs the sweep for stale series, which the alerts actor performs every second.</summary>
    public AlertScenario Sweep()
    {
        _engine.Sweep(Now);
        return Advance(1);
    }

    public AlertScenario StepClock(TimeSpan delta)
    {
        WallMs += (long)delta.TotalMilliseconds;
        return this;
    }

    /// <summary>Simulates a seed crash followed by recovery from the journal or a snapshot.</summary>
    /// <param name="convert">Changes the snapshot before it is loaded.</param>
    public AlertScenario Restart(TimeSpan downtime, bool snapshot = false, Action<AlertsSnapshot>? convert = null)
    {
        MonotonicMs = (MonotonicMs / 7) + 3_000 - (MonotonicMs / 7 % 1000);
        WallMs += (long)downtime.TotalMilliseconds;
        var alertsState = new AlertsState();
        if (snapshot)
        {
            var saved = AlertsSnapshot.Parser.ParseFrom(EngineState.ToSnapshot(Now).ToByteArray());
            convert?.Invoke(saved);
            alertsState.Load(saved, Now);
        }
        else
        {
            foreach (var e in _journal)
            {
                alertsState.Apply(e, Now);
            }
        }

        _engine = CreateEngine(alertsState);
        _engine.MarkMetricAlertsUnknown(Now);
        _hanging.Clear();
        _engine.TakeOverDeliveries(Now);
        Release(alertsState.Notifications.Pending.Values, isNew: false);
        foreach (var name in _statuses.Keys.ToList())
        {
            PublishIdentity(name);
            PublishStatus(name);
        }

        return this;
    }

    public AlertScenario ReloadRules(string rules) => ReloadRules(ParseRules(rules));

    public AlertScenario ReloadRules(RuleSet rules)
    {
        Rules = rules;
        _engine.Evaluator.SetRules(Rules, Now);
        _engine.MarkChanged();
        return this;
    }

    /// <summary>Ends the attempts that are in flight.</summary>
    public AlertScenario Answer(DeliveryResult result)
    {
        foreach (var request in _hanging)
        {
            Complete(request, result);
        }

        _hanging.Clear();
        return this;
    }

    public AlertScenario PassTest(string receiver)
    {
        _engine.Apply(new ReceiverTested { Receiver = receiver, Recipients = { Rules.GetRecipients(receiver) } }, Now);
        return this;
    }

    /// <summary>Returns an alert as clients see it.</summary>
    public AlertInfo GetView(string id) => new AlertSuppressions(EngineState, Rules, [], _ => null, new Dictionary<string, long>(), Now)
        .ToView(GetAlert(id));

    /// <summary>Completes the most recently started remediation.</summary>
    public AlertScenario CompleteRemediation(int exitCode = 0, string outcome = "active (running)")
    {
        var started = _journal.OfType<ActionRecord>().Last();
        Lifecycle.Emit(new ActionRecord(started) { EndedMs = WallMs, ExitCode = exitCode, Outcome = outcome }, Now);
        _engine.MarkChanged();
        return this;
    }

    /// <summary>Records a completed operator action on a node.</summary>
    public AlertScenario RecordOperatorAction(string node, string command, string target)
    {
        var annotation = new Attribution { User = "ann", TimeMs = WallMs };
        var action = new ActionRecord
        {
            Id = (ulong)WallMs,
            Attribution = annotation,
            NodeId = node,
            Verb = command,
            Target = target,
            EndedMs = WallMs,
        };
        Lifecycle.Emit(action, Now);
        return this;
    }

    public AlertScenario RecordBoot(string node)
    {
        _engine.Apply(new NodeStatusChanged(node, new NodeIdentity { Name = node, BootedMs = WallMs }, null), Now);
        return this;
    }

    public object Acknowledge(string id, bool undo = false) =>
        _engine.ExecuteCommand(new AckAlert { Id = id, User = "ann", Reason = "on it", Undo = undo }, Now);

    public object AddMute(TimeSpan duration, string rule = "", string node = "", string alert = "")
    {
        var ms = (long)duration.TotalMilliseconds;
        return _engine.ExecuteCommand(
            new SetMute { Rule = rule, Node = node, AlertId = alert, ForMs = ms, User = "ann", Reason = "noise" }, Now);
    }

    public AlertInfo GetAlert(string id) => EngineState.Find(id) ?? throw new InvalidOperationException($"Alert {id} not found.");

    public object EndMute(string id) => _engine.ExecuteCommand(new EndMute { Id = id, User = "ann" }, Now);

    public AlertScenario SetIsolation(bool hasLostPeers, bool hasLostAgents = false)
    {
        _engine.UpdateIsolation(hasLostPeers, hasLostAgents, Now);
        return this;
    }

    public AlertSuppressions GetSuppressions() => _engine.RefreshSuppressions(Now);

    private void SendSamples()
    {
        foreach (var (name, values) in _values)
        {
            if (_statuses[name].State == AvailabilityUp)
            {
                var (schema, sampleValues) = _unmounted.Contains(name)
                    ? (SchemaWithoutVarMount, new[] { values[0], values[2] })
                    : (_customSchemas.GetValueOrDefault(name, Schema), [.. values]);
                var failing = _failingCollectorsByNode.GetValueOrDefault(name, _failingCollectors);
                var sampled = NodeSampledFactory.Create(name, schema, new Sample(WallMs, sampleValues, []), failing, WallMs);
                _engine.Apply(sampled with { RoundTripMs = RoundTripsMs.GetValueOrDefault(name) }, Now);
            }
        }
    }

    private void Tick()
    {
        if (_engine.Tick(Now))
        {
            foreach (var remediation in _engine.PlanRemediations(Now))
            {
                Lifecycle.Emit(remediation, Now);
            }

            _engine.PlanNotifications(Now);
        }

        var events = _engine.DrainEvents();
        _journal.AddRange(events);
        Release(events.OfType<NotificationPlanned>(), isNew: true);
        while (_engine.StartDueAttempts(Now) is { Count: > 0 } attempts)
        {
            foreach (var attempt in attempts)
            {
                List<NotificationPlanned> parts = [.. attempt.Select(queued => queued.Planned)];
                Send(new SendNotification(NotificationBuilder.Build(parts, EngineState, ""), [.. parts.Select(part => part.Key)]));
            }
        }

        _journal.AddRange(_engine.DrainEvents());
    }

    private void Release(IEnumerable<NotificationPlanned> notifications, bool isNew)
    {
        foreach (var planned in notifications)
        {
            _engine.AddNotification(QueuedNotification.Create(planned, EngineState), isNew, Now);
        }
    }

    private void Send(SendNotification request)
    {
        if (Respond(request.Notification) is { } result)
        {
            Complete(request, result);
        }
        else
        {
            _hanging.Add(request);
        }
    }

    private void Complete(SendNotification request, DeliveryResult result)
    {
        _attempts.Add(new Attempt(WallMs, request.Notification, result));
        _engine.Apply(new AttemptCompleted(request.Recipient, request.Keys, result), Now);
    }

    private AlertEngine CreateEngine(AlertsState alertsState)
    {
        var engine = new AlertEngine(alertsState, Now, _failureLog, new Random(1)) { Ids = Ids };
        engine.Evaluator.SetRules(Rules, Now);
        engine.MuteTargets.AreNodesLoaded = true;
        engine.MuteTargets.SetChecks([]);
        return engine;
    }

    private void PublishIdentity(string name)
    {
        var identity = new NodeIdentity { Name = name, Labels = { _labels[name] } };
        _engine.Apply(new NodeStatusChanged(name, identity, null), Now);
    }

    private void PublishStatus(string name)
    {
        var (state, since, maintenance) = _statuses[name];
        var status = new NodeStatus { State = state, SinceMs = since, Reason = "simulated failure", MaintenanceUntilMs = maintenance };
        _engine.Apply(new NodeStatusChanged(name, null, status), Now);
    }

    internal sealed record Attempt(long TimeMs, Notification Notification, DeliveryResult Result);
}
