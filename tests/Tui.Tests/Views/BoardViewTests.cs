using ClusterMonitor.Client.Configuration;
using Hocon;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class BoardViewTests : ViewTestBase
{
    public BoardViewTests()
    {
        _state.LiveFleet.Seed.SupportsConfig = true;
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
        Type("vweb ");
        Press(Key.CursorDown);
        Type(" \n{");

        Assert.Equal(["web-1", "web-2"], Query.Variables.Single().Selected);
        Assert.Equal(SampleFleet.Now.AddMinutes(-1).ToUnixTimeSeconds() * 1000, Query.ToMs);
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
        _state.Apply(request, new QueryRefused { Field = "panels.1.queries.1.query", Text = "web.panels[1].queries[1].query is invalid" });

        const string Expected = """
            title = Web
            panels = [{ query = a }, { stacked = true, type = line, queries = [{ query = b, legend = "{node}" }, { query = "sum(" }] }]
            """;
        Assert.Equal(ConfigJson.Serialize(HoconReader.Read(Expected, "")), ((PutConfig)request.Request).Body);
        Assert.Equal(("Query 2", "query is invalid"), (_state.Form.FieldToFocus!.Label, _state.Form.FieldToFocus.Error));
    }
}
