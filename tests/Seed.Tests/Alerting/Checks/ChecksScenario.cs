using ClusterMonitor.Seed.Alerting.Checks;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Quorum;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

/// <summary>Drives a checks engine with simulated agents and a virtual clock. The seed's own node is named <c>seed</c>.</summary>
internal sealed class ChecksScenario
{
    public const long StartMs = 1_700_000_000_000;

    private readonly Dictionary<(string Node, string Check), int> _consecutiveCounts = [];

    public ChecksScenario(string checks, params string[] agents)
    {
        Engine = CreateEngine();
        foreach (var agent in agents)
        {
            SetNodeState(agent, AvailabilityUp);
        }

        LoadChecks(checks);
    }

    public Action<string> LogError { get; set; } = text => Assert.Fail(text);

    /// <summary>Records the probes that reach another host while the seed appears to be isolated.</summary>
    public RemoteContactTracker RemoteContacts { get; } = new(new ManualTimeProvider(DateTimeOffset.UnixEpoch));

    public ChecksState ChecksState { get; private set; } = new();
    public ChecksEngine Engine { get; private set; }

    /// <summary>The events that the engine has emitted for the journal.</summary>
    public List<IMessage> Events { get; } = [];

    public ClockReading Now { get; private set; } = new(StartMs, 1_000);

    public MonitoredCheck Shop => Engine.Checks["shop"];

    public AvailabilityState State => Shop.History.State;

    /// <summary>The sorted names of the agents that are assigned to the <c>shop</c> check.</summary>
    public IEnumerable<string> Locations => Shop.LocationStates.Select(v => v.Location.Name).Order();

    public static CheckResults CreateReport(
        string nodeId, CheckTask task, long timeMs, CheckOutcome outcome, string reason, int consecutiveCount, long durationUs) => new()
        {
            NodeId = nodeId,
            Incarnation = 1,
            Results =
        {
            new CheckResult
            {
                Check = task.Check,
                Revision = task.Revision,
                TimeMs = timeMs,
                Outcome = outcome,
                Reason = reason,
                Status = reason.Split(' ') is ["HTTP", var code] ? int.Parse(code, System.Globalization.CultureInfo.InvariantCulture) : 0,
                ConsecutiveCount = consecutiveCount,
                Phases = new CheckPhases { ConnectUs = durationUs, TotalUs = durationUs },
            },
        },
        };

    public ChecksScenario LoadChecks(string checks, params string[] pausedNames)
    {
        Engine.UpdateChecks(CheckReader.Read(HoconReader.Read(checks, "checks.conf")), pausedNames, Now);
        return Advance();
    }

    public ChecksScenario SetNodeState(
        string name, AvailabilityState state, long maintenanceUntilMs = 0, string? host = null, bool hasSnmp = true, string? id = null)
    {
        var identity = new NodeIdentity { Name = name, Incarnation = 1, Address = $"akka.tls://monitor@{host ?? name + ".example"}:4100" };
        identity.CheckKinds.Add(NodeAgent.Checks.ProbeDispatcher.SupportedKinds.Where(kind => hasSnmp || kind != (int)CheckKind.Snmp));
        var status = new NodeStatus { State = state, SinceMs = Now.WallMs, MaintenanceUntilMs = maintenanceUntilMs };
        Engine.Apply(new NodeStatusChanged(id ?? "id-" + name, identity, status));
        return Advance();
    }

    /// <summary>Restarts the seed and the agents' probes. No agent is connected afterward.</summary>
    public ChecksScenario Restart(string checks, long offlineMs, bool useSnapshot = false)
    {
        var liveness = new SeedLivenessMarker { TimeMs = Now.WallMs };
        ChecksState.Apply(liveness, Now);
        Events.Add(liveness);
        var recovered = new ChecksState();
        if (useSnapshot)
        {
            recovered.Load(ChecksState.ToSnapshot(Now), Now);
        }
        else
        {
            foreach (var e in Events)
            {
                recovered.Apply(e, Now);
            }
        }

        _consecutiveCounts.Clear();
        Now = new ClockReading(Now.WallMs + offlineMs, 1_000);
        ChecksState = recovered;
        Engine = CreateEngine();
        Engine.Start(Now);
        return LoadChecks(checks);
    }

    public ChecksScenario Suspend(long ms)
    {
        Now = new ClockReading(Now.WallMs + ms, Now.MonotonicMs + 1);
        Engine.Apply(new SeedPaused(Now.WallMs - ms, Now.WallMs), Now);
        return Advance();
    }

    public ChecksScenario SetCondition(SeedCondition condition)
    {
        Engine.Apply(condition, Now);
        return Advance();
    }

    public ChecksScenario Fail(int times)
    {
        for (var i = 0; i < times; i++)
        {
            Probe(_ => "timed out");
        }

        return this;
    }

    /// <summary>Advances the clock without reporting any results.</summary>
    public ChecksScenario Advance(long ms = 0, bool hasPaused = false)
    {
        Now = new ClockReading(Now.WallMs + ms, Now.MonotonicMs + ms);
        Engine.Tick(Now, hasPaused);
        Events.AddRange(Engine.DrainEvents());
        return this;
    }

    /// <summary>Advances the clock by one interval and reports a result from every location of the <c>shop</c> check.</summary>
    /// <param name="getFailureReason">Returns the failure reason for a location, or null if its probe succeeds.</param>
    /// <param name="durationMs">The response time to report.</param>
    public ChecksScenario Probe(Func<string, string?> getFailureReason, int durationMs = 50)
    {
        Advance(10_000);
        foreach (var view in Shop.LocationStates.ToList())
        {
            var (node, reason) = (view.Location.Name, getFailureReason(view.Location.Name));
            var outcome = reason is null ? CheckOutcome.Passed
                : reason.StartsWith("not allowed", StringComparison.Ordinal) ? CheckOutcome.NotRun
                : CheckOutcome.Failed;
            var key = (node, reason is null ? "good" : "bad");
            _consecutiveCounts.Remove((node, reason is null ? "bad" : "good"));
            _consecutiveCounts[key] = _consecutiveCounts.GetValueOrDefault(key) + 1;
            Engine.Apply(
                CreateReport(view.Location.NodeId, Shop.Check.Task, Now.WallMs, outcome, reason
                    ?? "", _consecutiveCounts[key], durationMs * 1_000), Now);
        }

        return Advance();
    }

    public ChecksScenario ProbeSuccessfully(int times = 1)
    {
        for (var i = 0; i < times; i++)
        {
            Probe(_ => null);
        }

        return this;
    }

    private ChecksEngine CreateEngine() =>
        new(ChecksState, "seed", "seed", new FailureLog(text => LogError(text))) { RemoteContacts = RemoteContacts };
}
