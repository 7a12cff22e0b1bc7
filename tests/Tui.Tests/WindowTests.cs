using System.Drawing;
using System.Runtime.CompilerServices;
using System.Text;

namespace ClusterMonitor.Tui.Tests;

public sealed class WindowTests : WindowTest
{
    public WindowTests()
        : base(120, 40)
    {
    }

    /// <summary>Even where the tests have a terminal, the library is to leave it alone.</summary>
    [ModuleInitializer]
    internal static void LeaveTheTerminalAlone() => Environment.SetEnvironmentVariable("DisableRealDriverIO", "1");

    [Fact]
    public void Keys_lead_from_page_to_page_and_what_is_wanted_of_the_seed_follows()
    {
        Assert.Contains("gpu-a000", Text);
        Type("\r");
        Assert.Contains("availability", Text);
        Assert.Contains(
            _toSeed.OfType<ActiveRequests>().Last().Questions, q => q.Request is NodeQuery query && query.Node == _state.Nodes.Selected!.Id);
        Type("\u007f");
        Assert.Contains("LOAD", Text);
    }

    [Fact]
    public void Help_scrolls_by_the_same_keys_as_lists()
    {
        Type("?");
        var top = Text;
        Type("j");
        Assert.NotEqual(top, Text);
        Type("k");
        Assert.Equal(top, Text);
    }

    [Theory]
    [InlineData("\e[B", "CursorDown")]
    [InlineData("\eOB", "CursorDown")]
    [InlineData("\e[1;5C", "Ctrl+CursorRight")]
    [InlineData("\e[1;2D", "Shift+CursorLeft")]
    [InlineData("\e[1;3C", "Alt+CursorRight")]
    [InlineData("\e[1;4C", "Alt+Shift+CursorRight")]
    [InlineData("\e[Z", "Shift+Tab")]
    [InlineData("\e[5~", "PageUp")]
    [InlineData("\e[6~", "PageDown")]
    [InlineData("\e[H", "Home")]
    [InlineData("\e[1~", "Home")]
    [InlineData("\e[F", "End")]
    [InlineData("\eOP", "F1")]
    [InlineData("\e[11~", "F1")]
    [InlineData("\t", "Tab")]
    [InlineData("\r", "Enter")]
    [InlineData("\u007f", "Backspace")]
    public void What_terminals_send_for_a_key_is_that_key(string bytes, string key) => Assert.Equal(new Key(key), Received(bytes));

    [Theory]
    [InlineData("a", 'a')]
    [InlineData("A", 'A')]
    [InlineData("?", '?')]
    [InlineData("{", '{')]
    [InlineData("<", '<')]
    [InlineData("é", 'é')]
    [InlineData("数", '数')]
    public void A_letter_is_that_letter(string text, char letter) => Assert.Equal(new Rune(letter), Received(text).Typed);

    [Theory]
    [InlineData("\u0003", 'c')]
    [InlineData("\u000c", 'l')]
    [InlineData("\u0015", 'u')]
    [InlineData("\u001a", 'z')]
    public void Control_and_a_letter_is_just_that(string text, char letter) => Assert.Equal(new Key(letter).WithCtrl, Received(text));

    [Fact]
    public void Clicks_and_the_wheel_come_with_their_place()
    {
        var seen = new List<Mouse>();
        _app.Mouse.MouseEvent += (_, e) => seen.Add(e);
        Type("\e[<0;12;5M");
        Assert.Equal(new Point(11, 4), seen.Single(m => m.IsPress).ScreenPosition);
        Type("\e[<65;12;5M\e[<64;12;5M");
        Assert.Equal([3, -3], seen.Select(m => m.Wheel).Where(rows => rows != 0));
    }

    [Fact]
    public void A_click_on_a_key_in_the_last_line_presses_it()
    {
        var x = Text.Split('\n')[39].IndexOf("? help", StringComparison.Ordinal);
        Type($"\e[<0;{x + 1};40M");
        Assert.Equal("help", _state.View.Name);
    }

    [Fact]
    public void What_is_pasted_is_typed_as_text()
    {
        Type("/\e[200~gpu q\e[201~");
        Assert.Equal("gpu q", _state.Nodes.FilterText);
        Assert.Empty(_asked);
    }

    [Fact]
    public void What_is_asked_of_the_terminal_is_passed_on()
    {
        Type("\u000c\u001aq");
        Assert.Equal(["redraw", "suspend", "quit"], _asked);
    }

    [Fact]
    public void The_next_frame_of_the_fleet_is_asked_for_once_the_last_is_shown()
    {
        _window.Post(state => state.Take(_state.Questions().First(), SampleFleet.NextSecond(26, 1)));
        _ = Text;
        Assert.True(Fleet().Held);
        _window.Shown();
        _window.Rest();
        Assert.False(Fleet().Held);

        SeedRequest Fleet() => _toSeed.OfType<ActiveRequests>().Last().Questions.Single(q => q.Request is FleetPull);
    }

    private Key Received(string bytes)
    {
        Key? key = null;
        _app.Keyboard.KeyDown += (_, e) => key = e;
        Type(bytes);
        return key!;
    }
}
