using System.Drawing;
using System.Runtime.CompilerServices;
using System.Text;

namespace ClusterMonitor.Tui.Tests.Terminal;

public sealed class DashboardWindowTests : WindowTestBase
{
    public DashboardWindowTests()
        : base(120, 40)
    {
    }

    /// <summary>Prevents Terminal.Gui from using the real terminal when the test process has one.</summary>
    [ModuleInitializer]
    internal static void DisableRealDriverIO() => Environment.SetEnvironmentVariable("DisableRealDriverIO", "1");

    [Fact]
    public void Keys_switch_views_and_update_the_active_requests()
    {
        Assert.Contains("gpu-a000", ScreenText);
        Type("\r");
        Assert.Contains("availability", ScreenText);
        Assert.Contains(
            _sentToSeed.OfType<ActiveRequests>().Last().Requests,
            q => q.Request is NodeQuery query && query.Node == _state.Nodes.Selected!.Id);
        Type("\u007f");
        Assert.Contains("LOAD", ScreenText);
    }

    [Fact]
    public void Help_search_results_scroll()
    {
        Type("?keys\r");
        var top = ScreenText;
        Type("\e[B");
        Assert.NotEqual(top, ScreenText);
        Type("\e[A");
        Assert.Equal(top, ScreenText);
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
    public void Parses_escape_sequences_into_keys(string bytes, string key) => Assert.Equal(new Key(key), ParseKey(bytes));

    [Theory]
    [InlineData("a", 'a')]
    [InlineData("A", 'A')]
    [InlineData("?", '?')]
    [InlineData("{", '{')]
    [InlineData("<", '<')]
    [InlineData("é", 'é')]
    [InlineData("数", '数')]
    public void Parses_printable_characters(string text, char character) => Assert.Equal(new Rune(character), ParseKey(text).TypedRune);

    [Theory]
    [InlineData("\u0003", 'c')]
    [InlineData("\u000c", 'l')]
    [InlineData("\u0015", 'u')]
    [InlineData("\u001a", 'z')]
    public void Parses_control_characters_as_Ctrl_key_combinations(string text, char character) =>
        Assert.Equal(new Key(character).WithCtrl, ParseKey(text));

    [Fact]
    public void Parses_mouse_clicks_and_wheel_events()
    {
        var mouseEvents = new List<Mouse>();
        _app.Mouse.MouseEvent += (_, e) => mouseEvents.Add(e);
        Type("\e[<0;12;5M");
        Assert.Equal(new Point(11, 4), mouseEvents.Single(m => m.IsLeftPress).ScreenPosition);
        Type("\e[<65;12;5M\e[<64;12;5M");
        Assert.Equal([3, -3], mouseEvents.Select(m => m.WheelDelta).Where(rows => rows != 0));
    }

    [Fact]
    public void Clicking_a_key_hint_in_the_footer_triggers_the_key()
    {
        var x = ScreenText.Split('\n')[39].IndexOf("? help", StringComparison.Ordinal);
        Type($"\e[<0;{x + 1};40M");
        Assert.Equal("help", _state.View.Name);
    }

    [Fact]
    public void Bracketed_paste_is_treated_as_text()
    {
        Type("/\e[200~gpu q\e[201~");
        Assert.Equal("gpu q", _state.Nodes.FilterText);
        Assert.Empty(_invokedCallbacks);
    }

    [Fact]
    public void Redraw_suspend_and_quit_keys_invoke_their_callbacks()
    {
        Type("\u000c\u001aq");
        Assert.Equal(["redraw", "suspend", "quit"], _invokedCallbacks);
    }

    [Fact]
    public void Requests_the_next_fleet_frame_only_after_the_previous_one_is_displayed()
    {
        _window.Post(state => state.Apply(_state.GetRequests().First(), SampleFleet.CreateDeltaFrame(26, 1)));
        _ = ScreenText;
        Assert.True(GetFleetRequest().IsPaused);
        _window.OnFrameSent();
        _window.OnIdle();
        Assert.False(GetFleetRequest().IsPaused);

        SeedRequest GetFleetRequest() => _sentToSeed.OfType<ActiveRequests>().Last().Requests.Single(q => q.Request is FleetPull);
    }

    private Key ParseKey(string bytes)
    {
        Key? key = null;
        _app.Keyboard.KeyDown += (_, e) => key = e;
        Type(bytes);
        return key!;
    }
}
