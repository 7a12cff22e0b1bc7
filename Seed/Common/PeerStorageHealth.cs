using System.Collections.Concurrent;

namespace ClusterMonitor.Seed.Common;

/// <summary>Holds the storage failures that standby seeds report in their heartbeats. This class is thread-safe.</summary>
internal sealed class PeerStorageHealth
{
    /// <summary>Keeps an alert open while a failing seed restarts.</summary>
    private const long ReportLifetimeMs = 5 * TimeSpan.MillisecondsPerMinute;

    private readonly ConcurrentDictionary<string, Report> _reports = new(StringComparer.Ordinal);

    public void Update(SeedHello heartbeat, ClockReading now) => _reports[heartbeat.Name] = new Report(
        new NodeFailureSummary(heartbeat.WriteFailures, heartbeat.WriteError),
        new NodeFailureSummary(heartbeat.ReadFailures, heartbeat.ReadError),
        now.MonotonicMs);

    public NodeFailureSummary MergeWriteFailures(NodeFailureSummary local, ClockReading now) => Merge(local, report => report.Writes, now);

    public NodeFailureSummary MergeReadFailures(NodeFailureSummary local, ClockReading now) => Merge(local, report => report.Reads, now);

    private NodeFailureSummary Merge(NodeFailureSummary total, Func<Report, NodeFailureSummary> selector, ClockReading now)
    {
        foreach (var (seed, report) in _reports)
        {
            var failures = selector(report);
            if (failures.Count > 0 && now.MonotonicMs - report.TimeMs < ReportLifetimeMs)
            {
                var text = $"{failures.Text} (on standby seed {seed})";
                total = new NodeFailureSummary(total.Count + failures.Count, total.Count == 0 ? text : $"{total.Text}; {text}");
            }
        }

        return total;
    }

    private sealed record Report(NodeFailureSummary Writes, NodeFailureSummary Reads, long TimeMs);
}
