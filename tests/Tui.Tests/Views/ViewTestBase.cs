using ClusterMonitor.Tui.Views;

namespace ClusterMonitor.Tui.Tests.Views;

/// <summary>Base class for dashboard tests that send keys and read the screen as text without a terminal.</summary>
public abstract class ViewTestBase
{
    private protected readonly ManualTimeProvider _time = new(SampleFleet.Now);
    private protected readonly AppState _state;

    private protected ViewTestBase() => _state = SampleFleet.CreateState(new Theme(ColorDepth.None, GlyphTier.Ascii), _time);

    private protected string ScreenText
    {
        get
        {
            var screen = new Screen(160, 40);
            DashboardRenderer.Draw(screen, _state);
            return screen.Dump(trimRight: true);
        }
    }

    private protected string[] Draw(int width, int height)
    {
        var screen = new Screen(width, height);
        DashboardRenderer.Draw(screen, _state);
        return screen.Dump(trimRight: true).Split('\n');
    }

    private protected void Press(Key key) => InputDispatcher.OnKey(_state, key);

    private protected void Type(string text) => SampleViews.Type(_state, text);
}
