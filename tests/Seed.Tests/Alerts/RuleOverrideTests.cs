using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Replaying;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerts;

/// <summary>Overrides per node or label, and edits of default rules.</summary>
public sealed class RuleOverrideTests : IDisposable
{
    private const string Disk = "rules.disk { metric = system.filesystem.utilization, above = 90%, clear = 85% }\n";
    private const string NearlyFull = "rules.filesystem-nearly-full";

    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("backup", true)]
    [InlineData("apt-daily", false)]
    [InlineData("apt-daily-upgrade", false)]
    [InlineData("dnf-makecache", false)]
    [InlineData("plocate-updatedb", false)]
    public void Short_runs_of_system_maintenance_jobs_do_not_alert_by_default(string job, bool isCovered)
    {
        var condition = Assert.IsType<ThresholdCondition>(DefaultRules.Set.Find("job-short")!.Condition);
        Assert.Equal(isCovered, condition.Attributes.Fit(_ => job));
    }

    [Fact]
    public void A_node_has_its_own_threshold_and_clear_follows()
    {
        var s = AlertScenario.ToOps(Disk + "rules.disk.overrides.db-1.above = 95%").Nodes("DB-1", "web-1");
        s.Full("DB-1", 0.93).Full("web-1", 0.93).Pass(3);
        Assert.Equal("web-1", Assert.Single(s.Book.Open.Values).Node);
        Assert.Contains("(limit 95%)", s.Full("DB-1", 0.96).Pass(3).Alert("a2").Text, StringComparison.Ordinal);
        Assert.Equal(AlertState.Firing, s.Full("DB-1", 0.91).Pass(3).Alert("a2").State);
        Assert.Equal(AlertState.Resolved, s.Full("DB-1", 0.89).Pass(3).Alert("a2").State);
    }

    [Fact]
    public void A_node_name_wins_over_labels_and_keeps_their_other_settings()
    {
        var s = AlertScenario.ToOps(
            Disk + """rules.disk.overrides { db-1.above = 50%, "role=db" { above = 70%, severity = critical }, "ci-*".enabled = off }""");
        s.Node("db-1", ("role", "db")).Node("db-2", ("role", "db")).Nodes("ci-1");
        var alert = Assert.Single(s.Full("db-1", 0.6).Full("db-2", 0.6).Full("ci-1", 0.99).Pass(3).Book.Open.Values);
        Assert.Equal(("db-1", Severity.Critical), (alert.Node, alert.Severity));
        Assert.Equal(2, s.Full("db-2", 0.75).Pass(3).Book.Open.Count);
    }

    [Fact]
    public void Raising_the_threshold_above_the_value_ends_the_alert()
    {
        var s = AlertScenario.ToOps(Disk).Nodes("db-1").Full("db-1", 0.93).Pass(3);
        s.Use(Disk + "rules.disk.overrides.db-1.above = 95%").Pass(3);
        Assert.Equal(AlertState.Resolved, s.Alert("a1").State);
    }

    [Fact]
    public void A_rule_that_is_turned_off_for_a_node_and_on_again_fires_again()
    {
        var s = AlertScenario.ToOps(Disk).Nodes("db-1").Full("db-1", 0.93).Pass(3);
        s.Use(Disk + "rules.disk.overrides.db-1.enabled = off").Sweep();
        Assert.Equal("the rule no longer covers it", s.Alert("a1").Ended);
        Assert.Equal(AlertState.Firing, s.Use(Disk).Pass(3).Alert("a2").State);
    }

    [Fact]
    public void Rules_on_states_and_their_replay_use_overrides()
    {
        const string Rule = "state = down, for = 10s, overrides { slow.for = 1m, off.enabled = off }";
        string[] names = ["fast", "slow", "off"];
        var s = AlertScenario.ToOps($"rules.away {{ {Rule} }}").Nodes(names);
        Array.ForEach(names, name => s.State(name, AvailabilityDown));
        Assert.Equal("fast", Assert.Single(s.Pass(30).Book.Open.Values).Node);

        var query = new ReplayQuery { Name = "away", Rule = s.Rules.Find("away")!.Definition, ToMs = 100_000 };
        var down = new NodeStanding { State = AvailabilityDown };
        FleetNode[] nodes = [.. names.Select(n => new FleetNode { NodeId = n, Identity = new NodeIdentity { Name = n }, Standing = down })];
        var answer = RuleReplayReader.ReadStates(RuleReplayReader.RuleOf(query), query, nodes, nodes, new EventsAnswer());
        Assert.Equal([("fast", 10_000L), ("slow", 60_000L)], answer.Firings.Select(f => (f.Node, f.FromMs)));
    }

    [Theory]
    [InlineData(NearlyFull + ".above = 95%", "filesystem-nearly-full", 0.95, 0.92)]
    [InlineData(NearlyFull + ".above = 80%", "filesystem-nearly-full", 0.8, 0.7733)]
    [InlineData(NearlyFull + " { above = 80%, clear = 60% }", "filesystem-nearly-full", 0.8, 0.6)]
    [InlineData(NearlyFull + " { above = 80%, overrides.db-1.above = 90% }", "filesystem-nearly-full", 0.9, 0.8733)]
    [InlineData(NearlyFull + ".overrides.db-1 { above = 80%, clear = 50% }", "filesystem-nearly-full", 0.8, 0.5)]
    [InlineData("rules.mine = ${" + NearlyFull + "} { nodes = db-1, above = 45% }", "mine", 0.45, 0.435)]
    [InlineData("rules.swap-storm.above = 200", "swap-storm", 200, 40)]
    [InlineData("rules.disk-worn.overrides.db-1.below = 30%", "disk-worn", 0.3, 0.3)]
    [InlineData("rules.p { process = nginx, overrides.db-1.fewer-than = 4 }", "p", 4, 4)]
    public void Clear_follows_a_changed_threshold_also_in_a_replay(string text, string name, double threshold, double clear)
    {
        var rules = Read(text);
        Assert.Empty(rules.Doubts);
        var replayed = RuleReplayReader.RuleOf(new ReplayQuery { Name = name, Rule = rules.Find(name)!.Definition });
        Assert.All([rules.Find(name)!, replayed], rule =>
        {
            var condition = (ThresholdCondition)rule.For("db-1", ImmutableDictionary<string, string>.Empty)!.Condition;
            Assert.Equal((threshold, clear), (condition.Threshold, Math.Round(condition.Clear, 4)));
        });
    }

    [Theory]
    [InlineData("nodes = db-1")]
    [InlineData("nodes = [db-1, db-2]")]
    [InlineData("nodes = \"role=db\"")]
    [InlineData("nodes { name = db-1 }")]
    [InlineData("nodes.labels.role = db")]
    public void Limiting_a_default_rule_to_some_nodes_gets_a_warning(string nodes)
    {
        var rules = Read($"{NearlyFull} {{ {nodes}, above = 95% }}");
        var rule = rules.Find("filesystem-nearly-full")!;
        Assert.NotNull(rule.For("db-1", new Dictionary<string, string> { ["role"] = "db" }));
        Assert.Null(rule.For("web-1", new Dictionary<string, string>()));
        Assert.Contains("off for all other nodes", Assert.Single(rules.Doubts), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(NearlyFull + ".nodes = \"!db-1\"")]
    [InlineData(NearlyFull + ".overrides { \"*\".enabled = off, db-1.enabled = on }")]
    [InlineData("rules.filesystem-full-soon.enabled = off")]
    [InlineData("routes = [ { match.rule = [\"filesystem-*\", receiver-broken, \"!mine\"] } ]")]
    public void A_deliberate_edit_gets_no_warning(string text) => Assert.Empty(Read(text).Doubts);

    [Theory]
    [InlineData(NearlyFull + ".overrides.db-1.above = 95", "overrides.db-1.above is 95, and system.filesystem.utilization is never more")]
    [InlineData("rules.memory-ful.enabled = off", "no rule has this name; did you mean memory-full?")]
    [InlineData("routes = [ { match.rule = \"filesystems-*\" } ]", "routes[0].match.rule: no rule matches \"filesystems-*\"")]
    [InlineData("rules.x { state = down, inhibits.rules = job-lat }", "no rule matches \"job-lat\"; did you mean job-late?")]
    public void A_probable_mistake_gets_a_warning(string text, string warning) =>
        Assert.Contains(warning, Assert.Single(Read(text).Doubts), StringComparison.Ordinal);

    [Theory]
    [InlineData("db-1 = 95%", "it must be a block for a node or a label, such as db-1 { above = … }")]
    [InlineData("db-1.below = 95%", "rules.disk.overrides.db-1.below is no key")]
    [InlineData("db-1.clear = 80%", "clear needs above in the same override")]
    [InlineData("db-1 { above = 80%, clear = 90% }", "clear must be below the limit")]
    [InlineData("db-1.example.above = 95%", "in quotes: overrides.\"db-1.example\"")]
    [InlineData("db-1.example.org.above = 95%", "in quotes: overrides.\"db-1.example.org\"")]
    public void A_malformed_override_is_refused(string text, string error) => Assert.Contains(
        error, Assert.Throws<HoconException>(() => Read($"{Disk}rules.disk.overrides {{ {text} }}")).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("rules.memory-ful.overrides.db-1.above = 95%", "no rule with this name to change; did you mean memory-full?")]
    [InlineData("rules.memory-ful.above = 95%", "did you mean memory-full?")]
    [InlineData("rules.dsk.overrides.db-1.above = 95%", "did you mean disk?")]
    [InlineData("rules.unheard-of.overrides.db-1.above = 95%", "no rule with this name to change")]
    [InlineData("rules.disk2 { metrc = load, above = 1 }", "did you mean metric?")]
    public void A_misspelled_rule_gets_a_suggestion(string text, string error) =>
        Assert.Contains(error, Assert.Throws<HoconException>(() => Read(Disk + text)).Message, StringComparison.Ordinal);

    private RuleSet Read(string text)
    {
        File.WriteAllText(_path, text);
        return new RulesFile(_path, _ => null, new ChannelDependencies(TimeProvider.System, _ => null)).Read();
    }
}
