using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class RuleIsolationTests
{
    private const string Metric = "system.filesystem.utilization";

    private readonly List<string> _log = [];
    private readonly FaultyCondition _condition = new();
    private readonly AlertScenario _scenario;

    public RuleIsolationTests()
    {
        var rules = AlertScenario.ParseRules(AlertScenario.Receivers + $$"""
            rules.good { metric = {{Metric}}, above = 90%, for = 30s, text = "{value} > {limit}" }
            """ + AlertScenario.Routes);
        var good = rules.Rules[0];
        var defaults = DefaultRules.RuleSet.Rules.Where(rule => rule.Name is "rule-failing" or "collector-failing");
        rules = rules with { Rules = [good with { Name = "bad", Condition = _condition }, good, .. defaults] };
        _scenario = new AlertScenario(rules, new FailureLog(_log.Add)).AddNodes("a").SetDiskUsage("a", 0.95);
    }

    [Theory]
    [InlineData(nameof(FaultyCondition.Evaluate))]
    [InlineData(nameof(FaultyCondition.Matches))]
    public void Failing_rule_is_reported_and_keeps_its_alert_while_other_rules_continue(string member)
    {
        Run(40);
        var failedAtMs = _scenario.WallMs;
        _condition.FailingMember = member;
        _scenario.Unmount("a").SetDiskUsage("a", 0.1);
        Run(200);

        Assert.Null(Find("good"));
        Assert.Equal(AlertState.Unknown, Find("bad")!.State);
        Assert.Equal("rule bad is failing: internal error (OverflowException); see the log", Find("rule-failing")!.Text);
        Assert.Matches("(?s)rule bad: .* at .*FaultyCondition", _log[0]);
        Assert.NotEmpty(GetStatus("bad").Error);
        Assert.InRange(GetStatus("bad").EvaluatedMs, failedAtMs, failedAtMs + 1000);
        Assert.Equal(("", _scenario.WallMs), (GetStatus("good").Error, GetStatus("good").EvaluatedMs));

        _condition.FailingMember = null;
        _scenario.Evaluator.SetRules(_scenario.Rules, _scenario.Now);
        Run(80);
        Assert.Empty(_scenario.EngineState.OpenAlerts);
    }

    [Fact]
    public void Alert_is_sent_with_a_fallback_text()
    {
        _condition.FailingMember = nameof(FaultyCondition.ThresholdValue);
        Run(120);

        var alert = Find("bad")!;
        Assert.Equal("a: bad mountpoint=/ is firing (failed to render the alert text)", alert.Text);
        Assert.Contains(_scenario.Notifications, notification => notification.Alerts.Contains(alert.Id));
        Assert.NotNull(Find("rule-failing"));
    }

    [Fact]
    public void Invalid_samples_affect_only_their_node()
    {
        _scenario.Apply(new NodeStatusChanged("b", new NodeIdentity { Name = "b" }, new NodeStatus { State = AvailabilityUp }));
        var schema = new MetricSchema([MetricDescriptor.Of(Metric, "1", MetricKind.Gauge, -4)]);
        var valid = NodeSampledFactory.Create("b", schema, new Sample(_scenario.WallMs, [1], []), [], _scenario.WallMs);
        _scenario.Evaluator.EvaluateSample(valid with { Sample = new Sample(_scenario.WallMs, [], []) }, _scenario.Now);
        Run(40);

        Assert.StartsWith("b: collector errors in rule evaluation", Find("collector-failing")!.Text, StringComparison.Ordinal);
        Assert.Equal(AlertState.Firing, Find("good")!.State);
        Assert.Null(Find("rule-failing"));
        Assert.Contains("node b", Assert.Single(_log), StringComparison.Ordinal);
    }

    private AlertInfo? Find(string rule) => _scenario.EngineState.OpenAlerts.Values.SingleOrDefault(alert => alert.Rule == rule);

    private RuleStatus GetStatus(string rule) =>
        ((RuleStatusList)RuleStatusReader.Read(new RuleStatusQuery(), _scenario.Evaluator, _scenario.WallMs)).Rules[rule];

    private void Run(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _scenario.Sweep();
        }
    }

    private sealed record FaultyCondition() : SeriesCondition(RuleIsolationTests.Metric, Attributes: new([]), Sum: false)
    {
        public string? FailingMember { get; set; }

        public override string DefaultText => "";

        public override string DefaultResolvedText => "";

        public override double? ThresholdValue => ReturnOrThrow(nameof(ThresholdValue), 0.9);

        public override bool? Evaluate(in SeriesReading reading) => ReturnOrThrow(nameof(Evaluate), reading.Value > 0.9);

        public override bool Matches(MetricDescriptor metric) => ReturnOrThrow(nameof(Matches), true);

        private T ReturnOrThrow<T>(string member, T value) => member == FailingMember ? throw new OverflowException() : value;
    }
}
