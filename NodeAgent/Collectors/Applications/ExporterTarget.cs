namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>
/// Maps gauges such as <c>pg_up</c> to one metric, so that one rule covers all exporters. By convention, a scrape succeeds even if the
/// exporter cannot reach its target, and <c>NAMESPACE_up</c> is 0.
/// </summary>
internal static class ExporterTarget
{
    private const string Suffix = "_up";

    /// <returns>False if the exporter cannot reach its target.</returns>
    public static bool AddUpMetric(ApplicationReading reading)
    {
        // A metric with several series describes components, such as ports, that can be down intentionally.
        var gauges = reading.Values
            .Where(v => v.Metric.Kind == MetricKind.Gauge && IsUpMetric(v.Metric.Name))
            .GroupBy(v => v.Metric.Name, v => v.Value)
            .Where(series => series.Count() == 1)
            .ToList();
        if (gauges.Count == 0)
        {
            return true;
        }

        var failed = gauges.Find(series => series.Single() == 0);
        reading.AddFlag("exporter.target.up", failed is null);
        if (failed is not null)
        {
            var warnings = reading.Status.Message.Length == 0 ? "" : $"; {reading.Status.Message}";
            reading.Status = reading.Status with { Message = $"the exporter cannot reach its target ({failed.Key} is 0){warnings}" };
        }

        return failed is null;
    }

    private static bool IsUpMetric(string name) =>
        name.EndsWith(Suffix, StringComparison.Ordinal) && !name.AsSpan(..^Suffix.Length).ContainsAny('_', '.');
}
