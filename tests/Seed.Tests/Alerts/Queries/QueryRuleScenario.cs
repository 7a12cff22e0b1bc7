using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Lifecycle;
using ClusterMonitor.Seed.Alerts.Queries;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Metrics.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Tests.Alerts.Queries;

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
    private readonly int _maxSeries;
    private readonly PromQLLimits _limits;
    private RuleSet _rules;
    private List<Rule> _queryRules = [];
    private QueryRuleEngine _queries = null!;
    private long _second;
    private long _startSecond;

    public QueryRuleScenario(string rules, int maxSeries = 1_000, long maxSamples = 1_000_000)
        : this(AlertScenario.ParseRules(AlertScenario.Receivers + rules + AlertScenario.Routes), maxSeries, maxSamples)
    {
    }

    public QueryRuleScenario(RuleSet rules, int maxSeries = 1_000, long maxSamples = 1_000_000)
    {
        _rules = rules;
        _maxSeries = maxSeries;
        _limits = new PromQLLimits { MaxSamples = maxSamples };
        Start(new AlertsState());
    }

    public AlertEngine Engine { get; private set; } = null!;

    public bool IsHistoryAvailable { get; set; } = true;

    /// <summary>Gets the names of the rules whose history could not be read.</summary>
    public HashSet<string> UnreadRules { get; } = [];

    public IEnumerable<AlertInfo> Alerts => Engine.State.OpenAlerts.Values;

    public int FiredCount => _journal.OfType<AlertFired>().Count();

    private ClockReading Now => new(1_700_000_000_000 + (_second * 1000), _second * 1000);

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

    public void SetState(string name, AvailabilityState state)
    {
        _nodes[name].Status = new NodeStanding { State = state, SinceMs = Now.WallMs };
        Engine.Apply(new NodeStatusChanged(name, _nodes[name].Identity, _nodes[name].Status), Now);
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
        foreach (var (name, node) in _nodes)
        {
            node.Status = node.Status.State == AvailabilityUp ? new NodeStanding { State = AvailabilityUnknown } : node.Status;
            Engine.Apply(new NodeStatusChanged(name, node.Identity, node.Status), Now);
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
                var sampled = NodeSampledFactory.Create(name, node.Schema, node.TakeSample(Now.WallMs), [], Now.WallMs);
                samples.AddRange(node.Status.State == AvailabilityUp ? [sampled] : []);
            }

            samples.ForEach(sampled => Engine.Apply(sampled, Now));
            _queries.Add(new QuerySamples(samples, Now.WallMs));
            if ((_second - _startSecond) % 10 == 1)
            {
                RunRound();
            }

            Engine.RecordSeedMetrics(0.5, Now);
            Engine.Sweep(Now);
            Engine.Tick(Now);
            _journal.AddRange(Engine.DrainEvents());
        }

        return this;
    }

    private void Start(AlertsState state)
    {
        _startSecond = _second;
        _queries = new QueryRuleEngine(_maxSeries, _limits);
        _queryRules = [.. _rules.Rules.Where(rule => rule.Condition is QueryCondition)];
        Engine = new AlertEngine(state, "", Now);
        Engine.Evaluator.SetRules(_rules, Now);
    }

    private void RunRound()
    {
        _queries.Begin(new QueryRound(_queryRules, QueryRuleFeed.GetNodes(Engine.Evaluator, Now), _second - _startSecond < 60, Now.WallMs));
        while (_queries.GetRequest() is { } request)
        {
            var data = IsHistoryAvailable ? new SeriesSet([.. request.Nodes.SelectMany(n => ReadHistory(request.Selector, n))]) : null;
            UnreadRules.UnionWith(data is null ? _queries.GetRuleNames(request.Input) : []);
            _queries.Apply(new InputResponse(request, data, new HashSet<string>(), data is null ? "the database is down" : null));
        }

        _queryRules.ForEach(rule => Engine.Apply(_queries.Evaluate(rule, default)!, Now));
    }

    private IEnumerable<Series> ReadHistory(SeriesSelector selector, SeriesTarget target)
    {
        var samples = _nodes[target.NodeId].History;
        foreach (var series in SeriesMap.ForSchema(_nodes[target.NodeId].Schema).Select(selector.Matchers, target))
        {
            var isRate = selector.Aggregation == SampleAggregation.Rate && series.Rate is not null;
            var points = samples.Zip(samples.Prepend(null))
                .Where(s => s.First.TimeMs <= selector.EndMs && s.First.TimeMs > selector.StartMs - Math.Max(selector.RangeMs, 15_000))
                .Select(s => (s.First.TimeMs, Value: isRate ? series.GetRate(s.First, s.Second) : series.GetValue(s.First, s.Second)))
                .Where(point => !double.IsNaN(point.Value))
                .ToList();
            yield return new Series(target.GetLabels(series), points.Select(p => p.TimeMs).ToArray(), points.Select(p => p.Value).ToArray())
            {
                IsRate = isRate,
            };
        }
    }

    /// <summary>A node that serves 100 requests per second, unless <see cref="GetValues"/> is set.</summary>
    internal sealed class Node(NodeIdentity identity)
    {
        private long _errors;
        private long _requests;

        public NodeIdentity Identity { get; set; } = identity;
        public NodeStanding Status { get; set; } = new();
        public List<Sample> History { get; } = [];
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
            History.Add(new Sample(timeMs, GetValues?.Invoke() ?? [.. values], []));
            return History[^1];
        }
    }
}
