using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class RuleSetReaderTests
{
    [Theory]
    [InlineData("rules.x {\n  metric = a }", "rules.conf:1:9", "rules.x", "above, below, reaches")]
    [InlineData("rules.x {\n  metric = a\n  above = 1\n  form = 3m\n}", "rules.conf:4:10", "rules.x.form is no key", "did you mean for?")]
    [InlineData("rules.x { metric = a, above = much }", "rules.conf:1:31", "rules.x.above is \"much\"", "90%")]
    [InlineData("rules.x { metric = a, above = 1, for = soon }", "rules.conf:1:40", "rules.x.for is \"soon\"", "10s")]
    [InlineData("rules.x { metric = a, above = 90%, clear = 95% }", "rules.conf:1:44", "rules.x.clear must be below the limit", "")]
    [InlineData("rules.x { state = [gone] }", "rules.conf:1:20", "rules.x.state is \"gone\"", "unreachable")]
    [InlineData("rules.x { state = down, metric = a, above = 1 }", "rules.conf:1:9", "rules.x: it is about one of state and metric", "")]
    [InlineData(
        "rules.x { state = down, severity = fatal }", "rules.conf:1:36", "rules.x.severity is \"fatal\"", "critical, info, warning")]
    [InlineData("rules.x { state = down, text = \"{node\" }", "rules.conf:1:32", "rules.x.text has a {", "{{")]
    [InlineData("rules.x = 5", "rules.conf:1:11", "rules.x is a plain value", "block")]
    [InlineData("rules.\"a b\" { state = down }", "rules.conf:1:13", "a rule's name", "")]
    [InlineData("rules.receiver-broken { state = down }", "rules.conf:1:23", "this name is taken", "")]
    [InlineData("routes = [ { receivers = [ops] } ]", "rules.conf:1:26", "routes[0].receivers names \"ops\"", "there are none")]
    [InlineData("receivers.a {}\nroutes = [ { receivers = [b] } ]", "rules.conf:2:26", "names \"b\"", "there are a")]
    [InlineData(
        "receivers.a { quiet { from = \"25:00\", to = \"07:00\" } }", "rules.conf:1:30", "receivers.a.quiet.from must be a time", "22:00")]
    [InlineData(
        "receivers.a { quiet { from = \"22:00\", to = \"07:00\", zone = Mars } }",
        "rules.conf:1:60",
        "receivers.a.quiet.zone is \"Mars\"",
        "Europe/Berlin")]
    [InlineData("grouping { by = rule, waite = 3s }", "rules.conf:1:31", "grouping.waite is no key", "did you mean wait?")]
    [InlineData("rules.a { metric = m, abov = 90% }", "rules.conf:1:30", "rules.a.abov is no key", "did you mean above?")]
    [InlineData("rulez {}", "rules.conf:1:7", "rulez is no key", "did you mean rules?")]
    public void A_mistake_names_file_line_column_and_key_and_what_may_stand_there(string text, string place, string problem, string hint)
    {
        var e = Assert.Throws<HoconException>(() => AlertScenario.Read(text));
        Assert.StartsWith(place, e.Message, StringComparison.Ordinal);
        Assert.Contains(problem, e.Message, StringComparison.Ordinal);
        Assert.Contains(hint, e.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', e.Message);
    }

    [Fact]
    public void A_rule_is_five_lines()
    {
        var rule = Assert.Single(AlertScenario.Read("""
            rules.backup {
              process = "python3 advertiseserver.py"
              for = 1m
              severity = critical
              nodes { group = web, name = ["web-*", "!web-test*"] }
            }
            """).Rules);
        Assert.Equal("python3 advertiseserver.py", rule.Process);
        Assert.Equal(60_000, rule.ForMs);
        Assert.Equal(Severity.Critical, rule.Severity);
        var web = new Dictionary<string, string> { ["group"] = "web" };
        Assert.True(rule.Nodes.Fit("web-1", web));
        Assert.True(rule.Nodes.Fit("WEB-1", web));
        Assert.False(rule.Nodes.Fit("Web-Test1", web));
        Assert.False(rule.Nodes.Fit("web-test1", web));
        Assert.False(rule.Nodes.Fit("web-1", new Dictionary<string, string>()));
    }

    [Theory]
    [InlineData("nginx", "nginx.service")]
    [InlineData("backup.timer", "backup.timer")]
    public void A_rule_about_a_unit_has_agents_watch_it(string written, string unit)
    {
        var rules = AlertScenario.Read($"rules.web {{ unit = {written}, nodes {{ name = web-1 }} }}");
        Assert.Equal([unit], rules.WatchedOn("web-1", new Dictionary<string, string>()).Units);
        Assert.Empty(rules.WatchedOn("db-1", new Dictionary<string, string>()).Units);
        Assert.Contains(
            "must be the name of a unit of systemd",
            Assert.Throws<HoconException>(() => AlertScenario.Read("rules.web { unit = \"app-*\" }")).Message);
    }

    [Fact]
    public void An_operators_file_lies_over_the_default_rules()
    {
        var file = new RulesFile("no-such-file.conf", _ => null, new(TimeProvider.System, _ => null));
        var rules = file.Default;
        Assert.Contains(rules.Rules, r => r.Name == "node-unreachable");
        Assert.Contains(rules.Rules, r => r.Name == "filesystem-full-soon" && r.Condition is TrendCondition);
        Assert.Empty(rules.Receivers);
        Assert.Same(rules.Rules[0].Name, file.Changed()!.Rules[0].Name);
        Assert.Null(file.Changed());
    }

    [Fact]
    public void A_file_that_is_being_written_is_waited_for()
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, "receivers.push { type = ntfy, topic = x }");
        var file = new RulesFile(path, _ => null, new(TimeProvider.System, _ => null));
        Assert.Single(file.Changed()!.Receivers);
        File.WriteAllText(path, "");
        Assert.Null(file.Changed());
        File.WriteAllText(path, "receivers { push { type = ntfy, topic = x }, pull { type = ntfy, topic = y } }");
        Assert.Null(file.Changed());
        Assert.Equal(2, file.Changed()!.Receivers.Count);
        File.Delete(path);
    }

    [Theory]
    [InlineData("90%", 0.9)]
    [InlineData("0.5", 0.5)]
    [InlineData("10GiB", 10_737_418_240)]
    [InlineData("500ms", 0.5)]
    [InlineData("2m", 120)]
    public void A_limit_may_be_a_share_a_size_or_a_time(string text, double value)
    {
        Assert.True(ThresholdParser.TryParse(text, out var read));
        Assert.Equal(value, read, 9);
    }

    [Fact]
    public void Routes_and_silences_know_nodes_in_any_letter_case()
    {
        var alert = new AlertInfo { Id = "a1", Rule = "disk", Node = "Web-1" };
        var routes = AlertScenario.Read(
            "receivers.ops {}\nroutes = [ { match { node = \"web-*\" }, receivers = ops }, { match { labels { node = WEB-1 } }, receivers "
                + "= ops } ]").Routes;
        Assert.All(routes, r => Assert.True(r.Labels.Fit(key => AlertFields.Of(alert, key))));

        var (now, later) = (new ClockReading(0, 0), 60_000);
        Assert.True(new Silence(new SilenceInfo { Node = "WEB-1", UntilMs = later }, now).Fits(alert));
        Assert.True(new Silence(new SilenceInfo { Labels = { ["node"] = "web*" }, UntilMs = later }, now).Fits(alert));
        Assert.False(new Silence(new SilenceInfo { Rule = "DISK", UntilMs = later }, now).Fits(alert));
    }

    [Fact]
    public void Quiet_from_a_time_to_the_same_is_the_whole_day()
    {
        var quiet = AlertScenario.Read("receivers.a { quiet { from = \"00:00\", to = \"00:00\" } }").Quiet["a"];
        Assert.All([0L, 43_200_000, 86_399_999], ms => Assert.True(quiet.Hold(Severity.Warning, ms)));
        Assert.False(quiet.Hold(Severity.Critical, 0));
    }

    [Fact]
    public void Patterns_include_and_exclude()
    {
        Assert.True(new Patterns(["!tmpfs", "!nfs*"]).Fit("ext4"));
        Assert.False(new Patterns(["!tmpfs", "!nfs*"]).Fit("nfs4"));
        Assert.False(new Patterns(["web-*", "!web-9"]).Fit("web-9"));
        Assert.False(new Patterns(["web-*"]).Fit("db-1"));
        Assert.True(new Patterns([""]).Fit(""));
        Assert.False(new Patterns([""]).Fit("0"));
    }

    [Fact]
    public void Hostile_names_stay_on_one_line_and_long_ones_are_cut()
    {
        var text = TextTemplate.Parse("{node}: {mountpoint} {{x}} {nothing}", out var problem);
        Assert.Null(problem);
        Assert.Equal("a  b: /\u00a0 {x} ?", text.Fill(n => n switch { "node" => "a\r\nb", "mountpoint" => "/\u00a0", _ => null }));
        Assert.Equal(TextTemplate.Longest, text.Fill(_ => new string('x', 10_000)).Length);
    }

    [Theory]
    [InlineData("load {instance} is high", "load is high")]
    [InlineData("{instance} load is high", "load is high")]
    [InlineData("load{instance} is  high", "load is  high")]
    public void An_empty_value_leaves_no_extra_space(string template, string expected) =>
        Assert.Equal(expected, TextTemplate.Parse(template, out _).Fill(_ => ""));
}
