using System.Diagnostics;
using ClusterMonitor.Load;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.NodeAgent.Buffering;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// Measures how much history the outbox retains while the seed is unavailable, and the cost of adding a sample. One container is replaced
/// every minute so that the schema changes.
/// </summary>
/// <param name="metrics">The number of series, each sampled once per second.</param>
internal sealed class OutboxBenchmark(int metrics)
{
    private const int SecondsPerHour = 3600;

    /// <summary>Prints one line per simulated hour.</summary>
    /// <param name="hours">The duration of the seed outage, in hours.</param>
    public void Run(int hours)
    {
        using var source = new SyntheticSampleSource(1, metrics);
        var outbox = new Outbox(OutboxLimits.OneDayRetention) { Log = Console.WriteLine };
        var schema = MetricSchema.Empty;
        for (var hour = 0; hour < hours; hour++)
        {
            var (totalElapsed, maxElapsed) = (TimeSpan.Zero, TimeSpan.Zero);
            for (var second = 1; second <= SecondsPerHour; second++)
            {
                var collected = source.Collect();
                if (second % 60 == 1)
                {
                    var traffic = MetricDescriptor.Of(
                        "system.network.io", "By", MetricKind.Counter, 0, ("device", $"veth{hour}-{second}"), ("direction", "receive"));
                    schema = new MetricSchema([.. collected.Schema.Descriptors, traffic]);
                }

                var sample = new Sample(
                    ((hour * SecondsPerHour) + second) * 1000L, [.. collected.Values, second * 1000L], collected.Processes);
                var start = Stopwatch.GetTimestamp();
                outbox.Add(schema, sample);
                var elapsed = Stopwatch.GetElapsedTime(start);
                totalElapsed += elapsed;
                if (elapsed > maxElapsed)
                {
                    maxElapsed = elapsed;
                }
            }

            var (counters, oldestMs) = (outbox.Counters, outbox.CreateSnapshot().Blocks[0].FirstMs);
            var retainedHours = ((hour + 1) * SecondsPerHour * 1000L - oldestMs) / 3.6e6;
            Console.WriteLine(FormattableString.Invariant(
                $"after {hour + 1} h: {retainedHours:0.0} h retained in {counters.Bytes / 1048576.0:0.0} MiB, ")
                + FormattableString.Invariant(
                    $"{counters.DroppedSamples} samples dropped; {totalElapsed.TotalMilliseconds / SecondsPerHour:0.0} ms/sample, ")
                + FormattableString.Invariant($"max {maxElapsed.TotalMilliseconds:0} ms"));
        }
    }
}
