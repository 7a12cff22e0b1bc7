namespace ClusterMonitor.Seed.PromQL;

/// <summary>Selects series by their labels. This is all that the engine knows about storage.</summary>
internal interface ISeriesQuerier
{
    /// <summary>Reads all selectors of a query in one pass, and returns one set for each selector.</summary>
    /// <param name="context">Must be told about all series and samples that are returned, and about any data that is unreadable.</param>
    Task<IReadOnlyList<SeriesSet>> SelectAsync(IReadOnlyList<SeriesSelector> selectors, QueryContext context);
}

/// <summary>What the query computes from the samples, which determines how a querier may aggregate them into buckets.</summary>
internal enum SampleAggregation
{
    /// <summary>Every sample is needed, as for <c>quantile_over_time</c> or <c>changes</c>.</summary>
    None,

    /// <summary>The last value of each bucket is sufficient, as for an instant selector or <c>last_over_time</c>.</summary>
    Last,

    Min,
    Max,

    /// <summary>The mean and <see cref="Series.Counts"/> are sufficient, as for the average, sum or count over time.</summary>
    Mean,

    /// <summary>The last value of each bucket and <see cref="Series.FollowsGap"/> are sufficient, as for <c>delta</c>.</summary>
    Change,

    /// <summary>Like <see cref="Change"/>, but for a counter, which may also be returned as <see cref="Series.IsRate"/>.</summary>
    Rate,

    /// <summary>Like <see cref="Rate"/>, but the result depends on the last few readings, as for <c>irate</c>.</summary>
    LastRate,
}

/// <summary>
/// A selector and the times at which it is evaluated, which are <paramref name="StartMs"/> and each step up to <paramref name="EndMs"/>.
/// Offsets and subqueries are already applied. At time t, the query reads the samples in (t - range, t], or the last sample within the
/// lookback period for an instant selector.
/// </summary>
/// <param name="StepMs">The distance between two evaluation times, or 0 if there is only one.</param>
/// <param name="RangeMs">The length of the window, or 0 for an instant selector.</param>
internal sealed record SeriesSelector(
    ImmutableArray<LabelMatcher> Matchers, long StartMs, long EndMs, long StepMs, long RangeMs, SampleAggregation Aggregation)
{
    /// <summary>Gets the number of poll intervals to which the window of a polled series is extended, or 0.</summary>
    public int MinPolls { get; init; }

    /// <summary>Gets the labels by which the query groups or joins the selected series.</summary>
    public ImmutableHashSet<string> GroupingLabels { get; init; } = [];

    /// <summary>Gets the metric name if the selector requires exactly one, or null otherwise.</summary>
    public string? MetricName => Matchers.FirstOrDefault(m => m is { Name: LabelSet.NameLabel, Operator: MatchOperator.Equal })?.Value;

    public bool Matches(LabelSet labels) => Matchers.All(matcher => matcher.Matches(labels[matcher.Name]));
}

/// <param name="Series">The matching series, each with distinct labels.</param>
internal sealed record SeriesSet(IReadOnlyList<Series> Series)
{
    /// <summary>Gets how long a sample remains the current value of its series. The default is that of Prometheus.</summary>
    public long LookbackMs { get; init; } = 300_000;

    /// <summary>Gets the window to use instead of <see cref="SeriesSelector.RangeMs"/>, if it was rounded to whole buckets.</summary>
    public long? RangeMs { get; init; }
}

/// <param name="FirstStepMs">The end of the first window that the readings cover completely.</param>
internal sealed record RawReadings(Series Series, long FirstStepMs);

/// <summary>
/// Samples or buckets in ascending order of time. A bucket has the time of its end. The engine never modifies the memory, so it can be
/// shared between series and with a cache.
/// </summary>
/// <param name="TimesMs">The Unix time of each value, in milliseconds.</param>
internal sealed record Series(LabelSet Labels, ReadOnlyMemory<long> TimesMs, ReadOnlyMemory<double> Values)
{
    private const long StaleMarkerBits = 0x7FF0_0000_0000_0002;

    /// <summary>The value that ends a series before the lookback period has elapsed. Range functions ignore it.</summary>
    public static readonly double StaleMarker = BitConverter.Int64BitsToDouble(StaleMarkerBits);

    /// <summary>Gets the number of samples that each value is the mean of. Empty if each value is a single sample.</summary>
    public ReadOnlyMemory<int> Counts { get; init; }

    /// <summary>Gets whether the values are per-second rates of a counter instead of its totals.</summary>
    public bool IsRate { get; init; }

    /// <summary>
    /// Gets, for each value, whether the series was interrupted before it. If this is not empty, each value is the last reading of a
    /// bucket at its own time, and totals are already adjusted for counter resets.
    /// </summary>
    public ReadOnlyMemory<bool> FollowsGap { get; init; }

    /// <summary>Gets whether the series belongs to a histogram that is replaced by its sums while it exceeds a limit.</summary>
    public bool IsLabeledHistogram { get; init; }

    /// <summary>Gets the time between two polls, or 0 if the series is not polled.</summary>
    public long PollIntervalMs { get; init; }

    /// <summary>Gets whether the series has all its readings, so that <see cref="SeriesSet.RangeMs"/> does not apply to it.</summary>
    public bool IsExact { get; init; }

    /// <summary>Gets whether the totals start at zero where the selected range does, so that only their differences are valid.</summary>
    public bool IsRelative { get; init; }

    /// <summary>Gets the readings that range functions use instead of the most recent buckets, if any.</summary>
    public RawReadings? RawReadings { get; init; }

    public static bool IsStale(double value) => BitConverter.DoubleToInt64Bits(value) == StaleMarkerBits;
}
