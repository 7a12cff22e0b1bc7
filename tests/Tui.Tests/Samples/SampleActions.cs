using ClusterMonitor.Tui.Views.Actions;
using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Tests.Samples;

internal static class SampleActions
{
    public static AllowedActions Allowed { get; } = new()
    {
        Ticket = 7,
        Actions =
        {
            CreateAction("restart", "app-shop.service", "active (running)"),
            CreateAction("restart", "nginx.service", "failed (Result: exit-code)"),
            CreateAction("restart", "container:shop-db-1", "running (unhealthy)"),
            CreateAction("log", "nginx.service", "failed (Result: exit-code)"),
            CreateAction("run", "backup", "timeout 1h, user backup"),
            CreateAction("end", "", "any process"),
        },
    };

    public static void LoadActionList(AppState state) =>
        state.View.GetRequests(state).Single(q => q.Request is ActionsQuery).OnResponse(Allowed);

    /// <summary>Opens a sample log that includes lines wider than most terminals.</summary>
    public static void OpenLog(AppState state)
    {
        state.ShowView<UnitsView>();
        OutputView.Start(state, new ActionTarget(state.Fleet.Rows.First(), "nginx.service"), "log");
        Respond(state, Allowed);
        var output = new ActionOutput { Id = 7, Next = 40 };
        output.Lines.AddRange(Enumerable.Range(0, 40).Select(i => $"Dec 01 18:0{i / 10}:{i % 10}4 web nginx[812]: " + (i % 7 == 5
            ? "connect() failed (111: Connection refused) while connecting to upstream, client: 192.0.2.7, server: shop.example, "
                + "request: \"GET /cart HTTP/1.1\", upstream: \"http://127.0.0.1:8080/cart\", host: \"数据库\""
            : $"signal {i} process started")));
        Respond(state, output);
    }

    /// <summary>Delivers a response to the single pending request of the active view.</summary>
    public static void Respond(AppState state, object response) => state.View.GetRequests(state).Single().OnResponse(response);

    private static AllowedAction CreateAction(string verb, string target, string state) =>
        new() { Verb = verb, Target = target, State = state };
}
