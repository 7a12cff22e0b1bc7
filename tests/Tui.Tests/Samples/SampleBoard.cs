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

    public static void LoadExplorer(AppState state) => state.View.GetRequests(state).Single().OnResponse(CreateExplorerFrame());

    public static BoardFrame CreateExplorerFrame()
    {
        var data = new PanelData
        {
            Series = { CreateSeries("fra", 80), CreateSeries("ams", 30) },
            Columns = { "series", "last", "mean", "max", "1 week earlier", "change" },
            Rows =
            {
                new PanelRow { Cells = { "fra", "80/s", "40/s", "80/s", "30/s", "+33%" } },
                new PanelRow { Cells = { "ams", "30/s", "15/s", "30/s", "-", "-" } },
            },
        };
        data.Series[0].Earlier.Add(CreateSeries("", 60).Values);
        var chart = new ExplorerChart
        {
            Metric = "nginx.requests",
            Description = "HTTP requests (per second)",
            Query = "sum by (dc) (rate(nginx_requests_total[$__rate_interval]))",
            Unit = "/s",
            RuleQuery = "sum by (dc) (rate(nginx_requests_total[5m]))",
            Threshold = "96",
            FileName = "nginx-requests.csv",
        };
        return new BoardFrame
        {
            Panels = { Create("line", "nginx.requests, sum by dc", 12, data) },
            Explorer = new() { Charts = { chart } },
        };
    }

    private static BoardPanel Create(string type, string title, int width, PanelData data) =>
        new() { Type = type, Title = title, Width = width, Data = data };

    private static PanelSeries CreateSeries(string name, int last) => new()
    {
        Name = name,
        Text = $"{last}",
        Values = { Enumerable.Range(1, 240).Select(i => i is > 100 and < 120 ? double.NaN : last * i / 240.0) },
    };
}
