using System.IO.Compression;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class RecordedNodeTests
{
    private const string Recording = "tests/Messages.Tests/Fixtures/recording/node-10min.csv.gz";

    private static readonly string[] CpuStates = ["user", "nice", "system", "idle", "iowait", "irq", "softirq", "steal"];

    /// <summary>The recording is repeated for an hour, because some rules average over more than its ten minutes.</summary>
    [Fact]
    public void A_recording_of_a_healthy_node_raises_no_default_alert()
    {
        using var file = File.OpenRead(Path.Combine(RepositoryPaths.Root, Recording));
        using var reader = new StreamReader(new GZipStream(file, CompressionMode.Decompress));
        var header = reader.ReadLine()!.Split(',').Select(column => column.Split(':')[0]).ToList();
        var rows = reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => header.Zip(line.Split(',')).ToDictionary(c => c.First, c => Parse(c.Second)))
            .ToList();
        var scenario = new AlertScenario(DefaultRules.RuleSet).AddNodes("web-1");
        var totals = new Dictionary<string, double>();
        foreach (var (previous, row) in Enumerable.Repeat(rows.Zip(rows.Skip(1)), 6).SelectMany(pairs => pairs))
        {
            var ticks = CpuStates.ToDictionary(state => state, state => Increase($"cpu0_{state}") + Increase($"cpu1_{state}"));
            scenario.SetMetrics(
                "web-1",
                [
                    .. ticks.Select(state => Ratio("system.cpu.utilization", state.Value / ticks.Values.Sum(), ("state", state.Key))),
                    Ratio("system.memory.utilization", 1 - (row["MemAvailable"] / row["MemTotal"]), ("state", "used")),
                    Counter("system.linux.psi.time", -6, "psi_memory_some_us", ("resource", "memory"), ("type", "some")),
                    Counter("system.paging.operations", 0, "pswpin", ("direction", "in")),
                    Counter("system.network.errors", 0, "net_eth0_rxerr", ("device", "eth0"), ("direction", "receive")),
                ]).Advance(1, stepMs: 1000);

            double Increase(string column) => row[column] - previous[column];

            (MetricDescriptor, long) Counter(string name, int scale, string column, params (string, string)[] attributes) => (
                MetricDescriptor.Of(name, "1", MetricKind.Counter, scale, attributes),
                (long)(totals[column] = totals.GetValueOrDefault(column) + Increase(column)));
        }

        var statuses = new RuleCoverage(scenario.Evaluator, scenario.Rules.Rules).GetStatus().Rules;
        string[] evaluated = ["cpu-sustained", "memory-full", "memory-pressure", "swap-storm", "interface-errors"];
        Assert.All(evaluated, rule => Assert.Equal("ok", statuses[rule].State));
        Assert.Empty(scenario.Journal.OfType<AlertFired>());
    }

    private static double Parse(string text) => double.Parse(text, CultureInfo.InvariantCulture);

    private static (MetricDescriptor, long) Ratio(string name, double value, params (string, string)[] attributes) =>
        (MetricDescriptor.Of(name, "1", MetricKind.Gauge, -4, attributes), (long)(value * 10_000));
}
