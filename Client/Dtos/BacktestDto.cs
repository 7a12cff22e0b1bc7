using System.Text.Json;

namespace ClusterMonitor.Client.Dtos;

/// <param name="Name">The rule name. Unset keys are inherited from the default rule with this name, if any.</param>
/// <param name="Rule">The rule definition, in the configuration API format.</param>
/// <param name="Since">The start of the time range, as an absolute time or a duration before now. Defaults to 24h.</param>
/// <param name="Node">The name of the node to list first in the results.</param>
internal sealed record BacktestRequest(string? Name, JsonElement Rule, string? Since, string? Node);

/// <param name="Nodes">The number of nodes or checks that the rule applies to.</param>
/// <param name="NodesFailed">The number of nodes whose history could not be read.</param>
/// <param name="Series">The series that fired most often, followed by those that came closest to their threshold.</param>
internal sealed record BacktestDto(
    DateTimeOffset? From,
    DateTimeOffset? To,
    int Nodes,
    int NodesFired,
    int NodesFailed,
    int AlertCount,
    int SeriesCount,
    IEnumerable<BacktestSeriesDto> Series,
    IEnumerable<string> Warnings)
{
    public static BacktestDto Create(ReplayResponse answer) => new(
        Json.ToTimestamp(answer.FromMs),
        Json.ToTimestamp(answer.ToMs),
        answer.Nodes,
        answer.NodesFired,
        answer.NodesFailed,
        answer.Total,
        answer.SeriesTotal,
        answer.Series.Select(BacktestSeriesDto.Create),
        answer.Warnings);
}

/// <param name="Metrics">The series whose sum the rule evaluates.</param>
internal sealed record BacktestSeriesDto(
    string Node,
    string Instance,
    string Unit,
    IEnumerable<BacktestMetricDto> Metrics,
    double? Threshold,
    double? Clear,
    bool HasOverride,
    int AlertCount,
    IEnumerable<BacktestAlertDto> Alerts,
    BacktestValuesDto? Values)
{
    public static BacktestSeriesDto Create(ReplayedSeries series) => new(
        series.Node,
        series.Instance,
        series.Unit,
        series.Selectors.Select(s => new BacktestMetricDto(s.Metric, Json.ToSortedMap(s.Attributes))),
        Json.FiniteOrNull(series.Threshold),
        Json.FiniteOrNull(series.ClearThreshold),
        series.HasOverride,
        series.Total,
        series.Firings.Select(f => new BacktestAlertDto(Json.ToTimestamp(f.FromMs), Json.ToTimestamp(f.ToMs))),
        series.Values is null ? null : BacktestValuesDto.Create(series.Values, series.StepMs));
}

/// <summary>The value that the rule compares with its threshold, with one element per step. Null marks a step without data.</summary>
/// <param name="Start">The start of the first step, or null if there is no data.</param>
internal sealed record BacktestValuesDto(DateTimeOffset? Start, long StepMs, float?[] Min, float?[] Mean, float?[] Max)
{
    public static BacktestValuesDto Create(HistorySeries series, long stepMs)
    {
        var startMs = series.TimeMs.FirstOrDefault();
        return new(Json.ToTimestamp(startMs), stepMs, Expand(series.MinOf), Expand(point => series.Avg[point]), Expand(series.MaxOf));

        float?[] Expand(Func<int, double> getValue)
        {
            var values = new float?[series.TimeMs.Count == 0 ? 0 : ((series.TimeMs[^1] - startMs) / stepMs) + 1];
            foreach (var (point, timeMs) in series.TimeMs.Index())
            {
                values[(timeMs - startMs) / stepMs] = (float?)Json.FiniteOrNull((float)getValue(point));
            }

            return values;
        }
    }
}

internal sealed record BacktestMetricDto(string Name, SortedList<string, string> Attributes);

/// <param name="Resolved">Null if the alert is still firing at the end of the time range.</param>
internal sealed record BacktestAlertDto(DateTimeOffset? Fired, DateTimeOffset? Resolved);
