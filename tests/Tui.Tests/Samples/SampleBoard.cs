namespace ClusterMonitor.Tui.Tests.Samples;

internal static class SampleBoard
{
    public static BoardFrame CreateFrame() => new()
    {
        Boards = { new BoardInfo { Name = "web", Title = "Web servers", PanelCount = 6, Revision = "5" } },
        Board = new BoardInfo { Name = "web", Title = "Web servers", Revision = "5" },
        RefreshMs = 5000,
        Variables = { new BoardVariable { Name = "node", Multiple = true, Options = { "web-1", "web-2", "db-1" } } },
        Panels =
        {
            Create("value", "Requests", 6, new() { Series = { new PanelSeries { Values = { 812 }, Text = "812/s" } } }),
            Create("value", "Errors", 6, new() { Series = { new PanelSeries { Values = { 7 }, Text = "7/s", Level = "critical" } } }),
            Create("bars", "Disks", 12, new() { Series = { CreateSeries("web-1", 80), CreateSeries("web-2", 30) }, Omitted = 3 }),
            Create("line", "Balance", 12, new() { Series = { CreateSeries("in", 80), CreateSeries("out", -30) } }),
            Create("line", "Latency", 12, new() { Error = "the query timed out after 30s" }),
            new BoardPanel { Type = "heading", Title = "Details", Width = 24, Folded = true },
            Create("table", "Backends", 24, new() { Columns = { "backend", "up" }, Rows = { new PanelRow { Cells = { "shop", "3" } } } }),
        },
    };

    /// <summary>Answers the requests of the list of boards or of a board.</summary>
    public static void Load(AppState state) => state.View.GetRequests(state).Single().OnResponse(CreateFrame());

    private static BoardPanel Create(string type, string title, int width, PanelData data) =>
        new() { Type = type, Title = title, Width = width, Data = data };

    private static PanelSeries CreateSeries(string name, int last) => new()
    {
        Name = name,
        Text = $"{last}",
        Values = { Enumerable.Range(1, 240).Select(i => i is > 100 and < 120 ? double.NaN : last * i / 240.0) },
    };
}
