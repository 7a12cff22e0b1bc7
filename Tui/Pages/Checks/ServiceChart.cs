namespace ClusterMonitor.Tui;

/// <summary>How long the selected service took over time, a line for each place, with its outages on the lower edge.</summary>
internal sealed class ServiceChart
{
    private const int LeastHeight = 7;
    private static readonly TimeSpan OutagesEvery = TimeSpan.FromSeconds(5);

    // As the attribute `phase` of check.duration has them, and as people do.
    private static readonly (string Phase, string Title)[] Phases =
        [("all", "whole look"), ("dns", "name lookup"), ("connect", "connect"), ("tls", "TLS handshake"), ("first_byte", "first byte")];

    private readonly Dictionary<(string Service, string Node, string Phase), CompareSeries> _series = [];
    private ServiceInfo _past = new();
    private int _phase;

    /// <summary>Splits the room of a list: what it does not need is for the chart, if that is enough.</summary>
    public static (Rect List, Rect Chart) Split(Rect area, int rows)
    {
        var list = Math.Min(rows + 3, area.Height - Math.Max(LeastHeight, area.Height / 2));
        return list < 5 ? (area, default) : area.CutTop(list);
    }

    public void Step(int by) => _phase = (_phase + by + Phases.Length) % Phases.Length;

    public bool IsReady(ServiceInfo service) => _past.Name == service.Name && Places(service).All(p => Of(service, p).Loaded);

    public IEnumerable<SeedRequest> Questions(ServiceInfo service, AppState state)
    {
        yield return new SeedRequest(
            $"outages of {service.Name}",
            new ChecksPull { Check = service.Name },
            answer => _past = answer is ChecksFrame { Services: [var past] } ? past : _past)
        { Every = OutagesEvery };
        foreach (var place in Places(service))
        {
            var metric = $"check.duration{{check={service.Name},phase={Phases[_phase].Phase}}}";
            yield return Of(service, place).Question(
                place.NodeId, new MetricChoice(metric, metric, null), state.Node.Range, state.Past.AtMs, state.Clock.ViewMs);
        }
    }

    public void Draw(Screen screen, Rect area, ServiceInfo service, AppState state, Theme theme)
    {
        var lines = new List<ChartLine>();
        foreach (var (i, place) in Places(service).Index())
        {
            var values = new double[AreaChart.ColumnsFor(area.Width)];
            Of(service, place).Sample(values, state.Node.Range.Span, state.Clock.ViewMs);
            lines.Add(new ChartLine(
                state.Stale ? theme.Muted : CompareView.Colour(i, theme), CompareView.Letter(i), Array.ConvertAll(values, v => v * 1000)));
        }

        Span<char> end = stackalloc char[Quantity.BufferSize];
        LineChart.Draw(
            screen,
            area,
            theme,
            new ChartStyle($"{Phases[_phase].Title}, ms", ChartUnit.Number),
            lines,
            state.Node.Range.Span,
            state.Past.AtMs is { } at ? state.Clock.Stamp(at, end) : "now");
        DrawLegend(screen, area, service, theme);
        DrawOutages(screen, area, service, state, theme);
    }

    private static IEnumerable<PlaceSeen> Places(ServiceInfo service) =>
        service.Places.Where(p => p.Says != PlaceSays.NotDone).Take(CompareView.Most);

    private static void DrawLegend(Screen screen, Rect area, ServiceInfo service, Theme theme)
    {
        var x = area.Right - 2;
        foreach (var (i, place) in Places(service).Index().Reverse())
        {
            var text = $" {CompareView.Letter(i)} {place.Node} ";
            x -= Width.OfText(text);
            if (x > area.X + 24)
            {
                screen.Text(x, area.Y, text, new Style(CompareView.Colour(i, theme)));
            }
        }
    }

    private void DrawOutages(Screen screen, Rect area, ServiceInfo service, AppState state, Theme theme)
    {
        var (spanMs, endMs, columns) = ((long)state.Node.Range.Span.TotalMilliseconds, state.Clock.ViewMs, AreaChart.ColumnsFor(area.Width)
            / 2);
        foreach (var outage in _past.Name == service.Name ? _past.Outages : [])
        {
            var from = Math.Max(0, columns - 1 - ((endMs - outage.FromMs) * columns / spanMs));
            var to = Math.Min(columns - 1, columns - 1 - ((endMs - outage.ToMs) * columns / spanMs));
            for (var column = from; column <= to; column++)
            {
                screen.Put(
                    area.Right - 1 - columns + (int)column, area.Bottom - 1, theme.StateGlyph(AvailabilityDown), new Style(theme.Bad));
            }
        }
    }

    private CompareSeries Of(ServiceInfo service, PlaceSeen place)
    {
        var key = (service.Name, place.NodeId, Phases[_phase].Phase);
        if (!_series.TryGetValue(key, out var series))
        {
            _series.Add(key, series = new CompareSeries());
        }

        return series;
    }
}
