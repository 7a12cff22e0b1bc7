using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Simulation.Delivery;

/// <summary>
/// Runs a leader and a standby seed through random outages, recipient faults, edits, mutes, restarts and failovers.
/// <see cref="DeliveryChecker"/> verifies the views against the logs of the recipients.
/// </summary>
internal sealed class DeliveryRun
{
    private const int StepCount = 60;
    private static readonly string[] Nodes = ["n1", "n2", "n3", "n4", "n5"];
    private static readonly Address LeaderAddress = new("akka.ssl.tcp", "clustermonitor", "leader", 4053);

    /// <summary>Covers the longest retry delay with its jitter, and an attempt that is still hanging.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromMinutes(14);

    private readonly SimulatedTime _time = new();
    private readonly Random _random;
    private readonly DeliveryConfig _config;
    private readonly DeliveryChecker _checker;
    private readonly Dictionary<string, NodeStatus> _states = [];
    private AlertingSeed _leader;
    private AlertingSeed _standby;

    /// <param name="losesNotifications">Whether to inject a defect that the checks must find.</param>
    public DeliveryRun(int randomSeed, bool losesNotifications = false)
    {
        _random = new Random(randomSeed);
        Trace = new SimulationTrace(_time);
        Recipients = [CreateRecipient("team", "ann"), CreateRecipient("team", "bob"), CreateRecipient("chat"), CreateRecipient("pager")];
        Recipients[0].Mode = losesNotifications ? RecipientMode.Losing : RecipientMode.Working;
        _config = new DeliveryConfig(Recipients, _random.Next(2) == 0 ? "rule" : "node");
        _checker = new DeliveryChecker(Recipients, _time);
        _leader = new AlertingSeed("s1", _time, new Random(_random.Next()), _config, PublishNodes);
        _standby = new AlertingSeed("s2", _time, new Random(_random.Next()), _config, PublishNodes);
    }

    /// <summary>The first recipient is always healthy, and shares its receiver with one that can fail.</summary>
    public IReadOnlyList<SimulatedRecipient> Recipients { get; }

    public SimulationTrace Trace { get; }

    /// <summary>Runs the simulation and returns the violations.</summary>
    public IReadOnlyList<string> Execute()
    {
        _leader.Start();
        _standby.Start();
        Connect();
        Action[] steps =
        [
            ToggleNode, ToggleNode, ToggleNode, ToggleNode, ChangeRecipient, ChangeRecipient, ChangeRecipient,
            EditReceiver, TogglePause, Mute, Acknowledge, Restart, RestartActors, FailOver,
        ];
        for (var i = 0; i < StepCount; i++)
        {
            Pick(steps)();

            // Most delays are short, so that steps occur during attempts and group intervals.
            Run(TimeSpan.FromSeconds(Math.Pow(120 * 10, _random.NextDouble()) / 10));
            CheckViews(_leader);
        }

        Trace.Log("", "all recipients recover");
        foreach (var recipient in Recipients.Where(recipient => recipient.Mode != RecipientMode.Losing))
        {
            recipient.Mode = RecipientMode.Working;
            _config.SetPaused(recipient.Receiver, isPaused: false);
        }

        Run(SettleTime);
        foreach (var seed in (AlertingSeed[])[_leader, _standby])
        {
            _checker.CheckFinalState(CheckViews(seed), Query<ReceiverStatusList>(seed, new ReceiverStatusQuery()));
        }

        return _checker.Finish();
    }

    private SimulatedRecipient CreateRecipient(string receiver, string address = "") =>
        new(receiver, address, _time, new Random(_random.Next()));

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private void Run(TimeSpan duration) => _time.RunUntil(_time.Elapsed + duration);

    private T Query<T>(AlertingSeed seed, object request)
    {
        object? response = null;
        seed.Ask(request, message => response = message);
        while (response is null)
        {
            Run(TimeSpan.FromMilliseconds(1));
        }

        return (T)response;
    }

    private IReadOnlyList<AlertInfo> CheckViews(AlertingSeed seed)
    {
        var alerts = Query<AlertsResponse>(seed, new AlertsQuery { ToMs = long.MaxValue }).Alerts;
        _checker.CheckViews(alerts);
        return alerts;
    }

    private void PublishNodes()
    {
        foreach (var (node, state) in _states)
        {
            _leader.Tell(new NodeStatusChanged(node, new NodeIdentity { Name = node }, state));
        }
    }

    private void Connect()
    {
        _standby.Tell(new LeaderElected(_leader.Name, LeaderAddress));
        _leader.Tell(new LeaderElected(_leader.Name, null));
        _standby.ConnectTo(_leader);
        _leader.ConnectTo(_standby);
        Run(TimeSpan.FromMilliseconds(100));
    }

    private void ToggleNode()
    {
        foreach (var node in Nodes.OrderBy(_ => _random.Next()).Take(_random.Next(1, 3)).ToList())
        {
            var isDown = _states.GetValueOrDefault(node)?.State != AvailabilityDown;
            Trace.Log(node, isDown ? "down" : "up");
            _checker.RecordNodeState(node, isDown);
            _states[node] = new NodeStatus
            {
                State = isDown ? AvailabilityDown : AvailabilityUp,
                SinceMs = _time.GetUtcNow().ToUnixTimeMilliseconds(),
            };
        }

        PublishNodes();
    }

    private void ChangeRecipient()
    {
        var recipient = Recipients[_random.Next(1, Recipients.Count)];
        recipient.Mode = (RecipientMode)_random.Next((int)RecipientMode.Losing);
        Trace.Log($"{recipient}", $"{recipient.Mode}");
    }

    private void EditReceiver()
    {
        var receiver = Pick(Recipients).Receiver;
        Trace.Log(receiver, "edited");
        _config.Edit(receiver);
    }

    private void TogglePause()
    {
        var receiver = Pick(["chat", "pager"]);
        _config.SetPaused(receiver, !_config.IsPaused(receiver));
        Trace.Log(receiver, _config.IsPaused(receiver) ? "paused" : "resumed");
    }

    private void Mute()
    {
        var node = Pick(Nodes);
        var duration = TimeSpan.FromSeconds(_random.Next(10, 300));
        Trace.Log(node, $"muted for {duration.TotalSeconds} s");
        _checker.RecordMute(node, duration);
        Query<CommandSucceeded>(_leader, new SetMute { Node = node, ForMs = (long)duration.TotalMilliseconds });
    }

    private void Acknowledge()
    {
        var open = CheckViews(_leader).Where(alert => alert is { Rule: "away", State: AlertState.Firing, Acknowledged: null }).ToList();
        if (open.Count > 0 && Pick(open) is var alert && Query<object>(_leader, new AckAlert { Id = alert.Id }) is CommandSucceeded)
        {
            Trace.Log(alert.Node, $"{alert.Id} acknowledged");
            _checker.RecordAcknowledgment(alert);
        }
    }

    private void Restart()
    {
        StopLeader("killed", TimeSpan.FromSeconds(_random.Next(1, 10)));
        _leader.Start();
        Connect();
    }

    private void RestartActors()
    {
        Trace.Log(_leader.Name, "actors restarted");
        _checker.RecordInterruption(TimeSpan.FromSeconds(1), isCrash: false);
        _leader.RestartActors();
        Connect();
    }

    private void FailOver()
    {
        StopLeader("killed and replaced", TimeSpan.FromSeconds(10));
        (_leader, _standby) = (_standby, _leader);
        _leader.Tell(new LeaderElected(_leader.Name, null));
        Run(TimeSpan.FromSeconds(_random.Next(1, 10)));
        _standby.Start();
        Connect();
    }

    private void StopLeader(string description, TimeSpan downtime)
    {
        Trace.Log(_leader.Name, description);
        _checker.RecordInterruption(downtime, isCrash: true);
        _leader.Kill();
        Run(downtime);
    }
}
