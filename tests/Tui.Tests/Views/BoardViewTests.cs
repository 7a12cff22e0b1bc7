using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Tui.Forms.Boards;
using Hocon;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class BoardViewTests : ViewTestBase
{
    public BoardViewTests()
    {
        Type("6");
        SampleBoard.Load(_state);
        Type("\n");
        SampleBoard.Load(_state);
        Assert.Contains("Web servers", ScreenText, StringComparison.Ordinal);
    }

    private BoardQuery Query => (BoardQuery)_state.View.GetRequests(_state).Single().Request;

    [Fact]
    public void Only_the_panels_on_the_screen_are_requested()
    {
        Assert.Equal([0, 1, 2, 3, 4], Query.Panels);

        Press(Key.CursorDown);
        Press(Key.CursorDown);
        Type("\n");
        Assert.Contains("Backends", ScreenText, StringComparison.Ordinal);
        Assert.Contains(6, Query.Panels);

        Press(Key.CursorDown);
        Type("\n");
        Assert.DoesNotContain("Requests", ScreenText, StringComparison.Ordinal);
        Assert.Equal([6], Query.Panels);
    }

    [Fact]
    public void Variables_are_chosen_by_typing_and_the_range_follows_time_travel()
    {
        Type("/web ");
        Press(Key.CursorDown);
        Type(" \n{");

        Assert.Equal(["web-1", "web-2"], Query.Variables.Single().Selected);
        Assert.Equal(SampleFleet.Now.AddMinutes(-1).ToUnixTimeSeconds() * 1000, Query.ToMs);
    }

    [Fact]
    public void A_note_is_shown_with_other_warnings_and_the_number_of_omitted_bars()
    {
        var frame = SampleBoard.CreateFrame();
        frame.Panels[2].Data.Warnings.Add(["differs from Grafana", "slow"]);
        _state.View.GetRequests(_state).Single().OnResponse(frame);

        Assert.Contains("differs from Grafana; slow; 3 more", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_new_wall_link_warns_about_an_unknown_value()
    {
        var variable = new BoardVariable { Name = "node", Selected = { "web-3" }, Options = { "web-1" } };
        var form = new WallLinkForm("web", "1h", [variable]);
        form.Actions[0].Run(_state);
        _state.PendingCommands.Dequeue().OnResponse(new ConfigResult { GeneratedSecret = "https://monitor.example/wall#secret" });
        _state.PendingCommands.Dequeue().OnResponse(new BoardFrame { Variables = { variable } });

        Assert.Contains("has no option \"web-3\"", _state.Form!.Message!.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("p", "processes")]
    [InlineData("W", "changes")]
    public void The_cursor_leads_to_the_highest_node_at_its_time(string key, string view)
    {
        var nodes = _state.Fleet.Rows.Take(2).ToList();
        var frame = SampleBoard.CreateFrame();
        (frame.StepMs, frame.StartMs) = (15_000, SampleFleet.Now.AddHours(-1).ToUnixTimeSeconds() * 1000);
        var series = frame.Panels[3].Data.Series;
        (series[0].Node, series[1].Node) = (nodes[0].Name, nodes[1].Name);
        series[1].Values[236] = 500;
        _state.View.GetRequests(_state).Single().OnResponse(frame);
        Press(Key.CursorDown);
        Type("\n");
        Assert.Contains("move the cursor", ScreenText, StringComparison.Ordinal);

        for (var i = 0; i < 3 && !ScreenText.Contains("out 500", StringComparison.Ordinal); i++)
        {
            Press(Key.CursorLeft);
        }

        Type(key + "\n");
        Assert.Equal((view, nodes[1].Id), (_state.View.Name, _state.Node.Id));
        Assert.Equal(frame.StartMs + (236 * 15_000), _state.TimeTravel.SelectedTimeMs);
    }

    [Fact]
    public void An_application_opens_its_board_for_that_instance()
    {
        Type("P");
        SampleViews.LoadApplications(_state);
        Assert.Contains("Commands 812/s  Clients 9 *", ScreenText, StringComparison.Ordinal);

        Type("\n");
        Assert.Equal("redis", Query.Name);
        Assert.Equal(
            [$"node={_state.Fleet.Rows.First().Name}", "application=sessions"], Query.Variables.Select(v => $"{v.Name}={v.Selected[0]}"));
    }

    [Fact]
    public void A_moved_panel_stays_selected()
    {
        const string Body = """{"panels":[{"query":"a"},{"query":"b"},{"query":"c"}]}""";
        var board = new ConfigItem { Name = "web", Revision = "5", Source = ConfigItemSource.Store, Body = Body };
        Type(":move-up\n");
        _state.Apply(_state.PendingCommands.Dequeue(), board);
        Assert.Empty(_state.PendingCommands);

        foreach (var order in new[] { "b.*a.*c", "a.*c.*b" })
        {
            Type(":move-down\n");
            _state.Apply(_state.PendingCommands.Dequeue(), board);
            var command = _state.PendingCommands.Dequeue();
            Assert.Matches($"(?s)\\[.*{order}", ((PutConfig)command.Request).Body);
            _state.Apply(command, new ConfigResult());
        }
    }

    [Fact]
    public void Editing_a_panel_keeps_the_other_panels_and_the_settings_without_a_field()
    {
        Press(Key.CursorRight);
        Type("E");
        const string Body = """{"title":"Web","panels":[{"query":"a"},{"query":"b","legend":"{node}","stacked":true}]}""";
        var board = new ConfigItem { Name = "web", Revision = "5", Source = ConfigItemSource.Store, Body = Body };
        _state.Apply(_state.PendingCommands.Dequeue(), board);
        _state.Form!.Fields.Single(field => field.Label == "Query 2").Edit("sum(");
        _state.Form.Actions[0].Run(_state);
        var request = _state.PendingCommands.Dequeue();
        _state.Apply(request, new QueryRefused { Field = "panels.1.queries.1.query", Detail = "is invalid" });

        const string Expected = """
            title = Web
            panels = [{ query = a }, { stacked = true, type = line, queries = [{ query = b, legend = "{node}" }, { query = "sum(" }] }]
            """;
        Assert.Equal(ConfigJson.Serialize(HoconReader.Read(Expected, "")), ((PutConfig)request.Request).Body);
        Assert.Equal(("Query 2", "is invalid"), (_state.Form.FieldToFocus!.Label, _state.Form.FieldToFocus.Error));
    }
}
