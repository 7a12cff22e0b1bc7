using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <param name="Slowdowns">The slowdowns in the window, latest first.</param>
/// <param name="Note">Explains why there are no slowdowns or why some are omitted; otherwise, null.</param>
internal sealed record ResponseTimeResult(IReadOnlyList<MetricChange> Slowdowns, string? Note);

/// <summary>Finds the slowdowns of a check. Its response time is stored as a metric of each location.</summary>
/// <param name="forNotification">Whether to require a long baseline and a slowdown that still lasts.</param>
internal sealed class ResponseTimeReader(INodeHistory history, long fromMs, long atMs, bool forNotification)
{
    private const int MaxLocations = 3;
    private const int MaxSlowdowns = 5;

    // Response times vary more than other durations, because each value is a single request.
    private const double MinChangeSeconds = 0.05;
    private const double MinChangeFactor = 1.5;

    /// <summary>Returns a key that is highest for a slowdown that still lasts, and otherwise for the one that ended last.</summary>
    public static (long EndMs, double Score) GetRank(MetricChange slowdown) =>
        (slowdown.UntilMs == 0 ? long.MaxValue : slowdown.UntilMs, slowdown.Score);

    /// <param name="hostId">The node that is read if no agent runs the check now, or an empty string if it is unknown.</param>
    /// <param name="scope">The caller's scope, or null if it is unrestricted.</param>
    public async Task<ResponseTimeResult> ReadAsync(
        CheckInfo check, string hostId, ResolvedScope? scope, CancellationToken cancellationToken)
    {
        var nodeIds = check.Locations.Where(location => location.Result != LocationResult.NotRun).Select(location => location.NodeId)
            .DefaultIfEmpty(hostId)
            .Where(id => id.Length > 0 && (scope?.Nodes.ContainsKey(id) ?? true))
            .Take(MaxLocations);
        var range = ChangeWindow.GetRange(fromMs, atMs);
        var results = await history
            .ReadManyAsync([.. nodeIds], range.FromMs, range.ToMs, reader => Read(reader, check, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        return results.Values.MaxBy(result => result.Slowdowns.Select(GetRank).FirstOrDefault())
            ?? new ResponseTimeResult([], $"The response time of check {check.Name} was not compared: too few results are stored.");
    }

    private static double GetMedian(IEnumerable<double> values)
    {
        var sorted = values.Where(double.IsFinite).Order().ToList();
        return sorted[(sorted.Count - 1) / 2];
    }

    /// <summary>Ignores the values above the threshold of the check, unless there are no others.</summary>
    private static double GetUsual(double[] baseline, double thresholdSeconds) =>
        GetMedian(baseline.Where(seconds => seconds <= thresholdSeconds).DefaultIfEmpty(GetMedian(baseline)));

    private static double GetThresholdSeconds(CheckInfo check) =>
        new[] { check.SlowWarningMs, check.SlowerThanMs }.Where(ms => ms > 0).Select(ms => ms / 1000.0)
            .DefaultIfEmpty(double.PositiveInfinity)
            .Min();

    private static List<ResponseTime> GetResults(NodeExtrema extrema) =>
    [
        .. extrema.Series.Take(1)
            .SelectMany(series => series.Max.Select((seconds, step) => new ResponseTime(extrema.GetTimeMs(step), seconds)))
            .Where(result => double.IsFinite(result.Seconds)),
    ];

    private static string Format(double seconds) => Quantity.Format(seconds, "s");

    private ResponseTimeResult? Read(NodeHistoryReader reader, CheckInfo check, CancellationToken cancellationToken)
    {
        // A short history moves the end of the baseline into the requested window, but all of that window is searched.
        var window = ChangeWindow.Read(reader, fromMs, atMs, IsResponseTime, cancellationToken);
        if (!window.CanCompare || (forNotification && window.BaselineMs < ChangeAnalysis.ReliableBaselineMs))
        {
            return null;
        }

        var series = window.History.Series[0];
        var threshold = GetThresholdSeconds(check);
        var high = GetUsual(series.Max[..window.FirstStep], threshold);
        var low = Math.Min(high, GetUsual(series.Min[..window.FirstStep], threshold));
        var usual = Format(low) == Format(high) ? $"usually {Format(high)}" : $"usually {Format(low)} to {Format(high)}";
        var limit = Math.Min(threshold, Math.Max(high * MinChangeFactor, high + MinChangeSeconds));

        var results = GetResults(window.History);
        if (window.History.Range.StepMs > ChangeWindow.FineStepMs && Slowdown.FindAll(results, limit, fromMs) is [var first, ..])
        {
            results = Refine(results, Math.Min(first.SinceMs, ArchiveIntervals.Floor(fromMs, ArchiveIntervals.MinuteMs)));
        }

        var slowdowns = Slowdown.FindAll(results, limit, fromMs).FindAll(IsReported);
        if (slowdowns.Count == 0)
        {
            var peak = results.Where(result => result.TimeMs >= fromMs).DefaultIfEmpty(results[^1]).Max(result => result.Seconds);
            return new ResponseTimeResult([], $"No slowdown of check {check.Name}: response time up to {Format(peak)}, {usual}.");
        }

        var note = $"Showing the latest {MaxSlowdowns} of {slowdowns.Count} slowdowns of check {check.Name}.";
        return new ResponseTimeResult(
            [.. slowdowns.TakeLast(MaxSlowdowns).Reverse().Select(ToMessage)], slowdowns.Count > MaxSlowdowns ? note : null);

        bool IsResponseTime(MetricDescriptor metric) =>
            metric.Name == "check.duration" && metric.Attribute("phase") == "all" && metric.Attribute("check") == check.Name;

        // One-minute steps would merge slowdowns that are less than two minutes apart. They are kept if raw samples have expired.
        List<ResponseTime> Refine(List<ResponseTime> minutes, long startMs)
        {
            var range = ChangeWindow.Align(startMs, atMs, ChangeWindow.FineStepMs);
            var detailed = GetResults(reader.ReadExtrema(range, IsResponseTime, cancellationToken));
            var firstMinuteMs = minutes.First(result => result.TimeMs >= startMs).TimeMs;
            return detailed.Count > 0 && detailed[0].TimeMs < firstMinuteMs + ArchiveIntervals.MinuteMs ? detailed : minutes;
        }

        bool IsReported(Slowdown slowdown) => (!forNotification || slowdown.UntilMs == 0)
            && (slowdown.Results[^1].TimeMs - slowdown.SinceMs > check.IntervalMs || slowdown.Results.Any(r => r.Seconds > threshold));

        MetricChange ToMessage(Slowdown slowdown)
        {
            var value = GetMedian(slowdown.Results.Select(result => result.Seconds));
            var score = new ChangeScore(Math.Max(0, value - high) / Math.Max(high, MinChangeSeconds), value, low, high);
            var text = $"response time of check {check.Name}: {Format(value)}, {usual}";
            var change = MetricChangeDetector.ToMessage(new ChangedSeries(series, score, text), window);
            change.SinceMs = slowdown.SinceMs;
            change.UntilMs = slowdown.UntilMs;
            return change;
        }
    }
}
