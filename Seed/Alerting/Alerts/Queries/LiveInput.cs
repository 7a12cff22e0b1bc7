using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Selection;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerting.Alerts.Queries;

/// <summary>A selector that is served from the live stream. The history only fills its windows at the start and after a gap.</summary>
internal sealed class LiveInput : RuleInput
{
    /// <summary>The time that an agent has to send the samples that it buffered while it was disconnected.</summary>
    private const long LateBlockDelayMs = 45_000;

    /// <summary>Bounds the memory of one history read.</summary>
    private const int MaxSeriesPerRequest = 2_000;

    private readonly SeriesScan _endlessScan;
    private readonly long _createdMs;
    private readonly HashSet<NodeWindow> _windows = [];
    private List<NodeWindow> _reading = [];
    private SeriesScan? _roundScan;
    private bool _isFilled;
    private int _seriesPerRequest = MaxSeriesPerRequest;
    private long _nextRequestMs;

    /// <summary>The nodes up to this <see cref="LiveNode.Ordinal"/> have no series in the range unless they have a window.</summary>
    private long _lastRequestedOrdinal;

    public LiveInput(SeriesSelector selector, long createdMs)
        : base(selector)
    {
        _endlessScan = CreateScan(selector, createdMs) with { ToMs = SeriesScan.NoEnd };
        _createdMs = createdMs;
        Key = GetSharingKey(selector);
    }

    /// <inheritdoc cref="GetSharingKey"/>
    public string Key { get; }

    /// <summary>Returns how far a selector reaches into the past.</summary>
    public static long GetSpanMs(SeriesSelector selector) => selector.RangeMs - selector.EndMs;

    /// <summary>Returns a key that is equal for selectors that have the same points, so that the longest can serve the others.</summary>
    public static string GetSharingKey(SeriesSelector selector)
    {
        var scan = CreateScan(selector, 0);
        return $"{string.Join(',', scan.Matchers)} {scan.BucketMs} {(int)scan.Aggregation} {scan.IsInstant}";
    }

    /// <summary>Returns the columns that the input reads from a schema, and creates the node's window if it needs one.</summary>
    public IEnumerable<int> Bind(LiveNode node, MetricSchema schema) =>
        Error is null && HasSeries(node, schema) ? GetWindow(node).GetColumns(schema) : [];

    public void Advance(NodeWindow window, long timeMs)
    {
        SizeBytes -= window.SizeBytes;
        window.Advance(GetRoundScan(window.Node.Samples.TimeMs), timeMs);
        SizeBytes += window.SizeBytes;
        if (IsEmpty(window) && !window.IsReading && IsComplete(window, Selector, timeMs)
            && (window.FilledAtMs is not null || !NeedsApplications(window.Node)))
        {
            Remove(window);
        }
    }

    public void Remove(NodeWindow window)
    {
        SizeBytes -= window.SizeBytes;
        _windows.Remove(window);
        window.Node.Windows.Remove(this);
    }

    public void Clear()
    {
        foreach (var window in _windows.ToList())
        {
            Remove(window);
        }

        _reading = [];
    }

    public override void Disable(string error)
    {
        Clear();
        base.Disable(error);
    }

    public override SeriesSet? Read(SeriesSelector requested, IReadOnlyList<LiveNode> nodes, long timeMs, List<InputGap> gaps)
    {
        if (!_isFilled && !IsObserved(requested, _createdMs, timeMs))
        {
            return null;
        }

        var scan = CreateScan(requested, timeMs);
        var result = new List<Series>(_windows.Count);
        foreach (var node in nodes)
        {
            var window = node.Windows.GetValueOrDefault(this);
            if (window is { SeriesCount: > 0 } && (!IsComplete(window, requested, timeMs) || LacksShedSamples(window, requested, timeMs)))
            {
                gaps.Add(CreateGap(node, timeMs) with { IsLoading = timeMs - window.CreatedMs < RetryIntervalMs });
                continue;
            }

            if (AwaitsHistory(node, window, timeMs))
            {
                gaps.Add(new InputGap(node.Id, node.Target.Labels, timeMs, IsLoading: true));
            }

            // The series of a node that has been down since the seed started are not known.
            var hasUpValues = window is { HasUpSeries: true } || (window is { HasApplications: true } && node.Info.IsReporting is false);
            if (!node.HasReported && !node.Info.IsAbsent && !hasUpValues && node.Target.MayMatch(Selector.Matchers))
            {
                gaps.Add(CreateGap(node, timeMs));
            }

            if (window is not null)
            {
                gaps.AddRange(window.Gaps);
                AddSeries(window, node.Samples.ClockOffsetMs == 0 ? scan : CreateScan(requested, node.Samples.TimeMs), result);
            }
        }

        return SeriesScan.CreateSet(requested, scan.BucketMs, result);
    }

    public override InputRequest? GetRequest(IReadOnlyList<LiveNode> nodes, long timeMs)
    {
        if (timeMs < _nextRequestMs)
        {
            return null;
        }

        AddWindowsForNewNodes(nodes, timeMs);
        var seriesCount = 0;
        foreach (var window in _windows)
        {
            // One scan serves the whole request, so its nodes must have the same time.
            if (seriesCount < _seriesPerRequest && NeedsHistory(window, timeMs) && UsesHistory(window.Node, timeMs)
                && (_reading.Count == 0 || window.Node.Samples.TimeMs == _reading[0].Node.Samples.TimeMs))
            {
                window.BeginRead();
                _reading.Add(window);
                seriesCount += Math.Max(1, window.SeriesCount);
            }
        }

        if (_reading.Count == 0)
        {
            _isFilled = true;
            _nextRequestMs = timeMs + 1;
            return null;
        }

        var nodeTimeMs = _reading[0].Node.Samples.TimeMs;
        var upSelector = _reading.Exists(window => window.HasUpSeries)
            ? At(Selector, nodeTimeMs) with { EndMs = nodeTimeMs, StepMs = Selector.EndMs == 0 ? 0 : QueryRound.IntervalMs }
            : null;
        return new InputRequest(this, _reading.ConvertAll(window => window.Node.Target), timeMs, upSelector, GetRoundScan(nodeTimeMs));
    }

    public override void Apply(InputResponse response, long timeMs)
    {
        ReadError = response.Error;
        if (response.Error is null)
        {
            _seriesPerRequest = Math.Min(MaxSeriesPerRequest, _seriesPerRequest + (_seriesPerRequest / 8) + 1);
        }
        else
        {
            // The read may have exceeded the sample limit or the timeout.
            _seriesPerRequest = Math.Max(1, _seriesPerRequest / 4);
            _nextRequestMs = timeMs + RetryIntervalMs;
        }

        var upHistory = response.Data.Series.DistinctBy(series => series.Labels).ToDictionary(series => series.Labels);
        foreach (var window in _reading.Where(_windows.Contains))
        {
            if (response.UnreadNodeIds.Contains(window.Node.Id))
            {
                window.RetryAtMs = timeMs + RetryIntervalMs;
            }
            else if (response.Error is null)
            {
                window.Fill(response.Request.Scan!, response.PointsByNode[window.Node.Id], upHistory);
                window.FilledAtMs = response.Request.TimeMs;
            }

            window.EndRead();
            Advance(window, timeMs);
        }

        _reading = [];
        if (response.Error is not null)
        {
            RemoveEmptyWindows();
        }
        else
        {
            // Rules must not wait for the second read, which only adds late samples.
            _isFilled |= _windows.All(window => window.FilledAtMs is not null);
        }
    }

    private static SeriesScan CreateScan(SeriesSelector selector, long timeMs) =>
        SeriesScan.Create(At(selector, timeMs), SeriesScan.SelectBucketMs(selector));

    private static InputGap CreateGap(LiveNode node, long timeMs) =>
        new(node.Id, node.Target.Labels, node.Info.IsReporting is true ? timeMs : node.Info.StateSinceMs);

    private static bool IsObserved(SeriesSelector selector, long sinceMs, long timeMs) => timeMs - sinceMs >= GetSpanMs(selector);

    private static bool IsComplete(NodeWindow window, SeriesSelector selector, long timeMs) =>
        window.FilledAtMs is not null || IsObserved(selector, window.CreatedMs, timeMs);

    /// <summary>Sums and counts need every sample, so they are unknown until the window is refilled or has moved past the gap.</summary>
    private static bool LacksShedSamples(NodeWindow window, SeriesSelector selector, long timeMs) =>
        selector.Aggregation is SampleAggregation.Mean or SampleAggregation.None
        && window.Node.Samples.ShedAtMs is { } shedAtMs
        && !IsObserved(selector, shedAtMs, timeMs)
        && (window.FilledAtMs ?? 0) < shedAtMs + LateBlockDelayMs;

    private static bool NeedsHistory(NodeWindow window, long timeMs)
    {
        var refillAtMs = window.Node.Samples.ResumedAtMs + LateBlockDelayMs;
        return timeMs >= window.RetryAtMs && (window.FilledAtMs is null || (window.FilledAtMs < refillAtMs && refillAtMs <= timeMs));
    }

    private static void AddSeries(NodeWindow window, SeriesScan scan, List<Series> result)
    {
        foreach (var scanned in window.Series)
        {
            var series = scanned.Slice(scan, scan.ExtendForPolls(scanned.Source.PollIntervalMs).FromMs, SeriesScan.NoEnd).ToSeries(scan);
            if (!series.Values.IsEmpty)
            {
                result.Add(NodeClock.Shift(series, window.Node.Samples.ClockOffsetMs));
            }
        }
    }

    /// <summary>Includes the nodes without live series, because the range can contain series that have ended.</summary>
    private void AddWindowsForNewNodes(IReadOnlyList<LiveNode> nodes, long timeMs)
    {
        var lastOrdinal = _lastRequestedOrdinal;
        foreach (var node in nodes.Where(node => node.Ordinal > _lastRequestedOrdinal))
        {
            lastOrdinal = Math.Max(lastOrdinal, node.Ordinal);
            if (!node.Windows.ContainsKey(this) && UsesHistory(node, timeMs))
            {
                Advance(GetWindow(node), timeMs);
            }
        }

        _lastRequestedOrdinal = lastOrdinal;
    }

    /// <summary>While the history is unavailable, each input would otherwise keep a window for each node.</summary>
    private void RemoveEmptyWindows()
    {
        foreach (var window in _windows.Where(IsEmpty).ToList())
        {
            _lastRequestedOrdinal = Math.Min(_lastRequestedOrdinal, window.Node.Ordinal - 1);
            Remove(window);
        }
    }

    /// <summary>If a node has been down since seed startup, its applications are available only from the history.</summary>
    private bool NeedsApplications(LiveNode node) =>
        !node.HasReported && node.Info is { IsAbsent: false, IsReporting: not true }
        && ApplicationUpSeries.MayApply(Selector.Matchers, node.Target);

    private bool UsesHistory(LiveNode node, long timeMs) => node.Target.MayMatch(Selector.Matchers)
        && (GetSpanMs(Selector) > 0 ? node.Info.MayHaveSamplesSince(timeMs - GetLookbackMs(Selector)) : NeedsApplications(node));

    /// <summary>Returns whether a history read that is due may still add series, or replace the zeros of an application.</summary>
    private bool AwaitsHistory(LiveNode node, NodeWindow? window, long timeMs)
    {
        node.FirstReadMs ??= timeMs;
        if (node.Info.IsReporting is true)
        {
            return window is { HasPastApplicationGaps: true } && GetSpanMs(Selector) > 0
                && timeMs < node.Samples.ResumedAtMs + LateBlockDelayMs + QueryRound.IntervalMs;
        }

        var isUnread = window is null ? node.Ordinal > _lastRequestedOrdinal : window.FilledAtMs is null;
        return isUnread && timeMs - Math.Max(node.FirstReadMs.Value, _createdMs) < RetryIntervalMs && UsesHistory(node, timeMs);
    }

    private bool IsEmpty(NodeWindow window) =>
        window is { SeriesCount: 0, HasApplications: false } && !HasSeries(window.Node, window.Node.Schema);

    private bool HasSeries(LiveNode node, MetricSchema schema) => !(node.Info.IsAbsent && node.Samples.IsEmpty)
        && node.Target.MayMatch(Selector.Matchers) && SeriesMap.ForSchema(schema).Select(Selector.Matchers, node.Target).Any();

    private NodeWindow GetWindow(LiveNode node)
    {
        if (!node.Windows.TryGetValue(this, out var window))
        {
            var filledAtMs = node.Ordinal <= _lastRequestedOrdinal ? _createdMs : (long?)null;
            window = new NodeWindow(node, Selector, _endlessScan) { FilledAtMs = filledAtMs };
            node.Windows.Add(this, window);
            _windows.Add(window);
        }

        return window;
    }

    /// <summary>Returns the points to keep. With an offset, they include those that later rounds will read.</summary>
    private SeriesScan GetRoundScan(long nodeTimeMs)
    {
        if (_roundScan is null || _roundScan.ToMs != nodeTimeMs)
        {
            _roundScan = CreateScan(Selector, nodeTimeMs) with { ToMs = nodeTimeMs };
        }

        return _roundScan;
    }
}
