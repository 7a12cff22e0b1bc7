using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <param name="Slowdown">The change if the response time rose; otherwise, null.</param>
/// <param name="Note">Describes the result if there is no slowdown.</param>
internal sealed record ResponseTimeResult(MetricChange? Slowdown, string Note);

/// <summary>Compares the response time of a check with its baseline. It is stored as a metric of each location.</summary>
/// <param name="forNotification">Whether to require a long baseline and a slowdown that still lasts.</param>
internal sealed class ResponseTimeReader(INodeHistory history, long fromMs, long atMs, bool forNotification)
{
    private const int MaxLocations = 3;

    /// <summary>Response times vary more than other durations, because each value is a single request.</summary>
    private const double MinChangeSeconds = 0.05;

    /// <param name="scope">The caller's scope, or null if it is unrestricted.</param>
    public async Task<ResponseTimeResult> ReadAsync(CheckInfo check, ResolvedScope? scope, CancellationToken cancellationToken)
    {
        var nodeIds = check.Locations.Where(location => location.Result != LocationResult.NotRun).Select(location => location.NodeId)
            .Where(id => scope?.Nodes.ContainsKey(id) ?? true)
            .Take(MaxLocations);
        var range = ChangeWindow.GetRange(fromMs, atMs);
        var results = await history
            .ReadManyAsync([.. nodeIds], range.FromMs, range.ToMs, reader => Read(reader, check, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        return results.Values.MaxBy(result => result.Slowdown?.Score ?? 0)
            ?? new ResponseTimeResult(null, $"The response time of check {check.Name} was not compared: too few results are stored.");
    }

    private static double GetPercentile(IEnumerable<double> values, double fraction)
    {
        var sorted = values.Where(double.IsFinite).Order().ToList();
        return sorted[(int)(fraction * (sorted.Count - 1))];
    }

    /// <summary>Returns the consecutive slow steps that end in the window and add up to the most time, or null if there are none.</summary>
    private static (int Start, int Length)? FindSlowPeriod(double[] values, int windowStart, Func<double, bool> isSlow)
    {
        var periods = new List<(int Start, int Length)>();
        for (var step = 0; step < values.Length; step++)
        {
            var length = values.Skip(step).TakeWhile(isSlow).Count();
            if (length > 0 && step + length > windowStart)
            {
                periods.Add((step, length));
            }

            step += length;
        }

        return periods.Count == 0 ? null : periods.MaxBy(period => values.Skip(period.Start).Take(period.Length).Sum());
    }

    private ResponseTimeResult? Read(NodeHistoryReader reader, CheckInfo check, CancellationToken cancellationToken)
    {
        var window = ChangeWindow.Read(reader, fromMs, atMs, IsResponseTime, cancellationToken);
        if (!window.CanCompare || (forNotification && window.BaselineMs < ChangeAnalysis.ReliableBaselineMs))
        {
            return null;
        }

        // The usual range is between the quartiles, because a few slow requests, such as the first one, must not hide a slowdown.
        var series = window.History.Series[0];
        var values = series.Max;
        var windowStart = window.FirstStep;
        var peak = GetPercentile(values.Skip(windowStart), 1);
        var low = GetPercentile(series.Min.Take(windowStart), 0.25);
        var score = new ChangeScore(0, peak, low, GetPercentile(values.Take(windowStart), 0.75));
        Func<double, bool> isSlow = seconds => score.IsChanged(seconds, MinChangeSeconds);
        var usual = $"usually {Format(score.Low)} to {Format(score.High)}";
        var unchanged = new ResponseTimeResult(null, $"No slowdown of check {check.Name}: response time up to {Format(peak)}, {usual}.");
        if (!score.IsIncrease || FindSlowPeriod(values, windowStart, isSlow) is not var (start, length))
        {
            return unchanged;
        }

        // One slow request counts only if the baseline has nothing like it.
        var isSustained = (length - 1) * window.History.Range.StepMs > check.IntervalMs;
        var isUnprecedented = peak > 2 * GetPercentile(values.Take(windowStart), 0.99);
        if (!(isSustained || isUnprecedented) || (forNotification && start + length <= series.LastStep))
        {
            return unchanged;
        }

        var value = GetPercentile(values.Skip(start).Take(length), 0.5);
        var slowdown = score with { Value = value, Score = (value - score.High) / Math.Max(score.High, MinChangeSeconds) };
        var text = $"response time of check {check.Name}: {Format(value)}, {usual}";
        var change = MetricChangeDetector.ToMessage(new ChangedSeries(series, slowdown, text), window);
        change.SinceMs = window.History.GetTimeMs(start);

        // Deployments can be less than a minute apart.
        var firstStep = new HistoryRange(change.SinceMs, change.SinceMs + window.History.Range.StepMs, ChangeWindow.FineStepMs);
        if (reader.ReadExtrema(firstStep, IsResponseTime, cancellationToken) is { Series: [var detail] } detailed)
        {
            var step = Array.FindIndex(detail.Max, isSlow.Invoke);
            change.SinceMs = detailed.GetTimeMs(Math.Max(0, step));
        }

        return new ResponseTimeResult(change, "");

        bool IsResponseTime(MetricDescriptor metric) =>
            metric.Name == "check.duration" && metric.Attribute("phase") == "all" && metric.Attribute("check") == check.Name;

        static string Format(double seconds) => Quantity.Format(seconds, "s");
    }
}
