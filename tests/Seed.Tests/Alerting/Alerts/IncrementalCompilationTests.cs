using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Verifies that the work for a request depends on what it changes or asks for, and that the results stay the same.</summary>
public sealed class IncrementalCompilationTests
{
    private const int NodeCount = 20;

    private static readonly string[] Nodes = ["a", "b", "c", "d"];
    private static readonly string[] Selectors = ["", ", nodes = a", ", nodes = [\"!b\"]", ", nodes = [\"dc=fra\"]"];
    private static readonly string[] Delays = ["", ", for = 3s", ", clear-for = 2s"];

    private static readonly string[] Conditions =
    [
        "metric = queue, above = 5",
        "metric = queue, above = 5, average = 4s",
        "metric = queue, above = 12, sum = on",
        "metric = queue, above = 5, attributes.shard = s1",
        "metric = queue, above = 5, overrides.c.above = 8",
        "metric = errors, below = 3",
        "metric = errors, absent = on",
        "state = down",
        "log = panic, in = web.service",
    ];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 12)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Compiling_the_changed_rules_equals_compiling_all_rules(int seed)
    {
        var random = new Random(seed);
        var rules = new SortedDictionary<string, string>(StringComparer.Ordinal);
        AlertScenario[] scenarios = [new AlertScenario("").AddNodes(Nodes), new AlertScenario("").AddNodes(Nodes)];
        var (incremental, full) = (scenarios[0], scenarios[1]);
        for (var step = 0; step < 40; step++)
        {
            ChangeRules(rules, random);
            var text = string.Concat(rules.Select(rule => $"rules.{rule.Key} {{ {rule.Value} }}\n"));
            incremental.ReloadRules(text);

            // A rule with another definition counts as changed.
            var parsed = AlertScenario.ParseRules(text);
            full.ReloadRules(parsed with { Rules = [.. parsed.Rules.Select(r => r with { Definition = $"{r.Definition}# {step}" })] });
            foreach (var node in incremental.Evaluator.Nodes)
            {
                AssertFullyCompiled(node, node.AgentMetricsEvaluator, parsed);
                AssertFullyCompiled(node, node.DerivedMetricsEvaluator, parsed);
            }

            var changeNode = CreateNodeChange(random);
            var seconds = random.Next(1, 5);
            foreach (var scenario in scenarios)
            {
                changeNode(scenario);
                scenario.Advance(seconds).Sweep();
            }

            Assert.Equal(DescribeState(full), DescribeState(incremental));
        }

        Assert.NotEmpty(incremental.Journal);
    }

    [Theory]
    [InlineData("receivers.chat { type = command, run = [true] }")]
    [InlineData("receivers.chat { type = command, run = [true] }, routes = [{ receivers = chat }]")]
    [InlineData("maintenance.weekly { nodes = n1, days = [sun], from = \"02:00\", to = \"03:00\" }")]
    [InlineData("rules.other { metric = not_reported, above = 1 }")]
    public void A_change_that_affects_no_series_keeps_the_compiled_rules(string change)
    {
        var scenario = CreateFleet(CreateRules(10, "queue"), seriesCount: 3);
        var before = GetCompiled();

        scenario.ReloadRules(CreateRules(10, "queue") + change);

        Assert.All(before.Zip(GetCompiled()), pair => Assert.Same(pair.First, pair.Second));

        List<CompiledSchema?> GetCompiled() => [.. scenario.Evaluator.Nodes.Select(node => node.AgentMetricsEvaluator.CompiledSchema)];
    }

    [Fact]
    public void Adding_a_rule_allocates_only_array_slots_for_the_series_of_other_rules()
    {
        const int RuleCount = 100;
        const int SeriesCount = 20;
        var scenario = CreateFleet(CreateRules(RuleCount, "queue"), SeriesCount);
        var rules = AlertScenario.ParseRules(CreateRules(RuleCount + 1, "queue"));

        var bytes = MeasureAllocation(() => scenario.Evaluator.SetRules(rules, scenario.Now));

        Assert.InRange(bytes / (RuleCount * NodeCount * SeriesCount), 1, 80);
    }

    [Fact]
    public void A_new_label_recompiles_only_its_node()
    {
        var scenario = CreateFleet(CreateRules(10, "queue"), seriesCount: 3);
        var before = scenario.Evaluator.Nodes.ToDictionary(node => node, node => node.AgentMetricsEvaluator.ActiveInstances);

        scenario.AddNode("n1", ("dc", "fra"));

        var recompiled = before.Where(pair => !ReferenceEquals(pair.Value, pair.Key.AgentMetricsEvaluator.ActiveInstances));
        Assert.Equal(["n1"], recompiled.Select(pair => pair.Key.Subject.Name));
    }

    [Fact]
    public void The_status_of_a_rule_without_data_does_not_depend_on_the_size_of_the_fleet()
    {
        const int RuleCount = 50;

        Assert.InRange((MeasureStatus(RuleCount + 1) - MeasureStatus(1)) / RuleCount, 1, 4_000);

        static long MeasureStatus(int ruleCount)
        {
            var scenario = CreateFleet(CreateRules(ruleCount, "not_reported"), seriesCount: 200);
            void Read() => RuleStatusReader.Read(new RuleStatusQuery(), scenario.Evaluator, scenario.WallMs);
            Read();
            return MeasureAllocation(Read);
        }
    }

    private static long MeasureAllocation(Action action)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static string CreateRules(int count, string metric) =>
        string.Concat(Enumerable.Range(0, count).Select(i => $"rules.r{i} {{ metric = {metric}, above = 100 }}\n"));

    private static MetricDescriptor CreateSeries(string metric, string shard) =>
        MetricDescriptor.Of(metric, "", MetricKind.Gauge, 0, ("shard", shard));

    /// <summary>Each node has its own schema.</summary>
    private static AlertScenario CreateFleet(string rules, int seriesCount)
    {
        var scenario = new AlertScenario(rules);
        foreach (var name in Enumerable.Range(0, NodeCount).Select(i => $"n{i}"))
        {
            var series = Enumerable.Range(0, seriesCount).Select(i => (CreateSeries("queue", $"{name}-{i}"), 1L));
            scenario.AddNode(name).SetMetrics(name, [.. series]);
        }

        return scenario.Advance(2);
    }

    private static void ChangeRules(SortedDictionary<string, string> rules, Random random)
    {
        for (var count = random.Next(3); count > 0; count--)
        {
            var name = $"r{random.Next(8)}";
            if (random.Next(4) == 0)
            {
                rules.Remove(name);
            }
            else
            {
                rules[name] = Pick(Conditions) + Pick(Selectors) + Pick(Delays);
            }
        }

        string Pick(string[] values) => values[random.Next(values.Length)];
    }

    private static Action<AlertScenario> CreateNodeChange(Random random)
    {
        var name = Nodes[random.Next(Nodes.Length)];
        MetricDescriptor[] all = [CreateSeries("queue", "s1"), CreateSeries("queue", "s2"), CreateSeries("errors", "s1")];
        var series = all.Where((_, i) => i == 1 || random.Next(4) > 0).Select(metric => (metric, random.NextInt64(11))).ToArray();
        var dataCenter = random.Next(2) == 0 ? "fra" : "ams";
        var state = random.Next(2) == 0 ? AvailabilityDown : AvailabilityUp;
        return random.Next(6) switch
        {
            0 => scenario => scenario.AddNode(name, ("dc", dataCenter)),
            1 => scenario => scenario.SetNodeState(name, state),
            _ => scenario => scenario.SetMetrics(name, series),
        };
    }

    private static void AssertFullyCompiled(NodeEvaluationState node, NodeSampleEvaluator source, RuleSet rules)
    {
        if (source.CompiledSchema is not { } actual)
        {
            return;
        }

        var expected = CompiledSchema.Compile(actual.Schema, rules.Rules, includeAbsenceRules: !source.IsDerived).ForSubject(node.Subject);
        Assert.Equal(expected.Targets.Select(Describe).Order(), actual.Targets.Select(Describe).Order());
        Assert.Equal(actual.Targets, source.ActiveInstances.Select(instance => instance.Target));

        static string Describe(RuleTarget target) => $"{target.Rule.Name} {target.Instance} {string.Join(',', target.Columns)} "
            + $"{target.Rule.Comparison?.Threshold} {target.Rule.Definition}";
    }

    private static List<string> DescribeState(AlertScenario scenario)
    {
        var alerts = scenario.EngineState.OpenAlerts.Values.Select(a => $"{AlertsState.GetKey(a)} {a.State} {a.Text}");
        var conditions = scenario.Evaluator.Nodes
            .SelectMany(node => node.RuleInstances.Select(instance => instance.State).Concat(node.StateConditions))
            .Select(state => $"{state.Key} {state.Phase}");
        return [.. alerts.Concat(conditions).Order(StringComparer.Ordinal)];
    }
}
