using ClusterMonitor.Tui.Tests.Views;
using ClusterMonitor.Tui.Views;
using ClusterMonitor.Tui.Views.NodeDetails;

namespace ClusterMonitor.Tui.Tests.TimeTravel;

public sealed class TimeTravelTests : ViewTestBase
{
    private static readonly long NowMs = SampleFleet.Now.ToUnixTimeMilliseconds();

    [Theory]
    [InlineData('[', 10)]
    [InlineData('{', 60)]
    [InlineData('(', 600)]
    [InlineData('<', 3600)]
    public void Bracket_keys_step_back_by_increasing_intervals(char key, int seconds)
    {
        Press(key);
        Assert.Equal(TruncateToSecond(NowMs - (seconds * 1000L)), _state.TimeTravel.SelectedTimeMs);
        Assert.Equal(_state.TimeTravel.SelectedTimeMs, _state.GetRequests().Select(q => q.Request).OfType<FleetAtQuery>().Single().TimeMs);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("Shift+", 10)]
    [InlineData("Ctrl+", 60)]
    [InlineData("Alt+", 600)]
    [InlineData("Alt+Shift+", 3600)]
    public void Arrow_keys_move_by_one_second_and_by_larger_steps_with_modifiers(string modifiers, int seconds)
    {
        Press($"{modifiers}CursorLeft");
        Assert.Equal(TruncateToSecond(NowMs - (seconds * 1000L)), _state.TimeTravel.SelectedTimeMs);
        Press($"{modifiers}CursorRight");
        Assert.False(_state.TimeTravel.IsActive);
    }

    [Theory]
    [InlineData("17:30", -(34 * 60) - 2)]
    [InlineData("10m", -600)]
    [InlineData("-90s", -90)]
    [InlineData("2026-11-20 18:04:02", -86_400)]
    public void Accepts_absolute_and_relative_times(string text, int seconds)
    {
        Type($"t{text}\n");
        Assert.Equal(TruncateToSecond(NowMs) + (seconds * 1000L), _state.TimeTravel.SelectedTimeMs);
        Assert.Null(_state.Prompt);
    }

    [Fact]
    public void An_invalid_time_shows_an_error_and_can_be_edited()
    {
        Type("t20.15\n");
        Assert.Equal("invalid time", _state.Prompt!.Error);
        Press(Key.Backspace);
        Assert.Equal(("", "20.1"), (_state.Prompt.Error, _state.Prompt.Text));
        Press(Key.Esc);
        Assert.False(_state.TimeTravel.IsActive);
    }

    [Theory]
    [InlineData('n')]
    [InlineData('\u001b')]
    public void N_and_Escape_return_to_the_live_view(char key)
    {
        TravelToPast(26);
        Press(key == '\u001b' ? Key.Esc : new Key(key));
        Assert.False(_state.TimeTravel.IsActive);
        Assert.Same(_state.LiveFleet, _state.Fleet);
    }

    [Fact]
    public void A_historical_snapshot_is_not_affected_by_live_updates()
    {
        TravelToPast(25);
        Assert.Equal((25, 26), (_state.Fleet.Count, _state.LiveFleet.Count));
        Assert.Equal(AvailabilityDown, _state.Fleet.Find("id-7")!.State);
        Assert.Equal(25, _state.Nodes.Rows.Count);

        var cpu = _state.Fleet.Find("id-2")!.Metrics.Cpu;
        _state.Apply(SampleFleet.CreateDeltaFrame(26, 1));
        Assert.Equal(cpu, _state.Fleet.Find("id-2")!.Metrics.Cpu);
        Assert.Equal(25, _state.Nodes.Rows.Count);
    }

    [Fact]
    public void The_previous_snapshot_stays_visible_while_the_next_is_loading()
    {
        TravelToPast(26);
        Press(Key.CursorLeft);
        Assert.True(_state.TimeTravel.IsLoading);
        Assert.Equal(26, _state.Fleet.Count);
        _state.Apply(SampleFleet.CreateFleetAt(_state.TimeTravel.SelectedTimeMs!.Value, 3));
        Assert.False(_state.TimeTravel.IsLoading);
        Assert.Equal(3, _state.Nodes.Rows.Count);
    }

    [Fact]
    public void A_paged_snapshot_is_shown_after_the_last_page_arrives()
    {
        Press(Key.CursorLeft);
        var snapshot = SampleFleet.CreateFleetAt(_state.TimeTravel.SelectedTimeMs!.Value, 3);
        for (var i = 0; i < 3; i++)
        {
            Assert.True(_state.TimeTravel.IsLoading);
            var request = _state.GetRequests().Single(q => q.Request is FleetAtQuery);
            Assert.Equal(i == 0 ? "" : snapshot.Nodes[i - 1].NodeId, ((FleetAtQuery)request.Request).After);
            request.OnResponse(new FleetAt
            {
                TimeMs = snapshot.TimeMs,
                NowMs = snapshot.NowMs,
                Seed = snapshot.Seed,
                Nodes = { snapshot.Nodes[i] },
                More = i < 2 ? snapshot.Nodes[i].NodeId : "",
            });
        }

        Assert.False(_state.TimeTravel.IsLoading);
        Assert.Equal(3, _state.Nodes.Rows.Count);
    }

    [Fact]
    public void Ignores_a_snapshot_that_arrives_after_returning_to_the_live_view()
    {
        Press(Key.CursorLeft);
        var atMs = _state.TimeTravel.SelectedTimeMs!.Value;
        Press('n');
        _state.Apply(SampleFleet.CreateFleetAt(atMs, 3));
        Assert.Equal(26, _state.Fleet.Count);
    }

    [Fact]
    public void Historical_charts_ignore_live_samples_and_stale_live_responses()
    {
        SampleFleet.OpenNode(_state, 2);
        var liveRequest = _state.Node.GetRequests().First(q => q.QueueName == "charts");
        SampleFleet.TravelToPast(_state, 26, open: 2);
        var newest = _state.Node.Series[0].LatestTimestampMs;
        Assert.True(newest < _state.TimeTravel.SelectedTimeMs);
        _state.Apply(SampleFleet.CreateDeltaFrame(26, 1));
        liveRequest.OnResponse(new HistoryResponse { Series = { SampleFleet.CreateSeries(0, _state.Node.Range) } });
        Assert.Equal(newest, _state.Node.Series[0].LatestTimestampMs);
    }

    [Fact]
    public void Evidence_ages_are_relative_to_the_selected_time()
    {
        SampleFleet.TravelToPast(_state, 26, open: 2);
        var screen = new Screen(120, 40);
        NodeDiagnosticsPanel.Draw(
            screen, new Rect(0, 0, 120, 40), _state.Fleet.Find("id-2")!, _state, new Theme(ColorDepth.None, GlyphTier.Ascii));

        // The state began 1,000 s before the selected time, which is 372 s in the past.
        Assert.Contains("(16m ago)", screen.Dump(), StringComparison.Ordinal);
    }

    [Fact]
    public void Arrow_keys_in_the_node_view_move_by_a_tenth_of_the_chart_range()
    {
        SampleFleet.OpenNode(_state, 2);
        Press(Key.CursorLeft);
        Assert.Equal(TruncateToSecond(NowMs - 30_000), _state.TimeTravel.SelectedTimeMs);
    }

    [Fact]
    public void Time_travel_is_disabled_before_the_first_frame()
    {
        var state = SampleFleet.CreateUnconnectedState(_time);
        InputDispatcher.OnKey(state, Key.CursorLeft);
        Assert.False(state.TimeTravel.IsActive);
    }

    private static long TruncateToSecond(long ms) => ms / 1000 * 1000;

    private void TravelToPast(int nodes) => SampleFleet.TravelToPast(_state, nodes);
}
