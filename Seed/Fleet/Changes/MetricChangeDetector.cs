using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

internal sealed record ChangedSeries(SeriesExtrema Series, ChangeScore Score, string Text)
{
    public MetricDescriptor Metric => Series.Metric;
}

/// <summary>Finds the series that left their usual range.</summary>
internal static class MetricChangeDetector
{
    private const int ChartPoints = 60;

    /// <summary>Returns every changed series in no particular order.</summary>
    public static IEnumerable<ChangedSeries> FindAll(ChangeWindow window) =>
        from series in window.CanCompare ? window.History.Series : []
        where !SeriesEventDetector.IsEventSeries(series.Metric) && series.Metric.Name != RecentWritesMetric.Name
        where !ProgramMetrics.IsProgramMetric(series.Metric.Name)
        let defaultBaseline =
            ChangeMetrics.IsZeroWhenAbsent(series.Metric) && SeriesEventDetector.HasAppeared(window.History, series) ? 0 : double.NaN
        let score = ChangeScore.Calculate(series.Min, series.Max, window.FirstStep, defaultBaseline)
        where score.IsSignificant(ChangeMetrics.GetMinChange(series.Metric)) && !ChangeMetrics.AlwaysGrows(series, window.FirstStep)
        select new ChangedSeries(series, score, MetricChangeFormatter.Format(series.Metric, score, series.FirstStep < window.FirstStep));

    /// <summary>Returns one series per metric and device, highest score first. New series have no real baseline and come last.</summary>
    /// <param name="hasRebooted">Whether to omit the decreases that a reboot explains.</param>
    public static List<ChangedSeries> Rank(ChangeWindow window, bool hasRebooted) =>
    [
        .. FindAll(window)
            .Where(c => !hasRebooted || c.Score.IsIncrease || ChangeMetrics.SurvivesReboot(c.Metric))
            .Where(c => c.Score.IsIncrease || !ChangeMetrics.IsStateSet(c.Metric))
            .GroupBy(c => ChangeMetrics.GetGroup(c.Metric))
            .Select(group => group.MaxBy(c => (ChangeMetrics.IsPrimary(c.Metric), c.Score.Score))!)
            .OrderByDescending(c => (c.Series.FirstStep < window.FirstStep, c.Score.Score))
            .ThenBy(c => c.Text, StringComparer.Ordinal),
    ];

    public static MetricChange ToMessage(ChangedSeries change, ChangeWindow window)
    {
        var (series, score, text) = change;
        var history = window.History;

        // The window takes up at most the last third of the chart, if there is enough history.
        var chartSteps = Math.Max(ChartPoints, 3 * (series.Max.Length - window.FirstStep));
        var firstStep = Math.Max(history.GetStep(history.FirstMs), series.Max.Length - chartSteps);
        var stepsPerPoint = (series.Max.Length - firstStep + ChartPoints - 1) / ChartPoints;
        Func<double, double, double> combine = score.IsIncrease ? double.MaxNumber : double.MinNumber;
        return new MetricChange
        {
            Selector = new MetricSelector
            {
                Metric = change.Metric.Name,
                Attributes = { change.Metric.Attributes.DistinctBy(a => a.Key).ToDictionary() },
            },
            Unit = SelectorResolver.GetDisplayUnit(change.Metric),
            Text = text,
            Value = score.Value,
            UsualLow = score.Low,
            UsualHigh = score.High,
            Score = score.Score,
            ChartFromMs = history.GetTimeMs(firstStep),
            ChartStepMs = stepsPerPoint * history.Range.StepMs,
            Chart = { (score.IsIncrease ? series.Max : series.Min).Skip(firstStep).Chunk(stepsPerPoint).Select(c => c.Aggregate(combine)) },
        };
    }
}
