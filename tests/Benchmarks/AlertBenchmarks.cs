using System.Globalization;
using System.Text;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Rules;
using Hocon;

namespace ClusterMonitor.Benchmarks;

/// <summary>Measures alert evaluation cost for 1,000 nodes that each report about 120 metrics per second against 40 rules.</summary>
internal static class AlertBenchmarks
{
    private const int NodeCount = 1_000;
    private const int RuleCount = 40;

    public static IReadOnlyList<(string Name, int Operations, Func<int, Task> Run)> All { get; } =
    [
        ("Alerts: 40 rules per sample", 60 * NodeCount, n => Evaluate(n, level: 0.5)),
        ("Alerts: 40 rules per sample, all match", 60 * NodeCount, n => Evaluate(n, level: 0.99)),
    ];

    private static Task Evaluate(int sampleCount, double level)
    {
        var evaluator = new RuleEvaluator(_ => null, localNodeName: "");
        evaluator.SetRules(RuleSetReader.Read(HoconReader.Read(CreateRulesConfig(), "bench.conf")), new ClockReading(0, 0));
        for (var n = 0; n < NodeCount; n++)
        {
            evaluator.UpdateIdentity(GetNodeName(n), new NodeIdentity { Name = GetNodeName(n) }, new ClockReading(0, 0));
        }

        var schema = CreateSchema();
        var vitals = new NodeVitals();
        var values = Enumerable.Repeat((long)(level * 10_000), schema.Count).ToArray();
        for (var second = 1; second <= sampleCount / NodeCount; second++)
        {
            var now = new ClockReading(second * 1000L, second * 1000L);
            for (var n = 0; n < NodeCount; n++)
            {
                evaluator.EvaluateSample(
                    new NodeSampleReceived(
                        GetNodeName(n), 1, schema, new Sample(second * 1000L, values, []), vitals)
                    { ReceivedAtMs = now.WallMs }, now);
            }

            evaluator.Tick(now);
            evaluator.DrainResults();
        }

        return Task.CompletedTask;
    }

    private static readonly string[] NodeNames = [.. Enumerable.Range(0, NodeCount)
        .Select(n => "node-" + n.ToString(CultureInfo.InvariantCulture))];

    private static string GetNodeName(int n) => NodeNames[n];

    // Models a typical server with ten filesystems, ten disks, five network interfaces and a set of unlabeled gauges.
    private static MetricSchema CreateSchema()
    {
        var descriptors = new List<MetricDescriptor>();
        for (var i = 0; i < 10; i++)
        {
            descriptors.Add(MetricDescriptor.Of(
                "system.filesystem.utilization", "1", MetricKind.Gauge, -4, ("mountpoint", $"/m{i}"), ("type", "ext4")));
            descriptors.Add(
                MetricDescriptor.Of("system.disk.io", "By", MetricKind.Counter, 0, ("device", $"sd{i}"), ("direction", "read")));
        }

        for (var i = 0; i < 5; i++)
        {
            descriptors.Add(MetricDescriptor.Of(
                "system.network.errors", "{error}", MetricKind.Counter, 0, ("device", $"eth{i}"), ("direction", "receive")));
        }

        for (var i = 0; i < 95; i++)
        {
            descriptors.Add(MetricDescriptor.Of($"bench.gauge.{i}", "1", MetricKind.Gauge, -4));
        }

        return new MetricSchema(descriptors);
    }

    private static string CreateRulesConfig()
    {
        var config = new StringBuilder("""
            rules {
              full { metric = system.filesystem.utilization, above = 97%, text = "{trend}" }
              nearly { metric = system.filesystem.utilization, above = 90%, clear = 85%, for = 30s }
              soon { metric = system.filesystem.utilization, reaches = 100%, within = 24h }
              io { metric = system.disk.io, above = 1GiB, for = 1m }
              errors { metric = system.network.errors, above = 1, for = 30s }
            """);
        for (var i = 0; i < RuleCount - 5; i++)
        {
            config.Append(CultureInfo.InvariantCulture, $"\n  g{i} {{ metric = bench.gauge.{i}, above = 95%, clear = 90%, for = 1h }}");
        }

        return config.Append("\n}").ToString();
    }
}
