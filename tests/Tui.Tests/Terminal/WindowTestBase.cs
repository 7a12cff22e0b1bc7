using ClusterMonitor.Tui.Terminal;
using Terminal.Gui.App;
using Terminal.Gui.Drivers;
using Terminal.Gui.Time;

namespace ClusterMonitor.Tui.Tests.Terminal;

/// <summary>
/// Base class that runs the dashboard window in the Terminal.Gui main loop without a terminal. Tests send raw input bytes and read the
/// screen as text.
/// </summary>
public abstract class WindowTestBase : IDisposable
{
    private protected readonly IApplication _app = Application.Create(new VirtualTimeProvider());
    private protected readonly DashboardWindow _window;
    private protected readonly AppState _state =
        SampleFleet.CreateState(new Theme(ColorDepth.Xterm256, GlyphTier.Full), new ManualTimeProvider(SampleFleet.Now));
    private protected readonly List<object> _sentToSeed = [];
    private protected readonly List<string> _invokedCallbacks = [];
    private readonly SessionToken _session;

    private protected WindowTestBase(int width, int height)
    {
        _app.Init(DriverRegistry.Names.ANSI);
        _app.Driver!.SetScreenSize(width, height);
        var callbacks = new WindowCallbacks(_sentToSeed.Add, () => _invokedCallbacks.Add("quit"), () =>
            _invokedCallbacks.Add("redraw"), () => _invokedCallbacks.Add("suspend"));
        _window = new DashboardWindow(_state, callbacks);
        _session = _app.Begin(_window)!;
    }

    private protected string ScreenText
    {
        get
        {
            _window.ProcessPendingUpdates();
            _app.LayoutAndDraw();
            _window.OnIdle();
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

    /// <summary>Returns the single active request of the specified type.</summary>
    private protected T GetActiveRequest<T>() =>
        _sentToSeed.OfType<ActiveRequests>().Last().Requests.Select(q => q.Request).OfType<T>().Single();

    /// <summary>Delivers a response to the most recent matching request.</summary>
    private protected void Respond(object request, object response)
    {
        var seedRequest = _sentToSeed
            .OfType<ActiveRequests>()
            .SelectMany(w => w.Requests)
            .Concat(_sentToSeed.OfType<SeedRequest>())
            .Last(q => ReferenceEquals(q.Request, request) || q.Request.Equals(request));
        _window.Post(state => state.Apply(seedRequest, response));
        _ = ScreenText; // processes the response
    }
}
