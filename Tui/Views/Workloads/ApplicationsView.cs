namespace ClusterMonitor.Tui.Views.Workloads;

/// <summary>Lists applications, failures first, and shows the status, setup snippet and metrics of the selection.</summary>
internal sealed class ApplicationsView : WorkloadsView
{
    private const int MinHeightForDetails = 14;

    /// <summary>The number of rows used by the borders and the table header.</summary>
    private const int ListOverhead = 3;

    private const int MinDetailHeight = 9;
    private const int MinMetricColumnWidth = 38;

    private static readonly WorkloadOrder?[] SortOrders = [WorkloadOrder.Name, WorkloadOrder.Node, WorkloadOrder.State, null, null, null];

    private (string Node, string Name, List<MetricDto> Metrics) _loaded = ("", "", []);

    public ApplicationsView()
        : base("applications", WorkloadKind.WorkloadApplications, CreateTable(), SortOrders) =>
        Keys.Add("copy the setup snippet of an application", new KeyboardShortcut('c', "copy setup", 1, CopySetup)
        {
            IsVisible = _ => Rows.Selected?.Application is { Setup.Length: > 0 },
        });

    public override IEnumerable<SeedRequest> GetRequests(AppState state) =>
        Rows.Selected is { } selected ? base.GetRequests(state).Append(CreateMetricsRequest(selected)) : base.GetRequests(state);

    public override void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        if (!IsReady(state) || Rows.Selected is not { } selected || area.Height < MinHeightForDetails)
        {
            base.Draw(screen, area, state, theme);
            return;
        }

        var maxListHeight = area.Height - Math.Max(MinDetailHeight, area.Height / 3);
        var (list, details) = area.SplitTop(Math.Min(Rows.Rows.Count + ListOverhead, maxListHeight));
        base.Draw(screen, list, state, theme);
        DrawDetails(screen, details, selected, state, theme);
    }

    private static ViewTable<WorkloadLine> CreateTable() => new()
    {
        { new("NAME", 10, 14, 24, 0), (cell, line, _) => cell.DrawText(line.Name, cell.NameStyle) },
        { new("NODE", 8, 14, 24, 1), (cell, line, _) => cell.DrawText(line.Node, cell.DefaultStyle) },
        { new("STATE", 13, 16, 16, 0), (cell, line, _) => cell.DrawText(line.State, cell.GetStyle(GetStateColor(line, cell.Theme))) },
        { new("TYPE", 10, 10, 10, 3, MinTableWidth: 96), (cell, line, _) => cell.DrawText(line.Application?.Type, cell.DefaultStyle) },
        {
            new("ADDRESS", 14, 20, 30, 4, MinTableWidth: 116),
            (cell, line, _) => cell.DrawText(line.Application?.Address, cell.MutedStyle)
        },
        { new("MESSAGE", 20, 40, 200, 2), (cell, line, _) => cell.DrawText(line.Application?.Message, cell.DefaultStyle) },
    };

    private static uint GetStateColor(WorkloadLine line, Theme theme) => line.InTrouble ? theme.Error : line.Application?.State switch
    {
        ApplicationState.ApplicationOk => theme.Success,
        ApplicationState.ApplicationNeedsSetup => theme.Warning,
        _ => theme.Muted,
    };

    /// <summary>Omits the metrics that encode the state, which is shown as text.</summary>
    private static List<MetricDto> GetMetrics(NodeDetail node, string application) =>
        [.. ApplicationMetrics.Get(node, application).Where(m => m.Name is not ("application.up" or ApplicationErrorMetric.Name))];

    private static string FormatStatus(WorkloadLine line, Clock clock)
    {
        var application = line.Application ?? new ApplicationInfo();
        var since = application.SinceMs > 0
            ? $" since {clock.FormatShortTime(application.SinceMs, stackalloc char[Quantity.BufferSize])}"
            : "";
        return $"{line.State}{since}{(application.Message.Length > 0 ? $": {application.Message}" : "")}";
    }

    /// <summary>Draws the metrics in columns. Returns false if the list was truncated.</summary>
    private static bool DrawMetrics(Screen screen, Rect area, List<MetricDto> metrics, Theme theme)
    {
        var columns = metrics.Count <= area.Height ? 1 : Math.Max(1, area.Width / MinMetricColumnWidth);
        var width = Math.Min(area.Width / columns, 2 * MinMetricColumnWidth);
        foreach (var (i, metric) in metrics.Take(columns * area.Height).Index())
        {
            var (x, y) = (area.X + (i / area.Height * width), area.Y + (i % area.Height));
            var value = ApplicationMetrics.FormatValue(metric);
            var nameWidth = Math.Max(0, width - value.Length - 3);
            screen.DrawField(x + 1, y, ApplicationMetrics.FormatName(metric), nameWidth, new Style(theme.Muted));
            screen.DrawTextRight(x + width - 1, y, value, new Style(theme.Text));
        }

        return metrics.Count <= columns * area.Height;
    }

    private SeedRequest CreateMetricsRequest(WorkloadLine line) => new(
        $"application {line.Node} {line.Name}",
        new NodeQuery { Node = line.Node },
        response => _loaded = (line.Node, line.Name, response is NodeDetail node ? GetMetrics(node, line.Name) : []))
    {
        Interval = PollInterval,
        QueueName = "application metrics",
    };

    private void DrawDetails(Screen screen, Rect area, WorkloadLine line, AppState state, Theme theme)
    {
        var application = new ApplicationDto(line);
        var metrics = (_loaded.Node, _loaded.Name) == (line.Node, line.Name) ? _loaded.Metrics : [];
        var width = Math.Max(0, area.Width - 4);
        List<(string Text, uint Color)> lines =
        [
            .. TextWrapper.Wrap(FormatStatus(line, state.Clock), width).Select(text => (text, GetStateColor(line, theme))),
            .. TextWrapper.Wrap(application.Setup ?? "", width).Select(text => (text, theme.Text)),
        ];
        area = area.SplitTop(lines.Count + metrics.Count + 2).Top;
        var note = string.Join(' ', new[] { application.Type, application.Version, application.Address }.Where(s => s is { Length: > 0 }));
        var inner = Panel.Draw(screen, area, theme, $"{line.Name} on {line.Node}", note);
        var (textArea, metricArea) = inner.SplitTop(lines.Count);
        foreach (var (i, (text, color)) in lines.Take(textArea.Height).Index())
        {
            screen.DrawField(inner.X + 1, inner.Y + i, text, width, new Style(color));
        }

        if (!DrawMetrics(screen, metricArea, metrics, theme) || lines.Count > inner.Height)
        {
            Panel.DrawFooter(screen, area, $"more: clustermonitor application show {line.Name} --node {line.Node}", theme.Muted, theme);
        }
    }

    private void CopySetup(AppState state)
    {
        if (Rows.Selected?.Application is { Setup.Length: > 0 } application)
        {
            state.PendingClipboardText = application.Setup;
            state.Notice = ("sent the setup snippet to the terminal clipboard", true);
        }
        else
        {
            state.Notice = ("the selected application has no setup snippet", false);
        }
    }
}
