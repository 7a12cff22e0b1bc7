namespace ClusterMonitor.Tui;

internal sealed class NodePage
{
    private static readonly TimeSpan DetailEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ChartsEvery = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan HistoryPatience = TimeSpan.FromSeconds(10);

    private readonly Clock _clock;
    private int _range = ChartRange.Initial;
    private DetailMetrics? _metrics;
    private IReadOnlyList<MetricDescriptorProto> _tables = [];
    private IReadOnlyList<ProcessEntry> _pastProcesses = [];
    private (long AtMs, object?[] Parts) _past = (0, []);

    public NodePage(IReadOnlyList<ChartDefinition> charts, Clock clock)
    {
        _clock = clock;
        Charts = charts;
        Series = [.. charts.Select(_ => new ChartSeries())];
    }

    public string? Id { get; private set; }

    /// <summary>Always the same ones, in the colours of the theme.</summary>
    public IReadOnlyList<ChartDefinition> Charts { get; set; }

    public IReadOnlyList<ChartSeries> Series { get; }
    public ChartRange Range => ChartRange.All[_range];
    public NodeDetail? Detail { get; private set; }
    public DetailMetrics? Metrics => PastMetrics ?? _metrics;

    /// <summary>Its values at the displayed instant of the past; null: the current ones are shown.</summary>
    public DetailMetrics? PastMetrics { get; private set; }

    public IReadOnlyList<ProcessEntry> Processes => _clock.LookedAtMs is null ? Detail?.Processes ?? [] : _pastProcesses;

    public string Refusal { get; set; } = "";

    /// <summary>The mount point that the summary's disk column means: the fullest.</summary>
    public string? DiskMount { get; private set; }

    public bool ChartsLoaded => Charts.Index().All(c => Series[c.Index].Loaded || c.Item.Selector(DiskMount) is null);

    /// <summary>
    /// Questions to the seed while the node is shown: its details, its charts, and the values of an instant of the past.
    /// </summary>
    public IEnumerable<SeedRequest> Questions()
    {
        if (Id is not { } id)
        {
            yield break;
        }

        yield return new SeedRequest($"node {id}", new NodeQuery { Node = id }, answer => TakeDetail(id, answer)) { Every = DetailEvery };
        var range = Range;
        var atMs = _clock.LookedAtMs;
        foreach (var (i, chart) in Charts.Index())
        {
            if (chart.Selector(DiskMount) is { } selector)
            {
                yield return new SeedRequest(
                    $"chart {id} {i} {range.Name} {atMs} {DiskMount}",
                    range.Query(id, selector, _clock.ViewMs),
                    answer => TakeChart(id, i, range, atMs, answer))
                {
                    Every = ChartsEvery,
                    Patience = HistoryPatience,
                    Lane = "charts",
                };
            }
        }

        if (atMs is { } then)
        {
            yield return new SeedRequest(
                $"processes then {id} {then}", new ProcessesQuery { Node = id, TimeMs = then }, answer => TakeProcesses(id, answer))
            {
                Patience = HistoryPatience,
                Lane = "processes",
            };
        }

        if (atMs is not { } at || (PastMetrics is not null && _past.AtMs == at))
        {
            yield break;
        }

        var parts = _tables.Chunk(HistoryRequests.MostSeries).ToArray();
        for (var i = 0; i < parts.Length; i++)
        {
            var part = i;
            yield return new SeedRequest(
                $"values {id} {at} {part}",
                HistoryRequests.Values(id, parts[part], at),
                answer => TakePart(id, at, part, parts.Length, answer))
            { Patience = HistoryPatience, Lane = "values" };
        }
    }

    public void Open(string id)
    {
        if (Id == id)
        {
            return;
        }

        Id = id;
        Detail = null;
        _metrics = null;
        _tables = [];
        PastMetrics = null;
        Refusal = "";
        DiskMount = null;
        _pastProcesses = [];
        ResetCharts();
    }

    /// <summary>Nearer (-1) or farther (+1).</summary>
    public void Zoom(int by) => ZoomTo(_range + by);

    public void ZoomTo(int index)
    {
        var range = Math.Clamp(index, 0, ChartRange.All.Count - 1);
        if (range != _range)
        {
            _range = range;
            ResetCharts();
        }
    }

    public void Take(NodeDetail detail)
    {
        if (detail.Node?.NodeId != Id)
        {
            return;
        }

        _tables = _tables.Count > 0 ? _tables : HistoryRequests.Metrics(detail.Metrics);
        Detail = detail;
        _metrics = new DetailMetrics(detail);
        Refusal = "";
        if (DiskMount is null && _metrics.Filesystems.Count > 0 && detail.Node?.Vitals is { } vitals)
        {
            // Which of them that is, only the seed knows (network mounts do not count): the one with its value.
            DiskMount = _metrics.Filesystems.MinBy(f => Math.Abs(f.Fraction - vitals.Disk))!.Mount;
        }
    }

    public void TakePast(NodeDetail values) => PastMetrics = new DetailMetrics(values);

    /// <summary>Returns to the present. The charts keep their data until the present history comes.</summary>
    public void ForgetPast() => PastMetrics = null;

    public void Append(NodeVitals vitals)
    {
        for (var i = 0; i < Charts.Count; i++)
        {
            Series[i].Append(vitals.TimeMs, Charts[i].Column.Get(vitals), Range.Span);
        }
    }

    private void TakeDetail(string id, object answer)
    {
        if (answer is NodeDetail detail)
        {
            Take(detail);
        }
        else if (answer is QueryRefused refused && id == Id)
        {
            Refusal = refused.Text;
        }
    }

    /// <summary>A machine without swap has no such history: an empty chart.</summary>
    private void TakeChart(string id, int chart, ChartRange range, long? atMs, object answer)
    {
        if (id == Id && range == Range && atMs.HasValue == _clock.LookedAtMs.HasValue && answer is not RequestFailed)
        {
            var series = answer is HistoryAnswer { Series: [var first, ..] } ? first : new HistorySeries();
            Series[chart].Load(series, thenLive: atMs is null);
        }
    }

    /// <summary>The tables of then are shown when all of their values are there.</summary>
    private void TakePart(string id, long atMs, int part, int parts, object answer)
    {
        if (id != Id || _clock.LookedAtMs is null)
        {
            return;
        }

        _past = _past.AtMs == atMs && _past.Parts.Length == parts ? _past : (atMs, new object?[parts]);
        _past.Parts[part] = answer;
        if (_past.Parts.All(p => p is not null))
        {
            TakePast(HistoryRequests.Detail(_tables, _past.Parts!));
        }
    }

    private void TakeProcesses(string id, object answer)
    {
        if (id == Id)
        {
            _pastProcesses = answer is ProcessList list
                ? [.. list.Processes.Select(p => new ProcessEntry
                {
                    Pid = p.Pid,
                    Name = p.Name,
                    CpuPermyriad = p.CpuPermyriad,
                    ResidentBytes = p.ResidentBytes,
                    Threads = p.Threads,
                })]
                : [];
        }
    }

    private void ResetCharts()
    {
        foreach (var series in Series)
        {
            series.Reset(Range.Step);
        }
    }
}
