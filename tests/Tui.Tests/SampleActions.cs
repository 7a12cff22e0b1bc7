namespace ClusterMonitor.Tui.Tests;

internal static class SampleActions
{
    public static ActionsAllowed Allowed { get; } = new()
    {
        Ticket = 7,
        Actions =
        {
            Action("restart", "app-shop.service", "active (running)"),
            Action("restart", "nginx.service", "failed (Result: exit-code)"),
            Action("restart", "container:shop-db-1", "running (unhealthy)"),
            Action("log", "nginx.service", "failed (Result: exit-code)"),
            Action("run", "backup", "within 1h"),
            Action("end", "", "any process"),
        },
    };

    public static void List(AppState state) =>
        state.View.Questions(state).Single(q => q.Request is ActionsQuery).Answered(Allowed);

    /// <summary>A log with a line that is wider than most terminals.</summary>
    public static void Log(AppState state)
    {
        state.ShowView<UnitsView>();
        OutputView.Begin(state, new ActionTarget(state.Fleet.Rows.First(), "nginx.service"), "log");
        Take(state, Allowed);
        var output = new ActionOutput { Id = 7, Next = 40 };
        output.Lines.AddRange(Enumerable.Range(0, 40).Select(i => $"Dec 01 18:0{i / 10}:{i % 10}4 web nginx[812]: " + (i % 7 == 5
            ? "connect() failed (111: Connection refused) while connecting to upstream, client: 192.0.2.7, server: shop.example, "
                + "request: \"GET /cart HTTP/1.1\", upstream: \"http://127.0.0.1:8080/cart\", host: \"数据库\""
            : $"signal {i} process started")));
        Take(state, output);
    }

    /// <summary>The seed answers the question of the page.</summary>
    public static void Take(AppState state, object answer) => state.View.Questions(state).Single().Answered(answer);

    private static AllowedAction Action(string verb, string target, string state) => new() { Verb = verb, Target = target, State = state };
}
