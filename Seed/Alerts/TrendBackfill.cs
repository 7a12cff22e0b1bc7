using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>A node's history from before its trends started.</summary>
/// <param name="Series">By column, in order of time; none when it could not be read.</param>
/// <param name="Problem">Why it could not be read; null: it was read.</param>
internal sealed record TrendHistory(
    string NodeId,
    IReadOnlyList<(MetricDescriptor Column, IReadOnlyList<(long TimeMs, double Value)> Past)> Series,
    string? Problem);

/// <summary>
/// A trend over hours can't wait for hours after each restart, so its past is read from history: one node after the other, as there is no
/// hurry, and just after a start others need the processor.
/// </summary>
/// <param name="history">History of all nodes; null: there is none, and trends start with the next samples.</param>
internal sealed class TrendBackfill(INodeHistory? history)
{
    private const long StepMs = 60_000;

    /// <summary>
    /// From one node to the next. Each takes 5 ms and leaves a MB of garbage: a thousand take seven minutes, and nobody who asks for
    /// history notices.
    /// </summary>
    private const long EveryMs = 400;

    private bool _isReading;
    private long _nextMs;

    /// <summary>Begins to read the next past that is wanted; null: it is not time, or none is wanted.</summary>
    public Task<TrendHistory>? Next(Evaluator evaluator, ClockReading now)
    {
        if (history is null || _isReading || now.MonoMs < _nextMs || evaluator.NextPast() is not { } wanted)
        {
            return null;
        }

        _isReading = true;
        _nextMs = now.MonoMs + EveryMs;
        return ReadAsync(history, wanted, now.WallMs);
    }

    public void Take(TrendHistory read, Evaluator evaluator)
    {
        _isReading = false;
        foreach (var (column, past) in read.Series)
        {
            evaluator.Recall(read.NodeId, column, past);
        }
    }

    private static async Task<TrendHistory> ReadAsync(INodeHistory history, BackfillRequest wanted, long nowMs)
    {
        var query = new HistoryQuery
        {
            Node = wanted.NodeId,
            FromMs = (nowMs - wanted.OverMs) / StepMs * StepMs,
            ToMs = nowMs,
            StepMs = StepMs,
        };
        query.Selectors.Add(wanted.Columns.Select(Selector));
        var series = wanted.Columns.Select(_ => new List<(long TimeMs, double Value)>()).ToList();
        try
        {
            await foreach (var part in history.ReadAsync(query).ConfigureAwait(false))
            {
                for (var i = 0; i < series.Count; i++)
                {
                    series[i].AddRange(part.Series[i].TimeMs.Zip(part.Series[i].Avg));
                }
            }
        }
        catch (Exception e)
        {
            // Any error: the trend starts with the next samples, and the reason is logged.
            return new TrendHistory(wanted.NodeId, [], e.Message);
        }

        return new TrendHistory(
            wanted.NodeId, [.. wanted.Columns.Zip(series, (column, past) => (column, (IReadOnlyList<(long, double)>)past))], null);
    }

    private static MetricSelector Selector(MetricDescriptor metric)
    {
        var selector = new MetricSelector { Metric = metric.Name };
        foreach (var (key, value) in metric.Attributes)
        {
            selector.Attributes[key] = value;
        }

        return selector;
    }
}
