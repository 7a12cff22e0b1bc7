using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Tests.Views;
using Terminal.Gui.Input;

namespace ClusterMonitor.Tui.Tests.State;

public sealed class NodeListTests : ViewTestBase
{
    private NodeList List => _state.Nodes;

    [Fact]
    public void Numeric_columns_sort_descending_by_default_with_missing_values_always_last()
    {
        Sort(NodeColumn.FromSummary(SummaryColumn.Cpu));
        Assert.Equal(List.Rows.Max(r => r.HasCurrentMetrics ? r.Metrics.Cpu : 0), List.Rows[0].Metrics.Cpu);
        Assert.False(List.Rows[^1].HasCurrentMetrics);

        List.Reverse();
        List.Refresh(_state.Fleet);
        Assert.Equal(List.Rows.Min(r => r.HasCurrentMetrics ? r.Metrics.Cpu : 2), List.Rows[0].Metrics.Cpu);
        Assert.False(List.Rows[^1].HasCurrentMetrics);
    }

    [Fact]
    public void The_default_order_follows_the_ranking_of_the_seed()
    {
        var state = SampleFleet.CreateUnconnectedState(new ManualTimeProvider(SampleFleet.Now));
        state.Apply(SampleFleet.CreateFrame(26));
        Assert.Equal(AvailabilityDown, state.Nodes.Rows[0].State);

        var frame = SampleFleet.CreateDeltaFrame(26, 1);
        frame.Status = new StatusSummary { Version = 2, Urgency = { new UrgencyGroup { NodeIds = { "id-17" } } } };
        state.Apply(frame);
        Assert.Equal("id-17", state.Nodes.Rows[0].Id);
    }

    [Fact]
    public void Rows_are_reordered_at_most_once_per_second()
    {
        Sort(NodeColumn.FromSummary(SummaryColumn.Cpu));
        var before = List.Rows.ToArray();
        var frame = new FleetFrame { SeedIncarnation = 77, Version = 2, TimeMs = _state.Fleet.TimeMs + 1 };
        frame.Nodes.Add(new FleetNode { NodeId = List.Rows[9].Id, Summary = new NodeSummary { TimeMs = 1, Cpu = 2 } });
        _state.Apply(frame);
        Assert.Equal(before, List.Rows);

        frame = new FleetFrame { SeedIncarnation = 77, Version = 3, TimeMs = _state.Fleet.TimeMs + 1000 };
        _state.Apply(frame);
        Assert.Equal(before[9], List.Rows[0]);
    }

    [Fact]
    public void Sorting_by_state_puts_the_most_severe_state_first()
    {
        Sort(NodeColumn.State);
        Assert.Equal(
            [AvailabilityDown, AvailabilityUnreachable, AvailabilitySuspect],
            List.Rows.Take(3).Select(r => r.State));
    }

    [Theory]
    [MemberData(nameof(FilterCases.All), MemberType = typeof(FilterCases))]
    public void A_filter_matches_the_expected_number_of_nodes(string filter, int count)
    {
        List.FilterText = filter;
        List.Refresh(_state.Fleet);
        Assert.Equal(count, List.Rows.Count);
    }

    [Fact]
    public void The_selection_follows_its_node_when_the_order_changes()
    {
        List.Select(5);
        var id = List.Selected!.Id;
        Sort(NodeColumn.FromSummary(SummaryColumn.Cpu));
        Assert.Equal(id, List.Selected!.Id);
        Assert.NotEqual(5, List.SelectedIndex);
    }

    [Fact]
    public void A_selection_on_the_first_row_stays_there_when_the_order_changes()
    {
        Sort(NodeColumn.FromSummary(SummaryColumn.Cpu));
        Assert.Equal(0, List.SelectedIndex);
        List.Select(5);
        List.Select(0);
        Sort(NodeColumn.FromSummary(SummaryColumn.Find("load")!));
        Assert.Equal(0, List.SelectedIndex);
    }

    [Fact]
    public void Removing_the_selected_node_keeps_the_selection_in_range()
    {
        List.Select(int.MaxValue);
        var frame = new FleetFrame { SeedIncarnation = 77, Version = 2, TimeMs = _state.Fleet.TimeMs + 1000 };
        frame.Removed.Add(List.Selected!.Id);
        _state.Apply(frame);

        Assert.Equal(25, List.Rows.Count);
        Assert.Equal(24, List.SelectedIndex);
    }

    [Fact]
    public void The_selection_is_clamped_and_scrolled_into_view()
    {
        List.MoveSelection(-3);
        Assert.Equal(0, List.SelectedIndex);
        List.MoveSelection(1000);
        List.SetBounds(new Rect(0, 0, 80, 10));
        Assert.Equal((25, 16), (List.SelectedIndex, List.RowOffset));
        List.Select(12);
        List.SetBounds(new Rect(0, 0, 80, 10));
        Assert.Equal(12, List.RowOffset);
    }

    [Fact]
    public void The_mouse_wheel_scrolls_and_moves_the_selection_only_at_the_viewport_edge()
    {
        List.SetBounds(new Rect(0, 0, 80, 10));
        List.Select(4);
        List.OnMouse(new Mouse { Flags = MouseFlags.WheeledDown });
        Assert.Equal((3, 4), (List.RowOffset, List.SelectedIndex));
        List.OnMouse(new Mouse { Flags = MouseFlags.WheeledDown });
        Assert.Equal((6, 6), (List.RowOffset, List.SelectedIndex));
    }

    private void Sort(NodeColumn column)
    {
        List.SortBy(column);
        List.Refresh(_state.Fleet);
    }
}
