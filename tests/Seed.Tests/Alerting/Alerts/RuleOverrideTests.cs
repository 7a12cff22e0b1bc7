using ClusterMonitor.Seed.Alerting.Alerts.Backtesting;
using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Tests per-node and per-label overrides, and changes to default rules.</summary>
public sealed class RuleOverrideTests : IDisposable
{
    private const string DiskRule = "rules.disk { metric = system.filesystem.utilization, above = 90%, clear = 85% }\n";
    private const string NearlyFullRuleKey = "rules.filesystem-nearly-full";

    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("backup", true)]
    [InlineData("apt-daily", false)]
    [InlineData("apt-daily-upgrade", false)]
    [InlineData("dnf-makecache", false)]
    [InlineData("plocate-updatedb", false)]
    public void Default_job_short_rule_excludes_system_maintenance_jobs(string job, bool isCovered)
    {
        var condition = Assert.IsType<ThresholdCondition>(DefaultRules.RuleSet.Find("job-short")!.Condition);
        Assert.Equal(isCovered, condition.Attributes.Matches(_ => job));
    }

    [Fact]
    public void Node_override_changes_the_threshold_and_scales_the_clear_threshold()
    {
        var scenario = AlertScenario.WithOpsRoute(DiskRule + "rules.disk.overrides.db-1.above = 95%").AddNodes("DB-1", "web-1");
        scenario.SetDiskUsage("DB-1", 0.93).SetDiskUsage("web-1", 0.93).Advance(3);
        Assert.Equal("web-1", Assert.Single(scenario.EngineState.OpenAlerts.Values).Node);
        Assert.Contains("(threshold 95%)", scenario.SetDiskUsage("DB-1", 0.96).Advance(3).GetAlert("a2").Text, StringComparison.Ordinal);
        Assert.Equal(AlertState.Firing, scenario.SetDiskUsage("DB-1", 0.91).Advance(3).GetAlert("a2").State);
        Assert.Equal(AlertState.Resolved, scenario.SetDiskUsage("DB-1", 0.89).Advance(3).GetAlert("a2").State);
    }

    [Fact]
    public void Node_override_takes_precedence_over_a_label_override_and_inherits_its_settings()
    {
        var scenario = AlertScenario.WithOpsRoute(
            DiskRule
                + """rules.disk.overrides { db-1.above = 50%, "role=db" { above = 70%, severity = critical }, "ci-*".enabled = off }""");
        scenario.AddNode("db-1", ("role", "db")).AddNode("db-2", ("role", "db")).AddNodes("ci-1");
        var alert = Assert.Single(
            scenario.SetDiskUsage("db-1", 0.6).SetDiskUsage("db-2", 0.6).SetDiskUsage("ci-1", 0.99).Advance(3)
                .EngineState.OpenAlerts.Values);
        Assert.Equal(("db-1", Severity.Critical), (alert.Node, alert.Severity));
        Assert.Equal(2, scenario.SetDiskUsage("db-2", 0.75).Advance(3).EngineState.OpenAlerts.Count);
    }

    [Fact]
    public void Raising_the_threshold_above_the_value_resolves_the_alert()
    {
        var scenario = AlertScenario.WithOpsRoute(DiskRule).AddNodes("db-1").SetDiskUsage("db-1", 0.93).Advance(3);
        scenario.ReloadRules(DiskRule + "rules.disk.overrides.db-1.above = 95%").Advance(3);
        Assert.Equal(AlertState.Resolved, scenario.GetAlert("a1").State);
    }

    [Fact]
    public void Rule_fires_again_after_being_disabled_and_reenabled_for_a_node()
    {
        var scenario = AlertScenario.WithOpsRoute(DiskRule).AddNodes("db-1").SetDiskUsage("db-1", 0.93).Advance(3);
        scenario.ReloadRules(DiskRule + "rules.disk.overrides.db-1.enabled = off").Sweep();
        Assert.Equal("rule no longer applies", scenario.GetAlert("a1").Ended);
        Assert.Equal(AlertState.Firing, scenario.ReloadRules(DiskRule).Advance(3).GetAlert("a2").State);
    }

    [Fact]
    public void Overrides_apply_to_state_rules_and_their_replay()
    {
        const string Rule = "state = down, for = 10s, overrides { slow.for = 1m, off.enabled = off }";
        string[] names = ["fast", "slow", "off"];
        var scenario = AlertScenario.WithOpsRoute($"rules.away {{ {Rule} }}").AddNodes(names);
        foreach (var name in names)
        {
            scenario.SetNodeState(name, AvailabilityDown);
        }

        Assert.Equal("fast", Assert.Single(scenario.Advance(30).EngineState.OpenAlerts.Values).Node);

        var query = new ReplayQuery { Name = "away", Rule = scenario.Rules.Find("away")!.Definition, ToMs = 100_000 };
        var down = new NodeStatus { State = AvailabilityDown };
        FleetNode[] nodes = [.. names.Select(n => new FleetNode { NodeId = n, Identity = new NodeIdentity { Name = n }, Status = down })];
        var response = RuleBacktester.ReplayStates(RuleBacktester.ParseRule(query), query, nodes, nodes, new EventsResponse());
        Assert.Equal([("fast", 10_000L), ("slow", 60_000L)], response.Firings.Select(f => (f.Node, f.FromMs)));
    }

    [Theory]
    [InlineData(NearlyFullRuleKey + ".above = 95%", "filesystem-nearly-full", 0.95, 0.92)]
    [InlineData(NearlyFullRuleKey + ".above = 80%", "filesystem-nearly-full", 0.8, 0.7733)]
    [InlineData(NearlyFullRuleKey + " { above = 80%, clear = 60% }", "filesystem-nearly-full", 0.8, 0.6)]
    [InlineData(NearlyFullRuleKey + " { above = 80%, overrides.db-1.above = 90% }", "filesystem-nearly-full", 0.9, 0.8733)]
    [InlineData(NearlyFullRuleKey + ".overrides.db-1 { above = 80%, clear = 50% }", "filesystem-nearly-full", 0.8, 0.5)]
    [InlineData("rules.mine = ${" + NearlyFullRuleKey + "} { nodes = db-1, above = 45% }", "mine", 0.45, 0.435)]
    [InlineData("rules.swap-storm.above = 200", "swap-storm", 200, 40)]
    [InlineData("rules.disk-worn.overrides.db-1.below = 30%", "disk-worn", 0.3, 0.3)]
    [InlineData("rules.p { process = nginx, overrides.db-1.fewer-than = 4 }", "p", 4, 4)]
    public void Clear_threshold_follows_a_changed_threshold_in_evaluation_and_replay(
        string text, string name, double threshold, double clear)
    {
        var rules = LoadRules(text);
        Assert.Empty(rules.Warnings);
        var replayed = RuleBacktester.ParseRule(new ReplayQuery { Name = name, Rule = rules.Find(name)!.Definition });
        Assert.All([rules.Find(name)!, replayed], rule =>
        {
            var condition = (ThresholdCondition)rule.ResolveFor("db-1", ImmutableDictionary<string, string>.Empty)!.Condition;
            Assert.Equal((threshold, clear), (condition.Threshold, Math.Round(condition.ClearThreshold, 4)));
        });
    }

    [Theory]
    [InlineData("nodes = db-1")]
    [InlineData("nodes = [db-1, db-2]")]
    [InlineData("nodes = \"role=db\"")]
    [InlineData("nodes { name = db-1 }")]
    [InlineData("nodes.labels.role = db")]
    public void Warns_when_a_default_rule_is_restricted_to_some_nodes(string nodes)
    {
        var rules = LoadRules($"{NearlyFullRuleKey} {{ {nodes}, above = 95% }}");
        var rule = rules.Find("filesystem-nearly-full")!;
        Assert.NotNull(rule.ResolveFor("db-1", new Dictionary<string, string> { ["role"] = "db" }));
        Assert.Null(rule.ResolveFor("web-1", new Dictionary<string, string>()));
        Assert.Contains("disables this default rule for all other nodes", Assert.Single(rules.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(NearlyFullRuleKey + ".nodes = \"!db-1\"")]
    [InlineData(NearlyFullRuleKey + ".overrides { \"*\".enabled = off, db-1.enabled = on }")]
    [InlineData("rules.filesystem-full-soon.enabled = off")]
    [InlineData("routes = [ { match.rule = [\"filesystem-*\", receiver-broken, \"!mine\"] } ]")]
    public void Does_not_warn_about_an_intentional_change(string text) => Assert.Empty(LoadRules(text).Warnings);

    [Theory]
    [InlineData(NearlyFullRuleKey + ".overrides.db-1.above = -1", "db-1.above is -1, but system.filesystem.utilization is always above")]
    [InlineData("rules.memory-ful.enabled = off", "disables an unknown rule; did you mean memory-full?")]
    [InlineData("routes = [ { match.rule = \"filesystems-*\" } ]", "routes[0].match.rule: no rule matches \"filesystems-*\"")]
    [InlineData("rules.x { state = down, inhibits.rules = job-lat }", "no rule matches \"job-lat\"; did you mean job-late?")]
    public void Warns_about_a_likely_mistake(string text, string warning) =>
        Assert.Contains(warning, Assert.Single(LoadRules(text).Warnings), StringComparison.Ordinal);

    [Theory]
    [InlineData("db-1 = 95%", "must be a block of settings for a node or label, such as db-1 { above = … }")]
    [InlineData("db-1.below = 95%", "unknown key \"rules.disk.overrides.db-1.below\"")]
    [InlineData("db-1.clear = 80%", "clear requires above in the same override")]
    [InlineData("db-1 { above = 80%, clear = 90% }", "clear must be at or below the threshold")]
    [InlineData("db-1.example.above = 95%", "quote names that contain dots: overrides.\"db-1.example\"")]
    [InlineData("db-1.example.org.above = 95%", "quote names that contain dots: overrides.\"db-1.example.org\"")]
    public void Rejects_a_malformed_override(string text, string error) => Assert.Contains(
        error,
        Assert.Throws<HoconException>(() => LoadRules($"{DiskRule}rules.disk.overrides {{ {text} }}")).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("rules.memory-ful.overrides.db-1.above = 95%", "cannot override an unknown rule; did you mean memory-full?")]
    [InlineData("rules.memory-ful.above = 95%", "did you mean memory-full?")]
    [InlineData("rules.dsk.overrides.db-1.above = 95%", "did you mean disk?")]
    [InlineData("rules.unheard-of.overrides.db-1.above = 95%", "cannot override an unknown rule")]
    [InlineData("rules.disk2 { metrc = load, above = 1 }", "did you mean metric?")]
    public void Suggests_a_correction_for_a_misspelled_rule_or_key(string text, string error) =>
        Assert.Contains(error, Assert.Throws<HoconException>(() => LoadRules(DiskRule + text)).Message, StringComparison.Ordinal);

    private RuleSet LoadRules(string text)
    {
        File.WriteAllText(_path, text);
        return new RulesFile(_path, _ => null, new ChannelDependencies(TimeProvider.System, _ => null), StaticConfigSource.Empty).Read();
    }
}
