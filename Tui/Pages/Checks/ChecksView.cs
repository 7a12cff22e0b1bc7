namespace ClusterMonitor.Tui;

internal sealed class ChecksView : IView
{
    private const int LeastForPlaces = 16;
    private const int MaxWaitMs = 1000;
    private static readonly TimeSpan Every = TimeSpan.FromMilliseconds(500);

    private readonly ServiceList _list = new();
    private readonly ServiceChart _chart = new();
    private readonly LocationsTable _places = new();
    private readonly PageTable<ServiceInfo> _table = new()
    {
        { new("SERVICE", 10, 20, 40, 0), (cell, service, _) => cell.Text(service.Name, cell.Plain.Bold) },
        { new("STATE", 14, 14, 14, 0), (cell, service, _) => cell.State(service.Standing.State) },
        {
            new("SINCE", 6, 8, 12, 3),
            (cell, service, state) => cell.Text(Durations.Write(state.Clock.Age(service.Standing.SinceMs), cell.Buffer), cell.Muted)
        },
        {
            new("24h", 6, 7, 8, 2, RightAligned: true),
            (cell, service, _) => cell.Number(Quantity.Availability(service.Standing.Availability24H, cell.Buffer), cell.Muted)
        },
        {
            new("TOOK", 6, 7, 8, 4, RightAligned: true),
            (cell, service, _) => cell.Number(CheckTables.Phase(CheckTables.Slowest(service), cell.Buffer), cell.Muted)
        },
        { new("PLACES", 6, 6, 6, 5, RightAligned: true), (cell, service, _) => DrawPlaces(cell, service) },
        { new("REASON", 16, 60, 400, 1), (cell, service, _) => cell.Text(service.Standing.Reason, cell.Plain) },
    };

    public ChecksView() => Keys = new KeyMap
    {
        { "", PageKey.Rows(_ => _list, 1), new(Key.Enter, "its machine", 2, OpenMachine) },
        { "", new('s', "phase", 3, _ => _chart.Step(1)), new('S', "", 0, _ => _chart.Step(-1)) },
        { "", PageKey.Zoom(static (state, by) => state.Node.Zoom(by), 4), new('/', "filter", 5, BeginFilter) },
        { "", new(Key.Esc, "back", 6, Leave), new(Key.Backspace, "", 0, PageKeys.ToNodes) },
        { "", PageKeys.NextView.At(7), PageKeys.Help.At(8), PageKeys.Quit.At(9) },
    };

    public string Name => "checks";
    public bool IsTab => false;
    public string Argument => "SERVICE";
    public KeyMap Keys { get; }

    public IEnumerable<string> Choices(AppState state, string[] done) => done.Length == 0 ? _list.Rows.Select(s => s.Name) : [];

    public string? Ask(AppState state, string argument) =>
        _list.Select(argument) ? null : $"no service is called {argument}{DidYouMean.Hint(argument, _list.Rows.Select(s => s.Name))}";

    public bool IsReady(AppState state) => _list.IsKnown && (_list.Selected is not { } service || _chart.IsReady(service));

    public IEnumerable<SeedRequest> Questions(AppState state)
    {
        yield return new SeedRequest("checks", _list.Pull(MaxWaitMs), answer =>
        {
            if (answer is ChecksFrame frame)
            {
                _list.Take(frame);
            }
        })
        { Every = Every };
        foreach (var question in _list.Selected is { } service ? _chart.Questions(service, state) : [])
        {
            yield return question;
        }
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_list.OnMouse(mouse))
        {
            OpenMachine(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var (upper, lower) = area.Height >= LeastForPlaces && _list.Selected is { } some
            ? area.CutTop(area.Height - Math.Min(area.Height / 2, 4 + Math.Max(1, some.Places.Count)))
            : (area, default);
        (upper, var chart) = lower.Height > 0 ? ServiceChart.Split(upper, _list.Rows.Count) : (upper, default);
        var title = _list.Filter.Length > 0 ? $"services: {_list.Filter}" : "services";
        var inner = Panel.Draw(screen, upper, theme, title, _list.Problem.Length > 0 ? "checks.conf is broken" : $"{_list.Rows.Count}");
        Panel.Foot(screen, upper, _list.Differing, theme.Warn, theme);
        if (_list.Selected is not { } selected)
        {
            var text = _list switch
            {
                { IsKnown: false } => $"asking the seed {theme.Ellipsis}",
                { Problem.Length: > 0 } => _list.Problem,
                { Filter.Length: > 0 } => "no service matches the filter",
                _ => "no service is checked: add one with Seed checks add https://shop.example/",
            };
            Panel.Say(screen, inner, text, theme);
            return;
        }

        _table.Draw(screen, inner, _list, state, theme);
        if (lower.Height > 0)
        {
            _places.Draw(screen, lower, selected, state, theme);
        }

        if (chart.Height > 0)
        {
            _chart.Draw(screen, chart, selected, state, theme);
        }
    }

    private static void DrawPlaces(TableCell cell, ServiceInfo service)
    {
        var well = service.Places.Count(p => p.Says == PlaceSays.Good);
        cell.Number($"{well}/{service.Places.Count}", well == service.Places.Count ? cell.Muted : cell.In(cell.Theme.Warn));
    }

    private void Leave(AppState state)
    {
        if (_list.Filter.Length == 0)
        {
            state.ShowView<NodesView>();
        }

        _list.FilterBy("");
    }

    private void BeginFilter(AppState state) =>
        state.Type(new Prompt("filter", "part of a name, an address, a state or a reason") { Typed = _list.FilterBy }, _list.Filter);

    private void OpenMachine(AppState state)
    {
        if (_list.Selected is { } service && state.Fleet.FindByName(service.Machine) is { } node)
        {
            state.OpenNode(node.Id);
        }
    }
}
