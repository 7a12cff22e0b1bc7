using ClusterMonitor.Tui.Views.Processes;

namespace ClusterMonitor.Tui.Tests.Views.Nodes;

public sealed class NodesViewTests : ViewTestBase
{
    [Fact]
    public void A_custom_metric_column_is_queried_only_while_visible()
    {
        Type(":columns\n+system.disk.io{direction=read}\n");
        Press(Key.Esc);
        var column = _state.Nodes.Columns.Single(c => c.Summary is null && c.IsNumeric);
        var request = _state.GetRequests().Single(q => q.Request is TopQuery);
        var query = (TopQuery)request.Request;
        Assert.Equal(("system.disk.io", "read", TopBy.Last), (query.Selector.Metric, query.Selector.Attributes["direction"], query.By));

        var (low, high) = (_state.Nodes.Rows.First(r => r.HasCurrentMetrics), _state.Nodes.Rows.Last(r => r.HasCurrentMetrics));
        request.OnResponse(new TopResponse
        {
            Unit = "By/s",
            Entries = { new TopEntry { NodeId = high.Id, Last = 9e6 }, new TopEntry { NodeId = low.Id, Last = 3e6 } },
        });
        _state.Nodes.SortBy(column);
        _state.Nodes.Refresh(_state.Fleet);
        Assert.Equal([high.Id, low.Id], _state.Nodes.Rows.Take(2).Select(r => r.Id));
        Assert.Contains("9.00 MB", ScreenText, StringComparison.Ordinal);
        Type("7");
        Assert.DoesNotContain(_state.GetRequests(), q => q.Request is TopQuery);
    }

    [Fact]
    public void The_column_chooser_is_not_limited_to_the_height_of_a_short_list()
    {
        _state.FilterNodes("gpu-a001");
        Type(":columns\n");
        Press(Key.End);
        Type(" ");

        Assert.Matches(@"(?s)\[x\] state.*\[x\] full", ScreenText);
    }

    [Fact]
    public void A_disk_that_will_be_full_soon_is_flagged_and_sorts_first()
    {
        var rows = _state.Nodes.Rows.Where(row => row.HasCurrentMetrics).TakeLast(2).ToList();
        rows[0].Metrics.DiskFullInS = 3 * 86_400;
        rows[1].Metrics.DiskFullInS = 5_040;
        Type(":columns\n");
        Press(Key.End);
        Type(" \n");

        _state.Nodes.SortBy(_state.Nodes.Columns[^1]);
        _state.Nodes.Refresh(_state.Fleet);

        Assert.Equal([rows[1].Id, rows[0].Id], _state.Nodes.Rows.Take(2).Select(row => row.Id));
        Assert.Matches(@"\d%! .* 1h 24m.*\n(?!.*%!).* 3d", string.Join('\n', Draw(160, 45)));
    }

    [Fact]
    public void Column_visibility_and_order_are_saved_in_the_preferences()
    {
        Type(":columns\n ");
        Press(Key.CursorDown);
        Press(Key.CursorRight);
        Press(Key.Esc);
        Assert.Equal(["trail", "cpu", "mem"], _state.Nodes.Columns.Take(3).Select(c => c.Key));
        var restored = SampleFleet.CreateUnconnectedState(new ManualTimeProvider(SampleFleet.Now));
        restored.RestorePreferences(Preferences.Read(Hocon.HoconReader.Read(_state.GetPreferences().ToHocon(), "kept")));
        Assert.Equal(_state.Nodes.Columns, restored.Nodes.Columns);
    }

    [Fact]
    public void The_process_tree_tolerates_cyclic_parent_IDs()
    {
        var rows = new ProcessRowList();
        rows.Update(
            new ProcessList
            {
                Processes =
            {
                CreateProcess(1, 0),
                CreateProcess(2, 1),
                CreateProcess(3, 2),
                CreateProcess(8, 9),
                CreateProcess(9, 8),
                CreateProcess(7, 7),
            }
            });
        rows.ToggleTree();
        Assert.Equal([1, 2, 3, 7, 8, 9], rows.Rows.Select(r => r.Process.Pid).Order());
        Assert.Equal([0, 1, 2], rows.Rows.Where(r => r.Process.Pid < 4).Select(r => r.Depth));

        static ProcessLine CreateProcess(int pid, int parent) => new() { Pid = pid, Parent = parent, Name = "x" };
    }
}
