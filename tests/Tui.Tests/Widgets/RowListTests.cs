using Terminal.Gui.Input;

namespace ClusterMonitor.Tui.Tests.Widgets;

public sealed class RowListTests
{
    private readonly RowList<string> _list = new(static (a, b) => a[0] == b[0]);

    [Fact]
    public void The_selection_follows_its_item_after_reordering_and_updates()
    {
        _list.SetRows(["a1", "b1", "c1"]);
        _list.Select(1);
        _list.SetRows(["c2", "a2", "d2", "b2"]);
        Assert.Equal(("b2", 3), (_list.Selected, _list.SelectedIndex));
    }

    [Fact]
    public void Inserting_at_the_top_keeps_the_selected_item_unless_pinned_to_the_first_row()
    {
        _list.SetRows(["b"]);
        _list.SetRows(["a", "b"]);
        Assert.Equal("b", _list.Selected);

        var followsTop = new RowList<string>(static (a, b) => a == b) { PinsFirstRow = true };
        followsTop.SetRows(["b"]);
        followsTop.SetRows(["a", "b"]);
        Assert.Equal("a", followsTop.Selected);
    }

    [Fact]
    public void An_empty_list_has_no_selection_and_ignores_navigation_commands()
    {
        _list.SetRows(["a", "b"]);
        _list.Select(1);
        _list.SetRows([]);
        foreach (var command in new[] { Command.Up, Command.Down, Command.PageUp, Command.PageDown, Command.Start, Command.End })
        {
            _list.InvokeCommand(command);
            Assert.Equal((null, 0), (_list.Selected, GetVisibleRows(5).Count()));
        }

        _list.SetRows(["a", "b"]);
        Assert.Equal("a", _list.Selected);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(1000)]
    public void The_selected_row_is_visible_after_every_navigation_command(int height)
    {
        var random = new Random(height);
        _list.SetRows([.. Enumerable.Range(0, 50).Select(i => $"{(char)('A' + i)}")]);
        Command[] commands = [Command.Up, Command.Down, Command.PageUp, Command.PageDown, Command.Start, Command.End];
        for (var i = 0; i < 200; i++)
        {
            var before = _list.SelectedIndex;
            var command = commands[random.Next(commands.Length)];
            _list.InvokeCommand(command);
            Assert.Equal(height > 0, GetVisibleRows(height).Contains(_list.Selected));
            var expected = command switch
            {
                Command.Up => Math.Max(0, before - 1),
                Command.Down => Math.Min(49, before + 1),
                Command.Start => 0,
                Command.End => 49,
                _ => _list.SelectedIndex,
            };
            Assert.Equal(expected, _list.SelectedIndex);
        }
    }

    [Fact]
    public void A_second_click_on_a_row_opens_it()
    {
        _list.SetRows(["a", "b", "c"]);
        _list.SetBounds(new Rect(0, 5, 80, 10));
        var click = new Mouse { Flags = MouseFlags.LeftButtonPressed, ScreenPosition = new(3, 6) };
        Assert.Equal((false, "b"), (_list.OnMouse(click), _list.Selected));
        Assert.True(_list.OnMouse(click));
        Assert.False(_list.OnMouse(new Mouse { Flags = MouseFlags.LeftButtonPressed, ScreenPosition = new(3, 12) }));
        Assert.Equal("b", _list.Selected);
    }

    private IEnumerable<string> GetVisibleRows(int height) => new TableColumns(new Column("", 1, 1, 1, 0))
        .GetVisibleRows(new Screen(10, 10), new Rect(0, 3, 80, height), _list, new Theme(ColorDepth.None, GlyphTier.Ascii))
        .Select(r => r.Item);
}
