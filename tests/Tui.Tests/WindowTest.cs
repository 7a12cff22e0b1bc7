using Terminal.Gui.App;
using Terminal.Gui.Drivers;
using Terminal.Gui.Time;

namespace ClusterMonitor.Tui.Tests;

/// <summary>
/// The window in the library's own loop, without a terminal: typed text goes in as bytes, the screen comes out as text.
/// </summary>
public abstract class WindowTest : IDisposable
{
    private protected readonly IApplication _app = Application.Create(new VirtualTimeProvider());
    private protected readonly DashboardWindow _window;
    private protected readonly AppState _state =
        SampleFleet.State(new Theme(ColourDepth.Xterm256, GlyphTier.Full), new ManualTime(SampleFleet.Now));
    private protected readonly List<object> _toSeed = [];
    private protected readonly List<string> _asked = [];
    private readonly SessionToken _session;

    private protected WindowTest(int width, int height)
    {
        _app.Init(DriverRegistry.Names.ANSI);
        _app.Driver!.SetScreenSize(width, height);
        var links = new WindowCallbacks(_toSeed.Add, () => _asked.Add("quit"), () => _asked.Add("redraw"), () => _asked.Add("suspend"));
        _window = new DashboardWindow(_state, links);
        _session = _app.Begin(_window)!;
    }

    private protected string Text
    {
        get
        {
            _window.TakePosted();
            _app.LayoutAndDraw();
            _window.Rest();
            return new Screen(_app.Driver!.GetOutputBuffer()).Dump();
        }
    }

    public void Dispose()
    {
        GC.SuppressFinalize(this);
        _app.End(_session);
        _window.Dispose();
        _app.Dispose();
    }

    private protected void Type(string bytes)
    {
        var input = (AnsiInputProcessor)_app.Driver!.GetInputProcessor();
        foreach (var c in bytes)
        {
            input.InputQueue.Enqueue(c);
        }

        input.ProcessQueue();
    }

    /// <summary>What the page asks the seed now.</summary>
    private protected T Asked<T>() => _toSeed.OfType<ActiveRequests>().Last().Questions.Select(q => q.Request).OfType<T>().Single();

    /// <summary>The seed answers the newest question with this request.</summary>
    private protected void Answer(object request, object answer)
    {
        var question = _toSeed
            .OfType<ActiveRequests>()
            .SelectMany(w => w.Questions)
            .Concat(_toSeed.OfType<SeedRequest>())
            .Last(q => ReferenceEquals(q.Request, request) || q.Request.Equals(request));
        _window.Post(state => state.Take(question, answer));
        _ = Text; // the window has taken it
    }
}
