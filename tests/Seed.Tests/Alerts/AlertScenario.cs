using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Grouping;
using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerts;

/// <summary>The engine of alerts, on a clock that the test moves.</summary>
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

    private static readonly MetricSchema WithoutVar = new([Schema.Descriptors[0], Schema.Descriptors[2]]);

    private readonly List<IMessage> _journal = [];
    private readonly HashSet<string> _unmounted = [];
    private readonly Dictionary<string, long[]> _values = [];
    private readonly Dictionary<string, (AvailabilityState State, long SinceMs, long MaintenanceMs)> _standings = [];
    private readonly Dictionary<string, Dictionary<string, string>> _labels = [];
    private IReadOnlyList<string> _failing = [];
    private AlertEngine _engine;

    public AlertScenario(string rules)
        : this(Read(rules))
    {
    }

    public AlertScenario(RuleSet rules)
    {
        Rules = rules;
        _engine = Begin(new AlertsState());
    }

    public RuleSet Rules { get; private set; }
    public long WallMs { get; private set; } = 1_700_000_000_000;
    public long MonoMs { get; private set; } = 50_000;

    public ClockReading Now => new(WallMs, MonoMs);

    public AlertsState Book => _engine.Book;

    public AlertLifecycle Life => _engine.Life;

    /// <summary>Everything that was journalled, over all restarts.</summary>
    public IReadOnlyList<IMessage> Journal => _journal;

    /// <summary>Everything that was paged, over all restarts.</summary>
    public IReadOnlyList<PagePlanned> Pages => [.. _journal.OfType<PagePlanned>()];

    /// <summary>Rules of which one receiver hears.</summary>
    public static AlertScenario ToOps(string rules) => new(Receivers + rules + Routes);

    public static RuleSet Read(string text) => RuleSetReader.Read(HoconReader.Read(text, "rules.conf"));

    public AlertScenario Nodes(params string[] names)
    {
        Array.ForEach(names, n => Node(n));
        return this;
    }

    public AlertScenario Node(string name, params (string Key, string Value)[] labels)
    {
        _labels[name] = labels.ToDictionary(l => l.Key, l => l.Value);
        _values[name] = [1_000, 1_000, 0];
        Introduce(name);
        return State(name, AvailabilityUp);
    }

    public AlertScenario State(string name, AvailabilityState state)
    {
        _standings[name] = (state, WallMs, _standings.GetValueOrDefault(name).MaintenanceMs);
        Stand(name);
        return this;
    }

    public AlertScenario Service(string name, AvailabilityState state, string machine = "", CheckWarning? warning = null)
    {
        var standing = new NodeStanding { State = state, SinceMs = WallMs, Reason = "refused" };
        _engine.Take(new ServiceStatusChanged(name, new Dictionary<string, string>(), machine, standing) { Warning = warning }, Now);
        return this;
    }

    /// <summary>The file of checks has these and no others.</summary>
    public AlertScenario Services(params string[] names)
    {
        _engine.Take(new ServicesKnown(names), Now);
        return this;
    }

    public AlertScenario Maintenance(string name, TimeSpan length)
    {
        _standings[name] = _standings[name] with { MaintenanceMs = length == TimeSpan.Zero ? 0 : WallMs + (long)length.TotalMilliseconds };
        Stand(name);
        return this;
    }

    /// <summary>How full the node's / is from now on.</summary>
    public AlertScenario Full(string name, double share, int column = 0)
    {
        _values[name][column] = double.IsNaN(share) ? MetricValue.Missing : (long)(share * 10_000);
        return this;
    }

    /// <summary>These sources can't be read, on any node, from now on.</summary>
    public AlertScenario Failing(params string[] collectors)
    {
        _failing = collectors;
        return this;
    }

    /// <summary>The node has no /var from now on.</summary>
    public AlertScenario Unmount(string name)
    {
        _unmounted.Add(name);
        return this;
    }

    public AlertScenario Errors(string name, long perSecond)
    {
        _values[name][2] += perSecond;
        return this;
    }

    /// <summary>Time passes: each second, all nodes that are up send a sample; in between it is looked whether something is due.</summary>
    public AlertScenario Pass(double seconds, int stepMs = 500)
    {
        for (var left = (long)(seconds * 1000); left > 0; left -= stepMs)
        {
            (WallMs, MonoMs) = (WallMs + stepMs, MonoMs + stepMs);
            if (MonoMs % 1000 == 0)
            {
                _engine.Measure(diskUsed: 0.5, Now);
                Samples();
            }

            Tick();
        }

        return this;
    }

    /// <summary>The look for conditions whose subject is gone, which the supervisor has every second.</summary>
    public AlertScenario Sweep()
    {
        _engine.Sweep(Now);
        return Pass(1);
    }

    public AlertScenario StepClock(TimeSpan by)
    {
        WallMs += (long)by.TotalMilliseconds;
        return this;
    }

    /// <summary>The seed dies, whatever was journalled stays, and another one begins.</summary>
    public AlertScenario Restart(TimeSpan away, bool snapshot = false)
    {
        MonoMs = (MonoMs / 7) + 3_000 - (MonoMs / 7 % 1000);
        WallMs += (long)away.TotalMilliseconds;
        var book = new AlertsState();
        if (snapshot)
        {
            book.Load(AlertsSnapshot.Parser.ParseFrom(Book.ToSnapshot(Now).ToByteArray()), Now);
        }
        else
        {
            _journal.ForEach(e => book.Apply(e, Now));
        }

        _engine = Begin(book);
        _engine.Doubt(Now);
        foreach (var name in _standings.Keys.ToList())
        {
            Introduce(name);
            Stand(name);
        }

        return this;
    }

    public AlertScenario Use(string rules)
    {
        Rules = Read(rules);
        _engine.Evaluator.Use(Rules, Now);
        return this;
    }

    /// <summary>The last repair that has begun ends.</summary>
    public AlertScenario Repaired(int exitCode = 0, string outcome = "active (running)")
    {
        var begun = _journal.OfType<MachineAction>().Last();
        Life.Do(new MachineAction(begun) { EndedMs = WallMs, ExitCode = exitCode, Outcome = outcome }, Now);
        _engine.Touch();
        return this;
    }

    /// <summary>An operator has acted on a machine.</summary>
    public AlertScenario Acted(string node, string verb, string target)
    {
        var word = new AlertWord { Who = "ann", TimeMs = WallMs };
        var action = new MachineAction { Id = (ulong)WallMs, Word = word, NodeId = node, Verb = verb, Target = target, EndedMs = WallMs };
        Life.Do(action, Now);
        return this;
    }

    public AlertScenario Booted(string node)
    {
        _engine.Take(new NodeStatusChanged(node, new NodeIdentity { Name = node, BootedMs = WallMs }, null), Now);
        return this;
    }

    public object Ack(string id, bool undo = false) =>
        _engine.Operate(new AckAlert { Id = id, Who = "ann", Why = "on it", Undo = undo }, Now);

    public object Silence(TimeSpan length, string rule = "", string node = "", string alert = "")
    {
        var ms = (long)length.TotalMilliseconds;
        return _engine.Operate(new SetSilence { Rule = rule, Node = node, AlertId = alert, ForMs = ms, Who = "ann", Why = "noise" }, Now);
    }

    public AlertInfo Alert(string id) => Book.Find(id) ?? throw new InvalidOperationException($"no alert {id}");

    public AlertSuppressions Look() => _engine.Look(Now);

    private void Samples()
    {
        foreach (var (name, values) in _values)
        {
            if (_standings[name].State == AvailabilityUp)
            {
                var (schema, now) = _unmounted.Contains(name) ? (WithoutVar, new[] { values[0], values[2] }) : (Schema, [.. values]);
                _engine.Take(SampledNode.Of(name, schema, new Sample(WallMs, now, []), _failing, WallMs), Now);
            }
        }
    }

    private void Tick()
    {
        if (_engine.Pass(Now))
        {
            foreach (var repair in _engine.Repair(Now))
            {
                Life.Do(repair, Now);
            }

            _engine.Plan(Now);
        }

        _journal.AddRange(_engine.TakeEvents());
    }

    private AlertEngine Begin(AlertsState book)
    {
        var engine = new AlertEngine(book, Now);
        engine.Evaluator.Use(Rules, Now);
        return engine;
    }

    private void Introduce(string name)
    {
        var identity = new NodeIdentity { Name = name, Labels = { _labels[name] } };
        _engine.Take(new NodeStatusChanged(name, identity, null), Now);
    }

    private void Stand(string name)
    {
        var (state, since, maintenance) = _standings[name];
        var standing = new NodeStanding { State = state, SinceMs = since, Reason = "the test says so", MaintenanceUntilMs = maintenance };
        _engine.Take(new NodeStatusChanged(name, null, standing), Now);
    }
}
