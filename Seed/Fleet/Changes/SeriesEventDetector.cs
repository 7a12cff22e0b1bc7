using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Derives events from stored metrics, so that they are available for offline nodes. Times are accurate to one step.</summary>
internal static class SeriesEventDetector
{
    /// <summary>An agent that has just started needs more than a minute to report its containers.</summary>
    private const long DiscoveryDelayMs = 180_000;

    /// <summary>Returns true for series that are reported only as events.</summary>
    public static bool IsEventSeries(MetricDescriptor metric) => metric.Name is "system.uptime" or "system.linux.memory.oom_kills"
        or "container.oom_kills" or "container.restarts" or "container.crashed" or "container.unhealthy"
        or "systemd.unit.oom_kills" or "systemd.unit.restarts" or "systemd.unit.crashes" or "systemd.unit.failed" or "systemd.unit.active";

    public static bool HasAppeared(NodeExtrema history, SeriesExtrema series) =>
        history.GetTimeMs(series.FirstStep) > history.FirstMs + DiscoveryDelayMs;

    /// <param name="bootedMs">The node's latest boot time, which is more precise than an estimate from its uptime.</param>
    public static IEnumerable<ChangeEvent> Detect(NodeExtrema history, long bootedMs) => history.Series.SelectMany(series =>
        series.Metric.Name == "system.uptime" ? FindReboots(history, series, bootedMs) : Detect(history, series));

    private static IEnumerable<ChangeEvent> Detect(NodeExtrema history, SeriesExtrema series)
    {
        var (noun, subject) = ChangeMetrics.GetWorkload(series.Metric) ?? ("", series.Metric.Attribute("mountpoint") ?? "");
        var workloadKind = noun == "unit" ? ChangeEventKind.Unit : ChangeEventKind.Container;
        return series.Metric.Name switch
        {
            "system.linux.memory.oom_kills" or "container.oom_kills" or "systemd.unit.oom_kills" =>
                GetDeltas(series.Totals, double.NaN).Where(d => d.Delta > 0).Select(d => Create(
                    d.Step,
                    ChangeEventKind.OomKill,
                    $"out of memory: {Quantity.FormatCount((long)d.Delta, "process")} killed"
                        + (noun.Length > 0 ? $" in {noun} {subject}" : ""))),
            "container.restarts" or "systemd.unit.restarts" => OnIncrease(series.Totals, "restarted"),
            "container.crashed" or "systemd.unit.crashes" => OnIncrease(series.Max, "crashed"),
            "container.unhealthy" => OnIncrease(series.Max, "became unhealthy"),
            "systemd.unit.failed" => OnIncrease(series.Max, "failed"),
            "systemd.unit.active" => FindStops(history, series).Select(step => Create(step, workloadKind, $"{noun} {subject} stopped")),
            "systemd.unit.cpu.time" => OnReset(),
            "container.cpu.time" => OnReset().Concat(OnPresence(workloadKind, $"container {subject}", "appeared", "disappeared")),
            "system.filesystem.limit" => OnPresence(ChangeEventKind.Mount, $"file system {subject}", "mounted", "unmounted"),
            _ => [],
        };

        // Agents add these series at the first failure, so a new series starts from 0.
        IEnumerable<ChangeEvent> OnIncrease(double[] values, string verb) =>
            GetDeltas(values, HasAppeared(history, series) || IsNewUnitFailure(history, series) ? 0 : double.NaN)
                .Where(d => d.Delta > 0)
                .Select(d => Create(d.Step, workloadKind, $"{noun} {subject} {verb}"));

        // Restart counters exclude manual restarts, but a new cgroup always resets the CPU time.
        IEnumerable<ChangeEvent> OnReset() => GetDeltas(series.Totals, double.NaN)
            .Where(d => d.Delta < 0)
            .Select(d => Create(d.Step, workloadKind, $"{noun} {subject} restarted"));

        IEnumerable<ChangeEvent> OnPresence(ChangeEventKind kind, string name, string added, string removed)
        {
            var evidence = kind == ChangeEventKind.Mount ? GetMountSeries(history, subject) : [series];
            if (evidence.TrueForAll(s => HasAppeared(history, s)))
            {
                yield return Create(series.FirstStep, kind, $"{name} {added}");
            }

            var lastStep = evidence.Max(s => s.LastStep);
            if (history.GetTimeMs(lastStep + 1) + (kind == ChangeEventKind.Mount ? 0 : DiscoveryDelayMs) < history.EndMs)
            {
                yield return Create(lastStep, kind, $"{name} {removed}");
            }
        }

        ChangeEvent Create(int step, ChangeEventKind kind, string text) =>
            new() { TimeMs = history.GetTimeMs(step), Kind = kind, Subject = subject, Text = text };
    }

    /// <summary>
    /// Returns the steps in which a unit stopped. Failures and restarts are excluded because they are reported as separate events.
    /// A unit that is active again in the next step is treated as restarted.
    /// </summary>
    private static IEnumerable<int> FindStops(NodeExtrema history, SeriesExtrema active)
    {
        var failures = history.Series
            .Where(s => s.Metric.Name is "systemd.unit.failed" or "systemd.unit.crashes")
            .Where(s => s.Metric.Attribute("unit") == active.Metric.Attribute("unit"))
            .ToList();
        return GetDeltas(active.Min, double.NaN)
            .Where(d => d.Delta < 0 && !IsPositive(active, d.Step + 1))
            .Select(d => d.Step)
            .Where(step => !failures.Exists(s => IsPositive(s, step) || IsPositive(s, step + 1)));

        static bool IsPositive(SeriesExtrema series, int step) => step < series.Max.Length && series.Max[step] > 0;
    }

    /// <summary>A file system that hangs or fails has no size, but its state is reported for as long as it is mounted.</summary>
    private static List<SeriesExtrema> GetMountSeries(NodeExtrema history, string mountpoint) =>
    [
        .. history.Series
            .Where(s => s.Metric.Name is "system.filesystem.limit" or "system.filesystem.error" or "system.filesystem.read_only")
            .Where(s => (s.Metric.Attribute("mountpoint") ?? "") == mountpoint),
    ];

    /// <summary>
    /// Agents report preexisting failures in the same sample as the first count of failed units. A series that starts later is a new
    /// failure, even within the discovery delay.
    /// </summary>
    private static bool IsNewUnitFailure(NodeExtrema history, SeriesExtrema series) =>
        series.Metric.Name is "systemd.unit.failed" or "systemd.unit.crashes"
            && history.Series.Any(count => count.Metric.Name == "systemd.units.failed" && count.FirstStep < series.FirstStep);

    private static IEnumerable<ChangeEvent> FindReboots(NodeExtrema history, SeriesExtrema uptime, long bootedMs)
    {
        // The estimate is up to one step early, because the time of the lowest value within its step is unknown.
        var lastSeenMs = long.MinValue;
        var previousUptime = double.NaN;
        for (var step = 0; step < uptime.Min.Length; step++)
        {
            if (double.IsNaN(uptime.Min[step]))
            {
                continue;
            }

            var bootMs = history.GetTimeMs(step) - (long)(uptime.Min[step] * 1000);
            if (uptime.Min[step] < previousUptime || bootMs > lastSeenMs)
            {
                yield return new ChangeEvent
                {
                    TimeMs = Math.Abs(bootMs - bootedMs) <= history.Range.StepMs ? bootedMs : bootMs,
                    Kind = ChangeEventKind.Reboot,
                    Text = double.IsNaN(previousUptime) ? "node booted" : "node rebooted",
                };
            }

            lastSeenMs = history.GetTimeMs(step + 1);
            previousUptime = uptime.Min[step];
        }
    }

    private static IEnumerable<(int Step, double Delta)> GetDeltas(double[] values, double initialValue)
    {
        var previous = initialValue;
        for (var step = 0; step < values.Length; step++)
        {
            if (!double.IsNaN(values[step]))
            {
                yield return (step, values[step] - previous);
                previous = values[step];
            }
        }
    }
}
