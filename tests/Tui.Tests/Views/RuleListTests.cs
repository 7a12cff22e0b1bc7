using ClusterMonitor.Tui.Commands.Entries;
using ClusterMonitor.Tui.Tests.Terminal;
using ClusterMonitor.Tui.Views.Rules;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class RuleListTests() : WindowTestBase(80, 24)
{
    [Fact]
    public void Unused_rules_are_folded_into_a_row_that_cannot_be_edited()
    {
        Type("9");
        var apache = new ConfigItem { Name = "apache-busy", Source = ConfigItemSource.Default, RuleStatus = new() { Unused = true } };
        _state.View.GetRequests(_state).Single()
            .OnResponse(new ConfigList { Items = { apache, new ConfigItem(apache) { Name = "redis-full" }, SampleConfig.FileRule } });

        Type("\e[FE");
        Assert.Matches(@"cpu-busy .*\n.*2 unused rules .*apache, redis", ScreenText);
        Assert.DoesNotContain("apache-busy", ScreenText);
        Assert.Empty(_state.PendingCommands);

        Assert.Contains(" expand ", ScreenText);
        Type("\r");
        Assert.Contains("─ apache-busy ─", ScreenText);
        Type("k");
        Assert.Contains(" collapse ", ScreenText);
    }

    [Fact]
    public void Rules_are_listed_as_sentences_by_topic_and_one_key_shows_the_expressions()
    {
        Type("9");
        var cpu = new ConfigItem(SampleConfig.FileRule) { Topic = "CPU", Sentence = "CPU usage is more than 90% for 15 min" };
        var node = new ConfigItem(SampleConfig.FileRule) { Name = "down", Topic = "Availability", Sentence = "A node is down" };
        _state.View.GetRequests(_state).Single().OnResponse(new ConfigList { Items = { cpu, node } });
        Type("\e[H");
        Assert.Matches(@"A node is down .* down .*\n│ CPU usage is more than 90% for 15 min .* cpu-busy", ScreenText);
        Type("e");
        Assert.Matches("cpu-busy .* cpu +> 90%", ScreenText);
    }

    [Fact]
    public void A_failing_rule_shows_its_error_and_last_evaluation()
    {
        Type("9");
        var timeMs = SampleFleet.Now.AddMinutes(-4).ToUnixTimeMilliseconds();
        var status = new RuleStatus { State = "no-data", Error = "overflow", Warning = "cannot be evaluated", EvaluatedMs = timeMs };
        _state.View.GetRequests(_state).Single()
            .OnResponse(new ConfigList { Items = { new ConfigItem(SampleConfig.FileRule) { RuleStatus = status } } });
        Type("\e[H");

        Assert.Matches("(?s)cpu-busy +failing.*cannot be evaluated.*last evaluated .*18:00:02", ScreenText);
    }

    [Fact]
    public void A_new_filter_selects_its_first_match_and_lists_unused_rules_last()
    {
        Type("9");
        var items = new[] { "disk-a", "disk-b", "disk-c", "other" }.Select(name =>
            new ConfigItem(SampleConfig.FileRule) { Name = name, RuleStatus = new RuleStatus { Unused = name == "disk-a" } });
        _state.View.GetRequests(_state).Single().OnResponse(new ConfigList { Items = { items } });

        Type("\e[F/disk-\r");

        Assert.Matches("(?s) 1/3 .*disk-b.*disk-c.*disk-a.*─ disk-b ─", ScreenText);
    }

    [Fact]
    public void One_key_shows_the_full_error_in_the_rules_file()
    {
        _state.Alerts.Apply(new AlertsFrame { Full = true, RulesProblem = $"rules.conf:1:63: {new string('x', 200)} did you mean above?" });

        Type("9i");

        Assert.Contains("did you mean above?", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void Firing_rules_are_listed_first()
    {
        Type("9");
        var quiet = new ConfigItem(SampleConfig.FileRule) { Name = "a-quiet-rule" };
        _state.View.GetRequests(_state).Single().OnResponse(new ConfigList { Items = { quiet, SampleConfig.FileRule } });
        _state.Alerts.Apply(SampleAlerts.CreateFrame());
        Type("\e[H");

        Assert.Matches(@"(?s)cpu-busy +1 firing.*a-quiet-rule", ScreenText);
    }

    [Fact]
    public void A_rule_that_was_found_by_name_is_listed_before_other_matches()
    {
        Type("9");
        _state.View.ShowItem(_state, "cpu-busy");
        var other = new ConfigItem(SampleConfig.FileRule) { Name = "a-cpu-busy-rule" };
        _state.View.GetRequests(_state).Single().OnResponse(new ConfigList { Items = { other, SampleConfig.FileRule } });
        Type("\e[H");

        Assert.Matches(@"│ cpu-busy .*\n│ a-cpu-busy-rule", ScreenText);
    }

    [Fact]
    public void A_search_for_disk_finds_the_file_system_rules()
    {
        var rules = new ConfigList { Items = { new ConfigItem(SampleConfig.FileRule) { Name = "filesystem-full" } } };
        Type(":disk");
        Assert.DoesNotContain("filesystem-full", ScreenText);
        Respond(GetActiveRequest<ListConfig>(), rules);
        Assert.Contains("filesystem-full", ScreenText);

        Type("\u0015rules disk\r");
        _state.View.GetRequests(_state).Single().OnResponse(rules);
        Type("\e[H");
        Assert.Matches(@"(?s)rules: disk.*│ filesystem-full", ScreenText);
    }

    [Fact]
    public void The_list_command_truncates_a_long_query_to_one_line()
    {
        var item = new ConfigItem { Source = ConfigItemSource.Store, Body = $$"""{"query":"a\n  / {{new string('b', 400)}}"}""" };

        Assert.Equal($"a / {new string('b', 63)}...", RuleCommands.FormatCondition(new RuleRow(item)));
    }
}
