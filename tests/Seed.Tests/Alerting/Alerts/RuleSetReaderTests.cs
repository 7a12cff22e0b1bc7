using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class RuleSetReaderTests
{
    [Theory]
    [InlineData("rules.x {\n  metric = a }", "rules.conf:1:9", "rules.x", "above, below, reaches")]
    [InlineData(
        "rules.x {\n  metric = a\n  above = 1\n  form = 3m\n}", "rules.conf:4:10", "unknown key \"rules.x.form\"", "did you mean for?")]
    [InlineData(
        "rules.x { metric = a, above = much }",
        "rules.conf:1:31",
        "rules.x.above must be a number, a percentage such as 90%",
        "got \"much\"")]
    [InlineData(
        "rules.x { metric = a, above = 1, for = soon }", "rules.conf:1:40", "rules.x.for must be a duration such as 10s", "got \"soon\"")]
    [InlineData(
        "rules.x { metric = a, above = 90%, clear = 95% }", "rules.conf:1:44", "rules.x.clear must be at or below the threshold", "")]
    [InlineData(
        "rules.x { state = [gone] }",
        "rules.conf:1:20",
        "rules.x.state must be one of down, joining, left, suspect, unreachable, up",
        "got \"gone\"")]
    [InlineData(
        "rules.x { state = down, metric = a, above = 1 }",
        "rules.conf:1:9",
        "rules.x: conflicting conditions; set only one of state and metric",
        "")]
    [InlineData(
        "rules.x { state = down, severity = fatal }",
        "rules.conf:1:36",
        "rules.x.severity must be one of critical, info, warning",
        "got \"fatal\"")]
    [InlineData(
        "rules.x { state = down, text = \"{node\" }", "rules.conf:1:32", "rules.x.text contains an empty or unclosed placeholder", "{{")]
    [InlineData("rules.x = 5", "rules.conf:1:11", "rules.x must be a block", "is a number")]
    [InlineData("rules.\"a b\" { state = down }", "rules.conf:1:13", "rule name must be", "")]
    [InlineData("rules.receiver-broken { state = down }", "rules.conf:1:23", "rule name is reserved", "")]
    [InlineData(
        "routes = [ { receivers = [ops] } ]",
        "rules.conf:1:26",
        "routes[0].receivers refers to unknown receiver \"ops\"",
        "no receivers are defined")]
    [InlineData(
        "receivers.a {}\nroutes = [ { receivers = [b] } ]",
        "rules.conf:2:26",
        "refers to unknown receiver \"b\"",
        "available receivers: a")]
    [InlineData(
        "receivers.a { quiet { from = \"25:00\", to = \"07:00\" } }",
        "rules.conf:1:30",
        "receivers.a.quiet.from must be a time of day",
        "22:00")]
    [InlineData(
        "receivers.a { quiet { from = \"22:00\", to = \"07:00\", zone = Mars } }",
        "rules.conf:1:60",
        "receivers.a.quiet.zone has invalid value \"Mars\"",
        "Europe/Berlin")]
    [InlineData("grouping { by = rule, waite = 3s }", "rules.conf:1:31", "unknown key \"grouping.waite\"", "did you mean wait?")]
    [InlineData("rules.a { metric = m, abov = 90% }", "rules.conf:1:30", "unknown key \"rules.a.abov\"", "did you mean above?")]
    [InlineData("rulez {}", "rules.conf:1:7", "unknown key \"rulez\"", "did you mean rules?")]
    public void Error_includes_the_file_line_column_key_and_a_hint(string text, string position, string error, string hint)
    {
        var e = Assert.Throws<HoconException>(() => AlertScenario.ParseRules(text));
        Assert.StartsWith(position, e.Message, StringComparison.Ordinal);
        Assert.Contains(error, e.Message, StringComparison.Ordinal);
        Assert.Contains(hint, e.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', e.Message);
    }

    [Fact]
    public void Parses_a_process_rule_with_a_node_selector()
    {
        var rule = Assert.Single(AlertScenario.ParseRules("""
            rules.backup {
              process = "python3 advertiseserver.py"
              for = 1m
              severity = critical
              nodes { group = web, name = ["web-*", "!web-test*"] }
            }
            """).Rules);
        Assert.Equal("python3 advertiseserver.py", rule.ProcessCommand);
        Assert.Equal(60_000, rule.ForMs);
        Assert.Equal(Severity.Critical, rule.Severity);
        var webLabels = new Dictionary<string, string> { ["group"] = "web" };
        Assert.True(rule.Nodes.Matches("web-1", webLabels));
        Assert.True(rule.Nodes.Matches("WEB-1", webLabels));
        Assert.False(rule.Nodes.Matches("Web-Test1", webLabels));
        Assert.False(rule.Nodes.Matches("web-test1", webLabels));
        Assert.False(rule.Nodes.Matches("web-1", new Dictionary<string, string>()));
    }

    [Theory]
    [InlineData("nginx", "nginx.service")]
    [InlineData("backup.timer", "backup.timer")]
    public void Unit_rule_adds_the_unit_to_the_watch_list_of_matching_nodes(string configuredName, string unit)
    {
        var rules = AlertScenario.ParseRules($"rules.web {{ unit = {configuredName}, nodes {{ name = web-1 }} }}");
        Assert.Equal([unit], rules.WithOnlyWatchingRules().GetWatchList("web-1", new Dictionary<string, string>()).Units);
        Assert.Empty(rules.GetWatchList("db-1", new Dictionary<string, string>()).Units);
        Assert.Contains(
            "must be the name of a systemd unit",
            Assert.Throws<HoconException>(() => AlertScenario.ParseRules("rules.web { unit = \"app-*\" }")).Message);
    }

    [Theory]
    [InlineData("90%", 0.9)]
    [InlineData("0.5", 0.5)]
    [InlineData("10GiB", 10_737_418_240)]
    [InlineData("500ms", 0.5)]
    [InlineData("2m", 120)]
    public void Parses_a_threshold_as_a_ratio_size_or_duration(string text, double value)
    {
        Assert.True(ThresholdParser.TryParse(text, out var parsed));
        Assert.Equal(value, parsed, 9);
    }

    [Fact]
    public void Routes_and_mutes_match_node_names_case_insensitively()
    {
        var alert = new AlertInfo { Id = "a1", Rule = "disk", Node = "Web-1" };
        var routes = AlertScenario.ParseRules(
            "receivers.ops {}\nroutes = [ { match { node = \"web-*\" }, receivers = ops }, { match { labels { node = WEB-1 } }, receivers "
                + "= ops } ]").Routes;
        Assert.All(routes, r => Assert.True(r.Labels.Matches(key => AlertFields.GetValue(alert, key))));

        var (now, untilMs) = (new ClockReading(0, 0), 60_000);
        Assert.True(new Mute(new MuteInfo { Node = "WEB-1", UntilMs = untilMs }, now).Matches(alert));
        Assert.True(new Mute(new MuteInfo { Labels = { ["node"] = "web*" }, UntilMs = untilMs }, now).Matches(alert));
        Assert.False(new Mute(new MuteInfo { Rule = "DISK", UntilMs = untilMs }, now).Matches(alert));
    }

    [Fact]
    public void Quiet_hours_with_equal_start_and_end_cover_the_whole_day()
    {
        var quietHours = AlertScenario.ParseRules("receivers.a { quiet { from = \"00:00\", to = \"00:00\" } }").QuietHoursByReceiver["a"];
        Assert.All([0L, 43_200_000, 86_399_999], ms => Assert.True(quietHours.ShouldDefer(Severity.Warning, ms)));
        Assert.False(quietHours.ShouldDefer(Severity.Critical, 0));
    }

    [Fact]
    public void Patterns_support_inclusion_and_exclusion()
    {
        Assert.True(new Patterns(["!tmpfs", "!nfs*"]).Matches("ext4"));
        Assert.False(new Patterns(["!tmpfs", "!nfs*"]).Matches("nfs4"));
        Assert.False(new Patterns(["web-*", "!web-9"]).Matches("web-9"));
        Assert.False(new Patterns(["web-*"]).Matches("db-1"));
        Assert.True(new Patterns([""]).Matches(""));
        Assert.False(new Patterns([""]).Matches("0"));
    }

    [Fact]
    public void Template_replaces_line_breaks_and_truncates_long_values()
    {
        var text = TextTemplate.Parse("{node}: {mountpoint} {{x}} {nothing}", out var error);
        Assert.Null(error);
        Assert.Equal("a  b: /\u00a0 {x} ?", text.Render(n => n switch { "node" => "a\r\nb", "mountpoint" => "/\u00a0", _ => null }));
        Assert.Equal(TextTemplate.MaxLength, text.Render(_ => new string('x', 10_000)).Length);
    }

    [Theory]
    [InlineData("load {instance} is high", "load is high")]
    [InlineData("{instance} load is high", "load is high")]
    [InlineData("load{instance} is  high", "load is  high")]
    public void Template_leaves_no_extra_space_for_an_empty_value(string template, string expected) =>
        Assert.Equal(expected, TextTemplate.Parse(template, out _).Render(_ => ""));

    [Theory]
    [InlineData("run `umount {path}` for {path}", "/srv", "run `umount /srv` for /srv")]
    [InlineData("run `ls {path} -l` for {path} now", "/a'; b", @"run `ls '/a'\''; b' -l` for /a'; b now")]
    [InlineData("`{path}` or `ls '{path}'`", "/a b", "`/a b` or `ls '/a b'`")]
    public void An_argument_of_a_command_is_quoted_for_the_shell(string template, string value, string expected) =>
        Assert.Equal(expected, TextTemplate.Parse(template, out _).Render(_ => value));
}
