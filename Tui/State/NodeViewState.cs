using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.State;

internal sealed class NodeViewState
{
    private static readonly TimeSpan DetailPollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ChartPollInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan HistoryTimeout = TimeSpan.FromSeconds(10);

    private readonly Clock _clock;
    private int _rangeIndex = ChartRange.DefaultIndex;
    private bool _fitsAge;
    private int _maxLiveProcessCount;
    private NodeDetailMetrics? _metrics;
    private IReadOnlyList<MetricDescriptorProto> _tableMetrics = [];
    private IReadOnlyList<ProcessEntry> _historicalProcesses = [];
    private (long AtMs, object?[] Parts) _historicalResponses = (0, []);

    public NodeViewState(IReadOnlyList<ChartDefinition> charts, Clock clock)
    {
        _clock = clock;
        Charts = charts;
        Series = [.. charts.Select(_ => new ChartSeries())];
        DisplayedRange = Range;
    }

    public string? Id { get; private set; }

    /// <summary>The chart definitions. The set of charts is fixed; only their colors change with the theme.</summary>
    public IReadOnlyList<ChartDefinition> Charts { get; set; }

    public IReadOnlyList<ChartSeries> Series { get; }
    public int RangeIndex => _rangeIndex;

    /// <summary>The range that the user has selected, which the checks and the explorer share.</summary>
    public ChartRange Range => ChartRange.All[_rangeIndex];

    /// <summary>The range of the node's charts. It is limited to the age of a new node until the user zooms.</summary>
    public ChartRange DisplayedRange { get; private set; }

    /// <summary>The time of the last sample if the node has stopped reporting, or null otherwise.</summary>
    public long? StoppedAtMs { get; private set; }

    /// <summary>The time at the right edge of the node's charts, or null if they show live data.</summary>
    public long? ChartEndMs => _clock.SelectedTimeMs ?? StoppedAtMs;

    public NodeDetail? Detail { get; private set; }
    public NodeDetailMetrics? Metrics => HistoricalMetrics ?? _metrics;

    /// <summary>The metric values at the selected point in time, or null when live values are shown.</summary>
    public NodeDetailMetrics? HistoricalMetrics { get; private set; }

    public IReadOnlyList<ProcessEntry> Processes => _clock.SelectedTimeMs is null ? Detail?.Processes ?? [] : _historicalProcesses;

    /// <summary>The maximum process count seen so far. Keeps the layout stable when the count varies between samples.</summary>
    public int MaxProcessCount => Math.Max(_maxLiveProcessCount, Processes.Count);

    /// <summary>The order of the top processes that the user has chosen, or null if it depends on the node's alerts.</summary>
    public bool? SortsProcessesByMemory { get; set; }

    public PoolCharts Pools { get; } = new();

    public string Error { get; set; } = "";

    /// <summary>The mount point of the fullest filesystem, which is the one shown in the summary's disk column.</summary>
    public string? DiskMount { get; private set; }

    public bool AreChartsLoaded => Charts.Index().All(c => Series[c.Index].IsLoaded || c.Item.GetSelector(DiskMount) is null)
        && Pools.Charts.All(chart => chart.Series.IsLoaded);

    /// <summary>Returns the requests for the open node's details, charts and historical values.</summary>
    public IEnumerable<SeedRequest> GetRequests()
    {
        if (Id is not { } id)
        {
            yield break;
        }

        yield return CreateDetailRequest(id);
        var atMs = _clock.SelectedTimeMs;

        // The details determine where the live charts start and end.
        if (Detail is null && atMs is null)
        {
            yield break;
        }

        foreach (var (i, chart) in Charts.Index())
        {
            if (chart.GetSelector(DiskMount) is { } selector)
            {
                yield return CreateChartRequest(id, $"{i}", selector, Series[i]);
            }
        }

        foreach (var chart in Pools.Charts)
        {
            yield return CreateChartRequest(id, chart.Title, chart.CreateSelector(), chart.Series);
        }

        if (atMs is { } processesAtMs)
        {
            yield return new SeedRequest(
                $"processes then {id} {processesAtMs}",
                new ProcessesQuery { Node = id, TimeMs = processesAtMs },
                response => HandleProcessesResponse(id, response))
            {
                Timeout = HistoryTimeout,
                QueueName = "processes",
            };
        }

        if (atMs is not { } valuesAtMs || (HistoricalMetrics is not null && _historicalResponses.AtMs == valuesAtMs))
        {
            yield break;
        }

        var chunks = _tableMetrics.Chunk(NodeHistoryQueries.MaxSeriesPerQuery).ToArray();
        for (var i = 0; i < chunks.Length; i++)
        {
            var chunkIndex = i;
            yield return new SeedRequest(
                $"values {id} {valuesAtMs} {chunkIndex}",
                NodeHistoryQueries.CreateValuesQuery(id, chunks[chunkIndex], valuesAtMs),
                response => HandleValuesResponse(id, valuesAtMs, chunkIndex, chunks.Length, response))
            { Timeout = HistoryTimeout, QueueName = "values" };
        }
    }

    public SeedRequest CreateDetailRequest(string id) =>
        new($"node {id}", new NodeQuery { Node = id, IncludeForecasts = true }, response => HandleDetailResponse(id, response))
        {
            Interval = DetailPollInterval,
        };

    public void Open(string id)
    {
        if (Id == id)
        {
            return;
        }

        Id = id;
        Detail = null;
        StoppedAtMs = null;
        DisplayedRange = Range;
        _fitsAge = true;
        _maxLiveProcessCount = 0;
        _metrics = null;
        _tableMetrics = [];
        HistoricalMetrics = null;
        Error = "";
        DiskMount = null;
        _historicalProcesses = [];
        Pools.Clear();
        ResetCharts();
    }

    /// <summary>Zooms in (-1) or out (+1).</summary>
    public void Zoom(int steps) => ZoomTo(_rangeIndex + steps);

    public void ZoomCharts(int steps) => ZoomFrom(DisplayedRange, steps);

    /// <summary>Zooms in (-1) or out (+1) from a displayed range, which can lie between two of the ranges.</summary>
    public void ZoomFrom(ChartRange displayed, int steps)
    {
        var shorterCount = ChartRange.All.Count(range => range.Span < displayed.Span);
        var isBetweenRanges = ChartRange.All[shorterCount] != displayed;
        ZoomTo(isBetweenRanges && steps > 0 ? shorterCount : shorterCount + steps);
    }

    public void ZoomTo(int index)
    {
        _rangeIndex = Math.Clamp(index, 0, ChartRange.All.Count - 1);
        _fitsAge = false;
        if (DisplayedRange != Range)
        {
            DisplayedRange = Range;
            ResetCharts();
        }
    }

    public void ApplyDetail(NodeDetail detail)
    {
        if (detail.Node?.NodeId != Id)
        {
            return;
        }

        if (_tableMetrics.Count == 0)
        {
            _tableMetrics = NodeHistoryQueries.SelectMetrics(detail.Metrics);
        }

        Detail = detail;
        _maxLiveProcessCount = Math.Max(_maxLiveProcessCount, detail.Processes.Count);
        _metrics = new NodeDetailMetrics(detail);
        UpdateChartPeriod(detail);
        Pools.Update(detail, DisplayedRange, isLive: _clock.SelectedTimeMs is null);
        Error = "";
        if (DiskMount is null && _metrics.Filesystems.Count > 0 && detail.Node?.Summary is { } summary)
        {
            // The seed selects the filesystem and excludes network mounts, so find the mount whose usage is closest to the reported value.
            DiskMount = _metrics.Filesystems.Where(f => !double.IsNaN(f.SpaceUtilization))
                .MinBy(f => Math.Abs(f.SpaceUtilization - summary.Disk))?.Mount;
        }
    }

    public void ApplyHistoricalValues(NodeDetail values) => HistoricalMetrics = new NodeDetailMetrics(values);

    /// <summary>Returns to live values. The charts keep their data until the current history is loaded.</summary>
    public void ClearHistoricalValues() => HistoricalMetrics = null;

    public void Append(NodeSummary summary)
    {
        for (var i = 0; i < Charts.Count; i++)
        {
            Series[i].Append(summary.TimeMs, Charts[i].Column.Get(summary), DisplayedRange.Span);
        }
    }

    private void UpdateChartPeriod(NodeDetail detail)
    {
        var row = FleetRow.From(detail.Node);
        StoppedAtMs = row is { HasCurrentMetrics: false, Metrics.TimeMs: > 0 } ? row.Metrics.TimeMs : null;
        if (!_fitsAge || detail.FirstSeenMs == 0)
        {
            return;
        }

        var previousStep = DisplayedRange.Step;
        DisplayedRange = Range.ShortenTo(TimeSpan.FromMilliseconds((StoppedAtMs ?? detail.TimeMs) - detail.FirstSeenMs));
        if (DisplayedRange.Step != previousStep)
        {
            ResetCharts();
        }
    }

    private SeedRequest CreateChartRequest(string id, string name, MetricSelector selector, ChartSeries series)
    {
        var range = DisplayedRange;
        var atMs = ChartEndMs;
        return new SeedRequest(
            $"chart {id} {name} {range.Name} {atMs} {DiskMount}",
            range.CreateQuery(id, selector, atMs ?? _clock.ViewTimeMs),
            response => HandleChartResponse(id, series, range, atMs, response))
        {
            Interval = ChartPollInterval,
            Timeout = HistoryTimeout,
            QueueName = "charts",
        };
    }

    private void HandleDetailResponse(string id, object response)
    {
        if (response is NodeDetail detail)
        {
            ApplyDetail(detail);
        }
        else if (response is QueryRefused refused && id == Id)
        {
            Error = refused.Text;
        }
    }

    /// <summary>A missing series, such as swap on a node without swap, results in an empty chart.</summary>
    private void HandleChartResponse(string id, ChartSeries chart, ChartRange range, long? atMs, object response)
    {
        if (id == Id && range == DisplayedRange && atMs.HasValue == ChartEndMs.HasValue && response is not RequestFailed)
        {
            var series = response is HistoryResponse { Series: [var first, ..] } ? first : new HistorySeries();
            chart.Load(series, keepLivePoints: atMs is null);
        }
    }

    /// <summary>Historical tables are shown only after all chunks have been received.</summary>
    private void HandleValuesResponse(string id, long atMs, int chunkIndex, int chunkCount, object response)
    {
        if (id != Id || _clock.SelectedTimeMs is null)
        {
            return;
        }

        if (_historicalResponses.AtMs != atMs || _historicalResponses.Parts.Length != chunkCount)
        {
            _historicalResponses = (atMs, new object?[chunkCount]);
        }

        _historicalResponses.Parts[chunkIndex] = response;
        if (_historicalResponses.Parts.All(p => p is not null))
        {
            ApplyHistoricalValues(NodeHistoryQueries.CreateNodeDetail(_tableMetrics, _historicalResponses.Parts!));
        }
    }

    private void HandleProcessesResponse(string id, object response)
    {
        if (id == Id)
        {
            _historicalProcesses = response is ProcessList list ? ProcessEntries.From(list) : [];
        }
    }

    private void ResetCharts()
    {
        foreach (var series in Series.Concat(Pools.Charts.Select(chart => chart.Series)))
        {
            series.Reset(DisplayedRange.Step);
        }
    }
}
