using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerts.Queries;

/// <summary>Provides the data of one selector to all query rules that contain it. All times are Unix milliseconds.</summary>
/// <param name="selector">The selector, with times relative to the evaluation time.</param>
internal abstract class RuleInput(SeriesSelector selector)
{
    protected const long RetryIntervalMs = 30_000;

    public SeriesSelector Selector => selector;

    /// <summary>The reason why the rules cannot be evaluated, or null.</summary>
    public string? Error { get; protected set; }

    /// <summary>Returns a key that is equal for selectors that read the same data.</summary>
    public static string GetKey(SeriesSelector selector) =>
        $"{string.Join(',', selector.Matchers)} {selector.RangeMs} {selector.EndMs} {(int)selector.Aggregation}";

    public static RuleInput Create(SeriesSelector selector, long nowMs) =>
        selector is { EndMs: 0, Aggregation: not SampleAggregation.None } ? new LiveInput(selector, nowMs) : new StoredInput(selector);

    /// <summary>Returns the series of the given nodes, or null if the input is still waiting for data.</summary>
    /// <param name="gaps">Receives the series whose current value is unknown.</param>
    public abstract SeriesSet? Read(IReadOnlyList<LiveNode> nodes, long nowMs, List<InputGap> gaps);

    /// <summary>Returns the history that the input needs next, or null.</summary>
    public abstract InputRequest? GetRequest(IEnumerable<LiveNode> nodes, long nowMs);

    public abstract void Apply(InputResponse response, long nowMs);

    protected InputRequest CreateRequest(IEnumerable<LiveNode> nodes, long nowMs)
    {
        var current = selector with { StartMs = nowMs + selector.StartMs, EndMs = nowMs + selector.EndMs };
        return new InputRequest(this, current, [.. nodes.Select(node => node.Info.Target)], nowMs);
    }
}
