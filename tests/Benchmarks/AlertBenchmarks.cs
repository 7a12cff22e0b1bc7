using System.Globalization;
using System.Text;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Rules;
using Hocon;

namespace ClusterMonitor.Benchmarks;

/// <summary>What alerts cost the seed: 1,000 nodes of some 120 metrics each second, against 40 rules.</summary>
internal static class AlertBenchmarks
{
    private const int Nodes = 1_000;
    private const int Rules = 40;

    public static IReadOnlyList<(string Name, int Operations, Func<int, Task> Run)> All { get; } =
    [
        ("Alerts: a sample against 40 rules", 60 * Nodes, n => Evaluate(n, level: 0.5)),
        ("Alerts: a sample against 40 rules, all true", 60 * Nodes, n => Evaluate(n, level: 0.99)),
    ];

    private static Task Evaluate(int samples, double level)
    {
        var evaluator = new Evaluator(_ => null);
        evaluator.Use(RuleSetReader.Read(HoconReader.Read(File(), "bench.conf")), new ClockReading(0, 0));
        for (var n = 0; n < Nodes; n++)
        {
            evaluator.Identity(Name(n), new NodeIdentity { Name = Name(n) }, new ClockReading(0, 0));
        }

        var schema = Schema();
        var vitals = new NodeVitals();
        var values = Enumerable.Repeat((long)(level * 10_000), schema.Count).ToArray();
        for (var second = 1; second <= samples / Nodes; second++)
        {
            var now = new ClockReading(second * 1000L, second * 1000L);
            for (var n = 0; n < Nodes; n++)
            {
                evaluator.Sample(
                    new NodeSampled(Name(n), 1, schema, new Sample(second * 1000L, values, []), vitals) { AtMs = now.WallMs }, now);
            }

            evaluator.Tick(now);
            evaluator.Take();
        }

        return Task.CompletedTask;
    }

    private static readonly string[] Names = [.. Enumerable.Range(0, Nodes)
        .Select(n => "node-" + n.ToString(CultureInfo.InvariantCulture))];

    private static string Name(int n) => Names[n];

    // Ten filesystems and disks, five interfaces, and single gauges: as a server has them.
    private static MetricSchema Schema()
    {
        var columns = new List<MetricDescriptor>();
        for (var i = 0; i < 10; i++)
        {
            columns.Add(MetricDescriptor.Of(
                "system.filesystem.utilization", "1", MetricKind.Gauge, -4, ("mountpoint", $"/m{i}"), ("type", "ext4")));
            columns.Add(MetricDescriptor.Of("system.disk.io", "By", MetricKind.Counter, 0, ("device", $"sd{i}"), ("direction", "read")));
        }

        for (var i = 0; i < 5; i++)
        {
            columns.Add(MetricDescriptor.Of(
                "system.network.errors", "{error}", MetricKind.Counter, 0, ("device", $"eth{i}"), ("direction", "receive")));
        }

        for (var i = 0; i < 95; i++)
        {
            columns.Add(MetricDescriptor.Of($"bench.gauge.{i}", "1", MetricKind.Gauge, -4));
        }

        return new MetricSchema(columns);
    }

    private static string File()
    {
        var file = new StringBuilder("""
            rules {
              full { metric = system.filesystem.utilization, above = 97%, text = "{trend}" }
              nearly { metric = system.filesystem.utilization, above = 90%, clear = 85%, for = 30s }
              soon { metric = system.filesystem.utilization, reaches = 100%, within = 24h }
              io { metric = system.disk.io, above = 1GiB, for = 1m }
              errors { metric = system.network.errors, above = 1, for = 30s }
            """);
        for (var i = 0; i < Rules - 5; i++)
        {
            file.Append(CultureInfo.InvariantCulture, $"\n  g{i} {{ metric = bench.gauge.{i}, above = 95%, clear = 90%, for = 1h }}");
        }

        return file.Append("\n}").ToString();
    }
}
