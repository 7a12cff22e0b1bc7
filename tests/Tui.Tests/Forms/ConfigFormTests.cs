using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Tests.Forms;

public sealed class ConfigFormTests : EntryFormTestBase
{
    public ConfigFormTests()
    {
        Type("9");
        SampleConfig.LoadRules(_state);
    }

    [Fact]
    public void Editing_a_built_in_rule_stores_only_the_changed_keys()
    {
        Open('E', SampleConfig.BuiltInRule);
        Set("Threshold", "80");
        Set("For", "");
        Set("Summary", "{node} is full");
        Set("Override for node", "role=db");
        Set("  Threshold", "95");
        var put = Save();

        Assert.Equal(("rules", "filesystem-full", "d1"), (put.Kind, put.Name, put.Precondition.IfMatch.Single()));
        AssertBody("above = 80%, for = null, text = \"{node} is full\", overrides.\"role=db\".above = 95%", put);
        Assert.Null(_state.Form);
        Assert.Equal(("Saved rule filesystem-full", true), _state.Notice);
    }

    [Fact]
    public void A_rule_with_only_pending_alerts_shows_their_count()
    {
        var alert = new AlertInfo { Rule = SampleConfig.BuiltInRule.Name, NodeId = "n1", State = AlertState.Pending };
        _state.Alerts.Apply(new AlertsFrame { Full = true, Alerts = { alert } });
        Assert.Matches("filesystem-full +1 pending", ScreenText);
    }

    [Fact]
    public void A_new_log_rule_stores_its_pattern_as_text()
    {
        Type(":new-log-rule\r");
        Set("Name", "errors");
        Set("Text", "[error] ${HOME}");
        Set("Log", "file:/var/log/app.log");
        AssertBody("log = \"[error] ${HOME}\", in = \"file:/var/log/app.log\"", Save());
    }

    [Fact]
    public void A_rule_that_a_node_cannot_evaluate_is_shown_as_unknown()
    {
        var alert = new AlertInfo { Id = "a1", Rule = "log-rule-failing", Attributes = { ["log_rule"] = SampleConfig.BuiltInRule.Name } };
        _state.Alerts.Apply(new AlertsFrame { Full = true, Alerts = { alert } });
        Assert.Matches("filesystem-full +1 unknown", ScreenText);
    }

    [Fact]
    public void A_stored_rule_that_is_not_in_effect_shows_its_problem()
    {
        var rule = SampleConfig.ModifiedRule;
        rule.Problem = "unknown key";
        _state.View.GetRequests(_state).Single().OnResponse(new ConfigList { Items = { rule } });
        Assert.Matches("(?s)filesystem-full +invalid.*unknown key", ScreenText);
    }

    [Fact]
    public void Entering_the_built_in_value_removes_the_override()
    {
        Open('E', SampleConfig.ModifiedRule);
        Assert.Equal("", GetField("Resolve at").Text);
        Set("Threshold", "97%");
        AssertBody("for = 1m", Save());
    }

    [Fact]
    public void Editing_a_check_keeps_its_secrets()
    {
        Type(":edit-check shop\n");
        Respond<GetConfig>(SampleConfig.Check);
        Set("Interval", "");
        Set("Expected status codes", "200, 301");
        AssertBody(
            "http = \"https://shop.example/\", headers.Authorization = \"<secret>\", status = [200, 301]",
            Save());
    }

    [Fact]
    public void A_concurrent_change_is_reported_and_reloading_keeps_the_input()
    {
        Open('E', SampleConfig.BuiltInRule);
        Set("Threshold", "85%");
        Set("Override for node", "db-1");
        Set("  Enabled", "off");
        Run<PutConfig>("Save", new QueryRefused { Reason = QueryRefusal.PreconditionFailed });
        Respond<PutConfig>(new QueryRefused { Reason = QueryRefusal.PreconditionFailed });
        Assert.StartsWith("Someone else has changed", _state.Form!.Message.Text, StringComparison.Ordinal);

        Run<GetConfig>("Reload", SampleConfig.ModifiedRule);
        Assert.Contains("replaces the current value of \"Threshold\": 80%", _state.Form.Message.Text, StringComparison.Ordinal);
        var put = Save();
        Assert.Equal("7", put.Precondition.IfMatch.Single());
        AssertBody("above = 85%, for = 1m, overrides.db-1.enabled = false", put);
    }

    [Theory]
    [InlineData('E')]
    [InlineData('D')]
    public void An_entry_from_a_file_is_read_only_and_shows_its_location(char key)
    {
        Open(key, SampleConfig.FileRule);
        Assert.EndsWith("/etc/clustermonitor/rules.conf:12", _state.Form!.Message.Text, StringComparison.Ordinal);
        Assert.Equal(["Close"], _state.Form.Actions.Select(a => a.Name));
    }

    [Fact]
    public void Deleting_requires_confirmation_and_sends_the_revision()
    {
        Type("2");
        SampleViews.LoadChecks(_state);
        Open('D', SampleConfig.Check);
        Assert.Equal("Cancel", _state.Form!.Actions[0].Name);
        Assert.Empty(_state.PendingCommands);

        var delete = Run<DeleteConfig>("Delete", new ConfigResult());
        Assert.Equal(("checks", "shop", "3"), (delete.Kind, delete.Name, delete.Precondition.IfMatch.Single()));
        Assert.Equal(("Deleted check shop", true), _state.Notice);
    }

    [Theory]
    [InlineData("""{"v":{"a.b":["!nfs*","null",1.5,"","${x}"],"n":null}}""")]
    [InlineData("""{"v":[{"rules":"filesystem-*","same":["node"]}]}""")]
    public void Lists_and_objects_survive_formatting_and_parsing(string json)
    {
        var value = ConfigValueText.ParseBody(json).Fields[0].Value;
        Assert.Equal(value.ToHocon(), ConfigValueText.Parse("v", ConfigValueText.Format(value)).ToHocon());
    }

    private void Open(char key, ConfigItem item)
    {
        Press(key);
        Respond<GetConfig>(item);
    }
}
