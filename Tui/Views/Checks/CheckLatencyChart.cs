using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.Views.Checks;

/// <summary>Charts the response time of the selected check with one line per location. Outages are marked on the bottom border.</summary>
internal sealed class CheckLatencyChart
{
    private const int MinHeight = 7;
    private const int MinListRows = 8;
    private static readonly TimeSpan OutagePollInterval = TimeSpan.FromSeconds(5);

    // Maps the values of the phase attribute of check.duration to chart titles.
    private static readonly (string Phase, string Title)[] Phases =
        [("all", "response time"), ("dns", "DNS lookup"), ("connect", "connect"), ("tls", "TLS handshake"), ("first_byte", "TTFB")];

    private readonly Dictionary<(string Check, string Node, string Phase), LatencySeries> _series = [];
    private CheckInfo _checkHistory = new();
    private int _phaseIndex;

    /// <summary>Splits the area between the list and the chart. The chart area is empty if there is not enough room for both.</summary>
    /// <param name="isRequested">Whether the user requested the chart, in which case the list can shrink to make room.</param>
    public static (Rect List, Rect Chart) Split(Rect area, int rowCount, bool isRequested)
    {
        // The list needs three lines for its borders and headings.
        var visibleRows = Math.Min(rowCount, area.Height - Math.Max(MinHeight, area.Height / (isRequested ? 2 : 4)) - 3);
        return visibleRows < Math.Min(rowCount, isRequested ? 2 : MinListRows) ? (area, default) : area.SplitTop(visibleRows + 3);
    }

    public void CyclePhase(int offset) => _phaseIndex = (_phaseIndex + offset + Phases.Length) % Phases.Length;

    public bool IsReady(CheckInfo check) =>
        _checkHistory.Name == check.Name && GetChartedLocations(check).All(p => GetOrAddSeries(check, p).IsLoaded);

    public IEnumerable<SeedRequest> GetRequests(CheckInfo check, AppState state)
    {
        yield return new SeedRequest(
            $"outages of {check.Name}",
            new ChecksPull { Check = check.Name },
            response =>
            {
                if (response is ChecksFrame { Checks: [var history] })
                {
                    _checkHistory = history;
                }
            })
        { Interval = OutagePollInterval };
        foreach (var location in GetChartedLocations(check))
        {
            var metric = $"check.duration{{check={check.Name},phase={Phases[_phaseIndex].Phase}}}";
            yield return GetOrAddSeries(check, location).CreateRequest(
                location.NodeId,
                new MetricSelection(metric, metric, null),
                state.Node.Range,
                state.TimeTravel.SelectedTimeMs,
                state.Clock.ViewTimeMs);
        }
    }

    public void Draw(Screen screen, Rect area, CheckInfo check, AppState state, Theme theme)
    {
        var lines = new List<ChartLine>();
        foreach (var (i, location) in GetChartedLocations(check).Index())
        {
            var values = new double[AreaChart.GetColumnCount(area.Width)];
            GetOrAddSeries(check, location).Resample(values, state.Node.Range.Span, state.Clock.ViewTimeMs);
            lines.Add(new ChartLine(
                state.IsStale ? theme.Muted : LineChart.GetLineColor(i, theme),
                LineChart.GetLineLabel(i),
                Array.ConvertAll(values, v => v * 1000)));
        }

        Span<char> endLabelBuffer = stackalloc char[Quantity.BufferSize];
        LineChart.Draw(
            screen,
            area,
            theme,
            new ChartStyle($"{Phases[_phaseIndex].Title} (ms)", ChartUnit.Number),
            lines,
            state.Node.Range.Span,
            state.TimeTravel.SelectedTimeMs is { } atMs ? state.Clock.FormatTimestamp(atMs, endLabelBuffer) : "now");
        DrawLegend(screen, area, check, theme);
        DrawOutages(screen, area, check, state, theme);
        MarkRenderer.Draw(screen, area, state.Marks.Items, state.Clock.ViewTimeMs, state.Node.Range.Span, theme);
    }

    private static IEnumerable<LocationStatus> GetChartedLocations(CheckInfo check) =>
        check.Locations.Where(p => p.Result != LocationResult.NotRun).Take(LineChart.MaxLines);

    private static void DrawLegend(Screen screen, Rect area, CheckInfo check, Theme theme)
    {
        var x = area.Right - 2;
        foreach (var (i, location) in GetChartedLocations(check).Index().Reverse())
        {
            var text = $" {LineChart.GetLineLabel(i)} {location.Node} ";
            x -= DisplayWidth.GetTextWidth(text);
            if (x > area.X + 24)
            {
                screen.DrawText(x, area.Y, text, new Style(LineChart.GetLineColor(i, theme)));
            }
        }
    }

    private void DrawOutages(Screen screen, Rect area, CheckInfo check, AppState state, Theme theme)
    {
        var (spanMs, endMs, columns) = ((long)state.Node.Range.Span.TotalMilliseconds, state.Clock.ViewTimeMs,
            AreaChart.GetColumnCount(area.Width)
                / 2);
        if (_checkHistory.Name == check.Name)
        {
            foreach (var outage in _checkHistory.Outages)
            {
                var from = Math.Max(0, columns - 1 - ((endMs - outage.FromMs) * columns / spanMs));
                var to = Math.Min(columns - 1, columns - 1 - ((endMs - outage.ToMs) * columns / spanMs));
                for (var column = from; column <= to; column++)
                {
                    var x = area.Right - 1 - columns + (int)column;
                    screen.Put(x, area.Bottom - 1, theme.GetStateGlyph(AvailabilityDown), new Style(theme.Error));
                }
            }
        }
    }

    private LatencySeries GetOrAddSeries(CheckInfo check, LocationStatus location)
    {
        var key = (check.Name, location.NodeId, Phases[_phaseIndex].Phase);
        if (!_series.TryGetValue(key, out var series))
        {
            _series.Add(key, series = new LatencySeries());
        }

        return series;
    }
}
