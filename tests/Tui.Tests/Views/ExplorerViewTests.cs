namespace ClusterMonitor.Tui.Tests.Views;

public sealed class ExplorerViewTests : ViewTestBase
{
    private ExplorerQuery Choices => ((BoardQuery)_state.View.GetRequests(_state).First().Request).Explorer;

    [Fact]
    public void Any_number_of_marked_nodes_is_compared()
    {
        Type("          v:explorer system.linux.psi.time{resource=memory}\n");
        Assert.Equal((10, "system.linux.psi.time{resource=memory}"), (Choices.Nodes.Split(' ').Length, Choices.Metric));

        Type(":unmark-all\n5");
        Assert.Empty(Choices.Nodes);
    }

    [Fact]
    public void Enter_on_a_process_charts_its_program_on_that_node()
    {
        var node = _state.Nodes.Selected!.Name;
        Type("p");
        _state.View.GetRequests(_state).First().OnResponse(
            new ProcessList { Total = 1, Processes = { new ProcessLine { Pid = 7, Name = "python3", Script = "leak.py", Count = 4 } } });

        Type("\n");
        Assert.Equal(new() { Metric = "program python3 leak.py", Nodes = node }, Choices);

        Press(Key.Esc);
        Assert.Equal("processes", _state.View.Name);
    }

    [Fact]
    public void Enter_takes_the_best_match_unless_it_is_for_older_text()
    {
        Type("5yreq");
        Complete(0, "nginx.requests");
        Type("\ngs");
        Complete(0, "sum");
        Type("um by dc\n/role=web\noo");

        Assert.Equal(new() { Metric = "nginx.requests", Combine = "sum by dc", Nodes = "role=web", OffsetMs = 7 * 86_400_000 }, Choices);
    }

    [Fact]
    public void An_edited_query_applies_until_a_choice_changes()
    {
        Type("5");
        SampleBoard.LoadExplorer(_state);
        Type("E / u");
        Complete(_state.Prompt!.Text.Length - 1, "up");
        Press(Key.Tab);
        Type("\n");
        Assert.Equal("sum by (dc) (rate(nginx_requests_total[$__rate_interval])) / up", Choices.Expression);

        Type(".");
        Assert.Equal(("cpu", ""), (Choices.Metric, Choices.Expression));
    }

    [Fact]
    public void The_range_fits_a_new_line_until_the_user_zooms()
    {
        Type("5");
        var frame = new BoardFrame { Explorer = new() { FirstSampleMs = _state.Clock.SeedNowMs - 90_000 } };
        _state.View.GetRequests(_state).Single().OnResponse(frame);
        Assert.Equal(120_000, GetRangeMs());

        Type("-");
        Assert.Equal(300_000, GetRangeMs());

        long GetRangeMs()
        {
            var query = (BoardQuery)_state.View.GetRequests(_state).Single().Request;
            return query.ToMs - query.FromMs;
        }
    }

    [Fact]
    public void The_band_is_shaded_between_its_edges()
    {
        var band = new PanelSeries { Name = "4 others", Values = { 50, 50 }, Min = { 10, 10 }, Max = { 90, 90 } };
        Type("5");
        _state.View.GetRequests(_state).Single().OnResponse(new BoardFrame
        {
            Panels = { new BoardPanel { Type = "line", Data = new() { Series = { band } } } },
            Explorer = new(),
        });

        Assert.True(ScreenText.Split('\n').Count(line => line.Contains("⡐⡐⡐", StringComparison.Ordinal)
            || line.Contains(":::", StringComparison.Ordinal)) > 5);
    }

    [Fact]
    public void A_refusal_replaces_the_chart()
    {
        Type(":explorer shop_qeue\n");
        _state.View.GetRequests(_state).Single().OnResponse(new QueryRefused { Text = "did you mean shop_queue?" });

        Assert.Contains("did you mean shop_queue?", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void The_chart_becomes_a_rule()
    {
        Type("5");
        SampleBoard.LoadExplorer(_state);
        Type("w");

        var rule = _state.GetRequests().Select(request => request.Request).OfType<ReplayQuery>().Single().Rule;
        Assert.Matches(@"(?s)nginx_requests_total\[5m\].*above = ""?96", rule);
        Assert.DoesNotContain("Start from", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void Typing_an_unknown_name_creates_a_board()
    {
        Type("5o");
        SampleBoard.LoadExplorer(_state);
        Type("b");
        _state.Apply(_state.PendingCommands.Dequeue(), SampleBoard.CreateFrame());
        Assert.Contains("without the earlier period", ScreenText, StringComparison.Ordinal);

        Type("lobby\n");
        _state.Form!.Actions[0].Run(_state);
        Assert.Equal("lobby", ((PutConfig)_state.PendingCommands.Dequeue().Request).Name);
    }

    [Fact]
    public void The_chart_is_appended_to_a_board()
    {
        Type("5");
        SampleBoard.LoadExplorer(_state);
        Type("b");
        _state.Apply(_state.PendingCommands.Dequeue(), SampleBoard.CreateFrame());
        Type("\n");
        var board = new ConfigItem { Name = "web", Source = ConfigItemSource.Store, Body = """{"panels":[{"query":"a"}]}""" };
        _state.Apply(_state.PendingCommands.Dequeue(), board);
        _state.Form!.Actions[0].Run(_state);

        Assert.Matches(@"(?s)""a"".*nginx_requests_total\[\$__rate_interval\]", ((PutConfig)_state.PendingCommands.Dequeue().Request).Body);
    }

    [Fact]
    public void An_export_does_not_overwrite_a_file()
    {
        var path = Path.GetTempFileName();
        Type("5");
        SampleBoard.LoadExplorer(_state);
        Type("c");
        _state.Form!.Fields[0].Edit(path);
        Save();
        Assert.Equal((false, ""), (_state.Form.Message.IsSuccess, File.ReadAllText(path)));

        File.Delete(path);
        Save();
        var saved = File.ReadAllBytes(path);
        File.Delete(path);
        Assert.Equal("\uFEFFtime\r\n"u8.ToArray(), saved);

        void Save()
        {
            _state.Form!.Actions[0].Run(_state);
            _state.Apply(_state.PendingCommands.Dequeue(), new BoardFrame { Explorer = new() { Csv = "time\r\n" } });
        }
    }

    private void Complete(int start, string text) => _state.View.GetRequests(_state).Last().OnResponse(
        new BoardFrame { Explorer = new() { CompletionStart = start, Completions = { new ExplorerCompletion { Text = text } } } });
}
