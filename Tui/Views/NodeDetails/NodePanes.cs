namespace ClusterMonitor.Tui.Views.NodeDetails;

/// <summary>Stacks the tables of the node view vertically and scrolls them one pane at a time.</summary>
internal sealed class NodePanes
{
    private const int PoolChartHeight = 3;

    private readonly NodeTables _tables = new();
    private int _scrollOffset;
    private int _maxScrollOffset;

    private delegate void DrawContent(Screen screen, Rect inner, AppState state, Theme theme);

    public static bool SortsProcessesByMemory(AppState state) => state.Node.SortsProcessesByMemory
        ?? NodeAlertLines.GetAlerts(state.Node.Id, state).Exists(alert => AlertResources.Get(alert) == AlertResource.Memory);

    public void Scroll(int offset) => _scrollOffset = Math.Clamp(_scrollOffset + offset, 0, _maxScrollOffset);

    public void Draw(Screen screen, Rect area, FleetRow row, AppState state, Theme theme)
    {
        var panes = CreatePanes(row, state, area.Width - 4, area.Height - 2, theme);
        _maxScrollOffset = GetMaxScrollOffset(panes, area.Height);
        _scrollOffset = Math.Clamp(_scrollOffset, 0, _maxScrollOffset);
        var age = SampleAge.Format(row, state);
        var remaining = area;
        for (var i = _scrollOffset; i < panes.Count && remaining.Height >= 3; i++)
        {
            var panesBelow = panes.Count - i - 1;
            var height = panes[i].RowCount + 2;

            // Stretch the last visible pane so that its bottom edge aligns with the charts.
            if (panesBelow == 0 || height > remaining.Height || remaining.Height - height < 3)
            {
                height = remaining.Height;
            }

            var (top, next) = remaining.SplitTop(height);
            var title = panes[i] switch
            {
                { IsSampled: true } when age is not null => $"{panes[i].Title} {age}",
                { IsSampled: false } when state.TimeTravel.IsActive => $"{panes[i].Title} (LIVE)",
                _ => panes[i].Title,
            };
            var inner = Panel.Draw(screen, top, theme, title, panes[i].Note);
            panes[i].Draw(screen, new Rect(inner.X + 1, inner.Y, inner.Width - 2, inner.Height), state, theme);
            if (panes[i].IsSampled && (age is not null || state.IsStale))
            {
                screen.SetForeground(inner, theme.Muted);
            }

            if (next.Height < 3 && panesBelow > 0)
            {
                var hint = $"{theme.UpDownKeysLabel} {Quantity.FormatCount(panesBelow, "more table")}";
                Panel.DrawFooter(screen, top, hint, theme.Muted, theme);
            }

            remaining = next;
        }
    }

    private static int GetMaxScrollOffset(List<Pane> panes, int height)
    {
        var first = panes.Count;
        var totalHeight = 0;
        while (first > 0 && totalHeight + panes[first - 1].RowCount + 2 <= height)
        {
            totalHeight += panes[--first].RowCount + 2;
        }

        return Math.Max(0, Math.Min(first, panes.Count - 1));
    }

    private static void DrawPoolChart(Screen screen, Rect inner, PoolChart chart, AppState state, Theme theme)
    {
        var range = state.Node.DisplayedRange.Span;
        var columns = new double[AreaChart.GetColumnCount(inner.Width + 2)];
        chart.Series.Resample(columns, range, state.Node.ChartEndMs ?? state.Clock.ViewTimeMs);
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var endLabel = state.Node.ChartEndMs is { } atMs ? state.Clock.FormatTimestamp(atMs, buffer) : "now";
        AreaChart.DrawPlot(screen, inner, theme, new ChartStyle(chart.Title, ChartUnit.Percent), columns, range, endLabel);
    }

    private static Pane CreateSystemPane(FleetRow row, AppState state, int width, Theme theme)
    {
        var activity = state.TimeTravel.IsActive ? [] : NodeFacts.GetActivity(row, state);
        var text = string.Join(", ", [.. activity, .. NodeFacts.GetIdentity(row), .. NodeFacts.GetNotes(row, state)]);
        return CreateTextPane("system", TextWrapper.Wrap(text, Math.Max(1, width)), theme.Muted) with { IsSampled = false };
    }

    private static Pane CreateForecastPane(List<FilesystemUsage> filesystems, Clock clock, int width, uint color)
    {
        var texts = filesystems.Select(filesystem => $"{filesystem.Mount}: {ForecastFormatter.Format(filesystem.Forecast, clock)}");
        return CreateTextPane("filling up", [.. texts.SelectMany(text => TextWrapper.Wrap(text, Math.Max(1, width)))], color);
    }

    private static Pane CreateTextPane(string title, IReadOnlyList<string> lines, uint color)
    {
        return new Pane(title, "", Math.Max(1, lines.Count), DrawLines);

        void DrawLines(Screen screen, Rect inner, AppState state, Theme theme)
        {
            foreach (var (i, line) in lines.Take(inner.Height).Index())
            {
                screen.DrawText(inner.X, inner.Y + i, line, new Style(color), inner.Width);
            }
        }
    }

    private List<Pane> CreatePanes(FleetRow row, AppState state, int width, int height, Theme theme)
    {
        var panes = new List<Pane>();
        var detail = state.Node.Detail;
        if (detail is null || state.Node.Metrics is not { } metrics)
        {
            panes.Add(new Pane("details", "", 1, (screen, inner, s, t) =>
                screen.DrawField(
                    inner.X,
                    inner.Y,
                    s.Node.Error.Length > 0 ? s.Node.Error : $"loading {t.Ellipsis}",
                    inner.Width,
                    new Style(t.Muted))));
            return panes;
        }

        var filling = metrics.Filesystems.Where(f => f.Forecast is { FullMs: > 0 }).OrderBy(f => f.Forecast!.FullMs).ToList();
        var isUrgent = filling is [var first, ..] && first.Forecast!.FullMs - state.Clock.SeedNowMs < TimeSpan.MillisecondsPerDay;
        if (isUrgent)
        {
            panes.Add(CreateForecastPane(filling, state.Clock, width, theme.Warning));
        }

        if (state.Node.Processes.Count > 0)
        {
            var byMemory = SortsProcessesByMemory(state);
            var processes = state.Node.Processes.OrderByDescending(p => byMemory ? p.ResidentBytes : p.CpuPermyriad).ToList();
            var note = (byMemory, state.TimeTravel.IsActive) switch
            {
                (true, _) => "by memory",
                (false, true) => "top (historical)",
                (false, false) => "by CPU",
            };
            panes.Add(new Pane(
                "processes",
                processes.Exists(p => p.IsMemoryEstimated) ? $"{(byMemory ? note : "by CPU")}, {ProcessFormatter.EstimateLegend}" : note,
                state.Node.MaxProcessCount + 1,
                (screen, inner, s, t) => _tables.DrawProcesses(screen, inner, processes, s, t)));
        }

        AddPages("file systems", metrics.Filesystems, headerRows: 0, _tables.DrawFilesystems);
        if (filling.Count > 0 && !isUrgent)
        {
            panes.Add(CreateForecastPane(filling, state.Clock, width, theme.Text));
        }

        AddPane("applications", metrics.Applications.Count, _tables.DrawApplications);
        if (metrics.Cores.Count > 0)
        {
            panes.Add(new Pane(
                "cores", $"{metrics.Cores.Count}", CoreGrid.GetRowCount(metrics.Cores.Count, width), CoreGrid.Draw));
        }

        AddPane("containers", metrics.Containers.Count, _tables.DrawContainers);
        AddPane("units", metrics.Units.Count, _tables.DrawUnits);
        AddPane("interfaces", metrics.Ports.Count > 0 ? 0 : metrics.Interfaces.Count, _tables.DrawInterfaces);
        AddPane("disks", metrics.Disks.Count, _tables.DrawDisks);
        AddPages(
            "hardware",
            HardwareTable.Wrap(metrics.Hardware, width),
            headerRows: 0,
            static (screen, inner, lines, _, t) => HardwareTable.Draw(screen, inner, lines, t));
        foreach (var chart in state.Node.Pools.Charts)
        {
            var value = metrics.Find(chart.Metric.Name, [.. chart.Metric.Attributes.Select(a => (a.Key, a.Value))]);
            var note = double.IsNaN(value) ? "-" : Quantity.Format(value, "1");
            panes.Add(new Pane(chart.Title, note, PoolChartHeight, (screen, inner, s, t) => DrawPoolChart(screen, inner, chart, s, t)));
        }

        AddPages("ports", metrics.Ports, headerRows: 1, _tables.DrawPorts);
        AddPane("temperatures", metrics.Temperatures.Count, NodeTables.DrawTemperatures);
        AddPane("custom metrics", metrics.CustomMetrics.Count, _tables.DrawCustomMetrics);
        AddPane("outages", detail.Outages.Count, NodeTables.DrawOutages, isSampled: false);
        var historyRows = detail.Transitions.Sum(transition => 1 + transition.Corrections.Count);
        panes.Add(new Pane("state history", "", Math.Clamp(historyRows, 1, 8), NodeTables.DrawTransitions, IsSampled: false));
        panes.Add(CreateSystemPane(row, state, width, theme));
        return panes;

        // Scrolling moves by whole panes, so a long table is split to keep every row reachable.
        void AddPages<T>(string title, IReadOnlyList<T> items, int headerRows, Action<Screen, Rect, IEnumerable<T>, AppState, Theme> draw)
        {
            var pages = items.Chunk(Math.Max(1, height - headerRows)).ToList();
            panes.AddRange(pages.Select((page, i) => new Pane(
                pages.Count > 1 ? $"{title} {i + 1}/{pages.Count}" : title,
                "",
                page.Length + headerRows,
                (screen, inner, s, t) => draw(screen, inner, page, s, t))));
        }

        void AddPane(string title, int count, DrawContent draw, bool isSampled = true)
        {
            if (count > 0)
            {
                panes.Add(new Pane(title, count > 6 ? $"{count}" : "", Math.Min(count, 6), draw, isSampled));
            }
        }
    }

    /// <param name="IsSampled">Whether the pane shows a sample, which can be stale or past. Other panes are always current.</param>
    private sealed record Pane(string Title, string Note, int RowCount, DrawContent Draw, bool IsSampled = true);
}
