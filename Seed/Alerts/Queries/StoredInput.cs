using ClusterMonitor.Seed.Metrics.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerts.Queries;

/// <summary>A selector that the live stream cannot serve, because it has an offset or its function needs every sample.</summary>
internal sealed class StoredInput(SeriesSelector selector) : RuleInput(selector)
{
    private const long RefreshIntervalMs = 60_000;

    /// <summary>How long the previous data is used while the history cannot be read.</summary>
    private const long MaxAgeMs = 300_000;

    private InputResponse? _latest;
    private ILookup<string, Series>? _seriesByNode;
    private long _nextReadMs;

    public override SeriesSet? Read(IReadOnlyList<LiveNode> nodes, long nowMs, List<InputGap> gaps)
    {
        if (_latest?.Data is not { } data)
        {
            return null;
        }

        gaps.AddRange(nodes.Where(n => _latest.UnreadNodeIds.Contains(n.Id)).Select(n => new InputGap(n.Id, n.Info.Target.Labels, nowMs)));

        // The samples are moved to the current time, because they would otherwise leave the window before the next refresh.
        var ageMs = nowMs - _latest.Request.TimeMs;
        return data with { Series = [.. nodes.SelectMany(node => _seriesByNode![node.Info.Target.Name]).Select(Shift)] };

        Series Shift(Series series) => series with { TimesMs = Array.ConvertAll(series.TimesMs.ToArray(), timeMs => timeMs + ageMs) };
    }

    public override InputRequest? GetRequest(IEnumerable<LiveNode> nodes, long nowMs) =>
        nowMs >= _nextReadMs ? CreateRequest(nodes, nowMs) : null;

    public override void Apply(InputResponse response, long nowMs)
    {
        _nextReadMs = nowMs + (response.Data is null ? RetryIntervalMs : RefreshIntervalMs);
        if (response.Data is not null || _latest is null || nowMs - _latest.Request.TimeMs > MaxAgeMs)
        {
            _latest = response.Data is null ? null : response;
            _seriesByNode = response.Data?.Series.ToLookup(series => series.Labels[SeriesNames.NodeLabel], StringComparer.Ordinal);
            Error = response.Error;
        }
    }
}
