using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Backtesting;
using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Queries;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Selection;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Queries;

/// <summary>Drives the query engine and the alert engine with a simulated clock and an in-memory history.</summary>
internal sealed class QueryRuleScenario
{
    private static readonly MetricSchema DefaultSchema = new(
    [
        MetricDescriptor.Of("errors_total", "", MetricKind.Counter, 0, ("application", "shop")),
        MetricDescriptor.Of("requests_total", "", MetricKind.Counter, 0, ("application", "shop")),
        MetricDescriptor.Of("queue_length", "", MetricKind.Gauge, 0, ("queue", "mail")),
        MetricDescriptor.Of("application.up", "1", MetricKind.Gauge, 0, ("application", "shop"), ("type", "prometheus")),
    ]);

    private readonly Dictionary<string, Node> _nodes = [];
    private readonly List<IMessage> _journal = [];
    private readonly List<RetiredNode> _retired = [];
    private readonly long _maxBytes;
    private (InputResponse Response, long DueSecond)? _read;
    private RuleSet _rules;
    private List<Rule> _queryRules = [];
    private QueryRuleEngine _queries = null!;
    private long _second;
    private long _startSecond;

    public QueryRuleScenario(string rules, long maxBytes = 10_000_000)
        : this(AlertScenario.ParseRules(AlertScenario.Receivers + rules + AlertScenario.Routes), maxBytes)
    {
    }

    public QueryRuleScenario(RuleSet rules, long maxBytes = 10_000_000)
    {
        _rules = rules;
        _maxBytes = maxBytes;
        Start(new AlertsState());
    }

    public AlertEngine Engine { get; private set; } = null!;

    public bool AreStatesCurrent { get; set; }

    public bool AreRoundsStopped { get; set; }

    /// <summary>Gets or sets whether the seed drops the live samples of a second. They still reach the history.</summary>
    public Func<long, bool> IsShed { get; set; } = _ => false;

    public bool IsHistoryAvailable { get; set; } = true;

    /// <summary>Gets the names of the rules whose history could not be read.</summary>
    public HashSet<string> UnreadRules { get; } = [];

    public IEnumerable<AlertInfo> Alerts => Engine.State.OpenAlerts.Values;

    public int FiredCount => _journal.OfType<AlertFired>().Count();

    /// <summary>Gets or sets how long each history read takes.</summary>
    public int ReadSeconds { get; set; }

    public List<QueryRuleResult> Results { get; } = [];

    private SampleListHistory History => new(id => _nodes[id].History, Now.WallMs);

    public ClockReading Now => new(1_700_000_000_000 + (_second * 1000), _second * 1000);

    private FleetStatus Fleet => new(
    [
        .. _nodes.ExceptBy(_retired.Select(node => node.NodeId), node => node.Key)
            .Select(node => new FleetNode { NodeId = node.Key, Identity = node.Value.Identity, Status = node.Value.Status }),
    ])
    {
        Shutdowns = _nodes.ToDictionary(node => node.Key, node => node.Value.Shutdowns.ToArray()),
    };

    /// <summary>Gets the nodes of the latest round.</summary>
    public IReadOnlyList<QueryNode> RoundNodes { get; private set; } = [];

    public Node this[string name] => _nodes[name];

    public QueryRuleScenario AddNodes(string role, params string[] names)
    {
        foreach (var name in names)
        {
            _nodes.Add(name, new Node(new NodeIdentity { Name = name, Labels = { ["role"] = role } }));
            SetState(name, AvailabilityUp);
        }

        return this;
    }

    public void Rename(string id, string name)
    {
        _nodes[id].Identity = new NodeIdentity(_nodes[id].Identity) { Name = name };
        Publish(id);
    }

    public void SetState(string name, AvailabilityState state)
    {
        var node = _nodes[name];
        node.Status = new NodeStatus { State = state, SinceMs = Now.WallMs, Ephemeral = node.IsEphemeral };
        if (node.Shutdowns is [.., { ToMs: long.MaxValue } open])
        {
            node.Shutdowns[^1] = open with { ToMs = Now.WallMs };
        }

        if (state == AvailabilityLeft || (node.IsEphemeral && state == AvailabilityDown))
        {
            node.Shutdowns.Add(new StateInterval(state, Now.WallMs, long.MaxValue, ""));
        }

        Publish(name);
    }

    public void Retire(string name)
    {
        var node = _nodes[name];
        _retired.Insert(0, new RetiredNode
        {
            NodeId = name,
            Name = node.Identity.Name,
            Labels = { node.Identity.Labels },
            Ephemeral = node.IsEphemeral,
            LastSeenMs = node.TimeMs,
            RetiredMs = Now.WallMs,
        });
        Engine.RemoveNode(name, Now, isRetired: true);
    }

    public void SetRules(string rules)
    {
        _rules = AlertScenario.ParseRules(AlertScenario.Receivers + rules + AlertScenario.Routes);
        _queryRules = [.. _rules.Rules.Where(rule => rule.Condition is QueryCondition)];
        Engine.Evaluator.SetRules(_rules, Now);
        Engine.ResolveOrphanedAlerts(Now);
    }

    /// <summary>Restarts the seed. Until <see cref="SetState"/> is called, the nodes that were up have not reconnected.</summary>
    public void Restart()
    {
        Start(Engine.State);
        Engine.MarkMetricAlertsUnknown(Now);
        Engine.Evaluator.QueryNodes.SetRetired(_retired, Now.WallMs);
        foreach (var (name, node) in _nodes.ExceptBy(_retired.Select(node => node.NodeId), node => node.Key))
        {
            if (node.Status.State == AvailabilityUp)
            {
                node.Status = new NodeStatus { State = AvailabilityUnknown, Ephemeral = node.IsEphemeral };
            }

            Publish(name);
        }
    }

    public RuleStatus GetStatus(string rule) =>
        ((RuleStatusList)RuleStatusReader.Read(new RuleStatusQuery(), Engine.Evaluator, 0)).Rules[rule];

    public QueryRuleScenario Run(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _second++;
            List<NodeSampleReceived> samples = [];
            foreach (var (name, node) in _nodes.Where(node => node.Value.Status.State is AvailabilityUp or AvailabilityUnknown))
            {
                var sample = node.TakeSample(Now.WallMs);
                if (node.Status.State == AvailabilityUp)
                {
                    var sampled = NodeSampledFactory.Create(name, node.Schema, sample, [], Now.WallMs);
                    samples.Add(sampled with { Incarnation = node.Incarnation, Sequence = ++node.Sequence });
                }
            }

            if (IsShed(_second))
            {
                samples.Clear();
            }

            foreach (var sampled in samples)
            {
                Engine.Apply(sampled, Now);
            }

            _queries.Add(new QuerySamples(samples));
            if (!AreRoundsStopped && Now.WallMs % QueryRound.IntervalMs == QueryRound.DelayMs)
            {
                RunRound();
            }
            else if (_read is not null)
            {
                ReadHistory();
            }

            Engine.RecordSeedMetrics(0.5, Now);
            Engine.Sweep(Now);
            Engine.Tick(Now);
            _journal.AddRange(Engine.DrainEvents());
        }

        return this;
    }

    public async Task<IReadOnlyList<Series>> QueryAsync(PromQLQuery query, QueryRange range)
    {
        var active = Fleet.Nodes.Select(node => SeriesTarget.ForNode(node, _nodes[node.NodeId].Shutdowns)).ToList();
        List<SeriesTarget> targets = [.. active, .. SeriesTarget.ForRetiredNodes(_retired, active).Select(entry => entry.Target)];
        return (await query.ExecuteAsync(range, new HistoryQuerier(History, targets, scope: null, cache: null), CreateContext())).Series;
    }

    public Task<ReplayResponse> BacktestAsync(string rule, long fromMs) => QueryBacktester.ReplayAsync(
        History,
        _rules.Find(rule)!,
        new ReplayQuery { FromMs = fromMs, ToMs = Now.WallMs },
        Fleet,
        (_, _) => _retired,
        CancellationToken.None);

    private static QueryContext CreateContext() => new(new PromQLLimits(), CancellationToken.None);

    private void Publish(string name) => Engine.Apply(
        new NodeStatusChanged(name, _nodes[name].Identity, _nodes[name].Status) { Shutdowns = [.. _nodes[name].Shutdowns] }, Now);

    private void Start(AlertsState state)
    {
        _startSecond = _second;
        _queries = new QueryRuleEngine(() => _maxBytes, TestFailureLog.Strict);
        _read = null;
        _queryRules = [.. _rules.Rules.Where(rule => rule.Condition is QueryCondition)];
        Engine = new AlertEngine(state, Now, TestFailureLog.Strict, new Random(1));
        Engine.Evaluator.SetRules(_rules, Now);
    }

    private void RunRound()
    {
        RoundNodes = Engine.Evaluator.QueryNodes.GetNodes(Now.WallMs - _queryRules.Select(RuleInput.GetLookbackMs).DefaultIfEmpty().Max());
        var round = new QueryRound(_queryRules, RoundNodes, _second - _startSecond < 60, QueryRound.GetTimeMs(Now.WallMs));
        _queries.Begin(round with { AreStatesCurrent = AreStatesCurrent });
        ReadHistory();
        foreach (var rule in _queryRules)
        {
            Results.Add(_queries.Evaluate(rule, CreateContext())!);
            Engine.Apply(Results[^1], Now);
        }
    }

    private void ReadHistory()
    {
        while (_read is null || _read.Value.DueSecond <= _second)
        {
            if (_read is { } completed)
            {
                _queries.Apply(completed.Response);
                _read = null;
            }

            if (_queries.GetRequest() is not { } request)
            {
                return;
            }

            if (IsHistoryAvailable)
            {
                _read = (request.ReadAsync(History, CreateContext()).GetAwaiter().GetResult(), _second + ReadSeconds);
            }
            else
            {
                UnreadRules.UnionWith(_queries.GetRuleNames(request.Input));
                _read = (new InputResponse(request, "the database is down"), _second);
            }
        }
    }

    /// <summary>A node that serves 100 requests per second, unless <see cref="GetValues"/> is set.</summary>
    internal sealed class Node(NodeIdentity identity)
    {
        private long _errors;
        private long _requests;

        public NodeIdentity Identity { get; set; } = identity;
        public NodeStatus Status { get; set; } = new();
        public List<LiveSampleEntry> History { get; } = [];
        public List<StateInterval> Shutdowns { get; } = [];
        public bool IsEphemeral { get; set; }
        public ulong Incarnation { get; set; } = 1;
        public long Sequence { get; set; }
        public long ClockSkewMs { get; set; }
        public long TimeMs { get; private set; }
        public int ErrorsPerSecond { get; set; }
        public long QueueLength { get; set; }
        public bool IsApplicationDown { get; set; }
        public MetricSchema Schema { get; set; } = DefaultSchema;
        public Func<long[]>? GetValues { get; set; }

        public Sample TakeSample(long timeMs)
        {
            _errors += ErrorsPerSecond;
            _requests += 100;
            var values = Schema.Descriptors.Select(d => d.Name switch
            {
                "queue_length" => QueueLength,
                "application.up" => IsApplicationDown ? 0 : 1,
                _ when IsApplicationDown => MetricValue.Missing,
                "errors_total" => _errors,
                _ => _requests,
            });
            TimeMs = timeMs + ClockSkewMs;
            var sample = new Sample(TimeMs, GetValues?.Invoke() ?? [.. values], []);
            History.Add(new LiveSampleEntry(Incarnation, Schema, sample));
            return sample;
        }
    }
}
